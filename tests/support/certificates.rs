//! Certificates for the stand-ins, and the authority that issues them.

use std::sync::Arc;

use p384::ecdsa::signature::hazmat::PrehashSigner as _;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, date_time_ymd,
};
use ring::digest::{SHA512, digest};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::sign::{CertifiedKey, Signer, SigningKey, SingleCertAndKey};
use rustls::{RootCertStore, ServerConfig, SignatureAlgorithm, SignatureScheme};
use x509_cert::der::Encode as _;
use x509_cert::der::asn1::UintRef;

pub(crate) struct Authority {
    issuer: Issuer<'static, KeyPair>,
    certificate: rcgen::Certificate,
}

/// A certificate and its key, as PEM and for rustls.
pub(crate) struct Identity {
    chain: Vec<CertificateDer<'static>>,
    key: KeyPair,
    pem: String,
}

impl Authority {
    pub(crate) fn new(name: &str) -> Self {
        let mut params = CertificateParams::new(Vec::<String>::new()).unwrap();
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let key = KeyPair::generate().unwrap();
        let certificate = params.self_signed(&key).unwrap();
        Self {
            issuer: Issuer::new(params, key),
            certificate,
        }
    }

    /// An authority whose certificate this one has signed. Its servers do not send it.
    pub(crate) fn intermediate(&self, name: &str) -> Self {
        let mut params = CertificateParams::new(Vec::<String>::new()).unwrap();
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().unwrap();
        let certificate = params.signed_by(&key, &self.issuer).unwrap();
        Self {
            issuer: Issuer::new(params, key),
            certificate,
        }
    }

    pub(crate) fn pem(&self) -> String {
        self.certificate.pem()
    }

    pub(crate) fn issue(&self, names: &[&str]) -> Identity {
        self.sign(leaf(names))
    }

    pub(crate) fn issue_expired(&self, names: &[&str]) -> Identity {
        let mut params = leaf(names);
        params.not_before = date_time_ymd(2019, 1, 1);
        params.not_after = date_time_ymd(2020, 1, 1);
        self.sign(params)
    }

    /// A server certificate that expires in this many days and a half.
    pub(crate) fn issue_for_days(&self, days: i64, names: &[&str]) -> Identity {
        let end = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(24 * days + 12);
        let end = std::time::SystemTime::try_from(end).unwrap();
        let mut params = leaf(names);
        params.not_after = end.into();
        self.sign(params)
    }

    pub(crate) fn issue_client(&self, name: &str) -> Identity {
        let mut params = leaf(&[name]);
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        self.sign(params)
    }

    fn sign(&self, params: CertificateParams) -> Identity {
        let key = KeyPair::generate().unwrap();
        let certificate = params.signed_by(&key, &self.issuer).unwrap();
        Identity {
            chain: vec![certificate.der().clone()],
            pem: certificate.pem(),
            key,
        }
    }

    fn roots(&self) -> RootCertStore {
        let mut roots = RootCertStore::empty();
        roots.add(self.certificate.der().clone()).unwrap();
        roots
    }
}

impl Identity {
    /// A self-signed certificate, as a new mail server makes one.
    pub(crate) fn self_signed(names: &[&str]) -> Self {
        Self::self_signed_with(names, |_| {})
    }

    pub(crate) fn self_signed_with(
        names: &[&str],
        adjust: impl FnOnce(&mut CertificateParams),
    ) -> Self {
        let key = KeyPair::generate().unwrap();
        let mut params = leaf(names);
        adjust(&mut params);
        let certificate = params.self_signed(&key).unwrap();
        Self {
            chain: vec![certificate.der().clone()],
            pem: certificate.pem(),
            key,
        }
    }

    pub(crate) fn certificate_pem(&self) -> &str {
        &self.pem
    }

    pub(crate) fn key_pem(&self) -> String {
        self.key.serialize_pem()
    }

    pub(crate) fn server(&self) -> Arc<ServerConfig> {
        let config = builder().with_no_client_auth();
        Arc::new(
            config
                .with_single_cert(self.chain.clone(), self.private_key())
                .unwrap(),
        )
    }

    /// A server that shows a copy of this certificate, and has only the key of `other`.
    pub(crate) fn server_with_key_of(&self, other: &Identity) -> Arc<ServerConfig> {
        let keys = crypto_provider().key_provider;
        let key = keys.load_private_key(other.private_key()).unwrap();
        let shown = SingleCertAndKey::from(CertifiedKey::new(self.chain.clone(), key));
        let config = builder().with_no_client_auth();
        Arc::new(config.with_cert_resolver(Arc::new(shown)))
    }

    /// Like [`Identity::server_with_key_of`], with only TLS 1.2, and signatures with SHA-512.
    pub(crate) fn server_with_sha512_and_key_of(&self, other: &Identity) -> Arc<ServerConfig> {
        // The place of the secret number in the PKCS #8 document of P-384, which is rcgen's default.
        let secret = &other.key.serialized_der()[35..83];
        let key = Sha512Key(p384::ecdsa::SigningKey::from_slice(secret).unwrap());
        let shown = SingleCertAndKey::from(CertifiedKey::new(self.chain.clone(), Arc::new(key)));
        let config = ServerConfig::builder_with_provider(crypto_provider())
            .with_protocol_versions(&[&rustls::version::TLS12])
            .unwrap();
        Arc::new(
            config
                .with_no_client_auth()
                .with_cert_resolver(Arc::new(shown)),
        )
    }

    /// A server that accepts only clients with a certificate of `authority`.
    pub(crate) fn server_for_clients_of(&self, authority: &Authority) -> Arc<ServerConfig> {
        let provider = crypto_provider();
        let verifier =
            WebPkiClientVerifier::builder_with_provider(Arc::new(authority.roots()), provider)
                .build()
                .unwrap();
        let config = builder().with_client_cert_verifier(verifier);
        Arc::new(
            config
                .with_single_cert(self.chain.clone(), self.private_key())
                .unwrap(),
        )
    }

    fn private_key(&self) -> PrivateKeyDer<'static> {
        PrivateKeyDer::Pkcs8(self.key.serialize_der().into())
    }
}

#[derive(Debug, Clone)]
struct Sha512Key(p384::ecdsa::SigningKey);

impl SigningKey for Sha512Key {
    fn choose_scheme(&self, offered: &[SignatureScheme]) -> Option<Box<dyn Signer>> {
        let is_offered = offered.contains(&self.scheme());
        is_offered.then(|| Box::new(self.clone()) as _)
    }

    fn algorithm(&self) -> SignatureAlgorithm {
        SignatureAlgorithm::ECDSA
    }
}

impl Signer for Sha512Key {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rustls::Error> {
        let hashed = digest(&SHA512, message);
        let signature: p384::ecdsa::Signature = self.0.sign_prehash(hashed.as_ref()).unwrap();
        let bytes = signature.to_bytes();
        let numbers = bytes.chunks(48).map(|it| UintRef::new(it).unwrap());
        Ok(numbers.collect::<Vec<_>>().to_der().unwrap())
    }

    fn scheme(&self) -> SignatureScheme {
        SignatureScheme::ECDSA_NISTP521_SHA512
    }
}

fn leaf(names: &[&str]) -> CertificateParams {
    let names: Vec<String> = names.iter().map(ToString::to_string).collect();
    let mut params = CertificateParams::new(names.clone()).unwrap();
    params
        .distinguished_name
        .push(DnType::CommonName, names[0].clone());
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    params
}

#[allow(
    deprecated,
    reason = "see crypto_provider in src/clients/certificates.rs"
)]
fn crypto_provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

fn builder() -> rustls::ConfigBuilder<ServerConfig, rustls::WantsVerifier> {
    let provider = crypto_provider();
    ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
}

//! Reads a mail server's certificate, to show its issuer and expiry date. `tls` also uses this
//! module for old certificates that rustls can't read.

use std::iter::successors;

use jiff::Timestamp;
use rustls::pki_types::CertificateDer;
use rustls::{CertificateError, ClientConnection, Error, ProtocolVersion};
use x509_cert::TbsCertificate;
use x509_cert::der::asn1::ObjectIdentifier;
use x509_cert::der::{Decode as _, Encode as _};
use x509_cert::name::Name;

use crate::clients::certificates::{TlsFault, certificate_error};
use crate::config::Fingerprint;
use crate::state::certificates::ShownKey;
use crate::text::one_line;

/// The type of RSA keys (RFC 8017, appendix A.1).
const RSA: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.1.1");

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Certificate {
    pub issuer: String,
    pub expires: Timestamp,
}

impl Certificate {
    pub(super) fn parse(der: &CertificateDer<'_>) -> Option<Certificate> {
        let content = parse_tbs(der)?;
        Some(Certificate {
            issuer: format_name(content.issuer()),
            expires: content
                .validity()
                .not_after
                .to_system_time()
                .try_into()
                .ok()?,
        })
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Handshake {
    pub version: &'static str,
    /// `None` if the certificate can't be parsed.
    pub certificate: Option<Certificate>,
    pub key: Option<ShownKey>,
}

impl Handshake {
    /// Returns what to show about a TLS connection, or `None` if its handshake is not complete.
    pub(super) fn from_connection(tls: &ClientConnection) -> Option<Handshake> {
        let version = match tls.protocol_version()? {
            ProtocolVersion::TLSv1_2 => "TLS 1.2",
            _ => "TLS 1.3",
        };
        let shown = tls.peer_certificates().and_then(<[_]>::first);
        let certificate = shown.and_then(Certificate::parse);
        let key = shown.map(|der| ShownKey {
            fingerprint: fingerprint(der),
            expires: certificate.as_ref().map(|it| it.expires),
        });
        Some(Handshake {
            version,
            key,
            certificate,
        })
    }
}

pub(super) fn parse_tbs(der: &CertificateDer<'_>) -> Option<TbsCertificate> {
    let certificate = x509_cert::Certificate::from_der(der).ok()?;
    Some(certificate.tbs_certificate().clone())
}

/// A certificate that can't be parsed stands for its key as a whole. The prefix keeps a bare public
/// key, which anybody can show, from passing for the certificate that has it.
pub(super) fn fingerprint(der: &CertificateDer<'_>) -> Fingerprint {
    let key = parse_tbs(der).and_then(|it| it.subject_public_key_info().to_der().ok());
    Fingerprint::of(&key.unwrap_or_else(|| [b"certificate:", der.as_ref()].concat()))
}

pub(super) fn is_self_signed(der: &CertificateDer<'_>) -> bool {
    parse_tbs(der).is_some_and(|content| content.subject() == content.issuer())
}

/// Returns whether the key is an RSA key of less than 2048 bits, which rustls refuses.
pub(super) fn has_short_key(der: &CertificateDer<'_>) -> bool {
    rsa_key_bits(der).is_some_and(|it| it < 2048)
}

/// Returns whether the key is an RSA key of more than 8192 bits, which rustls refuses too.
pub(super) fn has_long_key(der: &CertificateDer<'_>) -> bool {
    rsa_key_bits(der).is_some_and(|it| it > 8192 + 128)
}

/// Includes the encoding, which adds up to 128 bits.
fn rsa_key_bits(der: &CertificateDer<'_>) -> Option<usize> {
    let content = parse_tbs(der)?;
    let key = content.subject_public_key_info();
    (key.algorithm.oid == RSA).then(|| 8 * key.subject_public_key.raw_bytes().len())
}

/// Returns the error for a chain of certificates that leads to no trusted authority. The error says
/// where the chain ends.
pub(super) fn untrusted_chain_error(
    shown: &CertificateDer<'_>,
    intermediates: &[CertificateDer<'_>],
) -> Error {
    if is_self_signed(shown) {
        return certificate_error(TlsFault::UnknownAuthority, "is self-signed");
    }
    let first = parse_tbs(shown);
    let others: Vec<TbsCertificate> = intermediates.iter().filter_map(parse_tbs).collect();
    let issuer = |of: &&TbsCertificate| others.iter().find(|other| other.subject() == of.issuer());
    // Limit the length, because a root is its own issuer.
    let chain = successors(first.as_ref(), issuer).take(1 + others.len());
    let Some(last) = chain.last() else {
        return CertificateError::UnknownIssuer.into();
    };
    let authority = format_name(last.issuer());
    let message = format!("goes back to {authority}, an authority that is unknown here");
    if last.subject() == last.issuer() {
        return certificate_error(TlsFault::UnknownAuthority, message);
    }
    let missing = " and whose own certificate the server does not send";
    certificate_error(TlsFault::IncompleteChain, message + missing)
}

/// Returns the common name (CN) of the issuer or owner of a certificate. If there is none, returns
/// the whole distinguished name, such as `O=Example,C=DE`.
pub(super) fn format_name(name: &Name) -> String {
    match name.common_name() {
        Ok(Some(common)) => one_line(&common.value()),
        _ => one_line(&name.to_string()),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use rcgen::{CertificateParams, DnType, Issuer, KeyPair, PublicKeyData as _, date_time_ymd};

    use super::*;

    #[test]
    fn bare_public_key_does_not_pass_for_its_certificate() {
        let key = KeyPair::generate().unwrap();
        let certificate = CertificateParams::default().self_signed(&key).unwrap();
        let bare = CertificateDer::from(key.subject_public_key_info());
        assert_eq!(fingerprint(certificate.der()), Fingerprint::of(&bare));
        assert_ne!(fingerprint(certificate.der()), fingerprint(&bare));
    }

    #[test]
    fn issuer_and_end_are_read() {
        let mut authority = CertificateParams::new(Vec::<String>::new()).unwrap();
        let mut name = rcgen::DistinguishedName::new();
        name.push(DnType::CommonName, "A private\u{7} CA");
        authority.distinguished_name = name;
        let issuer = Issuer::new(authority, KeyPair::generate().unwrap());
        let mut params = CertificateParams::new(["mail.example.org".to_owned()]).unwrap();
        params.not_after = date_time_ymd(2030, 2, 1);
        let key = KeyPair::generate().unwrap();
        let certificate = params.signed_by(&key, &issuer).unwrap();
        let certificate = Certificate::parse(certificate.der()).unwrap();
        assert_eq!(certificate.issuer, "A private CA");
        assert_eq!(certificate.expires.to_string(), "2030-02-01T00:00:00Z");
        let garbage = CertificateDer::from(vec![0x30, 0x03, 1, 2, 3]);
        assert!(Certificate::parse(&garbage).is_none());
    }
}

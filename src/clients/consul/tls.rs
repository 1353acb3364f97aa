//! Loads the certificates for https requests to Consul: the trusted authorities, and the client
//! certificate.

use std::path::Path;

use anyhow::{Context as _, anyhow, bail};
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::sign::CertifiedKey;
use ureq::tls::{ClientCert, PrivateKey, RootCerts, TlsConfig};

use crate::clients::certificates::{self, crypto_provider, to_ureq_certificate};
use crate::clients::http;
use crate::config::{self, admin_file};

pub(super) fn tls_config(settings: &config::Consul) -> anyhow::Result<TlsConfig> {
    let authorities = match &settings.ca_file {
        _ if !settings.verify => None,
        Some(path) => {
            let named = certificates::read_pem_certificates(path, "consul.ca_file")?;
            Some(RootCerts::from(named.iter().map(to_ureq_certificate)))
        }
        None => {
            let system = certificates::system_roots();
            Some(system.map_err(|error| anyhow!("{error:#} or set consul.ca_file"))?)
        }
    };
    let own = settings
        .client_certificate
        .as_ref()
        .map(|(certificate, key)| client_certificate(certificate, key));
    Ok(http::tls_config(authorities, own.transpose()?))
}

fn client_certificate(certificate: &Path, key: &Path) -> anyhow::Result<ClientCert> {
    let chain = certificates::read_pem_certificates(certificate, "consul.client_certificate_file")?;
    let key_file = format!("consul.client_key_file {}", key.display());
    let pem = admin_file::read_text(key).with_context(|| format!("cannot read {key_file}"))?;
    let (Ok(private), Ok(der)) = (
        PrivateKey::from_pem(pem.as_bytes()),
        PrivateKeyDer::from_pem_slice(pem.as_bytes()),
    ) else {
        bail!("{key_file} contains no private key in PEM");
    };
    let shown: Vec<_> = chain.iter().map(to_ureq_certificate).collect();
    // Check that the certificate and the key match. Otherwise the TLS library would panic at the
    // first request.
    CertifiedKey::from_der(chain, der, &crypto_provider()).map_err(|cause| {
        let certificate = certificate.display();
        anyhow!("consul.client_certificate_file {certificate} and {key_file} can't be used together: {cause}")
    })?;
    Ok(ClientCert::new_with_certs(&shown, private))
}

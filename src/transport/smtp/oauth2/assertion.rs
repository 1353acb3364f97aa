//! Proves to the token service that petanotify has the key of the application's certificate
//! (RFC 7523, and <https://learn.microsoft.com/entra/identity-platform/certificate-credentials>).

use anyhow::{Context as _, anyhow, bail};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jiff::Timestamp;
use ring::digest::{SHA256, digest};
use ring::rand::{self, SystemRandom};
use ring::signature::{RSA_PSS_SHA256, RsaKeyPair};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde_json::json;

use crate::config::{OAuth2, Secret};

pub(super) const TYPE: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

/// An assertion is valid for this many seconds before and after its time, because clocks differ.
const VALIDITY: i64 = 5 * 60;

/// Returns a signed JSON Web Token. `pem` has the certificate and its key.
pub(super) fn sign(source: &OAuth2, pem: &Secret, now: Timestamp) -> anyhow::Result<String> {
    let pem = pem.reveal().as_bytes();
    // The parser's errors may quote the key.
    let certificate =
        (CertificateDer::from_pem_slice(pem).ok()).context("the file has no certificate")?;
    let key = match PrivateKeyDer::from_pem_slice(pem) {
        Ok(PrivateKeyDer::Pkcs8(it)) => RsaKeyPair::from_pkcs8(it.secret_pkcs8_der()),
        Ok(PrivateKeyDer::Pkcs1(it)) => RsaKeyPair::from_der(it.secret_pkcs1_der()),
        _ => bail!("the file has no RSA key that can be read"),
    };
    let key = key.map_err(|why| anyhow!("the key is no RSA key of 2048 to 4096 bits: {why}"))?;

    let random = SystemRandom::new();
    let id: [u8; 16] = (rand::generate(&random).ok().context("no random numbers")?).expose();
    let thumbprint = URL_SAFE_NO_PAD.encode(digest(&SHA256, &certificate));
    let header = json!({"alg": "PS256", "typ": "JWT", "x5t#S256": thumbprint});
    let claims = json!({
        "aud": source.token_url, "iss": source.client_id, "sub": source.client_id, "jti": hex::encode(id),
        "nbf": now.as_second() - VALIDITY, "iat": now.as_second(), "exp": now.as_second() + VALIDITY,
    });
    let content = [header, claims]
        .map(|it| URL_SAFE_NO_PAD.encode(it.to_string()))
        .join(".");
    let mut signature = vec![0; key.public().modulus_len()];
    let signed = key.sign(&RSA_PSS_SHA256, &random, content.as_bytes(), &mut signature);
    signed.ok().context("the key cannot sign")?;
    Ok(format!("{content}.{}", URL_SAFE_NO_PAD.encode(signature)))
}

//! Reads a mail server's certificate, to show its issuer and expiry date. `tls` also uses this
//! module for old certificates that rustls can't read.

use std::iter::{from_fn, successors};

use jiff::Timestamp;
use rustls::pki_types::CertificateDer;
use rustls::{CertificateError, ClientConnection, Error, ProtocolVersion};
use x509_cert::TbsCertificate;
use x509_cert::der::asn1::AnyRef;
use x509_cert::der::{Decode as _, Encode as _, Reader as _, SliceReader, Tag, Tagged as _};
use x509_cert::name::Name;
use x509_cert::spki::SubjectPublicKeyInfoRef;

use super::signature::rsa_numbers;
use crate::clients::certificates::{TlsFault, certificate_error};
use crate::config::Fingerprint;
use crate::state::certificates::ShownKey;
use crate::text::one_line;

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

/// Finds the key without reading the other fields, so that a fault in them does not matter, such
/// as a serial number that is too long.
pub(super) fn public_key<'a>(der: &'a CertificateDer<'_>) -> Option<SubjectPublicKeyInfoRef<'a>> {
    let fields = |of: AnyRef<'a>| {
        let mut reader = SliceReader::new(of.value()).ok();
        from_fn(move || reader.as_mut()?.decode::<AnyRef<'a>>().ok())
    };
    let content = fields(AnyRef::from_der(der).ok()?).next()?;
    // The version is optional. The key follows the serial number, the algorithm, the issuer, the
    // validity and the subject (RFC 5280, section 4.1).
    let key = fields(content)
        .skip_while(|it| it.tag() != Tag::Integer)
        .nth(5)?;
    key.decode_as().ok()
}

/// Returns whether the key is an RSA key of less than 2048 bits, which rustls refuses. Like rustls,
/// this counts whole bytes.
pub(super) fn has_short_key(der: &CertificateDer<'_>) -> bool {
    let numbers = public_key(der).and_then(|it| rsa_numbers(&it));
    numbers.is_some_and(|[modulus, _]| 8 * modulus.len() < 2048)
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
    fn key_is_found_in_a_certificate_that_cannot_be_parsed() {
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::default();
        params.serial_number = Some(vec![0x5a; 32].into());
        let certificate = params.self_signed(&key).unwrap();
        assert!(parse_tbs(certificate.der()).is_none());
        let found = public_key(certificate.der()).unwrap();
        assert_eq!(found.to_der().unwrap(), key.subject_public_key_info());
        let bare = CertificateDer::from(key.subject_public_key_info());
        assert!(public_key(&bare).is_none());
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

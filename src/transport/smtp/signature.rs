//! Checks the signature of a handshake where rustls cannot: if it does not read the certificate, or
//! if ring lacks the algorithm, as for P-521, SHA-512 on any curve, or RSA below 2048 bits.
//!
//! Anybody can show a copy of a certificate, so only this signature proves a key. Whether the key
//! is strong enough, or trusted, is decided elsewhere. Nothing here is secret, so timing is no concern.

use crypto_bigint::modular::{BoxedMontyForm, BoxedMontyParams};
use crypto_bigint::{BoxedUint, Odd};
use p256::ecdsa::signature::hazmat::PrehashVerifier as _;
use ring::digest::{self, SHA256, SHA384, SHA512};
use ring::signature::{ED25519, UnparsedPublicKey};
use rustls::SignatureScheme;
use x509_cert::der::Decode as _;
use x509_cert::der::asn1::{ObjectIdentifier, UintRef};
use x509_cert::spki::SubjectPublicKeyInfoRef;

// The types of keys: RFC 8017, appendix A.1; RFC 8410, section 3; RFC 5480, section 2.1.1.
const RSA: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.1.1");
const EDWARDS: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.3.101.112");
const ELLIPTIC: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.10045.2.1");
const P256: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.10045.3.1.7");
const P384: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.3.132.0.34");
const P521: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.3.132.0.35");

/// OpenSSL's limit of 16,384 bits. With that of the exponent, it bounds the time that a server
/// can make us compute.
const MAX_MODULUS_BYTES: usize = 2048;
const MAX_EXPONENT_BYTES: usize = 8;

type Hash = &'static digest::Algorithm;

/// Returns whether `signature` is that of `key` for `message`. It is not if the kind of key or the
/// scheme is unknown, because an impostor chooses the scheme.
pub(super) fn is_signed(
    key: &SubjectPublicKeyInfoRef<'_>,
    scheme: SignatureScheme,
    message: &[u8],
    signature: &[u8],
) -> bool {
    use SignatureScheme as Scheme;
    let ecdsa = |hash| verify_ecdsa(key, digest::digest(hash, message).as_ref(), signature);
    let rsa = |is_encoding: fn(&RsaBlock, Hash, &[u8]) -> bool, hash| {
        let block = RsaBlock::open(key, signature)?;
        is_encoding(&block, hash, digest::digest(hash, message).as_ref()).then_some(())
    };
    let verified = match scheme {
        // In TLS 1.2, these name only the hash, and go with any curve (RFC 8422, section 5.1.3).
        Scheme::ECDSA_NISTP256_SHA256 => ecdsa(&SHA256),
        Scheme::ECDSA_NISTP384_SHA384 => ecdsa(&SHA384),
        Scheme::ECDSA_NISTP521_SHA512 => ecdsa(&SHA512),
        Scheme::RSA_PKCS1_SHA256 => rsa(RsaBlock::is_pkcs1, &SHA256),
        Scheme::RSA_PKCS1_SHA384 => rsa(RsaBlock::is_pkcs1, &SHA384),
        Scheme::RSA_PKCS1_SHA512 => rsa(RsaBlock::is_pkcs1, &SHA512),
        Scheme::RSA_PSS_SHA256 => rsa(RsaBlock::is_pss, &SHA256),
        Scheme::RSA_PSS_SHA384 => rsa(RsaBlock::is_pss, &SHA384),
        Scheme::RSA_PSS_SHA512 => rsa(RsaBlock::is_pss, &SHA512),
        Scheme::ED25519 if key.algorithm.oid == EDWARDS => {
            let key = UnparsedPublicKey::new(&ED25519, key.subject_public_key.raw_bytes());
            key.verify(message, signature).ok()
        }
        _ => None,
    };
    verified.is_some()
}

/// Returns the modulus and the exponent without leading zeros, or `None` for another type of key.
pub(super) fn rsa_numbers<'a>(key: &SubjectPublicKeyInfoRef<'a>) -> Option<[&'a [u8]; 2]> {
    two_numbers(key.subject_public_key.raw_bytes()).filter(|_| key.algorithm.oid == RSA)
}

fn two_numbers(der: &[u8]) -> Option<[&[u8]; 2]> {
    match Vec::<UintRef<'_>>::from_der(der).ok()?[..] {
        [first, second] => Some([first.as_bytes(), second.as_bytes()]),
        _ => None,
    }
}

/// Writes a big-endian number in exactly `length` bytes, if it fits.
fn with_length(number: &[u8], length: usize) -> Option<Vec<u8>> {
    let zeros = number.iter().take_while(|it| **it == 0).count();
    let digits = &number[zeros..];
    Some([&vec![0; length.checked_sub(digits.len())?], digits].concat())
}

fn verify_ecdsa(key: &SubjectPublicKeyInfoRef<'_>, hashed: &[u8], signature: &[u8]) -> Option<()> {
    let point = key.subject_public_key.raw_bytes();
    let [r, s] = two_numbers(signature)?;
    macro_rules! verify {
        ($curve:ident, $bytes:literal) => {{
            let numbers = [with_length(r, $bytes)?, with_length(s, $bytes)?].concat();
            let parsed = $curve::ecdsa::Signature::from_slice(&numbers).ok()?;
            let verifier = $curve::ecdsa::VerifyingKey::from_sec1_bytes(point).ok()?;
            verifier.verify_prehash(hashed, &parsed).ok()
        }};
    }
    match key.algorithm.oids().ok()? {
        (ELLIPTIC, Some(P256)) => verify!(p256, 32),
        (ELLIPTIC, Some(P384)) => verify!(p384, 48),
        (ELLIPTIC, Some(P521)) => verify!(p521, 66),
        _ => None,
    }
}

/// An RSA signature raised to the public exponent (RFC 8017, section 5.2.2).
struct RsaBlock {
    number: Box<[u8]>,
    modulus_bits: usize,
}

impl RsaBlock {
    fn open(key: &SubjectPublicKeyInfoRef<'_>, signature: &[u8]) -> Option<RsaBlock> {
        let [modulus, exponent] = rsa_numbers(key)?;
        let is_small = modulus.len() <= MAX_MODULUS_BYTES && exponent.len() <= MAX_EXPONENT_BYTES;
        // Big-endian numbers of equal length compare like their bytes.
        if !is_small || signature.len() != modulus.len() || signature >= modulus {
            return None;
        }
        let precision = u32::try_from(8 * modulus.len()).ok()?;
        let [modulus, base] =
            [modulus, signature].map(|it| BoxedUint::from_be_slice(it, precision));
        let modulus = Odd::new(modulus.ok()?).into_option()?;
        let modulus_bits = modulus.bit_width().try_into().ok()?;
        let exponent = BoxedUint::from_be_slice(exponent, 64).ok()?;
        let base = BoxedMontyForm::new(base.ok()?, &BoxedMontyParams::new_vartime(modulus));
        Some(RsaBlock {
            number: base.pow(&exponent).retrieve().to_be_bytes(),
            modulus_bits,
        })
    }

    /// RFC 8017, section 9.2. The whole block is compared, because parsing it invites forgeries.
    fn is_pkcs1(&self, hash: Hash, hashed: &[u8]) -> bool {
        // The `DigestInfo` up to the hash: its length, the end of the hash's OID, and the hash's length.
        let (length, oid, bytes) = match hash.output_len() {
            32 => (0x31, 1, 32),
            48 => (0x41, 2, 48),
            _ => (0x51, 3, 64),
        };
        let info = [
            0x30, length, 0x30, 0x0d, 0x06, 0x09, 0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, 0x02,
            oid, 0x05, 0x00, 0x04, bytes,
        ];
        let size = self.modulus_bits.div_ceil(8);
        let Some(padding @ 8..) = size.checked_sub(3 + info.len() + hashed.len()) else {
            return false;
        };
        let expected = [&[0, 1][..], &vec![0xff; padding], &[0], &info, hashed].concat();
        with_length(&self.number, size) == Some(expected)
    }

    /// RFC 8017, section 9.1.2. In TLS, the salt is as long as the hash (RFC 8446, section 4.2.3).
    fn is_pss(&self, hash: Hash, hashed: &[u8]) -> bool {
        let bits = self.modulus_bits.saturating_sub(1);
        let size = bits.div_ceil(8);
        let used_of_first = 0xff_u8 >> (8 * size - bits);
        let zeros = size.checked_sub(2 * hashed.len() + 2);
        let Some((zeros, block)) = zeros.zip(with_length(&self.number, size)) else {
            return false;
        };
        let (masked, end) = block.split_at(zeros + 1 + hashed.len());
        let (seed, trailer) = end.split_at(hashed.len());
        let hash_of = |parts: &[&[u8]]| digest::digest(hash, &parts.concat()).as_ref().to_vec();
        let mask = (0..=u32::MAX).flat_map(|counter| hash_of(&[seed, &counter.to_be_bytes()]));
        let mut data: Vec<u8> = masked.iter().zip(mask).map(|(a, b)| a ^ b).collect();
        data[0] &= used_of_first;
        let salt = &data[zeros + 1..];
        trailer == [0xbc]
            && masked[0] <= used_of_first
            && data[..zeros].iter().all(|it| *it == 0)
            && data[zeros] == 1
            && hash_of(&[&[0; 8], hashed, salt]) == seed
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use base64::Engine as _;
    use base64::engine::general_purpose::STANDARD;

    use super::*;

    const MESSAGE: &[u8] = b"handshake";

    /// Returns the name of the key, the key, the scheme and the signature.
    fn samples() -> Vec<(&'static str, Vec<u8>, SignatureScheme, Vec<u8>)> {
        let lines = include_str!("signatures.txt").lines();
        let (mut name, mut key, mut found) = ("", Vec::new(), Vec::new());
        for line in lines.filter(|it| !it.starts_with('#')) {
            let (label, bytes) = line.split_once(' ').unwrap();
            let bytes = STANDARD.decode(bytes).unwrap();
            match label.strip_prefix("0x") {
                Some(code) => {
                    let scheme = u16::from_str_radix(code, 16).unwrap().into();
                    found.push((name, key.clone(), scheme, bytes));
                }
                None => (name, key) = (label, bytes),
            }
        }
        found
    }

    #[test]
    fn signature_holds_only_for_its_key_scheme_and_message() {
        let samples = samples();
        assert!(samples.len() > 30);
        for (place, (name, der, scheme, signature)) in samples.iter().enumerate() {
            let key = SubjectPublicKeyInfoRef::from_der(der).unwrap();
            let what = format!("{name} {scheme:?}");
            assert!(is_signed(&key, *scheme, MESSAGE, signature), "{what}");
            assert!(!is_signed(&key, *scheme, b"another", signature), "{what}");
            let mut changed = signature.clone();
            *changed.last_mut().unwrap() ^= 1;
            let zeros = vec![0; signature.len()];
            for wrong in [&changed[..], &zeros, &signature[1..], &[]] {
                assert!(!is_signed(&key, *scheme, MESSAGE, wrong), "{what}");
            }
            let (_, _, other_scheme, of_other) = &samples[(place + 1) % samples.len()];
            assert!(!is_signed(&key, *scheme, MESSAGE, of_other), "{what}");
            assert!(
                !is_signed(&key, *other_scheme, MESSAGE, signature),
                "{what}"
            );
        }
    }

    #[test]
    fn absurd_rsa_key_proves_nothing() {
        for modulus in [0, 1, 2, 3, 0x7f] {
            let head = hex::decode("301a300d06092a864886f70d0101010500030900").unwrap();
            let der = [&head[..], &[0x30, 6, 2, 1, modulus, 2, 1, 3]].concat();
            let key = SubjectPublicKeyInfoRef::from_der(&der).unwrap();
            for scheme in [
                SignatureScheme::RSA_PSS_SHA256,
                SignatureScheme::RSA_PKCS1_SHA256,
            ] {
                assert!(!is_signed(&key, scheme, MESSAGE, &[0]));
            }
        }
    }
}

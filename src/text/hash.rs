//! Hashes that are the same in every release.

/// Returns the 64-bit FNV-1a hash (RFC 9923). This hash may be saved in files, because it never
/// changes. The hash of the standard library may change with each release of Rust.
pub(crate) fn fnv1a(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}

/// Returns [`fnv1a`] shortened to 48 bits, because JSON numbers are exact only up to 53 bits.
pub(crate) fn short_hash(bytes: &[u8]) -> u64 {
    fnv1a(bytes) >> 16
}

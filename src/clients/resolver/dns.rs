//! Asks DNS alone, without the other sources in /etc/nsswitch.conf.
//!
//! glibc reports the answer of the last source that it has asked. With `hosts: files dns myhostname`,
//! a failed name server therefore looks like a deleted name.

#![allow(unsafe_code, reason = "the resolver is a part of the C library")]

use std::ffi::{CString, c_char, c_int};
use std::sync::LazyLock;

use libloading::os::unix::Library;

// From arpa/nameser.h and netdb.h.
const CLASS_IN: c_int = 1;
const TYPE_A: c_int = 1;
const TRY_AGAIN: c_int = 2;

/// The size of an answer over UDP (RFC 1035, section 2.3.4). Only the status is used.
const ANSWER_BYTES: c_int = 512;

type Search = unsafe extern "C" fn(*const c_char, c_int, c_int, *mut u8, c_int) -> c_int;

unsafe extern "C" {
    safe fn __h_errno_location() -> *mut c_int;
}

/// `res_search`, and the library that must stay loaded for it. It is found at run time, because
/// before glibc 2.34 it has another name, and is in libresolv.
static SEARCH: LazyLock<Option<(Search, Library)>> = LazyLock::new(|| {
    // SAFETY: loading libresolv runs no code of its own, and the type is that of resolv.h.
    unsafe {
        let find = |library: Library, name: &[u8]| {
            let search = *library.get::<Search>(name).ok()?;
            Some((search, library))
        };
        find(Library::this(), b"res_search\0")
            .or_else(|| find(Library::new("libresolv.so.2").ok()?, b"__res_search\0"))
    }
});

/// Returns whether the name servers fail or are silent when they are asked for this name.
pub(super) fn is_failing(host: &str) -> bool {
    let (Some((search, _)), Ok(name)) = (&*SEARCH, CString::new(host)) else {
        return false;
    };
    let mut answer = [0; ANSWER_BYTES as usize];
    // SAFETY: the name ends with a zero, and the buffer has the given size. The resolver's state and
    // `h_errno` belong to this thread.
    unsafe {
        let length = search(
            name.as_ptr(),
            CLASS_IN,
            TYPE_A,
            answer.as_mut_ptr(),
            ANSWER_BYTES,
        );
        length < 0 && *__h_errno_location() == TRY_AGAIN
    }
}

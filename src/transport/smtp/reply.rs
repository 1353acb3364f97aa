//! Reads the replies of a mail server.

/// A reply of the mail server, such as `250 OK` (RFC 5321, section 4.2).
#[derive(Debug)]
pub(super) struct Reply {
    /// The reply code, 200 to 599. Servers agree only on the meaning of the first digit.
    pub(super) code: u16,
    pub(super) lines: Vec<String>,
}

impl Reply {
    /// Returns whether the server accepted the command, or asks for more input (3xx).
    pub(super) fn is_positive(&self) -> bool {
        self.code < 400
    }

    pub(super) fn is_intermediate(&self) -> bool {
        (300..400).contains(&self.code)
    }
}

//! The connections of a stand-in, plain or with TLS.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, LazyLock};
use std::thread;
use std::time::Duration;

use rustls::{ServerConfig, ServerConnection, StreamOwned};

/// No stand-in reads or writes for longer than this, so that no thread outlives its test for long.
const LONGEST: Duration = Duration::from_secs(120);

/// The connection ended.
#[derive(Debug)]
pub(crate) struct Closed;

impl From<io::Error> for Closed {
    fn from(_: io::Error) -> Self {
        Self
    }
}

/// Listens on a free port, with a thread for each connection, until `is_closing`. The next
/// connection then ends it.
pub(crate) fn listen<S: Send + Sync + 'static, T: 'static>(
    host: &str,
    shared: &Arc<S>,
    is_closing: fn(&S) -> bool,
    serve: impl Fn(TcpStream, &Arc<S>) -> T + Copy + Send + 'static,
) -> SocketAddr {
    let listener = TcpListener::bind((host, 0)).unwrap();
    let address = listener.local_addr().unwrap();
    let shared = Arc::clone(shared);
    thread::spawn(move || {
        for stream in listener.incoming().map_while(Result::ok) {
            if is_closing(&shared) {
                return;
            }
            let shared = Arc::clone(&shared);
            thread::spawn(move || drop(serve(stream, &shared)));
        }
    });
    address
}

/// Returns a port of 127.0.0.1 that refuses connections. It is the client's end of a connection
/// that stays open, so no stand-in of another test can get it.
pub(crate) fn closed_port() -> u16 {
    static ENDS: LazyLock<(TcpStream, TcpListener)> = LazyLock::new(|| {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        (client, listener)
    });
    ENDS.0.local_addr().unwrap().port()
}

pub(crate) struct Socket {
    stream: Stream,
    unread: Vec<u8>,
}

enum Stream {
    Plain(TcpStream),
    Tls(Box<StreamOwned<ServerConnection, TcpStream>>),
    Gone,
}

impl Socket {
    pub(crate) fn new(stream: TcpStream) -> Self {
        stream.set_read_timeout(Some(LONGEST)).unwrap();
        stream.set_write_timeout(Some(LONGEST)).unwrap();
        stream.set_nodelay(true).unwrap();
        Self {
            stream: Stream::Plain(stream),
            unread: Vec::new(),
        }
    }

    pub(crate) fn is_secured(&self) -> bool {
        matches!(self.stream, Stream::Tls(_))
    }

    /// Makes the TLS handshake, and drops bytes that came in plain text before it (RFC 3207).
    pub(crate) fn secure(&mut self, config: &Arc<ServerConfig>) -> Result<(), Closed> {
        let Stream::Plain(mut tcp) = std::mem::replace(&mut self.stream, Stream::Gone) else {
            return Err(Closed);
        };
        self.unread.clear();
        let mut tls = ServerConnection::new(Arc::clone(config)).map_err(|_| Closed)?;
        while tls.is_handshaking() {
            if let Err(error) = tls.complete_io(&mut tcp) {
                // The alert with the reason must still be sent.
                let _ = tls.write_tls(&mut tcp);
                let _ = error;
                return Err(Closed);
            }
        }
        self.stream = Stream::Tls(Box::new(StreamOwned::new(tls, tcp)));
        Ok(())
    }

    /// Returns the next line without its end.
    pub(crate) fn line(&mut self) -> Result<Vec<u8>, Closed> {
        loop {
            if let Some(end) = self.unread.iter().position(|byte| *byte == b'\n') {
                let mut line: Vec<u8> = self.unread.drain(..=end).collect();
                line.pop();
                if line.last() == Some(&b'\r') {
                    line.pop();
                }
                return Ok(line);
            }
            self.fill()?;
        }
    }

    pub(crate) fn exactly(&mut self, count: usize) -> Result<Vec<u8>, Closed> {
        while self.unread.len() < count {
            self.fill()?;
        }
        Ok(self.unread.drain(..count).collect())
    }

    /// Reads up to `end`, and returns the bytes before it.
    pub(crate) fn until(&mut self, end: &[u8]) -> Result<Vec<u8>, Closed> {
        loop {
            if let Some(at) = self
                .unread
                .windows(end.len())
                .position(|window| window == end)
            {
                let mut taken: Vec<u8> = self.unread.drain(..at + end.len()).collect();
                taken.truncate(at);
                return Ok(taken);
            }
            self.fill()?;
        }
    }

    /// Reads `end` if it comes next. Returns whether it did.
    pub(crate) fn starts_with(&mut self, end: &[u8]) -> Result<bool, Closed> {
        while self.unread.len() < end.len() {
            if !end.starts_with(&self.unread) {
                return Ok(false);
            }
            self.fill()?;
        }
        let is_next = self.unread.starts_with(end);
        if is_next {
            self.unread.drain(..end.len());
        }
        Ok(is_next)
    }

    pub(crate) fn send(&mut self, bytes: &[u8]) -> Result<(), Closed> {
        match &mut self.stream {
            Stream::Plain(tcp) => tcp.write_all(bytes)?,
            Stream::Tls(tls) => {
                tls.write_all(bytes)?;
                tls.flush()?;
            }
            Stream::Gone => return Err(Closed),
        }
        Ok(())
    }

    /// Waits in silence until the client closes the connection.
    pub(crate) fn hang(&mut self) -> Closed {
        self.unread.clear();
        while self.fill().is_ok() {
            self.unread.clear();
        }
        Closed
    }

    /// Sends these bytes again and again, one a second, until the client leaves.
    pub(crate) fn drip(&mut self, bytes: &[u8]) -> Closed {
        loop {
            for byte in bytes {
                if self.send(&[*byte]).is_err() || self.is_left_within(Duration::from_secs(1)) {
                    return Closed;
                }
            }
        }
    }

    /// Sends these bytes again and again, as fast as possible.
    pub(crate) fn flood(&mut self, bytes: &[u8]) -> Closed {
        while self.send(bytes).is_ok() {}
        Closed
    }

    /// Closes the connection, without TLS's closing alert.
    pub(crate) fn drop_connection(&mut self) -> Closed {
        if let Some(tcp) = self.tcp() {
            let _ = tcp.shutdown(Shutdown::Both);
        }
        self.stream = Stream::Gone;
        Closed
    }

    fn tcp(&self) -> Option<&TcpStream> {
        match &self.stream {
            Stream::Plain(tcp) => Some(tcp),
            Stream::Tls(tls) => Some(&tls.sock),
            Stream::Gone => None,
        }
    }

    /// Waits for `pause`. Returns whether the client left.
    fn is_left_within(&self, pause: Duration) -> bool {
        let Some(tcp) = self.tcp() else { return true };
        tcp.set_read_timeout(Some(pause)).unwrap();
        let left = match tcp.peek(&mut [0]) {
            Ok(0) => true,
            Ok(_) => {
                std::thread::sleep(pause);
                false
            }
            Err(error) => !matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut),
        };
        tcp.set_read_timeout(Some(LONGEST)).unwrap();
        left
    }

    fn fill(&mut self) -> Result<(), Closed> {
        let mut buffer = [0; 16 * 1024];
        let count = match &mut self.stream {
            Stream::Plain(tcp) => tcp.read(&mut buffer)?,
            Stream::Tls(tls) => tls.read(&mut buffer)?,
            Stream::Gone => 0,
        };
        if count == 0 {
            return Err(Closed);
        }
        self.unread.extend_from_slice(&buffer[..count]);
        Ok(())
    }
}

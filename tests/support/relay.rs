//! A stand-in for a mail server, with faults on demand. It records everything.

use std::collections::HashMap;
use std::fmt::Write as _;
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Condvar, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mailparse::{MailHeaderMap, ParsedMail};
use rustls::ServerConfig;

use crate::support::cluster::LIMIT;
use crate::support::socket::{self, Closed, Socket};
use crate::support::waiting::wait_until;

#[derive(Clone)]
pub(crate) enum Tls {
    /// `STARTTLS` is neither offered nor understood.
    None,
    /// After `STARTTLS`. `offered: false` leaves that out of the answer to `EHLO`, as an attacker
    /// would.
    Upgrade {
        config: Arc<ServerConfig>,
        offered: bool,
    },
    /// From the first byte on.
    Implicit(Arc<ServerConfig>),
}

/// The command whose answer can be a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Stage {
    Greeting,
    Ehlo,
    StartTls,
    Auth,
    Mail,
    Rcpt,
    Data,
    /// The answer to the whole message.
    End,
    Quit,
}

impl Stage {
    pub(crate) const ALL: [Self; 9] = [
        Self::Greeting,
        Self::Ehlo,
        Self::StartTls,
        Self::Auth,
        Self::Mail,
        Self::Rcpt,
        Self::Data,
        Self::End,
        Self::Quit,
    ];
}

#[derive(Clone, Debug)]
pub(crate) enum Fault {
    /// Answers with this code and text. After 421, closes the connection.
    Reply(String),
    /// Does not answer.
    Hang,
    /// Closes the connection without accepting the message.
    Drop,
    /// Accepts the message, and closes the connection without an answer.
    TakeAndDrop,
    /// Accepts the message, and never answers.
    TakeAndHang,
    /// Sends an answer without an end, one byte a second.
    Drip,
    /// Sends an answer without an end.
    Flood,
    /// Sends bytes that are not SMTP.
    Garbage,
    /// Sends the usual answer after this delay.
    Late(Duration),
    /// Sends the usual answer after [`Relay::heal`].
    Hold,
}

pub(crate) fn fault_reply(text: &str) -> Fault {
    Fault::Reply(text.to_owned())
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Connection {
    pub(crate) secured: bool,
    /// The user who logged in.
    pub(crate) login: Option<String>,
    /// Every command line, credentials included.
    pub(crate) commands: Vec<String>,
    pub(crate) is_over: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Mail {
    /// The index of the connection it came over.
    pub(crate) connection: usize,
    /// The relay has accepted it, whether the client got an answer or not.
    pub(crate) kept: bool,
    pub(crate) from: String,
    pub(crate) to: Vec<String>,
    /// The message without the dots that SMTP adds.
    pub(crate) raw: Vec<u8>,
}

impl Mail {
    pub(crate) fn parsed(&self) -> ParsedMail<'_> {
        mailparse::parse_mail(&self.raw).unwrap()
    }

    /// Returns the decoded value of the only header with this name.
    pub(crate) fn header(&self, name: &str) -> Option<String> {
        let values = self.parsed().headers.get_all_values(name);
        assert!(
            values.len() <= 1,
            "{name} is there {} times: {values:?}",
            values.len()
        );
        values.into_iter().next()
    }

    pub(crate) fn subject(&self) -> String {
        self.header("Subject").expect("a mail without a subject")
    }

    pub(crate) fn id(&self) -> String {
        self.header("Message-ID")
            .expect("a mail without a Message-ID")
    }

    /// Returns the recipients and the `Message-ID`. Both are equal only if the same mail is sent
    /// twice.
    pub(crate) fn duplicate_key(&self) -> (Vec<String>, String) {
        (self.to.clone(), self.id())
    }

    /// Returns the decoded plain text.
    pub(crate) fn text(&self) -> String {
        self.body("text/plain").expect("a mail without plain text")
    }

    pub(crate) fn html(&self) -> String {
        self.body("text/html").expect("a mail without HTML")
    }

    fn body(&self, kind: &str) -> Option<String> {
        let mail = self.parsed();
        let part = mail.parts().find(|part| part.ctype.mimetype == kind)?;
        Some(part.get_body().unwrap())
    }
}

#[derive(Default)]
struct Log {
    connections: Vec<Connection>,
    mails: Vec<Mail>,
}

struct Script {
    tls: Tls,
    /// The user and the password. Without them, `AUTH` is not offered.
    login: Option<(String, String)>,
    is_login_optional: bool,
    /// Set if the password is an access token.
    takes_token: bool,
    mechanisms: String,
    /// The faults, each with the number of times that the stage still works.
    faults: HashMap<Stage, (usize, Fault)>,
    recipients: HashMap<String, String>,
    /// The longest message in bytes, as in the answer to `EHLO`.
    size: usize,
    /// After this many mails on one connection, the next one is answered with 421.
    per_connection: usize,
}

impl Script {
    fn fault(&mut self, stage: Stage) -> Option<Fault> {
        let (times, fault) = self.faults.get_mut(&stage)?;
        if *times == 0 {
            return Some(fault.clone());
        }
        *times -= 1;
        None
    }
}

const SIZE: usize = 10 << 20;

struct Shared {
    script: Mutex<Script>,
    log: Mutex<Log>,
    changed: Condvar,
    closing: AtomicBool,
}

pub(crate) struct Relay {
    address: SocketAddr,
    shared: Arc<Shared>,
}

impl Relay {
    /// Starts a mail server without TLS and login that accepts everything.
    pub(crate) fn start() -> Self {
        Self::start_at("127.0.0.1")
    }

    pub(crate) fn start_at(address: &str) -> Self {
        let is_closing = |shared: &Shared| shared.closing.load(Ordering::SeqCst);
        let shared = Arc::new(Shared {
            script: Mutex::new(Script {
                tls: Tls::None,
                login: None,
                is_login_optional: false,
                takes_token: false,
                mechanisms: "PLAIN LOGIN".to_owned(),
                faults: HashMap::new(),
                recipients: HashMap::new(),
                size: SIZE,
                per_connection: usize::MAX,
            }),
            log: Mutex::default(),
            changed: Condvar::new(),
            closing: AtomicBool::new(false),
        });
        let address = socket::listen(address, &shared, is_closing, |stream, shared| {
            Dialogue::open(stream, Arc::clone(shared));
        });
        Self { address, shared }
    }

    pub(crate) fn port(&self) -> u16 {
        self.address.port()
    }

    pub(crate) fn use_tls(&self, tls: Tls) {
        self.shared.script.lock().unwrap().tls = tls;
    }

    pub(crate) fn require_login(&self, user: &str, password: &str) {
        self.shared.script.lock().unwrap().login = Some((user.to_owned(), password.to_owned()));
    }

    /// Also takes mails without the login of [`Relay::require_login`].
    pub(crate) fn make_login_optional(&self) {
        self.shared.script.lock().unwrap().is_login_optional = true;
    }

    /// Requires a login with this access token.
    pub(crate) fn require_token(&self, user: &str, token: &str) {
        self.require_login(user, token);
        self.offer_mechanisms("LOGIN XOAUTH2");
        self.shared.script.lock().unwrap().takes_token = true;
    }

    /// Sets the mechanisms that `AUTH` offers, separated by blanks.
    pub(crate) fn offer_mechanisms(&self, mechanisms: &str) {
        mechanisms.clone_into(&mut self.shared.script.lock().unwrap().mechanisms);
    }

    pub(crate) fn fault(&self, stage: Stage, fault: Fault) {
        self.fault_after(0, stage, fault);
    }

    /// Fails at this stage after it worked this many times.
    pub(crate) fn fault_after(&self, times: usize, stage: Stage, fault: Fault) {
        self.shared
            .script
            .lock()
            .unwrap()
            .faults
            .insert(stage, (times, fault));
    }

    pub(crate) fn refuse(&self, recipient: &str, reply: &str) {
        self.shared
            .script
            .lock()
            .unwrap()
            .recipients
            .insert(recipient.to_owned(), reply.to_owned());
    }

    /// Sets the longest message in bytes.
    pub(crate) fn offer_size(&self, bytes: usize) {
        self.shared.script.lock().unwrap().size = bytes;
    }

    /// Ends every connection with 421 after this many mails.
    pub(crate) fn allow_per_connection(&self, mails: usize) {
        self.shared.script.lock().unwrap().per_connection = mails;
    }

    pub(crate) fn heal(&self) {
        let mut script = self.shared.script.lock().unwrap();
        script.faults.clear();
        script.recipients.clear();
        script.size = SIZE;
        script.per_connection = usize::MAX;
    }

    pub(crate) fn connections(&self) -> Vec<Connection> {
        self.shared.log.lock().unwrap().connections.clone()
    }

    /// Returns all accepted mails.
    pub(crate) fn mails(&self) -> Vec<Mail> {
        self.shared
            .log
            .lock()
            .unwrap()
            .mails
            .iter()
            .filter(|mail| mail.kept)
            .cloned()
            .collect()
    }

    /// Returns all complete messages, accepted or not.
    pub(crate) fn seen(&self) -> Vec<Mail> {
        self.shared.log.lock().unwrap().mails.clone()
    }

    /// Returns the accepted mails since the last call.
    pub(crate) fn take_mails(&self) -> Vec<Mail> {
        let mails = std::mem::take(&mut self.shared.log.lock().unwrap().mails);
        mails.into_iter().filter(|mail| mail.kept).collect()
    }

    pub(crate) fn wait_for(&self, condition: impl Fn(&[Connection], &[Mail]) -> bool) {
        let end = Instant::now() + LIMIT;
        let mut log = self.shared.log.lock().unwrap();
        while !condition(&log.connections, &log.mails) {
            let left = end.saturating_duration_since(Instant::now());
            assert!(
                !left.is_zero(),
                "the relay waited in vain; it saw {:?}",
                log.connections
            );
            (log, _) = self.shared.changed.wait_timeout(log, left).unwrap();
        }
    }

    pub(crate) fn report(&self) -> String {
        let log = self
            .shared
            .log
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner);
        let mut report = String::new();
        for (number, connection) in log.connections.iter().enumerate() {
            let tls = if connection.secured { "TLS" } else { "plain" };
            let _ = writeln!(
                report,
                "connection {number} ({tls}): {}",
                connection.commands.join(" | ")
            );
        }
        for mail in &log.mails {
            let kept = if mail.kept { "kept" } else { "not kept" };
            let raw = String::from_utf8_lossy(&mail.raw);
            let _ = writeln!(
                report,
                "mail over {} from <{}> to {:?}, {kept}:\n{raw}",
                mail.connection, mail.from, mail.to
            );
        }
        report
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.shared.closing.store(true, Ordering::SeqCst);
        // Wakes the thread that accepts, so that the port is free again.
        let _ = TcpStream::connect(self.address);
    }
}

struct Dialogue {
    socket: Socket,
    shared: Arc<Shared>,
    number: usize,
    from: Option<String>,
    to: Vec<String>,
    taken: usize,
}

#[derive(PartialEq, Eq)]
enum Answered {
    Usual,
    Otherwise,
}

impl Dialogue {
    fn open(stream: TcpStream, shared: Arc<Shared>) {
        let number = {
            let mut log = shared.log.lock().unwrap();
            log.connections.push(Connection::default());
            shared.changed.notify_all();
            log.connections.len() - 1
        };
        let socket = Socket::new(stream);
        let mut dialogue = Self {
            socket,
            shared,
            number,
            from: None,
            to: Vec::new(),
            taken: 0,
        };
        let _ = dialogue.run();
        dialogue.note(|connection| connection.is_over = true);
    }

    fn run(&mut self) -> Result<(), Closed> {
        let tls = self.shared.script.lock().unwrap().tls.clone();
        if let Tls::Implicit(config) = &tls {
            self.secure(config)?;
        }
        self.answer(Stage::Greeting, "220 relay.test ESMTP stand-in")?;
        loop {
            let line = String::from_utf8_lossy(&self.socket.line()?).into_owned();
            self.note(|connection| connection.commands.push(line.clone()));
            let verb = line
                .split(' ')
                .next()
                .unwrap_or_default()
                .to_ascii_uppercase();
            match verb.as_str() {
                "EHLO" => self.greet(&tls)?,
                "HELO" => self.say("250 relay.test")?,
                "STARTTLS" => self.start_tls(&tls)?,
                "AUTH" => self.log_in(&line)?,
                "MAIL" => self.mail(&line)?,
                "RCPT" => self.rcpt(&line)?,
                "DATA" => self.data()?,
                "RSET" => {
                    self.forget();
                    self.say("250 2.0.0 as if nothing had been")?;
                }
                "NOOP" => self.say("250 2.0.0 here")?,
                "QUIT" => {
                    self.answer(Stage::Quit, "221 2.0.0 bye")?;
                    return Err(self.socket.drop_connection());
                }
                _ => self.say("500 5.5.2 what is that?")?,
            }
        }
    }

    fn greet(&mut self, tls: &Tls) -> Result<(), Closed> {
        self.forget();
        let mut words = vec![
            "relay.test".to_owned(),
            "8BITMIME".to_owned(),
            format!("SIZE {}", self.shared.script.lock().unwrap().size),
        ];
        if matches!(tls, Tls::Upgrade { offered: true, .. }) && !self.socket.is_secured() {
            words.push("STARTTLS".to_owned());
        }
        {
            let script = self.shared.script.lock().unwrap();
            if script.login.is_some() && !script.mechanisms.is_empty() {
                words.push(format!("AUTH {}", script.mechanisms));
            }
        }
        let last = words.pop().unwrap();
        let first: String = words.iter().map(|word| format!("250-{word}\r\n")).collect();
        self.answer(Stage::Ehlo, &format!("{first}250 {last}"))?;
        Ok(())
    }

    fn start_tls(&mut self, tls: &Tls) -> Result<(), Closed> {
        let Tls::Upgrade { config, .. } = tls else {
            return self.say("502 5.5.1 no TLS here");
        };
        if self.answer(Stage::StartTls, "220 2.0.0 go ahead")? == Answered::Usual {
            self.secure(config)?;
            self.forget();
        }
        Ok(())
    }

    fn secure(&mut self, config: &Arc<ServerConfig>) -> Result<(), Closed> {
        self.socket.secure(config)?;
        self.note(|connection| connection.secured = true);
        Ok(())
    }

    fn log_in(&mut self, line: &str) -> Result<(), Closed> {
        let (login, takes_token) = {
            let script = self.shared.script.lock().unwrap();
            (script.login.clone(), script.takes_token)
        };
        let Some((user, password)) = login else {
            return self.say("503 5.5.1 no login here");
        };
        let mut words = line.split(' ').skip(1);
        let mechanism = words.next().unwrap_or_default().to_ascii_uppercase();
        let initial = words.next().map(ToOwned::to_owned);
        let by_token = ["XOAUTH2", "OAUTHBEARER"].contains(&mechanism.as_str());
        if by_token != takes_token {
            return self
                .say("535 5.7.139 Authentication unsuccessful, basic authentication is disabled");
        }
        let given = match mechanism.as_str() {
            "XOAUTH2" | "OAUTHBEARER" => {
                let answer = match initial {
                    Some(initial) => initial,
                    None => self.ask("334 ")?,
                };
                let decoded = String::from_utf8(STANDARD.decode(answer).unwrap()).unwrap();
                let parts: Vec<&str> = decoded.split('\x01').collect();
                let [name, token, "", ""] = parts[..] else {
                    return self.say("501 5.5.2 what is that?");
                };
                let name = match mechanism.as_str() {
                    "XOAUTH2" => name.strip_prefix("user="),
                    _ => name
                        .strip_prefix("n,a=")
                        .and_then(|name| name.strip_suffix(',')),
                };
                let token = token.strip_prefix("auth=Bearer ").unwrap_or_default();
                (name.unwrap_or_default().to_owned(), token.to_owned())
            }
            "PLAIN" => {
                let answer = match initial {
                    Some(initial) => initial,
                    None => self.ask("334 ")?,
                };
                let decoded = STANDARD.decode(answer).unwrap_or_default();
                let mut parts = decoded
                    .split(|byte| *byte == 0)
                    .skip(1)
                    .map(|part| String::from_utf8_lossy(part).into_owned());
                (
                    parts.next().unwrap_or_default(),
                    parts.next().unwrap_or_default(),
                )
            }
            "LOGIN" => {
                let name = match initial {
                    Some(initial) => initial,
                    None => self.ask("334 VXNlcm5hbWU6")?,
                };
                let secret = self.ask("334 UGFzc3dvcmQ6")?;
                let plain = |text: String| {
                    String::from_utf8_lossy(&STANDARD.decode(text).unwrap_or_default()).into_owned()
                };
                (plain(name), plain(secret))
            }
            _ => return self.say("504 5.5.4 unknown mechanism"),
        };
        if given == (user, password) {
            if self.answer(Stage::Auth, "235 2.7.0 welcome")? == Answered::Usual {
                self.note(|connection| connection.login = Some(given.0));
            }
            Ok(())
        } else {
            self.answer(Stage::Auth, "535 5.7.8 authentication credentials invalid")?;
            Ok(())
        }
    }

    fn mail(&mut self, line: &str) -> Result<(), Closed> {
        let (must_log_in, worn_out) = {
            let script = self.shared.script.lock().unwrap();
            (
                script.login.is_some() && !script.is_login_optional,
                self.taken >= script.per_connection,
            )
        };
        if worn_out {
            self.say("421 4.7.0 too many mails on one connection")?;
            return Err(self.socket.drop_connection());
        }
        if must_log_in && self.connection().login.is_none() {
            return self.say("530 5.7.0 authentication required");
        }
        if self.from.is_some() {
            return self.say("503 5.5.1 nested MAIL");
        }
        if self.answer(Stage::Mail, "250 2.1.0 fine")? == Answered::Usual {
            self.from = Some(address_in(line));
        }
        Ok(())
    }

    fn rcpt(&mut self, line: &str) -> Result<(), Closed> {
        if self.from.is_none() {
            return self.say("503 5.5.1 MAIL first");
        }
        let address = address_in(line);
        let refusal = self
            .shared
            .script
            .lock()
            .unwrap()
            .recipients
            .get(&address)
            .cloned();
        if let Some(refusal) = refusal {
            return self.say(&refusal);
        }
        if self.answer(Stage::Rcpt, "250 2.1.5 fine")? == Answered::Usual {
            self.to.push(address);
        }
        Ok(())
    }

    fn data(&mut self) -> Result<(), Closed> {
        if self.to.is_empty() {
            return self.say("503 5.5.1 RCPT first");
        }
        if self.answer(Stage::Data, "354 go on")? == Answered::Otherwise {
            return Ok(());
        }
        let body = if self.socket.starts_with(b".\r\n")? {
            Vec::new()
        } else {
            self.socket.until(b"\r\n.\r\n")?
        };
        let fault = self.shared.script.lock().unwrap().fault(Stage::End);
        let kept = matches!(
            fault,
            None | Some(Fault::TakeAndDrop | Fault::TakeAndHang | Fault::Late(_) | Fault::Hold)
        );
        let mail = Mail {
            connection: self.number,
            kept,
            from: self.from.clone().unwrap_or_default(),
            to: self.to.clone(),
            raw: undotted(&body),
        };
        self.shared.log.lock().unwrap().mails.push(mail);
        self.shared.changed.notify_all();
        self.taken += usize::from(kept);
        self.answer_with(fault, "250 2.0.0 taken")?;
        self.forget();
        Ok(())
    }

    fn forget(&mut self) {
        self.from = None;
        self.to.clear();
    }

    fn ask(&mut self, question: &str) -> Result<String, Closed> {
        self.say(question)?;
        let line = String::from_utf8_lossy(&self.socket.line()?).into_owned();
        self.note(|connection| connection.commands.push(line.clone()));
        Ok(line)
    }

    fn say(&mut self, reply: &str) -> Result<(), Closed> {
        self.socket.send(format!("{reply}\r\n").as_bytes())?;
        if reply.starts_with("421") {
            return Err(self.socket.drop_connection());
        }
        Ok(())
    }

    /// Sends the usual answer, or the fault of this stage.
    fn answer(&mut self, stage: Stage, usual: &str) -> Result<Answered, Closed> {
        let fault = self.shared.script.lock().unwrap().fault(stage);
        self.answer_with(fault, usual)
    }

    fn answer_with(&mut self, fault: Option<Fault>, usual: &str) -> Result<Answered, Closed> {
        match fault {
            None => self.say(usual)?,
            Some(Fault::Late(delay)) => {
                thread::sleep(delay);
                self.say(usual)?;
            }
            Some(Fault::Hold) => {
                wait_until("the mail server is healed", || {
                    self.shared.closing.load(Ordering::SeqCst)
                        || self.shared.script.lock().unwrap().faults.is_empty()
                });
                self.say(usual)?;
            }
            Some(Fault::Reply(reply)) => {
                self.say(&reply)?;
                return Ok(Answered::Otherwise);
            }
            Some(Fault::Hang | Fault::TakeAndHang) => return Err(self.socket.hang()),
            Some(Fault::Drop | Fault::TakeAndDrop) => return Err(self.socket.drop_connection()),
            Some(Fault::Drip) => return Err(self.socket.drip(b"250-never the last line\r\n")),
            Some(Fault::Flood) => {
                return Err(self
                    .socket
                    .flood("250-never the last line\r\n".repeat(1000).as_bytes()));
            }
            Some(Fault::Garbage) => {
                self.socket
                    .send(b"\x16\x03\x01\xff\xfe\x00 <html>not a mail server</html>\r\n\r\n")?;
                return Ok(Answered::Otherwise);
            }
        }
        Ok(Answered::Usual)
    }

    fn connection(&self) -> Connection {
        self.shared.log.lock().unwrap().connections[self.number].clone()
    }

    fn note(&self, change: impl FnOnce(&mut Connection)) {
        change(&mut self.shared.log.lock().unwrap().connections[self.number]);
        self.shared.changed.notify_all();
    }
}

fn address_in(line: &str) -> String {
    let start = line.find('<').map_or(0, |at| at + 1);
    let end = line.find('>').unwrap_or(line.len());
    line.get(start..end).unwrap_or_default().to_owned()
}

/// Takes off the dot that RFC 5321, 4.5.2, puts before a line that begins with one.
fn undotted(body: &[u8]) -> Vec<u8> {
    let mut lines: Vec<&[u8]> = Vec::new();
    let mut rest = body;
    while let Some(end) = rest.windows(2).position(|pair| pair == b"\r\n") {
        lines.push(&rest[..end]);
        rest = &rest[end + 2..];
    }
    lines.push(rest);
    let undotted: Vec<&[u8]> = lines
        .into_iter()
        .map(|line| line.strip_prefix(b".").unwrap_or(line))
        .collect();
    let mut message = undotted.join(&b"\r\n"[..]);
    message.extend_from_slice(b"\r\n");
    message
}

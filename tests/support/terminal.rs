//! A pseudo-terminal to run petanotify in.

use std::fs::File;
use std::io::{Read as _, Write as _};
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use rustix::termios::{Winsize, tcsetwinsize};

use crate::support::cluster::{Cluster, Running};

const LIMIT: Duration = Duration::from_secs(60);

pub(crate) struct Terminal {
    keyboard: File,
    line: File,
    screen: Arc<Mutex<Vec<u8>>>,
    reader: JoinHandle<()>,
}

impl Terminal {
    pub(crate) fn new(columns: u16, rows: u16) -> Self {
        let master = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).unwrap();
        grantpt(&master).unwrap();
        unlockpt(&master).unwrap();
        let size = Winsize {
            ws_col: columns,
            ws_row: rows,
            ws_xpixel: 0,
            ws_ypixel: 0,
        };
        tcsetwinsize(&master, size).unwrap();
        let name = ptsname(&master, Vec::new()).unwrap().into_string().unwrap();
        let line = File::options().read(true).write(true).open(name).unwrap();
        let keyboard = File::from(master);
        let mut output = keyboard.try_clone().unwrap();
        let screen: Arc<Mutex<Vec<u8>>> = Arc::default();
        let seen = Arc::clone(&screen);
        let reader = thread::spawn(move || {
            let mut piece = [0; 4096];
            // Reading fails after the last program has closed the terminal.
            while let Ok(length @ 1..) = output.read(&mut piece) {
                seen.lock().unwrap().extend_from_slice(&piece[..length]);
            }
        });
        Terminal {
            keyboard,
            line,
            screen,
            reader,
        }
    }

    pub(crate) fn type_in(&mut self, text: &str) {
        self.keyboard.write_all(text.as_bytes()).unwrap();
    }

    /// Starts petanotify with both outputs on the terminal.
    pub(crate) fn start(&self, cluster: &Cluster, arguments: &[&str]) -> Running {
        let mut command = cluster.command(arguments);
        command.stdout(self.line()).stderr(self.line());
        Cluster::spawn(command)
    }

    #[track_caller]
    pub(crate) fn wait_for(&self, text: &str) {
        let begin = Instant::now();
        loop {
            let screen = String::from_utf8_lossy(&self.screen.lock().unwrap()).into_owned();
            if screen.contains(text) {
                return;
            }
            assert!(begin.elapsed() < LIMIT, "no {text} in {screen:?}");
            thread::sleep(Duration::from_millis(10));
        }
    }

    /// Returns the terminal as an input or output of a command.
    pub(crate) fn line(&self) -> Stdio {
        Stdio::from(self.line.try_clone().unwrap())
    }

    /// Waits until the output ends, and returns it with plain line feeds.
    pub(crate) fn seen(self) -> String {
        drop(self.line);
        self.reader.join().unwrap();
        let screen = self.screen.lock().unwrap();
        String::from_utf8_lossy(&screen).replace("\r\n", "\n")
    }
}

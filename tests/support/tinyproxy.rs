//! A real HTTP proxy.

use std::fs;
use std::process::{Child, Command, Stdio};

use tempfile::TempDir;

use super::cluster::free_ports;
use super::waiting::{ATTEMPTS, listens};

/// The user and the password that it asks for.
pub const CREDENTIALS: &str = "proxy-user:proxy-password";

/// A running tinyproxy that asks for [`CREDENTIALS`]; it is killed when it is dropped.
#[derive(Debug)]
pub struct Tinyproxy {
    directory: TempDir,
    address: String,
    process: Child,
}

impl Tinyproxy {
    /// Starts it on a free port of the loopback interface and returns once it listens.
    ///
    /// # Panics
    /// With a clear message if it is missing or does not start.
    pub fn start() -> Self {
        let directory = tempfile::Builder::new().prefix("tinyproxy-").tempdir().expect("a temporary folder");
        for _ in 0..ATTEMPTS {
            let port = free_ports(1)[0];
            let (user, password) = CREDENTIALS.split_once(':').expect("a pair");
            let log = directory.path().join("log");
            let text = format!(
                "Port {port}\nListen 127.0.0.1\nTimeout 60\nMaxClients 100\nLogFile \"{}\"\nLogLevel Info\n\
                 BasicAuth {user} {password}\n",
                log.display()
            );
            let file = directory.path().join("tinyproxy.conf");
            fs::write(&file, text).expect("a file");
            let mut command = Command::new("tinyproxy");
            command.arg("-d").arg("-c").arg(&file).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
            let mut process = command.spawn().expect("tinyproxy is missing: run scripts/test.sh, which installs it");
            if listens(&mut process, port) {
                return Self { directory, address: format!("127.0.0.1:{port}"), process };
            }
            let _ = process.kill();
            let _ = process.wait();
        }
        panic!("tinyproxy does not start");
    }

    /// Host and port.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Its log, which names every request.
    pub fn log(&self) -> String {
        fs::read_to_string(self.directory.path().join("log")).unwrap_or_default()
    }
}

impl Drop for Tinyproxy {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

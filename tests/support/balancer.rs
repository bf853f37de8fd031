//! The shipped load balancers, as users run them: the files of this repository with other names and ports.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};

use akrida_drill_runner::local::shipped_balancer::{BalancerKind, adapt, without_haproxy_user, write_nginx_main};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tempfile::TempDir;

use super::certificates::make_certificates;
use super::cluster::free_ports;
use super::nginx::{is_root, user_line};
use super::tls_http::TlsClient;
use super::waiting::{ATTEMPTS, eventually, listens};

/// Which balancer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// `nginx/locust-lb.conf`.
    Nginx,
    /// `haproxy/haproxy.cfg`.
    Haproxy,
}

/// A running balancer; it is stopped when it is dropped.
#[derive(Debug)]
pub struct Balancer {
    directory: TempDir,
    plain_port: u16,
    tls_port: u16,
    stats_port: u16,
    process: Child,
}

impl Balancer {
    /// Starts it in front of these masters, given as `HOST:PORT`, and returns once it listens.
    ///
    /// # Panics
    /// With what it said, if it is missing, finds anything wrong with its configuration, or does not start.
    pub fn start(kind: Kind, masters: &[String; 3]) -> Self {
        Self::start_on(kind, masters, || free_ports(3).try_into().expect("three ports"))
    }

    /// The same on these ports: without TLS, with it, and for its statistics.
    pub fn start_on(kind: Kind, masters: &[String; 3], ports: impl Fn() -> [u16; 3]) -> Self {
        let directory = tempfile::Builder::new().prefix("balancer-").tempdir().expect("a temporary folder");
        make_certificates(directory.path());
        for _ in 0..ATTEMPTS {
            let ports = ports();
            kind.configure(directory.path(), masters, ports);
            let checked = kind.check(directory.path());
            assert!(checked.status.success(), "{}", text_of(&checked));
            let log = File::create(directory.path().join("output.log")).expect("a file");
            let mut command = kind.command(directory.path());
            let mut process = command.stdout(Stdio::null()).stderr(log).spawn().expect("it was there a moment ago");
            let [plain_port, tls_port, stats_port] = ports;
            // It opens its ports one after the other.
            if ports.iter().all(|port| listens(&mut process, *port)) {
                return Self { directory, plain_port, tls_port, stats_port, process };
            }
            let _ = process.kill();
            let _ = process.wait();
        }
        let said = fs::read_to_string(directory.path().join("output.log"));
        panic!("{kind:?} does not start: {}", said.unwrap_or_default());
    }

    /// A client of its TLS port.
    pub fn client(&self) -> TlsClient {
        TlsClient::new(self.tls_port, &self.authority())
    }

    /// The address of its port with TLS.
    pub fn tls_url(&self) -> String {
        format!("https://127.0.0.1:{}", self.tls_port)
    }

    /// Its port with TLS.
    pub fn tls_port(&self) -> u16 {
        self.tls_port
    }

    /// The certificate (PEM) of the authority that signed its own.
    pub fn authority(&self) -> PathBuf {
        self.directory.path().join("ca.pem")
    }

    /// The address of its port without TLS.
    pub fn plain_url(&self) -> String {
        format!("http://127.0.0.1:{}", self.plain_port)
    }

    /// The address at which it tells of itself: HAProxy under `/stats` and `/metrics`, nginx under `/stub_status`.
    pub fn stats_url(&self) -> String {
        format!("http://127.0.0.1:{}", self.stats_port)
    }
}

impl Drop for Balancer {
    fn drop(&mut self) {
        // A killed nginx would leave its workers behind.
        let _ = kill(Pid::from_raw(self.process.id().cast_signed()), Signal::SIGTERM);
        if !eventually(|| !matches!(self.process.try_wait(), Ok(None))) {
            let _ = self.process.kill();
            let _ = self.process.wait();
        }
    }
}

impl Kind {
    fn of_product(self) -> BalancerKind {
        match self {
            Self::Nginx => BalancerKind::Nginx,
            Self::Haproxy => BalancerKind::Haproxy,
        }
    }

    /// The shipped file.
    pub fn shipped(self) -> &'static str {
        self.of_product().shipped()
    }

    /// Writes the shipped file for these masters and ports into a directory with certificates.
    pub fn configure(self, directory: &Path, masters: &[String; 3], ports: [u16; 3]) {
        let text = adapt(self.of_product(), directory, masters, ports);
        let write = |name: &str, text: &[u8]| fs::write(directory.join(name), text).expect("a file");
        let both = ["server.pem", "server.key"].map(|file| fs::read(directory.join(file)).expect("a certificate"));
        write("both.pem", &both.concat());
        match self {
            Self::Nginx => {
                write("locust-lb.conf", text.as_bytes());
                write(
                    "main.conf",
                    write_nginx_main(&format!("{}\nworker_processes 2;", user_line(directory))).as_bytes(),
                );
            }
            Self::Haproxy if is_root(directory) => write("haproxy.cfg", text.as_bytes()),
            Self::Haproxy => write("haproxy.cfg", without_haproxy_user(&text).as_bytes()),
        }
    }

    /// What the balancer itself says of its configuration.
    pub fn check(self, directory: &Path) -> Output {
        let flag = match self {
            Self::Nginx => "-t",
            Self::Haproxy => "-c",
        };
        self.command(directory).arg(flag).output().expect("it answered a moment ago")
    }

    fn command(self, directory: &Path) -> Command {
        let mut command = match self {
            Self::Nginx => Command::new(program("nginx")),
            Self::Haproxy => Command::new(program("haproxy")),
        };
        match self {
            Self::Nginx => {
                command.arg("-p").arg(directory).arg("-c").arg(directory.join("main.conf"));
                command.arg("-e").arg(directory.join("error.log"));
            }
            // In the foreground, without a master process.
            Self::Haproxy => {
                command.arg("-db").arg("-f").arg(directory.join("haproxy.cfg"));
            }
        }
        command.stdin(Stdio::null());
        command
    }
}

/// Where a server program is: Debian keeps some where the search path of ordinary users does not lead.
///
/// # Panics
/// If it is missing.
pub fn program(name: &str) -> PathBuf {
    let candidates = [PathBuf::from(name), Path::new("/usr/sbin").join(name)];
    let works =
        |program: &PathBuf| Command::new(program).arg("-v").output().is_ok_and(|output| output.status.success());
    let found = candidates.into_iter().find(works);
    found.unwrap_or_else(|| panic!("{name} is missing: run scripts/test.sh, which installs it"))
}

/// What a program said.
pub fn text_of(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

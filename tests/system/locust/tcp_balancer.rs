//! A real HAProxy that hands on connections, in front of several bridges.

use std::fs;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use crate::support::balancer::program;

/// A running HAProxy; it is killed when it is dropped.
#[derive(Debug)]
pub(crate) struct TcpBalancer(Child);

impl TcpBalancer {
    /// Listens on a port and gives each connection to one of these, in turn, that takes it.
    pub(crate) fn start(directory: &Path, port: u16, servers: &[u16]) -> Self {
        let servers = servers.iter().map(|port| format!("    server on-{port} 127.0.0.1:{port}\n"));
        let text = format!(
            "defaults
    mode tcp
    timeout connect 1s
    timeout client 1m
    timeout server 1m
    retries 3
    option redispatch 1
    balance leastconn
listen bridges
    bind 127.0.0.1:{port}
{}",
            servers.collect::<String>()
        );
        let file = directory.join("tcp.cfg");
        fs::write(&file, text).unwrap();
        let mut command = Command::new(program("haproxy"));
        command.arg("-db").arg("-f").arg(file).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        Self(command.spawn().unwrap())
    }
}

impl Drop for TcpBalancer {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

//! A wire on which everything comes late and out of order. The kernels that tests run on cannot do that, so two programs of
//! Virtual Distributed Ethernet (VDE) pass the packets on.

use std::fs;
use std::process::{Child, Command, Stdio};

use tempfile::TempDir;

use super::waiting::gets_to;

/// A wire between two devices of this thread's network. It ends when this is dropped, and so do they.
#[derive(Debug)]
pub(super) struct LateWire {
    programs: Vec<Child>,
    _directory: TempDir,
}

impl LateWire {
    /// Makes two devices. What goes into one comes out of the other after `delay_ms`, more or less by up to `jitter_ms`.
    ///
    /// # Panics
    /// Without the rights of root, or when a program is missing.
    pub(super) fn between([one, other]: [&str; 2], delay_ms: u32, jitter_ms: u32) -> Self {
        let directory = tempfile::Builder::new().prefix("akrida-wire-").tempdir().expect("a temporary folder");
        let place = directory.path().display().to_string();
        let switch = started("vde_switch", &["--hub", "--tap", one, "--sock", &place], one);
        let (ends, delay) = (format!("{place}:tap://{other}"), format!("{delay_ms}+{jitter_ms}"));
        let wire = started("wirefilter", &["--nofifo", "-v", &ends, "-d", &delay], other);
        Self { programs: vec![wire, switch], _directory: directory }
    }
}

impl Drop for LateWire {
    fn drop(&mut self) {
        for program in &mut self.programs {
            let _ = program.kill();
            let _ = program.wait();
        }
    }
}

/// Starts a program that makes a device, and waits for it. It reads commands, and ends when nobody can give it any more: with
/// this process at the latest.
fn started(program: &str, arguments: &[&str], device: &str) -> Child {
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::null());
    let started = command.spawn();
    let mut started =
        started.unwrap_or_else(|_| panic!("{program} is missing: run scripts/test.sh --full, which installs it"));
    let listed = format!("{device}:");
    let is_there = || fs::read_to_string("/proc/thread-self/net/dev").is_ok_and(|devices| devices.contains(&listed));
    assert!(gets_to(&mut started, is_there), "{program} makes no device: it needs the rights of root and /dev/net/tun");
    started
}

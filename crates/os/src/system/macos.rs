//! macOS. Its own system calls need unsafe code, so this asks `sysinfo` and the programs of the system.

use std::convert::Infallible;
use std::fs::File;
use std::io::{self, PipeReader};
use std::os::unix::net::UnixListener;
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use nix::unistd::Pid;
use sysinfo::{Process, ProcessRefreshKind, ProcessesToUpdate, System};
use tempfile::TempDir;

/// The setting that decides how many local ports there are.
pub const PORT_RANGE_SETTING: &str = "net.inet.ip.portrange.first";

/// Its value for as many as possible.
pub const PORT_RANGE_WIDEST: &str = "1024";

/// A limit of open files that every version accepts.
const OPEN_MAX: u64 = 10_240;

/// The number of ports available to outgoing connections, if the system reports it.
#[must_use]
pub fn local_ports() -> Option<u64> {
    let ports = read_setting(PORT_RANGE_SETTING).zip(read_setting("net.inet.ip.portrange.last"));
    if ports.is_none() {
        tracing::warn!("local ports are not checked: sysctl does not report their range");
    }
    ports.map(|(first, last)| first.abs_diff(last) + 1)
}

/// The highest soft limit of open files under this hard one, which is usually "unlimited" and cannot be set.
pub(crate) fn descriptors_max(hard_limit: u64) -> u64 {
    hard_limit.min(read_setting("kern.maxfilesperproc").unwrap_or(OPEN_MAX))
}

fn read_setting(name: &str) -> Option<u64> {
    let output = Command::new("/usr/sbin/sysctl").args(["-n", name]).output().ok()?;
    str::from_utf8(&output.stdout).ok()?.trim().parse().ok()
}

/// Finds the children of this process.
#[derive(Debug, Default)]
pub(crate) struct Children(Option<System>);

impl Children {
    pub(crate) fn list(&mut self) -> Vec<Pid> {
        let system = refresh(&mut self.0, ProcessesToUpdate::All, ProcessRefreshKind::nothing());
        let own = Some(sysinfo::Pid::from_u32(std::process::id()));
        let processes = system.into_iter().flat_map(|system| system.processes().values());
        let children = processes.filter(|process| process.parent() == own);
        children.map(|child| Pid::from_raw(child.pid().as_u32().cast_signed())).collect()
    }
}

/// The CPU time that a process has used, unless it is gone.
#[must_use]
pub fn read_process_time(id: Pid) -> Option<Duration> {
    read_process(id, Process::accumulated_cpu_time).map(Duration::from_millis)
}

/// The resident memory of this process.
#[must_use]
pub fn read_own_resident_bytes() -> u64 {
    read_resident_bytes(Pid::this())
}

/// The memory of the machine.
#[must_use]
pub fn read_total_bytes() -> Option<u64> {
    let mut system = System::new().ok()?;
    system.refresh_memory();
    Some(system.total_memory()).filter(|bytes| *bytes > 0)
}

/// The resident memory of another process, or 0 if it is gone.
#[must_use]
pub fn read_resident_bytes(id: Pid) -> u64 {
    read_process(id, Process::memory).unwrap_or(0)
}

fn read_process(id: Pid, read: fn(&Process) -> u64) -> Option<u64> {
    static SYSTEM: Mutex<Option<System>> = Mutex::new(None);
    let mut system = SYSTEM.lock().unwrap_or_else(PoisonError::into_inner);
    let id = sysinfo::Pid::from_u32(id.as_raw().cast_unsigned());
    let wanted = ProcessRefreshKind::nothing().with_cpu().with_memory();
    refresh(&mut system, ProcessesToUpdate::Some(&[id]), wanted)?.process(id).map(read)
}

/// Opens the system on first use, which cannot fail on macOS.
fn refresh<'a>(
    system: &'a mut Option<System>,
    processes: ProcessesToUpdate<'_>,
    wanted: ProcessRefreshKind,
) -> Option<&'a System> {
    if system.is_none() {
        *system = System::new().ok();
    }
    let system = system.as_mut()?;
    system.refresh_processes_specifics(processes, true, wanted.without_tasks());
    Some(system)
}

/// There are no transparent huge pages.
pub fn disable_huge_pages() {}

/// Whether this process was started with SIGHUP ignored: a child inherits that, and survives the signal.
#[must_use]
pub fn is_hangup_ignored() -> bool {
    Command::new("/bin/sh").args(["-c", "kill -HUP $$"]).output().is_ok_and(|output| output.status.success())
}

/// A socket gets its port when it is bound.
pub fn defer_port_choice(_: &impl std::os::fd::AsFd) {}

/// The kernel decides the size of a pipe.
pub fn enlarge_pipe(_: &PipeReader, _: usize) {}

/// There are no files in memory.
///
/// # Errors
/// Always.
pub fn create_memory_file(_: &[u8]) -> io::Result<File> {
    Err(io::ErrorKind::Unsupported.into())
}

/// The address of a socket for other processes of this machine. It is removed when this is dropped.
#[derive(Debug)]
pub struct LocalAddress {
    path: String,
    _directory: TempDir,
}

impl LocalAddress {
    /// Listens at a new address. Other users of the machine may be able to connect.
    ///
    /// # Errors
    /// When no socket can be opened.
    pub fn bind() -> io::Result<(UnixListener, Self)> {
        // The path has at most 103 bytes, which $TMPDIR may exceed.
        let directory = TempDir::with_prefix_in("akrida-", "/tmp")?;
        let path = format!("{}/socket", directory.path().display());
        Ok((UnixListener::bind(&path)?, Self { path, _directory: directory }))
    }

    /// An absolute path.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.path
    }
}

/// A timer that is exact to some microseconds. There is none.
#[derive(Debug)]
pub struct PreciseTimer(Infallible);

impl PreciseTimer {
    /// # Errors
    /// Always.
    pub fn open() -> io::Result<Self> {
        Err(io::Error::new(io::ErrorKind::Unsupported, "not supported on macOS"))
    }

    /// Resolves at this instant.
    ///
    /// # Errors
    /// Never.
    #[allow(clippy::unused_async, reason = "the same signature as on Linux")]
    pub async fn wait_until(&self, _: Instant) -> io::Result<()> {
        match self.0 {}
    }
}

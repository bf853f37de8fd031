//! Linux: `/proc`, and its own system calls.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, PipeReader, Write as _};
use std::os::fd::AsFd;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::time::{Duration, Instant};

use nix::fcntl::{FcntlArg, fcntl};
use nix::sys::memfd::{MFdFlags, memfd_create};
use nix::sys::resource::{Resource, getrlimit};
use nix::sys::socket::{setsockopt, sockopt};
use nix::sys::time::TimeSpec;
use nix::sys::timerfd::{self, Expiration, TimerFd, TimerFlags, TimerSetTimeFlags};
use nix::time::ClockId;
use nix::unistd::Pid;
use tokio::net::unix::pipe;

/// The setting that decides how many local ports there are.
pub const PORT_RANGE_SETTING: &str = "net.ipv4.ip_local_port_range";

/// Its value for as many as possible.
pub const PORT_RANGE_WIDEST: &str = "\"1024 65535\"";

/// The number of ports available to outgoing connections, if the system reports it.
#[must_use]
pub fn local_ports() -> Option<u64> {
    let text = fs::read_to_string("/proc/sys/net/ipv4/ip_local_port_range").ok()?;
    let (low, high) = text.trim().split_once(char::is_whitespace)?;
    let (low, high): (u64, u64) = (low.parse().ok()?, high.trim().parse().ok()?);
    (high + 1).checked_sub(low)
}

/// The highest soft limit of open files under this hard one.
pub(crate) fn descriptors_max(hard_limit: u64) -> u64 {
    hard_limit
}

/// Finds the children of this process.
#[derive(Debug, Default)]
pub(crate) struct Children {
    /// Whether each process of the machine is a child. Not every kernel lists them.
    is_child: BTreeMap<i32, bool>,
}

impl Children {
    pub(crate) fn list(&mut self) -> Vec<Pid> {
        let ids = fs::read_dir("/proc")
            .into_iter()
            .flatten()
            .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
        let check = |id| self.is_child.get(&id).copied().unwrap_or_else(|| read_parent(id) == Some(std::process::id()));
        self.is_child = ids.map(|id| (id, check(id))).collect();
        self.is_child.iter().filter(|(_, is_child)| **is_child).map(|(id, _)| Pid::from_raw(*id)).collect()
    }
}

fn read_parent(id: i32) -> Option<u32> {
    fs::read_to_string(format!("/proc/{id}/stat")).ok()?.rsplit_once(')')?.1.split_whitespace().nth(1)?.parse().ok()
}

/// The CPU time that a process has used, unless it is gone.
#[must_use]
pub fn read_process_time(id: Pid) -> Option<Duration> {
    Some(ClockId::pid_cpu_clock_id(id).ok()?.now().ok()?.into())
}

/// The resident memory of this process.
#[must_use]
pub fn read_own_resident_bytes() -> u64 {
    parse_resident_bytes(&read_status("self"))
}

/// The memory of the machine.
#[must_use]
pub fn read_total_bytes() -> Option<u64> {
    let text = fs::read_to_string("/proc/meminfo").ok()?;
    let kib = text.lines().find_map(|line| line.strip_prefix("MemTotal:")?.split_whitespace().next())?;
    kib.parse::<u64>().ok().map(|kib| kib * 1024)
}

/// The resident memory of another process, or 0 if it is gone.
#[must_use]
pub fn read_resident_bytes(id: Pid) -> u64 {
    parse_resident_bytes(&read_status(id))
}

fn read_status(process: impl std::fmt::Display) -> String {
    fs::read_to_string(format!("/proc/{process}/status")).unwrap_or_default()
}

/// The status counts in KiB whatever the size of a page is.
fn parse_resident_bytes(status: &str) -> u64 {
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    let kib = line.and_then(|line| line.split_whitespace().next()).and_then(|kib| kib.parse::<u64>().ok());
    kib.unwrap_or(0).saturating_mul(1_024)
}

/// From now on this process gets no transparent huge pages, whatever the system's setting is.
pub fn disable_huge_pages() {
    if let Err(error) = nix::sys::prctl::set_thp_disable(true) {
        tracing::debug!(%error, "transparent huge pages stay on");
    }
}

/// Whether this process was started with SIGHUP ignored.
#[must_use]
pub fn is_hangup_ignored() -> bool {
    let status = read_status("self");
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).is_some_and(|mask| mask & 1 != 0)
}

/// Lets a socket that is bound to an address get its port when it connects. A port that is chosen earlier cannot be
/// shared with connections to other servers. The socket works without it.
pub fn defer_port_choice(socket: &impl AsFd) {
    let _ = setsockopt(socket, sockopt::IpBindAddressNoPort, &true);
}

/// Asks for a larger buffer. The pipe works without it.
pub fn enlarge_pipe(pipe: &PipeReader, bytes: usize) {
    let _ = fcntl(pipe, FcntlArg::F_SETPIPE_SZ(i32::try_from(bytes).unwrap_or(i32::MAX)));
}

/// A file with these bytes that has no name and is on no disk.
///
/// # Errors
/// When the system has no such file to give.
pub fn create_memory_file(bytes: &[u8]) -> io::Result<File> {
    // Writing past `ulimit -f` would end the process.
    if bytes.len() as u64 > getrlimit(Resource::RLIMIT_FSIZE)?.0 {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    let mut file = File::from(memfd_create(c"akrida", MFdFlags::MFD_CLOEXEC)?);
    file.write_all(bytes)?;
    Ok(file)
}

/// The address of a socket for other processes of this machine.
#[derive(Debug)]
pub struct LocalAddress(String);

impl LocalAddress {
    /// Listens at a new address. Every user of the machine may connect.
    ///
    /// # Errors
    /// When no socket can be opened.
    pub fn bind() -> io::Result<(UnixListener, Self)> {
        // An abstract name needs no directory, whose path might be too long, and leaves nothing behind.
        let name = format!("akrida-{}-{:016x}", std::process::id(), fastrand::u64(..));
        Ok((UnixListener::bind_addr(&SocketAddr::from_abstract_name(&name)?)?, Self(name)))
    }

    /// An abstract name, which never begins with a slash.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// A timer that is exact to some microseconds. It has one time: only one may wait for it.
#[derive(Debug)]
pub struct PreciseTimer {
    timer: TimerFd,
    /// The same timer, as the event loop watches it. Like a pipe, it has something to read when it went off.
    rings: pipe::Receiver,
}

impl PreciseTimer {
    /// # Errors
    /// When the system has no such timer to give.
    pub fn open() -> io::Result<Self> {
        let flags = TimerFlags::TFD_NONBLOCK | TimerFlags::TFD_CLOEXEC;
        let timer = TimerFd::new(timerfd::ClockId::CLOCK_MONOTONIC, flags)?;
        let rings = pipe::Receiver::from_file_unchecked(File::from(timer.as_fd().try_clone_to_owned()?))?;
        Ok(Self { timer, rings })
    }

    /// Resolves at this instant.
    ///
    /// # Errors
    /// When the timer cannot be set.
    pub async fn wait_until(&self, due: Instant) -> io::Result<()> {
        loop {
            let left = due.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return Ok(());
            }
            self.set(left)?;
            self.rings.readable().await?;
            // The timer may have fired for an earlier, abandoned deadline. It stays ready until it is drained.
            while matches!(self.rings.try_read(&mut [0; size_of::<u64>()]), Ok(1..)) {}
        }
    }

    fn set(&self, left: Duration) -> io::Result<()> {
        Ok(self.timer.set(Expiration::OneShot(TimeSpec::from_duration(left)), TimerSetTimeFlags::empty())?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_is_the_resident_size() {
        assert_eq!(parse_resident_bytes("Name:\takrida\nVmHWM:\t  9000 kB\nVmRSS:\t    8123 kB\n"), 8_123 * 1_024);
        assert_eq!(parse_resident_bytes(""), 0);
    }
}

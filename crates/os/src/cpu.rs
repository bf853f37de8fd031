//! Measures the CPU use of this process and its children.

use std::collections::BTreeMap;
use std::fs;
use std::time::{Duration, Instant};

use nix::time::ClockId;
use nix::unistd::Pid;

/// Measures from one call to the next.
#[derive(Debug, Default)]
pub struct TreeMeter {
    last: Option<(Instant, Duration)>,
    /// Whether each process of the machine is a child. Not every kernel lists them.
    is_child: BTreeMap<i32, bool>,
}

impl TreeMeter {
    /// In thousandths of a core. Too low for an interval in which a child has exited.
    pub fn measure_millis(&mut self) -> u32 {
        let (now, used) = (Instant::now(), self.read_cpu_time());
        let Some((since, before)) = self.last.replace((now, used)) else { return 0 };
        (used.saturating_sub(before).div_duration_f64(now - since) * 1_000.0) as u32
    }

    fn read_cpu_time(&mut self) -> Duration {
        let ids = fs::read_dir("/proc")
            .into_iter()
            .flatten()
            .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
        let check = |id| self.is_child.get(&id).copied().unwrap_or_else(|| read_parent(id) == Some(std::process::id()));
        self.is_child = ids.map(|id| (id, check(id))).collect();
        let children = self.is_child.iter().filter(|(_, is_child)| **is_child).map(|(id, _)| Pid::from_raw(*id));
        children.chain([Pid::this()]).filter_map(read_process_time).sum()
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

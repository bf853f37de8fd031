//! Measures the CPU use of this process and its children.

use std::time::{Duration, Instant};

use nix::unistd::Pid;

use crate::system::Children;
pub use crate::system::read_process_time;

/// Measures from one call to the next.
#[derive(Debug, Default)]
pub struct TreeMeter {
    last: Option<(Instant, Duration)>,
    children: Children,
}

impl TreeMeter {
    /// In thousandths of a core. Too low for an interval in which a child has exited.
    pub fn measure_millis(&mut self) -> u32 {
        let (now, used) = (Instant::now(), self.read_cpu_time());
        let Some((since, before)) = self.last.replace((now, used)) else { return 0 };
        (used.saturating_sub(before).div_duration_f64(now - since) * 1_000.0) as u32
    }

    fn read_cpu_time(&mut self) -> Duration {
        self.children.list().into_iter().chain([Pid::this()]).filter_map(read_process_time).sum()
    }
}

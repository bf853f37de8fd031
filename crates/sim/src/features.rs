//! The optional features of a seed: autostart, large data files, and master-side code.

use std::time::Duration;

use fastrand::Rng;

/// Separates these random numbers from those of the rest of a seed.
const SALT: u64 = 0x6665_6174_7572_6573;

/// What the masters and clients of a seed use.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Features {
    /// All masters are configured to autostart a run.
    pub(crate) autostart: Option<AutostartOptions>,
    /// The runs of clients have a large data file.
    pub(crate) has_files: bool,
    /// Those of the closed model have master-side code.
    pub(crate) has_hosts: bool,
    /// Those without master-side code have a setup, a refresh and a teardown.
    pub(crate) has_hooks: bool,
    /// Clients start runs side by side, and wait in the queue.
    pub(crate) is_shared: bool,
    /// Leases and heartbeats differ between masters, and change while they run.
    pub(crate) changes_settings: bool,
}

/// What an autostarted run waits for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AutostartOptions {
    pub(crate) expect_workers: usize,
    pub(crate) max_wait: Option<Duration>,
}

impl Features {
    /// The features of a seed with so many workers.
    pub(crate) fn from_seed(seed: u64, workers: usize) -> Self {
        let mut random = Rng::with_seed(seed ^ SALT);
        let max_wait = random.bool().then(|| Duration::from_secs(random.u64(2..20)));
        let options = AutostartOptions { expect_workers: random.usize(1..=workers), max_wait };
        Self {
            autostart: (random.u32(..4) == 0).then_some(options),
            has_files: random.u32(..4) == 0,
            has_hosts: random.u32(..4) == 0,
            has_hooks: random.u32(..3) == 0,
            is_shared: random.u32(..3) == 0,
            changes_settings: random.u32(..3) == 0,
        }
    }
}

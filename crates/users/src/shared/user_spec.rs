//! Which user is to start, and how it is to stop.

use std::time::Duration;

use akrida_model::ids::UserIndex;

/// Which user to start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UserSpec {
    /// Its index in the plan.
    pub index: UserIndex,
    /// Its class, an index into `Scenario::classes`.
    pub class: usize,
    /// When the plan wanted it to start, in plan time. In a closed model, the difference to the real start is schedule
    /// lag.
    pub intended_start_us: u64,
}

/// How a user is to stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopMode {
    /// At once: a wait ends, a request in flight gets `limits::STOP_GRACE`, then it is interrupted. `on_stop` runs
    /// within the same grace.
    Now,
    /// A wait ends at once, the running task may end by itself within this time.
    AfterTask(Duration),
}

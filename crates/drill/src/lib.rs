//! Internal to Akrida: its interface may change in any release.
//!
//! The judgement of failover drills. `akrida drill` and the web UI measure; both are judged here.

pub mod balancer;
pub mod load;
pub mod outcome;
pub mod restore;
mod script_load;
pub mod verdict;

pub use load::{Checkpoint, Load};
pub use outcome::{DrillOutcome, RequestCounts};
pub use verdict::Goals;

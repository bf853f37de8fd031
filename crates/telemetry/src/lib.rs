//! Internal to Akrida: its interface may change in any release.
//!
//! What a process reports of itself: [`logging`], and [`monitoring`] by metrics and health checks.

pub mod limits;
pub mod logging;
pub mod monitoring;

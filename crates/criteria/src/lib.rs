//! Internal to Akrida: its interface may change in any release.
//!
//! Thresholds and the capacity search.

pub mod search;
pub mod threshold;

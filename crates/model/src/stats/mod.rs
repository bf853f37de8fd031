//! Statistics, from a single sample to the merged totals of a cluster.
//!
//! A [`recorder::Recorder`] has a single writer and records samples without locks and, for known names, without
//! allocation. Once per interval it is drained into [`measurements::Measurements`], which merge: over the arbiters of a
//! worker into a [`delta::Delta`], over workers and intervals into [`run::RunStats`]. Merging in any order and grouping
//! equals recording in one place.

pub mod breakdown;
mod buckets;
pub mod client_paths;
pub mod delta;
pub mod destinations;
pub mod endpoint;
pub mod errors;
pub mod failure_groups;
pub mod heat;
pub mod histogram;
pub mod load_report;
pub mod masking;
pub mod measurements;
pub mod metrics;
pub mod observed;
pub mod omissions;
pub mod packed_histogram;
pub mod recorder;
pub mod recording;
pub mod resolution;
pub mod response_history;
pub mod response_kinds;
pub mod run;
pub mod script;
pub mod series;
pub mod servers;
pub mod sources;
pub mod spans;
pub mod stored;
pub mod sum;
mod text;
mod timer;
pub mod unanswered;
pub mod user_time;
mod varint;

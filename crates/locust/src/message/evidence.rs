//! The parts of a report that show how a run went over time. Only workers that we start send them.

use serde::Deserialize;

/// Status, size, the path to which redirects have led, whether it is HTML, and how many.
pub type ShapeCount = (u16, u64, Option<String>, bool, u64);

/// A [`ClassTime`](akrida_model::stats::user_time::ClassTime), as Python reports it.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
pub struct ReportedTime {
    pub live_us: u64,
    pub finished_us: u64,
    pub gone_us: u64,
    pub longest_silence_us: u64,
    /// How many users were stopped after a silence of so many microseconds.
    pub open_silences: std::collections::BTreeMap<u64, u64>,
    /// That of the longest.
    pub place: String,
    pub paced_us: u64,
    pub overrun_us: u64,
    pub after_end_us: u64,
}

/// The CPU time of a saturated process, by whose code used it. `profiler.py` samples it.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
pub struct SampledTime {
    pub file_us: u64,
    pub locust_us: u64,
    pub akrida_us: u64,
    /// That of other threads than the main one, which are not sampled.
    pub threads_us: u64,
    /// The busiest lines of `file_us`: function, file, the function's first line, the line, and its microseconds.
    pub lines: Vec<(String, String, u32, u32, u64)>,
}

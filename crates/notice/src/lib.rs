//! Internal to Akrida: its interface may change in any release.
//!
//! Whatever is said about a run is a notice with a [`Code`]. `table.rs` has a row for each code, from which the reports,
//! `akrida explain`, the web UI and the manual take its level, its meaning and its remedy.
//!
//! A notice arises in one of two ways:
//!
//! - `akrida-results` derives it from the stored run, as a check.
//! - A process raises a [`Notice`] about what only it can see, and the run stores that.

mod code;
mod level;
pub mod limits;
mod notices;
pub mod selector;
mod table;

pub use code::{EvidenceKind, Row};
pub use level::Level;
pub use notices::{LATE_RESET, Notice, Notices, OVERFLOW_SUBJECT};
pub use table::Code;

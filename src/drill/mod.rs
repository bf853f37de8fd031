//! The outcome of a drill on a cluster: metrics, a verdict, a table and JSON. Plain functions; the command does the
//! measuring.

pub mod json;
pub mod load;
pub mod outcome;
pub mod table;
pub mod verdict;

pub use load::Load;
pub use outcome::{DrillOutcome, RequestCounts};
pub use verdict::Goals;

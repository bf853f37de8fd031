//! What feeders and counted iterations ask of their worker, which passes it on to the leader.

use super::exchange::RowExchange;
use super::ranges::RowRange;

/// A request for rows, or their return.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowRequest {
    /// Users want rows of a `unique` feeder.
    Lease {
        feeder: u32,
        /// Leased rows that were used and that no user has any more.
        used: Vec<RowRange>,
        /// How many more are wanted.
        want: u64,
    },
    /// A feeder leases or returns rows, in a run whose workers share them.
    Exchange(Box<RowExchange>),
    /// Users are done with a `unique` feeder.
    Close {
        feeder: u32,
        /// Leased rows that were not used.
        unused: Vec<RowRange>,
    },
}

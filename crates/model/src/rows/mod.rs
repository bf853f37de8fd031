//! Rows of data files that only one user may have: their [`ranges`], and the [`leases`] of these to workers.

pub mod iterations;
pub mod leases;
pub mod ranges;

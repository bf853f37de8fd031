//! Rows of data files that only one user may have: their [`ranges`], the [`leases`] of these to workers, and the
//! messages about them.

pub mod exchange;
pub mod iterations;
pub mod leases;
pub mod ranges;
pub mod request;

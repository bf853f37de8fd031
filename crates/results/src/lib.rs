//! Internal to Akrida: its interface may change in any release.
//!
//! The results of a run, derived from the replicated state: the [`view`] that tables, files and pages show, its
//! [`validity`], and its [`verdict`].
//!
//! Nothing here is stored, and nothing here changes the state.

pub mod baseline;
#[cfg(test)]
mod tests;
pub mod validity;
pub mod verdict;
pub mod view;

//! Internal to Akrida: its interface may change in any release.
//!
//! The results of a run, derived from the replicated state: the [`view`] that tables, files and pages show, and the
//! [checks](check) of its evidence. Its [`validity`] and its [`verdict`] are readings of those, and so
//! is the list of its [`notices`]. The outputs of a compared run open with its [`headline`].
//!
//! Nothing here is stored, and nothing here changes the state.

pub mod baseline;
mod bridge;
pub mod check;
mod evidence;
pub mod headline;
pub mod notices;
mod pair_caveats;
mod pair_responses;
mod pair_sizes;
#[cfg(test)]
mod tests;
pub mod validity;
pub mod verdict;
pub mod view;

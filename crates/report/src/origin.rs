//! The owner and the version of a run in reports.

use akrida_results::view::origin::RunOrigin;
use akrida_state::provenance::short_version;

/// What is known, with labels.
pub(crate) fn facts(origin: &RunOrigin) -> impl Iterator<Item = (&'static str, String)> {
    let version = origin.version.as_deref().map(|version| ("Scenario version", short_version(version).to_owned()));
    version.into_iter().chain(origin.owner.as_deref().map(|owner| ("Started by", owner.to_owned())))
}

//! The owner and the version of a run in reports.

use akrida_state::provenance::short_version;
use akrida_state::view::origin::RunOrigin;
use serde_json::Value;

/// Adds what is known to the `run` of a summary.
pub(crate) fn add_to_json(run: &mut Value, origin: &RunOrigin) {
    for (key, text) in [("owner", &origin.owner), ("version", &origin.version)] {
        if let Some(text) = text {
            run[key] = (&**text).into();
        }
    }
    for (key, is_set) in [("is_named", origin.is_named), ("is_baseline", origin.is_baseline)] {
        if is_set {
            run[key] = true.into();
        }
    }
}

/// What is known, with labels.
pub(crate) fn facts(origin: &RunOrigin) -> impl Iterator<Item = (&'static str, String)> {
    let version = origin.version.as_deref().map(|version| ("Scenario version", short_version(version).to_owned()));
    version.into_iter().chain(origin.owner.as_deref().map(|owner| ("Started by", owner.to_owned())))
}

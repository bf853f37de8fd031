//! The scenario that tests give a master which runs no users.

use akrida_model::bundle::{Bundle, BundleKind, BundleSelection};
use akrida_scenario::Format;

/// A scenario whose users nobody runs here.
pub(crate) const SCENARIO: &str =
    "host: http://127.0.0.1:9\nusers:\n  Visitor: { tasks: { home: { steps: [ { get: / } ] } } }\n";

/// The scenario as it travels.
pub(crate) fn bundle() -> Bundle {
    Bundle {
        name: "own.yml".into(),
        kind: BundleKind::Scenario(Format::Yaml),
        text: SCENARIO.into(),
        files: [].into(),
        selection: BundleSelection::default(),
        large_files: [].into(),
    }
}

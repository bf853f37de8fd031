//! Who started a run and what it ran, as views show it.

use std::sync::Arc;

use akrida_state::run::Run;
use serde::{Deserialize, Serialize};

/// The owner and the version of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RunOrigin {
    /// Who started it.
    pub owner: Option<Arc<str>>,
    /// The version of its scenario, in hexadecimal.
    pub version: Option<Arc<str>>,
    /// Whether it was started from the named scenario whose name it has.
    pub is_named: bool,
    /// Whether it is the baseline of its scenario.
    pub is_baseline: bool,
}

impl RunOrigin {
    pub(crate) fn from_run(run: &Run) -> Self {
        let spec = run.spec();
        Self {
            owner: spec.owner().map(|owner| owner.to_string().into()),
            version: spec.version().map(|version| version.to_string().into()),
            is_named: spec.scenario_name() == Some(&spec.scenario),
            is_baseline: run.is_baseline(),
        }
    }

    pub(crate) fn is_unknown(&self) -> bool {
        *self == Self::default()
    }
}

//! How a run is compared with a baseline.

use std::sync::Arc;

use akrida_analysis::comparison::Rules;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BaselineSpec {
    /// What the comparison means for its verdict.
    pub mode: BaselineMode,
    /// Its tolerance and names.
    pub rules: Rules,
    /// The baseline's `Estimates` as JSON, since the state has no floats. The leader fills in those of a pinned run.
    pub estimates: Option<Arc<str>>,
}

/// What a comparison means for a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BaselineMode {
    /// None is made.
    Off,
    /// A regression is a gap. Pipelines from 0.2.0 pin baselines, and rely on that not failing their runs.
    Advisory,
    /// A regression fails the run.
    Required,
}

//! What an editor of scenarios asks for: one user of a text, and imports.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::ScenarioText;

/// Runs one user of a scenario on a worker, as `--debug-user` does.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TryUser {
    /// The scenario.
    #[serde(flatten)]
    #[schema(inline)]
    pub scenario: ScenarioText,
    /// The class of the user; the first by default.
    #[serde(default)]
    pub class: Option<String>,
    /// The base URL of the target; the scenario's by default.
    #[serde(default)]
    pub host: Option<String>,
}

/// A user that a worker was ordered to run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TryStarted {
    /// As in `/api/v1/scenario/try/{id}`.
    pub id: String,
}

/// What that user has done. Only the leader that gave the order knows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TryStatus {
    /// The worker that runs it.
    pub worker: String,
    /// Whether it has ended. Until then, the other keys are empty.
    pub is_done: bool,
    /// What `--debug-user` would print, masked.
    pub output: String,
    /// Failed requests and errors of the scenario.
    pub failures: u64,
    /// Why the user did not start, or did not finish.
    pub error: Option<String>,
}

/// A scenario that was made from another tool's file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportedScenario {
    /// The scenario, in YAML.
    pub text: String,
    /// What was not translated or needs review.
    pub notes: Vec<String>,
}

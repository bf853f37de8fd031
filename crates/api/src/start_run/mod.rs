//! The request that starts a run.

mod deserialize;

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::bundle::Bundle;
use akrida_notice::Notices;
use akrida_state::command::QueuePolicy;
use serde::Serialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use crate::RunParams;
use crate::openapi::of_core;
use crate::runs::ClassRequest;
use crate::scenarios::StartBasis;
use crate::worker_policy::{OnLoss, Strategy};

/// A run to start.
#[derive(Clone, Debug, Default, PartialEq, Serialize, ToSchema)]
pub struct StartRun {
    /// What the users do; that of the masters' own configuration if there is none.
    #[serde(default)]
    #[schema(schema_with = of_core::bundle)]
    pub bundle: Option<Arc<Bundle>>,
    /// The text of the scenario, in place of that of the bundle or of the masters; their data files stay.
    #[serde(default)]
    pub text: Option<String>,
    /// The base URL of the target, in place of the scenario's.
    #[serde(default)]
    pub host: Option<String>,
    /// The base URL of an old build that gets the same load at the same time, and that the run is compared with. An empty
    /// text removes that of the scenario.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub against: Option<String>,
    /// The user classes that run; all that were selected if there are none.
    #[serde(default)]
    pub classes: Vec<ClassRequest>,
    /// How the scenario is run.
    #[serde(flatten)]
    #[schema(inline)]
    pub params: RunParams,
    /// The name to record as the run's owner if the cluster requires no authentication.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// Where the leader has taken the bundle from.
    #[serde(skip)]
    pub basis: StartBasis,
    /// Only workers with all these tags take part; all if there are none.
    #[serde(default)]
    pub select_tags: Vec<String>,
    /// What happens when a worker is lost; as the masters are configured if `None`.
    #[serde(default)]
    pub on_loss: Option<OnLoss>,
    /// How the users are dealt to the workers; as the masters are configured if `None`.
    #[serde(default)]
    pub strategy: Option<Strategy>,
    /// Other values for the options that a locustfile adds, by their names, as texts: several for a list.
    #[serde(default)]
    pub options: BTreeMap<String, Vec<String>>,
    /// The locustfile's load shape that controls the load; the first one if `None`, and no shape if it is `Default`.
    #[serde(default)]
    pub shape: Option<String>,
    /// Whether the client will run the master-side code of the locustfile, as `akrida run` does. The run then waits for it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub hosts_master_side: bool,
    /// How many workers the run owns; all that have its tags if `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1)]
    pub workers: Option<u32>,
    /// How long the run may wait in the queue if its workers are busy; it is refused then if `None` or 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait_for_turn_ms: Option<u64>,
    /// Whether no client stays with the run. A queued run that is not detached must be renewed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub detach: bool,
    /// What the client has to say about the run, each with `code`, `subject`, `text` and `count`.
    #[serde(default, skip_serializing_if = "Notices::is_empty")]
    #[schema(value_type = Vec<Object>)]
    pub notices: Notices,
}

impl StartRun {
    /// Whether it has keys that only a cluster knows that [can be shared](crate::ClusterStatus::can_be_shared).
    #[must_use]
    pub fn shares_cluster(&self) -> bool {
        self.workers.is_some() || self.queue_policy().is_some() || self.detach
    }

    /// How it waits in the queue, if it may.
    #[must_use]
    pub fn queue_policy(&self) -> Option<QueuePolicy> {
        let max_wait_ms = self.wait_for_turn_ms.filter(|ms| *ms > 0)?;
        Some(QueuePolicy { max_wait_ms, is_detached: self.detach })
    }
}

/// A master's own parameters as it offers them for a start: all but the label, which belongs to one run.
#[must_use]
pub fn offer_load(params: &RunParams) -> Value {
    let mut load = json!(params);
    if let Some(keys) = load.as_object_mut() {
        keys.shift_remove("profile");
    }
    load
}

#[cfg(test)]
mod tests;

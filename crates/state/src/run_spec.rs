//! The specification of a run, and how it uses the workers.

use std::sync::Arc;

use akrida_criteria::search::spec::SearchSpec;
use akrida_criteria::threshold::Threshold;
use akrida_model::bundle::Bundle;
use akrida_model::hooks::HookPlan;
use akrida_model::layout;
use akrida_model::plan::Plan;
use akrida_model::plan::classes::ClassShare;
use akrida_model::samples::CaptureSettings;
use akrida_model::settings::RunSettings;
use akrida_model::stats::metrics::MetricKinds;
use akrida_model::validity_limits::ValidityLimits;
use akrida_notice::Notices;
use serde::{Deserialize, Serialize};

use crate::baseline_spec::BaselineSpec;
use crate::gate::Gate;
use crate::master_side::HostKind;
use crate::provenance::Provenance;
use crate::requirements::Requirements;

/// The specification of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RunSpec {
    /// The load.
    pub plan: Plan,
    /// The run time that was asked for; the plan may end earlier because the run was stopped.
    pub run_time_ms: Option<u64>,
    /// The scenario's name.
    pub scenario: Arc<str>,
    /// The host, if it is one for all classes.
    pub host: Option<Arc<str>>,
    /// The label given with `--profile`.
    pub profile: Option<Arc<str>>,
    /// The user classes in the order of the scenario.
    pub classes: Vec<Arc<str>>,
    /// How many users each class gets, in the same order.
    pub shares: Vec<ClassShare>,
    /// Grace for running tasks at the end.
    pub stop_timeout_ms: u64,
    /// Whether the statistics are reset once all users are spawned.
    pub reset_when_spawned: bool,
    /// How long after the start the statistics are reset; 0 without a warm-up.
    pub warm_up_ms: u64,
    pub thresholds: Vec<Threshold>,
    /// The scenario as workers get it; `None` when they have it.
    pub bundle: Option<Arc<Bundle>>,
    /// How it uses the workers.
    pub distribution: WorkerPolicy,
    /// How late the generator may be before the results are flagged as unreliable.
    #[serde(default)]
    pub validity: ValidityLimits,
    /// The capacity search that edits the plan. From version 4 on.
    #[serde(default)]
    pub search: Option<SearchSpec>,
    /// The custom metrics of the scenario. Written only from cluster version 4 on.
    #[serde(default)]
    pub metrics: MetricKinds,
    /// Its setup, refresh and teardown.
    #[serde(default)]
    pub hooks: HookPlan,
    /// The limit of names in its statistics, if not the default. From version 5 on.
    #[serde(default)]
    pub max_names: Option<u32>,
    /// Its samples and trace context. From version 5 on.
    #[serde(default)]
    pub capture: CaptureSettings,
    /// Its owner, its version, and how to repeat it. From cluster version 5 on.
    #[serde(default)]
    pub provenance: Option<Box<Provenance>>,
    /// How it is judged; `None` before cluster version 6, when only its client knew.
    #[serde(default)]
    pub gate: Option<Gate>,
    /// What only workers act on. From version 6 on.
    #[serde(default)]
    pub settings: RunSettings,
    /// Its comparison with a baseline. From version 6 on.
    #[serde(default)]
    pub baseline: Option<BaselineSpec>,
    /// Before version 8: the text of its notice `secrets_in_plain_text`.
    #[serde(default)]
    pub storage_warning: Option<Arc<str>>,
    /// The host of the old side, without its login, if it is a paired run. `baseline` then has the rules.
    #[serde(default)]
    pub against: Option<Arc<str>>,
    /// Those that were raised before it started. From version 8 on.
    #[serde(default)]
    pub notices: Notices,
}

layout!(RunSpec {
    plan, run_time_ms, scenario, host, profile, classes, shares, stop_timeout_ms, reset_when_spawned, warm_up_ms,
    thresholds, bundle, distribution
} optional {
    validity, search, metrics, hooks, max_names, capture, provenance
} since 6 {
    gate, settings, baseline, storage_warning
} since 7 {
    against
} since 8 {
    notices
});

impl RunSpec {
    /// A run of one class of users, of which nothing is asked but its load.
    #[must_use]
    pub fn of_one_class(scenario: &str, class: &str, plan: Plan) -> Self {
        Self {
            plan,
            run_time_ms: None,
            scenario: scenario.into(),
            host: None,
            profile: None,
            classes: vec![class.into()],
            shares: vec![ClassShare { fixed_count: 0, weight_milli: 1_000 }],
            stop_timeout_ms: 0,
            reset_when_spawned: false,
            warm_up_ms: 0,
            thresholds: Vec::new(),
            bundle: None,
            distribution: WorkerPolicy::default(),
            validity: ValidityLimits::default(),
            search: None,
            metrics: MetricKinds::new(),
            hooks: HookPlan::default(),
            max_names: None,
            capture: CaptureSettings::default(),
            provenance: None,
            gate: None,
            settings: RunSettings::default(),
            baseline: None,
            storage_warning: None,
            against: None,
            notices: Notices::default(),
        }
    }
}

/// What happens to the users of a worker that is lost in mid-run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum LossPolicy {
    /// The other workers take them over.
    #[default]
    Replace,
    /// The run goes on with those that are left.
    Continue,
    /// The run stops.
    Fail,
}

/// How the slots of a run are dealt to its workers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Strategy {
    /// To each as many.
    #[default]
    RoundRobin,
    /// To each as many, and fewer to one that is busier than the others, at the next rebalance.
    LeastLoaded,
    /// By the cores that each may use.
    Weighted,
}

/// How a run uses the workers of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WorkerPolicy {
    /// How the slots are dealt.
    pub strategy: Strategy,
    /// What happens when a worker is lost.
    pub on_loss: LossPolicy,
    /// Only workers with all these tags take part; all if there are none.
    pub select_tags: Vec<Arc<str>>,
    /// Rows of each feeder of the scenario that is `unique`, and whether they recycle; `None` for the other feeders.
    pub unique_rows: Vec<Option<UniqueFeeder>>,
    /// Who claims the run's master-side code first; `None` if it has none.
    #[serde(default)]
    pub master_side: Option<HostKind>,
    /// How many workers it owns; all that have the tags if `None`. From version 5 on.
    #[serde(default)]
    pub workers: Option<u32>,
    /// How it waits for busy workers; it is refused then if `None`. From version 5 on.
    #[serde(default)]
    pub queue: Option<QueuePolicy>,
    /// What its workers must support. Without them it is placed as in 0.2.0.
    #[serde(default)]
    pub requirements: Option<Requirements>,
    /// Whether no client follows it.
    #[serde(default)]
    pub is_detached: bool,
}

layout!(WorkerPolicy {
    strategy, on_loss, select_tags, unique_rows
} optional {
    master_side, workers, queue
} since 6 {
    requirements, is_detached
});

impl WorkerPolicy {
    /// Whether it needs [`crate::cluster_version::RELEASE_0_2`].
    #[must_use]
    pub fn shares_cluster(&self) -> bool {
        self.workers.is_some() || self.queue.is_some()
    }
}

/// How a run waits in the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueuePolicy {
    /// How long at most.
    pub max_wait_ms: u64,
    /// Whether it keeps its place without a client that renews it.
    pub is_detached: bool,
}

/// A `unique` feeder as the leader knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UniqueFeeder {
    pub rows: u64,
    /// Whether they are used again when all were.
    pub recycles: bool,
    /// Whether the run ends when the last row is drawn, which may be long after it was leased.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ends_with_last_row: bool,
}

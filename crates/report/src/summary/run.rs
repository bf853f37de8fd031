//! How a run was started, and its load.

use std::sync::Arc;

use akrida_model::stats::client_paths::{ClientPath, ClientPaths};
use akrida_results::view::hooks::{HookView, HooksView};
use akrida_results::view::loads::{IterationsView, LoadView};
use akrida_results::view::{ArrivalsView, RunView};
use schemars::JsonSchema;
use serde::Serialize;

use super::incidents::Shortfall;
use crate::numbers::finite;
use crate::{client_paths, load_text, utc};

#[derive(Serialize, JsonSchema)]
pub(super) struct Run {
    #[schemars(extend("pattern" = "^[0-9a-f]{16}$"))]
    id: String,
    /// The name of the scenario file.
    scenario: Arc<str>,
    /// The host that was loaded, as far as it is one.
    host: Option<Arc<str>>,
    /// The label given with --profile.
    profile: Option<Arc<str>>,
    /// Free text that users have added to the run.
    #[schemars(extend("optional" = true))]
    notes: Arc<str>,
    /// closed: users decide when the next request is made; open: arrivals come at a rate, whatever the target does;
    /// mixed: the run has loads of both kinds.
    #[schemars(extend("enum" = ["closed", "open", "mixed"]))]
    model: &'static str,
    #[schemars(extend("enum" = ["ready", "spawning", "running", "stopping", "stopped"]))]
    status: &'static str,
    /// Why the run stopped: its time was over, an operator requested it, a threshold with `abort` failed, the rows of a
    /// `unique` feeder were exhausted, a worker was lost and the run was configured to stop then, no worker became
    /// ready, its setup failed, its iterations were complete, or the code of its locustfile ended it; `search_ended` if
    /// its capacity search did. Null while it is running.
    #[schemars(extend("enum" = [
        "run_time", "requested", "threshold", "data_exhausted", "worker_lost", "no_worker_ready", "setup_failed",
        "quit", "iterations", "search_ended", null
    ]))]
    stop_reason: Option<&'static str>,
    #[schemars(extend("format" = "date-time"))]
    started_at: String,
    started_unix_ms: u64,
    #[schemars(extend("format" = "date-time"))]
    ended_at: Option<String>,
    ended_unix_ms: Option<u64>,
    /// The start, or the last reset of the statistics.
    statistics_since_unix_ms: u64,
    /// Length of the measured span in seconds: up to the end of the load, or of the last request that ended after it.
    /// Such requests add at most the time that they would have taken at the run's rate.
    elapsed_s: f64,
    /// The seed of its random values, for --seed; null for a run of an earlier version.
    #[schemars(extend("optional" = true))]
    seed: Option<u64>,
    /// Length of the warm-up at the start that does not count, in seconds; 0 without one. The series keeps it.
    warm_up_s: f64,
    /// Whether these statistics are still from the warm-up: it is in progress, or the run ended during it.
    is_warming_up: bool,
    /// Users asked for in the current stage of the load; in an open model the most users that serve arrivals.
    target_users: u64,
    /// The most users that any stage of the load asks for; in an open model the most that serve arrivals.
    users_max: u64,
    /// Stages of users that the load has, changes by hand included; 1 for a plain run.
    stages: usize,
    /// Stages of the load that are still to begin: a change by hand cuts them off.
    stages_ahead: usize,
    /// 0 for a script that starts its users itself.
    spawn_rate_per_s: f64,
    run_time_s: Option<f64>,
    /// The users that are running now.
    users: u64,
    /// User classes in the order of the scenario, with the users that exist.
    classes: Vec<Class>,
    /// Workers that were left out of the run, and why.
    excluded_workers: Vec<ExcludedWorker>,
    /// Who started the run: an account, token:NAME, or NAME@ADDRESS without authentication. Absent if unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Arc<str>")]
    owner: Option<Arc<str>>,
    /// The SHA-256 of the scenario's text and files. Absent in a headless run.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Arc<str>")]
    version: Option<Arc<str>>,
    /// Present if the scenario is a named one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_named: bool,
    /// Present if the run is the baseline of its scenario.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_baseline: bool,
    /// The loads of a run with iterations, start_after or a load for a class; absent otherwise.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    loads: Vec<Load>,
}

impl Run {
    pub(super) fn new(view: &RunView) -> Self {
        let (run, excluded) = (&view.run, view.incidents.excluded_workers.iter().cloned());
        Self {
            id: run.id.to_string(),
            scenario: run.scenario.clone(),
            host: run.host.clone(),
            profile: run.profile.clone(),
            notes: run.notes.clone(),
            model: load_text::model(view),
            status: view.status.as_str(),
            stop_reason: view
                .hooks
                .setup_failure()
                .and(Some("setup_failed"))
                .or(run.stop_reason.map(load_text::stop_reason)),
            started_at: utc::to_seconds(run.started_unix_ms),
            started_unix_ms: run.started_unix_ms,
            ended_at: run.ended_unix_ms.map(utc::to_seconds),
            ended_unix_ms: run.ended_unix_ms,
            statistics_since_unix_ms: run.statistics_since_unix_ms,
            elapsed_s: finite(view.elapsed_s),
            seed: view.seed,
            warm_up_s: finite(run.warm_up_s),
            is_warming_up: run.is_warming_up,
            target_users: run.target_users,
            users_max: run.users_max,
            stages: run.stages,
            stages_ahead: run.stages_ahead,
            spawn_rate_per_s: if view.script.is_some() { 0.0 } else { finite(run.spawn_rate_per_s) },
            run_time_s: run.run_time_s.map(finite),
            users: view.user_count,
            classes: view.users_per_class.iter().cloned().map(|(name, users)| Class { name, users }).collect(),
            excluded_workers: excluded.map(|(worker, reason)| ExcludedWorker { name: worker.0, reason }).collect(),
            owner: run.origin.owner.clone(),
            version: run.origin.version.clone(),
            is_named: run.origin.is_named,
            is_baseline: run.origin.is_baseline,
            loads: view.loads.iter().map(Load::new).collect(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
struct Class {
    name: Arc<str>,
    users: u64,
}

#[derive(Serialize, JsonSchema)]
struct ExcludedWorker {
    name: Arc<str>,
    reason: Arc<str>,
}

#[derive(Serialize, JsonSchema)]
struct Load {
    classes: Vec<Arc<str>>,
    /// The highest arrival rate; null for a closed load.
    peak_rate_per_s: Option<f64>,
    users_max: u64,
    /// Its start; null while it waits for another load.
    from_s: Option<f64>,
    /// Its own end; null if that is not known, or the run ends earlier.
    to_s: Option<f64>,
    /// A class of the load that it follows.
    after: Option<Arc<str>>,
    /// Since the start of the run; null if the load does not count them.
    iterations: Option<Iterations>,
    /// What was not delivered of it, in the form of incidents.shortfall, which has the worst of all loads.
    shortfall: Option<Shortfall>,
}

impl Load {
    fn new(load: &LoadView) -> Self {
        Self {
            classes: load.classes.clone(),
            peak_rate_per_s: load.peak.map(|peak| peak.as_per_second()),
            users_max: load.users_max,
            from_s: load.from_s.map(finite),
            to_s: load.to_s.map(finite),
            after: load.after.clone(),
            iterations: load.iterations.as_ref().map(Iterations::new),
            shortfall: load.shortfall.as_ref().map(Shortfall::new),
        }
    }
}

#[derive(Serialize, JsonSchema)]
struct Iterations {
    planned: u64,
    /// Null if the users share them.
    per_user: Option<u64>,
    completed: u64,
    /// Began and were cut off.
    interrupted: u64,
    /// Held by lost workers: they may have run.
    unaccounted: u64,
    /// Still to run or running; after the end, never started.
    remaining: u64,
}

impl Iterations {
    fn new(counts: &IterationsView) -> Self {
        Self {
            planned: counts.planned,
            per_user: counts.per_user,
            completed: counts.completed,
            interrupted: counts.interrupted,
            unaccounted: counts.unaccounted,
            remaining: counts.remaining(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Arrivals {
    /// The highest rate that was planned.
    peak_rate_per_s: f64,
    #[schemars(extend("enum" = ["uniform", "poisson"]))]
    distribution: &'static str,
    /// Those that were due; of a Poisson process those that were to be expected.
    due: u64,
    /// Those that a user took up.
    started: u64,
    /// Those for which no user was free when they were due; they were started or dropped later.
    late: u64,
    /// Those that were given up.
    dropped: u64,
    /// Those that were neither started nor dropped; for a Poisson process, only those that chance cannot account for.
    missed: u64,
}

impl Arrivals {
    pub(super) fn new(arrivals: &ArrivalsView) -> Self {
        Self {
            peak_rate_per_s: arrivals.peak.as_per_second(),
            distribution: arrivals.distribution.as_str(),
            due: arrivals.due,
            started: arrivals.started,
            late: arrivals.late,
            dropped: arrivals.dropped,
            missed: arrivals.missed,
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Hooks {
    /// The setup; null if the run has none.
    setup: Option<Hook>,
    /// The refreshes of the setup's values; null if the run has none.
    refreshes: Option<Refreshes>,
    /// The teardown; null if the run has none.
    teardown: Option<Hook>,
}

impl Hooks {
    pub(super) fn new(hooks: &HooksView) -> Self {
        Self {
            setup: hooks.setup.as_ref().map(Hook::new),
            refreshes: hooks.refreshes.map(|counts| Refreshes { succeeded: counts.succeeded, failed: counts.failed }),
            teardown: hooks.teardown.as_ref().map(Hook::new),
        }
    }
}

#[derive(Serialize, JsonSchema)]
struct Hook {
    #[schemars(extend("enum" = ["pending", "running", "succeeded", "failed", "interrupted", "skipped"]))]
    status: &'static str,
    /// Where it runs or ran.
    worker: Option<Arc<str>>,
    /// What went wrong.
    failure: Option<String>,
}

impl Hook {
    fn new(hook: &HookView) -> Self {
        Self {
            status: hook.status.as_str(),
            worker: hook.worker.clone().map(|worker| worker.0),
            failure: hook.failure.clone(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
struct Refreshes {
    succeeded: u64,
    failed: u64,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct LocustClient {
    /// Requests that Akrida built and sent.
    fast: u64,
    /// Requests that Locust's client built and Akrida sent.
    transport: u64,
    /// Requests that Locust's client built and sent.
    stock: u64,
    /// Why requests left the fast path, most frequent first. Reasons beyond 64 are counted as "(other)".
    reasons: Vec<Fallback>,
}

impl LocustClient {
    pub(super) fn new(paths: &ClientPaths) -> Self {
        let reasons = client_paths::fallbacks(paths).into_iter().map(|one| Fallback {
            path: one.path.as_str(),
            reason: one.reason.into(),
            requests: one.requests,
        });
        Self {
            fast: paths.requests(ClientPath::Fast),
            transport: paths.requests(ClientPath::Transport),
            stock: paths.requests(ClientPath::Stock),
            reasons: reasons.collect(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
struct Fallback {
    #[schemars(extend("enum" = ["transport", "stock"]))]
    path: &'static str,
    reason: Arc<str>,
    requests: u64,
}

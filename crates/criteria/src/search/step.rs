//! A step of a search: one rate, what was measured at it, and the verdict.

use akrida_model::plan::arrivals::ArrivalRate;
use akrida_model::stats::endpoint::EndpointKey;
use serde::{Deserialize, Serialize};

use crate::threshold::result::ThresholdResult;

/// A completed step. Its statistics exclude the settling time and include requests that finished after its load ended.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Step {
    /// The planned rate.
    pub rate: ArrivalRate,
    /// When its measurement began, in plan time.
    pub from_s: u64,
    /// How long its load was measured.
    pub measured_s: u64,
    /// Whether it was ended before its time.
    pub ended_early: bool,
    /// Tasks that finished within `measured_s`.
    pub finished_tasks: u64,
    /// Requests, failed ones included.
    pub requests: u64,
    /// Failed requests.
    pub failures: u64,
    /// The median, 95th and 99th percentile of the latency, from when requests were due; `None` without requests.
    pub percentiles_us: Option<[u64; 3]>,
    /// The mean latency from when requests were sent.
    pub service_mean_us: u64,
    /// The results of the run's thresholds on this step alone.
    pub thresholds: Vec<ThresholdResult>,
    /// What it shows.
    pub verdict: StepVerdict,
    /// An endpoint that stopped answering. From cluster version 6 on.
    #[serde(default)]
    pub silent_endpoint: Option<EndpointKey>,
}

akrida_model::layout!(Step {
    rate, from_s, measured_s, ended_early, finished_tasks, requests, failures, percentiles_us, service_mean_us,
    thresholds, verdict
} since 6 {
    silent_endpoint
});

/// What a step shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StepVerdict {
    /// The target sustains the rate.
    Passed,
    /// It does not.
    Failed(TargetLimit),
    /// The generator could not offer the rate, so the target may sustain it.
    Limited(GeneratorLimit),
    /// Nothing: the step is retried.
    Disturbed(Disturbance),
}

/// How a target failed a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TargetLimit {
    /// A threshold failed.
    Thresholds,
    /// Requests failed, and no threshold allows any.
    Failures,
    /// Users raised exceptions.
    Exceptions,
    /// Tasks were still running when the time for recovery was over, or an endpoint stopped answering.
    UnfinishedTasks,
    /// Arrivals were dropped because every user was waiting for the target.
    DroppedArrivals,
    /// The backlog and the latency grew throughout the step: the thresholds would fail in a longer one.
    GrowingBacklog,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GeneratorLimit {
    /// A worker was short of CPU.
    Cpu,
    /// Arrivals were dispatched late.
    ScheduleLag,
    /// Requests or users could not be started, for lack of descriptors, ports or memory.
    Errors,
    /// All users were busy although the target had not slowed down.
    MaxUsers,
}

/// Why a step is inconclusive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Disturbance {
    WorkerLost,
    /// Workers did not serve all arrivals: they got the plan late, were paused or had no lease.
    MissedArrivals,
}

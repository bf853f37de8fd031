//! What happened to the cluster during a run.

use std::sync::Arc;

use akrida_results::view::master_side::LostHostView;
use akrida_results::view::{self, shortfall};
use akrida_state::drill::DrillNote;
use schemars::JsonSchema;
use serde::Serialize;

use crate::numbers::finite;
use crate::utc;

#[derive(Serialize, JsonSchema)]
pub(super) struct Incidents {
    /// When another master became leader.
    leader_changes_s: Vec<f64>,
    lost_workers: Vec<LostWorker>,
    /// The result against the workers' own counters.
    audit: Audit,
    /// Processes that were lost while they ran the master-side code of a locustfile. Absent if there were none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    lost_hosts: Vec<LostHost>,
    /// Planned load that was not delivered. Absent if it is less than the plan has in an average second.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Shortfall")]
    shortfall: Option<Shortfall>,
    /// Users that ended because a data feeder had no row for them. Absent if there were none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    users_out_of_rows: Vec<OutOfRows>,
    /// When planned users delivered no load. Absent if there were none, and until the run has ended.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    inactive_users: Vec<InactiveUsers>,
    /// When people changed the load. Absent if nobody did.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    edits: Vec<LoadEdit>,
}

#[derive(Serialize, JsonSchema)]
struct LoadEdit {
    at_s: f64,
    /// The users that were asked for; in an open model, their limit.
    users: u64,
    /// The spawn rate; in an open model, the arrival rate.
    rate_per_s: f64,
}

#[derive(Serialize, JsonSchema)]
struct InactiveUsers {
    from_s: f64,
    to_s: f64,
    /// They did their work, and ended.
    finished: u64,
    /// They ended after a failure, or before any work.
    gone: u64,
    /// They made no progress until they were stopped.
    stuck: u64,
}

impl Incidents {
    pub(super) fn new(incidents: &view::Incidents) -> Self {
        let (lost, feeders) = (incidents.lost_workers.iter(), incidents.users_out_of_rows.0.iter());
        let inactive = incidents.inactive_users.iter().map(|span| {
            let [finished, gone, stuck] = span.counts();
            InactiveUsers { from_s: finite(span.from_s), to_s: finite(span.to_s), finished, gone, stuck }
        });
        Self {
            inactive_users: inactive.collect(),
            edits: incidents
                .edits
                .iter()
                .map(|&(at_s, users, rate)| LoadEdit { at_s: finite(at_s), users, rate_per_s: finite(rate) })
                .collect(),
            leader_changes_s: incidents.leader_changes_s.iter().copied().map(finite).collect(),
            lost_workers: lost
                .map(|lost| LostWorker { name: lost.worker.0.clone(), at_s: finite(lost.at_s) })
                .collect(),
            audit: Audit { lost: incidents.audit.lost(), doubled: incidents.audit.doubled() },
            lost_hosts: incidents.lost_hosts.iter().map(LostHost::new).collect(),
            shortfall: incidents.shortfall.as_ref().map(Shortfall::new),
            users_out_of_rows: feeders
                .map(|(feeder, users)| OutOfRows { feeder: feeder.clone(), users: *users })
                .collect(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
struct LostWorker {
    name: Arc<str>,
    at_s: f64,
}

#[derive(Serialize, JsonSchema)]
struct Audit {
    /// Requests that workers had sent and that are not in the result.
    lost: u64,
    /// Requests that are in the result more often than they were sent.
    doubled: u64,
}

#[derive(Serialize, JsonSchema)]
struct OutOfRows {
    feeder: Arc<str>,
    users: u64,
}

#[derive(Serialize, JsonSchema)]
struct LostHost {
    name: Arc<str>,
    at_s: f64,
    /// The master that took over.
    successor: Option<Arc<str>>,
    taken_over_at_s: Option<f64>,
}

impl LostHost {
    fn new(lost: &LostHostView) -> Self {
        Self {
            name: lost.host.clone(),
            at_s: finite(lost.at_s),
            successor: lost.successor.clone(),
            taken_over_at_s: lost.taken_over_at_s.map(finite),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Shortfall {
    unit: LoadUnit,
    planned: f64,
    missing: f64,
    intervals: Vec<Interval>,
}

impl Shortfall {
    pub(super) fn new(shortfall: &shortfall::Shortfall) -> Self {
        let intervals = shortfall.intervals.iter().map(|span| Interval {
            from_s: finite(span.from_s),
            to_s: finite(span.to_s),
            missing: finite(span.missing),
        });
        Self {
            unit: match shortfall.unit {
                shortfall::LoadUnit::UserSeconds => LoadUnit::UserSeconds,
                shortfall::LoadUnit::Arrivals => LoadUnit::Arrivals,
            },
            planned: finite(shortfall.planned),
            missing: finite(shortfall.missing),
            intervals: intervals.collect(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum LoadUnit {
    UserSeconds,
    Arrivals,
}

#[derive(Serialize, JsonSchema)]
struct Interval {
    from_s: f64,
    to_s: f64,
    missing: f64,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Drill {
    /// Such as `kill-leader`.
    name: Arc<str>,
    /// The master or worker that it was done to.
    node: Arc<str>,
    /// When the drill began, in UTC.
    began_at: String,
    /// The longest time without a master that leads.
    leaderless_ms: u64,
    /// When all workers were attached to the leader again; null if they never were.
    workers_attached_ms: Option<u64>,
    /// The load from then on, in thousandths of the plan, or else of the request rate before; null if there was none.
    load_permille: Option<u32>,
    /// The second with the fewest requests from then on, in thousandths of the load before; null if there was none.
    worst_second_permille: Option<u32>,
    /// The 99th percentile of the generator's schedule lag from then on; null if it was not measured.
    schedule_lag_p99_us: Option<u64>,
    /// The longest gap in the live feed for a web UI on the affected master; null if no client was listening.
    feed_gap_ms: Option<u64>,
    /// Requests that workers had sent and that are not in the result; null after a worker was killed, whose count is lost too.
    lost: Option<u64>,
    /// Requests that are in the result more often than they were sent.
    doubled: u64,
    passed: bool,
    /// What it was judged by; null if an earlier release has judged or recorded it.
    limits: Option<DrillLimits>,
}

#[derive(Serialize, JsonSchema)]
struct DrillLimits {
    leader_within_ms: u64,
    workers_within_ms: u64,
    feed_gap_max_ms: u64,
    /// The least load, as a share of the plan.
    load_at_least: Option<f64>,
    schedule_lag_p99_max_us: Option<u64>,
    lost_max: Option<u64>,
}

impl Drill {
    pub(super) fn new(drill: &DrillNote) -> Self {
        Self {
            name: drill.name.clone(),
            node: drill.node.clone(),
            began_at: utc::to_seconds(drill.began_unix_ms),
            leaderless_ms: drill.leaderless_ms,
            workers_attached_ms: drill.attached_ms,
            load_permille: drill.load_permille,
            worst_second_permille: drill.worst_second_permille,
            schedule_lag_p99_us: drill.lag_p99_us,
            feed_gap_ms: drill.feed_gap_ms,
            lost: drill.known_loss(),
            doubled: drill.doubled,
            passed: drill.passed,
            limits: drill.limits.map(|limits| DrillLimits {
                leader_within_ms: limits.leader_within_ms,
                workers_within_ms: limits.workers_within_ms,
                feed_gap_max_ms: limits.feed_gap_max_ms,
                load_at_least: limits.load_at_least(),
                schedule_lag_p99_max_us: limits.lag_p99_max_us,
                lost_max: limits.lost_max,
            }),
        }
    }
}

//! Writes outcomes as JSON, as `docs/recipes/operating/drills.md` describes it.

use std::time::Duration;

use akrida_api::Drill;
use akrida_drill::restore::RestoreOutcome;
use akrida_drill::{DrillOutcome, Goals};
use serde_json::{Value, json};

use super::{DrillReport, Outcome};

/// The version of the form; it changes when a key changes its meaning or goes.
const SCHEMA_VERSION: u32 = 1;

/// All outcomes, and whether all of them were good enough.
pub(super) fn report(report: &DrillReport) -> Value {
    let goals = &report.goals;
    let drill = |outcome: &Outcome| {
        let mut entry = match outcome {
            Outcome::Fault(outcome) => describe_fault(outcome, goals),
            Outcome::Restore(outcome) => describe_restore(outcome),
        };
        let reasons = outcome.reasons(goals);
        entry["passed"] = reasons.is_empty().into();
        entry["verdict"] = outcome.verdict(goals).into();
        entry["reasons"] = reasons.into();
        entry
    };
    json!({
        "schema_version": SCHEMA_VERSION,
        "akrida_version": env!("CARGO_PKG_VERSION"),
        "passed": report.has_passed(),
        "error": report.error,
        "goals": {"leader_within_ms": ms(goals.leader_within), "load_at_least": goals.load_at_least},
        "drills": Vec::from_iter(report.outcomes.iter().map(drill)),
    })
}

fn describe_restore(outcome: &RestoreOutcome) -> Value {
    let count = |[runs, scenarios, schedules]: [usize; 3]| json!({"runs": runs, "scenarios": scenarios, "schedules": schedules});
    json!({
        "drill": Drill::Restore.as_str(),
        "round": outcome.round,
        "began_unix_ms": outcome.began_unix_ms,
        "backup_unix_ms": outcome.backup_unix_ms,
        "serving_after_ms": outcome.duration.map(ms),
        "restored": outcome.restored.map(count),
        "newer_in_source": outcome.newer.map(count),
    })
}

fn describe_fault(outcome: &DrillOutcome, goals: &Goals) -> Value {
    let limits = goals.derive_limits(outcome);
    let balancer = outcome.balancer.as_ref().map(|balancer| {
        json!({
            "requests": balancer.attempts.len(),
            "failed": balancer.failures().count(),
            "longest_wait_ms": ms(balancer.longest_wait()),
            "feed_gap_ms": ms(balancer.feed_gap),
            "login": balancer.login.as_str(),
        })
    });
    let load = outcome.load.as_ref().map(|load| {
        json!({
            "before_per_s": load.before_per_s,
            "during_per_s": load.during_per_s,
            "share": load.share(),
            "share_of": if load.delivered.is_some() { "plan" } else { "rate" },
            "requests": load.counts.requests,
            "failures": load.counts.failures,
            "worst_second_share": load.worst_share(),
            "schedule_lag_p99_us": {"before": load.lag_p99_us[0], "during": load.lag_p99_us[1]},
        })
    });
    json!({
        "drill": outcome.drill.as_str(),
        "round": outcome.round,
        "node": outcome.node,
        "run": outcome.run.map(|run| run.to_string()),
        "began_unix_ms": outcome.began_unix_ms,
        "leader_before": outcome.leaders[0],
        "leader_after": outcome.leaders[1],
        "leaderless_ms": ms(outcome.time_without_leader()),
        "workers_attached_ms": outcome.attached.map(ms),
        "load_measured": load.is_some(),
        "load": load,
        "feed_gap_ms": {"before": ms(outcome.feed_gap[0]), "during": ms(outcome.feed_gap[1])},
        "samples": {
            "lost": outcome.lost(),
            "doubled": outcome.counted.doubled,
            "received_by_target": outcome.counted.received,
        },
        "balancer": balancer,
        "limits": {
            "leader_within_ms": limits.leader_within_ms,
            "workers_within_ms": limits.workers_within_ms,
            "feed_gap_max_ms": limits.feed_gap_max_ms,
            "load_at_least": limits.load_at_least(),
            "schedule_lag_p99_max_us": limits.lag_p99_max_us,
            "lost_max": limits.lost_max,
        },
    })
}

fn ms(span: Duration) -> u64 {
    span.as_millis() as u64
}

//! Writes outcomes as JSON, as `docs/recipes/operating/drills.md` describes it.

use std::time::Duration;

use serde_json::{Value, json};

use super::outcome::DrillOutcome;
use super::verdict::Goals;

/// The version of the form; it changes when a key changes its meaning or goes.
const SCHEMA_VERSION: u32 = 1;

/// All outcomes, and whether all of them were good enough. `error` is why the drills after them were not done.
#[must_use]
pub fn report(outcomes: &[DrillOutcome], goals: &Goals, error: Option<&str>) -> Value {
    let passed = error.is_none() && outcomes.iter().all(|outcome| goals.missed_by(outcome).is_empty());
    json!({
        "schema_version": SCHEMA_VERSION,
        "akrida_version": env!("CARGO_PKG_VERSION"),
        "passed": passed,
        "error": error,
        "goals": {"leader_within_ms": ms(goals.leader_within), "load_at_least": goals.load_at_least},
        "drills": outcomes.iter().map(|outcome| drill(outcome, goals)).collect::<Vec<_>>(),
    })
}

fn drill(outcome: &DrillOutcome, goals: &Goals) -> Value {
    let missed = goals.missed_by(outcome);
    let load = outcome.load.as_ref().map(|load| {
        json!({
            "before_per_s": load.before_per_s,
            "during_per_s": load.during_per_s,
            "share": load.share(),
            "share_of": if load.delivered.is_some() { "plan" } else { "rate" },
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
        "leaderless_ms": ms(outcome.leaderless),
        "workers_attached_ms": outcome.attached.map(ms),
        "load": load,
        "feed_gap_ms": {"before": ms(outcome.feed_gap[0]), "during": ms(outcome.feed_gap[1])},
        "samples": {
            "lost": outcome.lost(),
            "doubled": outcome.counted.doubled,
            "received_by_target": outcome.counted.received,
        },
        "passed": missed.is_empty(),
        "reasons": missed,
    })
}

fn ms(span: Duration) -> u64 {
    span.as_millis() as u64
}

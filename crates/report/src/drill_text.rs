//! What a drill has cost, in a line.

use akrida_state::drill::DrillNote;

/// `None` for a killed worker: the counter that its statistics are checked against dies with it.
pub(crate) fn find_lost(drill: &DrillNote) -> Option<u64> {
    (&*drill.name != "kill-worker").then_some(drill.lost)
}

/// "kill-leader of master-1: 130 ms without a leader, 0 lost, 0 doubled, passed"
#[must_use]
pub fn cost(drill: &DrillNote) -> String {
    let DrillNote { name, node, leaderless_ms, doubled, .. } = drill;
    let lost = find_lost(drill).map_or_else(|| "an unknown number".to_owned(), |lost| lost.to_string());
    let verdict = if drill.passed { "passed" } else { "FAILED" };
    format!("{name} of {node}: {leaderless_ms} ms without a leader, {lost} lost, {doubled} doubled, {verdict}")
}

//! What a drill has cost, in a line.

use akrida_state::drill::DrillNote;

/// "kill-leader of master-1: 130 ms without a leader, 0 lost, 0 doubled, passed"
#[must_use]
pub fn cost(drill: &DrillNote) -> String {
    let DrillNote { name, node, leaderless_ms, doubled, .. } = drill;
    let lost = drill.known_loss().map_or_else(|| "an unknown number".to_owned(), |lost| lost.to_string());
    let verdict = if drill.passed { "passed" } else { "FAILED" };
    format!("{name} of {node}: {leaderless_ms} ms without a leader, {lost} lost, {doubled} doubled, {verdict}")
}

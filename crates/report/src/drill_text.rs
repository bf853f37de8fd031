//! What a drill has cost, in a line.

use akrida_state::drill::{DrillLimits, DrillNote};

/// "kill-leader of master-1: 130 ms without a leader, 0 lost, 0 doubled, passed", and its limits if they are known.
#[must_use]
pub fn cost(drill: &DrillNote) -> String {
    let DrillNote { name, node, leaderless_ms, doubled, .. } = drill;
    let lost = drill.known_loss().map_or_else(|| "an unknown number".to_owned(), |lost| lost.to_string());
    let verdict = if drill.passed { "passed" } else { "FAILED" };
    let limits = drill.limits.map(|limits| format!("; limits: {}", describe_limits(&limits))).unwrap_or_default();
    format!("{name} of {node}: {leaderless_ms} ms without a leader, {lost} lost, {doubled} doubled, {verdict}{limits}")
}

/// "without leader 2 s, workers back 15 s, load 98 %, lag p99 100 ms, feed gap 7 s, lost 0, doubled 0"
#[must_use]
pub fn describe_limits(limits: &DrillLimits) -> String {
    let seconds = |label: &str, ms: u64| Some(format!("{label} {} s", ms as f64 / 1e3));
    let parts = [
        seconds("without leader", limits.leader_within_ms),
        seconds("workers back", limits.workers_within_ms),
        limits.load_at_least_ppm.map(|ppm| format!("load {} %", f64::from(ppm) / 1e4)),
        limits.lag_p99_max_us.map(|us| format!("lag p99 {} ms", us as f64 / 1e3)),
        seconds("feed gap", limits.feed_gap_max_ms),
        limits.lost_max.map(|lost| format!("lost {lost}, doubled 0")),
    ];
    Vec::from_iter(parts.into_iter().flatten()).join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recorded_drill_shows_its_limits() {
        let limits = DrillLimits { leader_within_ms: 8_012, load_at_least_ppm: Some(999_500), ..Default::default() };
        let text = cost(&DrillNote { limits: Some(limits), ..DrillNote::default() });
        assert!(
            text.ends_with("limits: without leader 8.012 s, workers back 0 s, load 99.95 %, feed gap 0 s"),
            "{text}"
        );
    }
}

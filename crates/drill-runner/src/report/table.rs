//! Writes outcomes as a table: a line for each, as it comes, and a summary at the end.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::time::Duration;

use akrida_api::Drill;
use akrida_drill::verdict::format_seconds as seconds;
use akrida_drill::{DrillOutcome, Goals, Load};
use akrida_report::drill_text::describe_limits;
use akrida_report::table::{self, Column};
use akrida_text::one_line::one_line;

use super::{DrillReport, Outcome, describe_balancer, describe_failures};

/// Rows are printed as they come, so each column has room for its usual cells.
const COLUMNS: [Column; 11] = [
    Column::left(16, 1),
    Column::left(12, 1),
    Column::right(8, 1),
    Column::right(8, 2),
    Column::right(25, 1),
    Column::right(7, 1),
    Column::right(14, 1),
    Column::right(7, 1),
    Column::right(5, 1),
    Column::right(8, 2),
    Column::TEXT,
];

/// The heads of the columns, in two lines.
pub(crate) fn head() -> String {
    let first = line(["", "", "WITHOUT", "WORKERS", "LOAD", "WORST", "LAG P99", "FEED", "", "", ""]);
    let second = line([
        "DRILL",
        "NODE",
        "LEADER",
        "BACK",
        "BEFORE -> DURING, SHARE",
        "SECOND",
        "MS",
        "GAP",
        "LOST",
        "DOUBLED",
        "VERDICT",
    ]);
    first + &second
}

/// The line of an outcome, and below it its limits and what was not good enough.
pub(super) fn row(outcome: &Outcome, goals: &Goals) -> String {
    let reasons = outcome.reasons(goals);
    let verdict = outcome.verdict(goals);
    let (first, details): (_, Vec<_>) = match outcome {
        Outcome::Fault(fault) => {
            let balancer = describe_balancer(fault).map(|text| format!("through the load balancer: {text}"));
            let limits = format!("limits: {}", describe_limits(&goals.derive_limits(fault)));
            (
                fault_line(fault, &verdict),
                [limits].into_iter().chain(balancer).chain(describe_failures(fault)).collect(),
            )
        }
        Outcome::Restore(_) => {
            let facts = outcome.facts(goals).into_iter().map(|(label, value)| format!("{label:16} {value}"));
            (format!("{:16} {verdict}\n", Drill::Restore), facts.collect())
        }
    };
    let lines = details.iter().chain(&reasons).flat_map(|text| text.lines());
    lines.fold(first, |text, line| format!("{text}    {}\n", one_line(line)))
}

fn fault_line(outcome: &DrillOutcome, verdict: &str) -> String {
    let DrillOutcome { drill, node, attached, load, feed_gap, counted, .. } = outcome;
    let none = || "-".to_owned();
    let rates = |load: &Load| {
        format!("{:.0}/s -> {:.0}/s {:5.1} %", load.before_per_s, load.during_per_s, 100.0 * load.share())
    };
    let lag = |us: Option<u64>| us.map_or_else(none, |us| format!("{:.1}", us as f64 / 1e3));
    let load = load.as_ref();
    line([
        drill.as_str(),
        node,
        &seconds(outcome.time_without_leader()),
        &attached.map_or_else(|| "never".to_owned(), seconds),
        &load.map_or_else(none, rates),
        &load.and_then(Load::worst_share).map_or_else(none, |share| format!("{:.0} %", 100.0 * share)),
        &load.map_or_else(none, |load| format!("{} -> {}", lag(load.lag_p99_us[0]), lag(load.lag_p99_us[1]))),
        &seconds(feed_gap[1]),
        &lost(outcome.lost()),
        &counted.doubled.to_string(),
        verdict,
    ])
}

/// What all rounds came to: a line for each drill that was done more than once, and the verdict.
pub(crate) fn summary(report: &DrillReport) -> String {
    let mut text = String::from("\n");
    let mut by_drill: BTreeMap<Drill, Vec<&DrillOutcome>> = BTreeMap::new();
    for outcome in &report.outcomes {
        if let Outcome::Fault(outcome) = outcome {
            by_drill.entry(outcome.drill).or_default().push(outcome);
        }
    }
    for (drill, of_it) in by_drill.iter().filter(|(_, of_it)| of_it.len() > 1) {
        let mut leaderless: Vec<Duration> = of_it.iter().map(|outcome| outcome.time_without_leader()).collect();
        leaderless.sort_unstable();
        let shares = of_it.iter().filter_map(|outcome| outcome.load.as_ref()).map(Load::share);
        let least = shares.fold(f64::INFINITY, f64::min);
        let least = if least.is_finite() { format!(", load at least {:.1} %", 100.0 * least) } else { String::new() };
        let doubled = of_it.iter().map(|outcome| outcome.counted.doubled).sum::<u64>();
        // Writing to a text does not fail.
        let _ = writeln!(
            text,
            "{drill:16} {} times: without a leader {} (median), {} (worst){least}, {} lost, {doubled} doubled",
            of_it.len(),
            seconds(leaderless[leaderless.len() / 2]),
            seconds(leaderless[leaderless.len() - 1]),
            lost(of_it.iter().map(|outcome| outcome.lost()).sum()),
        );
    }
    text + &report.headline() + "\n"
}

fn lost(samples: Option<u64>) -> String {
    samples.map_or_else(|| "?".to_owned(), |samples| samples.to_string())
}

fn line(cells: [&str; COLUMNS.len()]) -> String {
    table::render(&COLUMNS, [cells])
}

#[cfg(test)]
pub(super) mod tests {
    use akrida_drill::RequestCounts;
    use akrida_model::ids::RunId;

    use super::*;

    pub(in crate::report) fn outcome(drill: Drill) -> DrillOutcome {
        DrillOutcome {
            leaderless: Duration::ZERO..Duration::from_millis(110),
            attached: Some(Duration::from_millis(152)),
            run: Some(RunId(1)),
            load: Some(Load {
                delivered: Some(0.998),
                before_per_s: 300.0,
                during_per_s: 299.4,
                worst_per_s: 288.0,
                lag_p99_us: [Some(1_240), Some(2_020)],
                ..Load::default()
            }),
            feed_gap: [Duration::from_secs(1), Duration::from_millis(1_210)],
            counted: RequestCounts { received: Some(3_000), ..RequestCounts::default() },
            ..DrillOutcome::new(drill, "master-1".to_owned(), 0)
        }
    }

    pub(in crate::report) fn report(outcomes: Vec<DrillOutcome>) -> DrillReport {
        DrillReport {
            goals: GOALS,
            outcomes: outcomes.into_iter().map(Box::new).map(Outcome::Fault).collect(),
            error: None,
        }
    }

    const GOALS: Goals = Goals { leader_within: Duration::from_secs(2), load_at_least: 0.98 };

    #[test]
    fn a_drill_is_a_line_below_the_heads() {
        let slow = DrillOutcome {
            leaderless: Duration::ZERO..Duration::from_secs(3),
            run: None,
            load: None,
            ..outcome(Drill::PartitionLeader)
        };
        let outcomes = report(vec![outcome(Drill::KillLeader), slow]).outcomes;
        let shown = head() + &row(&outcomes[0], &GOALS) + &row(&outcomes[1], &GOALS);
        let expected = "
                               WITHOUT  WORKERS                       LOAD   WORST        LAG P99    FEED
DRILL            NODE           LEADER     BACK    BEFORE -> DURING, SHARE  SECOND             MS     GAP  LOST  DOUBLED  VERDICT
kill-leader      master-1       0.11 s   0.15 s     300/s -> 299/s  99.8 %    96 %     1.2 -> 2.0  1.21 s     0        0  passed
    limits: without leader 2 s, workers back 15 s, load 98 %, lag p99 100 ms, feed gap 7 s, lost 0, doubled 0
partition-leader master-1       3.00 s   0.15 s                          -       -              -  1.21 s     0        0  FAILED, no load measured
    limits: without leader 2 s, workers back 15 s, feed gap 7 s
    no leader for 3.00 s, goal 2.00 s
";
        assert_eq!(format!("\n{shown}"), expected);
    }

    #[test]
    fn rounds_are_summed_up() {
        let slow = DrillOutcome { leaderless: Duration::ZERO..Duration::from_secs(3), ..outcome(Drill::KillLeader) };
        let shown = summary(&report(vec![outcome(Drill::KillLeader), slow, outcome(Drill::Transfer)]));
        let expected = "
kill-leader      2 times: without a leader 3.00 s (median), 3.00 s (worst), load at least 99.8 %, 0 lost, 0 doubled
FAILED: 2 of 3 drills passed
";
        assert_eq!(shown, expected);
    }
}

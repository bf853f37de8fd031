//! The drills of one command with their verdicts, from which every output is made.

pub(crate) mod files;
mod html;
mod json;
pub(crate) mod table;

use std::time::Duration;

use akrida_api::Drill;
use akrida_drill::restore::RestoreOutcome;
use akrida_drill::verdict::format_seconds;
use akrida_drill::{DrillOutcome, Goals};
use akrida_os::stdio::print_all;
use akrida_report::drill_text::describe_limits;
use akrida_report::{junit, utc};

/// What every report states of a drill that has no evidence of load.
const NO_LOAD: &str = "no load measured";

/// All drills that were finished.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct DrillReport {
    /// What passes.
    pub(crate) goals: Goals,
    /// In the order in which they ran.
    pub(crate) outcomes: Vec<Outcome>,
    /// Why the drills after them were not done.
    pub(crate) error: Option<String>,
}

/// One finished drill.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Outcome {
    /// Of a drill that injects a fault.
    Fault(Box<DrillOutcome>),
    /// Of the restore drill.
    Restore(RestoreOutcome),
}

impl Outcome {
    /// Why it has failed; nothing if it has passed.
    fn reasons(&self, goals: &Goals) -> Vec<String> {
        match self {
            Self::Fault(outcome) => goals.missed_by(outcome),
            Self::Restore(outcome) => outcome.reasons.clone(),
        }
    }

    /// Whether it injected a fault, and has no evidence of what that did to load.
    fn lacks_load(&self) -> bool {
        matches!(self, Self::Fault(outcome) if outcome.load.is_none())
    }

    fn verdict(&self, goals: &Goals) -> String {
        let word = if self.reasons(goals).is_empty() { "passed" } else { "FAILED" };
        if self.lacks_load() { format!("{word}, {NO_LOAD}") } else { word.to_owned() }
    }

    /// Its drill and its round. Test reports follow a test by this name, so it leaves out the node.
    fn title(&self) -> String {
        let (drill, round) = match self {
            Self::Fault(outcome) => (outcome.drill, outcome.round),
            Self::Restore(outcome) => (Drill::Restore, outcome.round),
        };
        format!("{drill}, round {round}")
    }

    fn began_unix_ms(&self) -> u64 {
        match self {
            Self::Fault(outcome) => outcome.began_unix_ms,
            Self::Restore(outcome) => outcome.began_unix_ms,
        }
    }

    fn duration(&self) -> Duration {
        match self {
            Self::Fault(outcome) => outcome.observed,
            Self::Restore(outcome) => outcome.duration.unwrap_or_default(),
        }
    }

    /// What was measured, with a label for each figure.
    fn facts(&self, goals: &Goals) -> Vec<(&'static str, String)> {
        match self {
            Self::Fault(outcome) => list_fault_facts(outcome, goals),
            Self::Restore(outcome) => list_restore_facts(outcome),
        }
    }
}

impl DrillReport {
    /// Keeps a finished drill, whatever becomes of the later ones, and prints its line.
    pub(crate) fn record(&mut self, outcome: Outcome) -> anyhow::Result<()> {
        let row = table::row(&outcome, &self.goals);
        self.outcomes.push(outcome);
        print_all(row)
    }

    /// Whether all drills were done, and have passed.
    pub(crate) fn has_passed(&self) -> bool {
        self.error.is_none() && self.count_passed() == self.outcomes.len()
    }

    /// The verdict in one line.
    fn headline(&self) -> String {
        let verdict = if self.has_passed() { "PASSED" } else { "FAILED" };
        let caveat = match self.outcomes.iter().filter(|outcome| outcome.lacks_load()).count() {
            0 => String::new(),
            count if count == self.outcomes.len() => format!("; {NO_LOAD}"),
            count => format!("; {NO_LOAD} in {count}"),
        };
        format!("{verdict}: {} of {} drills passed{caveat}", self.count_passed(), self.outcomes.len())
    }

    fn count_passed(&self) -> usize {
        self.outcomes.iter().filter(|outcome| outcome.reasons(&self.goals).is_empty()).count()
    }

    /// A test case for each drill, and one that fails if any was not done.
    fn to_junit(&self) -> String {
        let case = |outcome: &Outcome| {
            let failure = Some(outcome.reasons(&self.goals).join("; ")).filter(|reasons| !reasons.is_empty());
            junit::Case { name: outcome.title(), seconds: outcome.duration().as_secs_f64(), failure }
        };
        let all = junit::Case { name: "all drills were done".to_owned(), seconds: 0.0, failure: self.error.clone() };
        let facts = self.outcomes.iter().flat_map(|outcome| {
            let facts = outcome.facts(&self.goals).into_iter().map(|(label, value)| format!("  {label}: {value}"));
            [format!("{}: {}", outcome.title(), outcome.verdict(&self.goals))].into_iter().chain(facts)
        });
        let cases: Vec<_> = self.outcomes.iter().map(case).chain([all]).collect();
        junit::of_cases("drills", &cases, &Vec::from_iter([self.headline()].into_iter().chain(facts)))
    }
}

fn format_time(unix_ms: u64) -> String {
    format!("{} UTC", utc::for_people(unix_ms))
}

fn describe_balancer(outcome: &DrillOutcome) -> Option<String> {
    let balancer = outcome.balancer.as_ref()?;
    Some(format!(
        "{} of {} requests failed, longest wait {}, feed gap {}, login {}",
        balancer.failures().count(),
        balancer.attempts.len(),
        format_seconds(balancer.longest_wait()),
        format_seconds(balancer.feed_gap),
        balancer.login.as_str().replace('_', " "),
    ))
}

/// A failed request is load too, so it changes no verdict of a drill.
fn describe_failures(outcome: &DrillOutcome) -> Option<String> {
    let counts = outcome.load.as_ref().map(|load| load.counts).filter(|counts| counts.failures > 0)?;
    Some(format!("{} of {} requests to the target failed", counts.failures, counts.requests))
}

fn list_fault_facts(outcome: &DrillOutcome, goals: &Goals) -> Vec<(&'static str, String)> {
    let DrillOutcome { node, leaders: [before, after], attached, load, counted, .. } = outcome;
    let load = load.as_ref().map(|load| {
        let basis = if load.delivered.is_some() { "the plan" } else { "the rate before" };
        let rates = format!("{:.0}/s before, {:.0}/s during", load.before_per_s, load.during_per_s);
        let failures = describe_failures(outcome).map(|text| format!("; {text}")).unwrap_or_default();
        format!("{:.1} % of {basis}; {rates}{failures}", 100.0 * load.share())
    });
    let lost = outcome.lost().map_or_else(|| "an unknown number".to_owned(), |lost| lost.to_string());
    let samples = outcome.run.map(|_| format!("{lost} lost, {} doubled", counted.doubled));
    let unmeasured = || "not measured".to_owned();
    vec![
        ("Node", node.clone()),
        ("Run", outcome.run.map_or_else(|| "none".to_owned(), |run| run.to_string())),
        ("Leader", format!("{before}, then {}", if after.is_empty() { "none" } else { after })),
        ("Without leader", format_seconds(outcome.time_without_leader())),
        ("Workers back", attached.map_or_else(|| "never".to_owned(), format_seconds)),
        ("Load", load.unwrap_or_else(|| NO_LOAD.to_owned())),
        ("Samples", samples.unwrap_or_else(unmeasured)),
        ("Feed gap", format_seconds(outcome.feed_gap[1])),
        ("Load balancer", describe_balancer(outcome).unwrap_or_else(unmeasured)),
        ("Limits", describe_limits(&goals.derive_limits(outcome))),
    ]
}

fn list_restore_facts(outcome: &RestoreOutcome) -> Vec<(&'static str, String)> {
    let count = |[runs, scenarios, schedules]: [usize; 3]| {
        format!("runs: {runs}, scenarios: {scenarios}, schedules: {schedules}")
    };
    let unknown = || "unknown".to_owned();
    vec![
        ("Backup taken", outcome.backup_unix_ms.map_or_else(unknown, format_time)),
        ("Serving after", outcome.duration.map_or_else(|| "never".to_owned(), format_seconds)),
        ("Restored", outcome.restored.map_or_else(|| "nothing".to_owned(), count)),
        ("Newer in source", outcome.newer.map_or_else(|| "unknown: not compared with its source".to_owned(), count)),
    ]
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::table::tests::{outcome, report};
    use super::*;

    /// The console's rows, the page and the JUnit file.
    fn render_texts(report: &DrillReport) -> [String; 3] {
        let rows: String = report.outcomes.iter().map(|outcome| table::row(outcome, &report.goals)).collect();
        [rows + &table::summary(report), html::render(report).expect("a page"), report.to_junit()]
    }

    #[test]
    fn a_drill_without_a_run_passes_and_every_report_states_that_it_measured_no_load() {
        let idle = DrillOutcome { run: None, load: None, ..outcome(Drill::Transfer) };
        let mixed = report(vec![idle.clone(), outcome(Drill::KillLeader)]);
        assert_eq!(mixed.headline(), "PASSED: 2 of 2 drills passed; no load measured in 1");
        let report = report(vec![idle]);
        assert!(report.has_passed());
        for text in render_texts(&report) {
            assert!(text.contains("PASSED: 1 of 1 drills passed; no load measured"), "{text}");
            assert!(text.contains("without leader 2 s, workers back 15 s, feed gap 7 s"), "{text}");
            assert!(!text.contains("98 %"), "{text}");
        }
        let drills = &json::report(&mixed)["drills"];
        assert_eq!((&drills[0]["load_measured"], &drills[1]["load_measured"]), (&json!(false), &json!(true)));
        assert_eq!(drills[0]["verdict"], "passed, no load measured");
        assert_eq!(drills[0]["limits"].get("load_at_least"), Some(&json!(null)));
    }

    #[test]
    fn every_report_shows_each_drill_with_its_own_limits() {
        let (fault, leaderless) = (Duration::from_secs(6), Duration::ZERO..Duration::from_millis(6_850));
        let report =
            report(vec![DrillOutcome { fault, leaderless, ..outcome(Drill::QuorumLoss) }, outcome(Drill::KillWorker)]);
        assert!(report.has_passed());
        for text in render_texts(&report) {
            for limits in [
                "without leader 8 s, workers back 15 s, load 98 %, lag p99 100 ms, feed gap 13 s, lost 0,",
                "without leader 2 s, workers back 15 s, load 73 %, lag p99 100 ms, feed gap 7 s, lost 900,",
            ] {
                assert!(text.contains(limits), "{text}");
            }
            assert!(!text.contains("Goals") && !text.contains(NO_LOAD), "{text}");
        }
        let drills = &json::report(&report)["drills"];
        assert_eq!(drills[0]["limits"]["leader_within_ms"], 8_000);
        assert_eq!(drills[1]["limits"]["load_at_least"], 0.73);
    }
}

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
use akrida_report::{junit, utc};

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
    fn facts(&self) -> Vec<(&'static str, String)> {
        match self {
            Self::Fault(outcome) => list_fault_facts(outcome),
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
        format!("{verdict}: {} of {} drills passed", self.count_passed(), self.outcomes.len())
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
            let facts = outcome.facts().into_iter().map(|(label, value)| format!("  {label}: {value}"));
            [outcome.title()].into_iter().chain(facts)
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

fn list_fault_facts(outcome: &DrillOutcome) -> Vec<(&'static str, String)> {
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
        ("Load", load.unwrap_or_else(unmeasured)),
        ("Samples", samples.unwrap_or_else(unmeasured)),
        ("Feed gap", format_seconds(outcome.feed_gap[1])),
        ("Load balancer", describe_balancer(outcome).unwrap_or_else(unmeasured)),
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

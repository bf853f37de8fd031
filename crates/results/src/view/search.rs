//! The view of a capacity search: its result, and the causes in words.

use akrida_criteria::search::bracket::{ATTEMPTS_MAX, Bracket};
use akrida_criteria::search::spec::SearchSpec;
use akrida_criteria::search::step::{Disturbance, GeneratorLimit, Step, StepVerdict, TargetLimit};
use akrida_criteria::search::{Activity, Ending};
use akrida_model::stop_reason::StopReason;
use akrida_state::run::Run;
use serde::{Deserialize, Serialize};

/// A capacity search as users see it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SearchView {
    /// What was asked for.
    pub spec: SearchSpec,
    /// The steps that are over, in order.
    pub steps: Vec<Step>,
    /// Where it stands.
    pub outcome: Outcome,
    /// Whether the run stopped because a data feeder had no rows left.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_out_of_data: bool,
}

/// Where a search stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// It goes on.
    Running(Activity),
    /// The capacity is known within the precision.
    Found,
    /// The highest rate of the range passed.
    AboveRange,
    /// The lowest rate of the range failed.
    BelowRange,
    GeneratorLimited,
    /// The target did not recover from a step.
    NotRecovered,
    /// Every attempt at a rate was disturbed.
    Disturbed,
    /// The run ended first.
    Stopped,
}

impl SearchView {
    /// The search of a run, if it has one.
    #[must_use]
    pub fn from_run(run: &Run) -> Option<Self> {
        let (search, spec) = run.search().zip(run.spec().search)?;
        let Bracket { held, limit } = Bracket::from_steps(search.steps());
        let outcome = match (search.activity(), limit.map(|step| step.verdict)) {
            (Ok(activity), _) => Outcome::Running(activity),
            (Err(Ending::Stopped), _) => Outcome::Stopped,
            (Err(Ending::NotRecovered), _) => Outcome::NotRecovered,
            (Err(Ending::Disturbed), _) => Outcome::Disturbed,
            (Err(Ending::Complete), None) => Outcome::AboveRange,
            (Err(Ending::Complete), Some(StepVerdict::Limited(_))) => Outcome::GeneratorLimited,
            (Err(Ending::Complete), Some(_)) if held.is_none() => Outcome::BelowRange,
            (Err(Ending::Complete), Some(_)) => Outcome::Found,
        };
        let is_out_of_data = run.stop_reason() == Some(StopReason::DataExhausted);
        Some(Self { spec, steps: search.steps().to_vec(), outcome, is_out_of_data })
    }

    /// The steps between which the capacity lies.
    #[must_use]
    pub fn bracket(&self) -> Bracket<'_> {
        Bracket::from_steps(&self.steps)
    }

    /// The result in a sentence.
    #[must_use]
    pub fn conclusion(&self) -> String {
        let Bracket { held, limit } = self.bracket();
        let rate = held.map(|step| step.rate.to_string());
        let at_least = rate.as_ref().map_or_else(|| "no rate passed".to_owned(), |rate| format!("at least {rate}"));
        let at_limit = limit.map(|step| format!("at {}: {}", step.rate, cause(step).unwrap_or_default()));
        let at_limit = at_limit.unwrap_or_default();
        let is_limited = limit.is_some_and(|step| matches!(step.verdict, StepVerdict::Limited(_)));
        match self.outcome {
            Outcome::Running(activity) => {
                let so_far = rate.map(|rate| format!("; {rate} has passed")).unwrap_or_default();
                match activity {
                    Activity::Step(rate) => format!("step {} at {rate}{so_far}", self.steps.len() + 1),
                    Activity::Recovery => format!("waiting for the target to recover{so_far}"),
                }
            }
            Outcome::Found => format!("{}; the target fails {at_limit}", rate.unwrap_or_default()),
            Outcome::AboveRange => format!("{at_least}; that is the top of the range"),
            Outcome::BelowRange => format!("{at_least}; the target fails {at_limit}"),
            Outcome::GeneratorLimited => format!("{at_least}; the generator is the limit {at_limit}"),
            Outcome::NotRecovered if is_limited => format!(
                "{at_least}; incomplete: no recovery within {}s; the generator is the limit {at_limit}",
                self.spec.recovery_s
            ),
            Outcome::NotRecovered => {
                format!("{at_least}; incomplete: the target did not recover within {}s", self.spec.recovery_s)
            }
            Outcome::Disturbed => format!("{at_least}; incomplete: {ATTEMPTS_MAX} attempts at a step were disturbed"),
            Outcome::Stopped if self.is_out_of_data => {
                format!("{at_least}; incomplete: the test data is the limit: a feeder ran out of rows")
            }
            Outcome::Stopped if is_limited => {
                format!(
                    "{at_least}; incomplete: the run ended before the search; the generator is the limit {at_limit}"
                )
            }
            Outcome::Stopped => format!("{at_least}; incomplete: the run ended before the search"),
        }
    }
}

/// Why a step did not pass.
#[must_use]
pub fn cause(step: &Step) -> Option<String> {
    if let (StepVerdict::Failed(_), Some(endpoint)) = (step.verdict, &step.silent_endpoint) {
        return Some(format!("{} {} stopped answering", endpoint.method, endpoint.name));
    }
    let text = match step.verdict {
        StepVerdict::Passed => return None,
        StepVerdict::Failed(TargetLimit::Thresholds) => return Some(failed_thresholds(step)),
        StepVerdict::Failed(TargetLimit::Failures) => "requests failed, and no threshold allows any",
        StepVerdict::Failed(TargetLimit::Exceptions) => "users raised exceptions",
        StepVerdict::Failed(TargetLimit::UnfinishedTasks) => "tasks did not finish within `recover_within`",
        StepVerdict::Failed(TargetLimit::DroppedArrivals) => "arrivals were dropped while all users waited for it",
        StepVerdict::Failed(TargetLimit::GrowingBacklog) => "its backlog and latency kept growing",
        StepVerdict::Limited(GeneratorLimit::Cpu) => "a worker used more than 80 % of its CPU; add workers or cores",
        StepVerdict::Limited(GeneratorLimit::ScheduleLag) => "arrivals were dispatched late (schedule lag)",
        StepVerdict::Limited(GeneratorLimit::Errors) => "a worker ran out of descriptors, ports or memory",
        StepVerdict::Limited(GeneratorLimit::MaxUsers) => "all users were busy at normal latency; raise `max_users`",
        StepVerdict::Disturbed(Disturbance::WorkerLost) => "a worker was lost",
        StepVerdict::Disturbed(Disturbance::MissedArrivals) => "workers missed arrivals",
    };
    Some(text.to_owned())
}

fn failed_thresholds(step: &Step) -> String {
    let mut failed = step.thresholds.iter().filter(|result| !result.verdict.is_kept());
    let Some(first) = failed.next() else { return "thresholds failed for a third of the step".to_owned() };
    let detail = first
        .format_observed()
        .map(|observed| format!("was {observed}"))
        .or(first.reason.as_ref().map(ToString::to_string));
    let more = match failed.count() {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    format!("{} ({}){more}", first.text, detail.unwrap_or_default())
}

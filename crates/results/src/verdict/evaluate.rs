//! Judges a run by its view and its gate.

use akrida_state::gate::{Gate, NOT_JUDGED};
use akrida_state::run::{Run, RunPhase};

use super::{Defects, INVALID, Verdict, comparison, flaws, gaps, list, script, stalls};
use crate::validity;
use crate::view::RunView;
use crate::view::silence::Silence;

/// The exit code of a run in which listeners of a locustfile raised exceptions and nothing else failed, as Locust has it.
const LISTENER_RAISED: u8 = 2;

impl Defects {
    /// None before the end: requests may still be answered. A search judges each of its steps instead.
    pub(crate) fn from_run(run: &Run) -> Self {
        if run.phase() != RunPhase::Ended || run.search().is_some() {
            return Self::default();
        }
        let mut defects = stalls::find(run);
        defects.gaps.extend(gaps::find(run).chain(script::find_uncovered(run)));
        defects.stalls.extend(script::find_overflow(run));
        defects
    }

    /// What can be told from the view of a master before 0.3.0.
    fn from_older_view(view: &RunView, gate: &Gate) -> Self {
        let unchecked = gate.is_strict.then(|| "--strict needs masters of version 0.3.0 or later".to_owned());
        let silence = Silence::from_view(view).filter(|_| view.search.is_none());
        Self { stalls: silence.iter().map(ToString::to_string).collect(), gaps: unchecked.into_iter().collect() }
    }
}

impl RunView {
    /// The exit code that its locustfile has set.
    #[must_use]
    pub fn locustfile_code(&self) -> Option<u8> {
        self.master_side.as_ref()?.finished?.exit_code
    }

    /// The same with the verdict of its stored inputs, once all of them are there.
    #[must_use]
    pub fn with_verdict(self, is_final: bool) -> Self {
        let gate = self.gate.clone().unwrap_or_default();
        let verdict = if is_final {
            evaluate(&self, &gate, self.locustfile_code())
        } else {
            Verdict::pending(flaws::so_far(&self))
        };
        Self { verdict, ..self }
    }
}

/// Judges a run that has ended.
#[must_use]
pub fn evaluate(view: &RunView, gate: &Gate, locustfile_code: Option<u8>) -> Verdict {
    if let Some(message) = flaws::fatal_failure(view) {
        return Verdict {
            exit_code: Some(script::find_process_code(view).unwrap_or(1)),
            reasons: vec![message.clone()],
            warnings: Vec::new(),
            message,
        };
    }
    let Defects { stalls, gaps } = view.defects.clone().unwrap_or_else(|| Defects::from_older_view(view, gate));
    let mut flaws = [flaws::at_the_end(view, gate, locustfile_code.is_some()), stalls].concat();
    let mut warnings = [gaps::in_view(view, gate), gaps, script::find_gaps(view)].concat();
    let compared = comparison::judge(view);
    flaws.extend(compared.flaw);
    warnings.extend(compared.gap.into_iter().chain(find_outages(view, true)));
    if gate.is_strict {
        flaws.extend(warnings.drain(..).map(|gap| format!("strict: {gap}")));
    }
    warnings.extend(compared.warning.into_iter().chain(find_outages(view, false)));
    let by_locustfile = judge_by_locustfile(view, locustfile_code, !flaws.is_empty());

    // In the order of their precedence for the exit code.
    let mut causes = Vec::new();
    match describe_invalid(view) {
        Some(invalid) if gate.fail_on_invalid || gate.is_strict => causes.push((INVALID, invalid)),
        invalid => warnings.extend(invalid),
    }
    causes.extend(by_locustfile);
    match gate.exit_code_on_error {
        0 => warnings.extend(flaws.iter().map(|flaw| format!("allowed by --exit-code-on-error 0: {flaw}"))),
        code => {
            let code = script::find_exit_code(view).filter(|_| code == 1).unwrap_or(code);
            causes.extend(flaws.into_iter().map(|flaw| (code, flaw)));
        }
    }
    match compared.inconclusive {
        Some(open) if gate.is_strict => causes.push((INVALID, open)),
        open => warnings.extend(open),
    }
    let exit_code = causes.first().map_or(0, |(code, _)| *code);
    let reasons: Vec<_> = causes.into_iter().map(|(_, reason)| reason).collect();
    let message = match exit_code {
        0 => "the run has passed".to_owned(),
        code => format!("the run has failed (exit code {code}): {}", reasons.join("; ")),
    };
    Verdict { exit_code: Some(exit_code), reasons, warnings, message }
}

fn find_outages(view: &RunView, with_threshold: bool) -> impl Iterator<Item = String> {
    view.observed
        .iter()
        .filter(move |query| query.has_threshold == with_threshold)
        .filter_map(|query| query.outage.clone())
}

fn judge_by_locustfile(view: &RunView, code: Option<u8>, has_flaws: bool) -> Option<(u8, String)> {
    match (code, flaws::listeners(view).filter(|_| !has_flaws)) {
        (None | Some(LISTENER_RAISED), Some(raised)) => Some((LISTENER_RAISED, raised)),
        (None | Some(0), _) => None,
        (Some(NOT_JUDGED), _) if view.master_side.as_ref().is_some_and(|side| side.owner.is_none()) => {
            Some((NOT_JUDGED, "no process was left to run the last listeners of its locustfile".to_owned()))
        }
        // Locust also gives this code for an exception that it only logs, as in a listener of `quitting`.
        (Some(LISTENER_RAISED), None) => {
            Some((LISTENER_RAISED, "its locustfile set the exit code, or failed: see the log".to_owned()))
        }
        (Some(code), _) => Some((code, "its locustfile set the exit code".to_owned())),
    }
}

fn describe_invalid(view: &RunView) -> Option<String> {
    let causes = view.validity.reasons.iter().filter(|(weight, _)| *weight == validity::Verdict::Invalid);
    Some(format!("the measurement is INVALID ({})", list(causes.map(|(_, cause)| cause.clone()))?))
}

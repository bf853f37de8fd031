//! What every output of a compared run opens with. A run can pass with a regression or without an answer, and fail
//! with an unchanged comparison, so neither its verdict nor its comparison will do alone.

use akrida_analysis::comparison::Comparison;
use akrida_analysis::figure_change::Outcome;
use akrida_notice::Code;
use akrida_text::numbers::grouped;

use crate::validity;
use crate::view::{RunView, Status};

const REGRESSED: &str = "Regressed";

/// The answer of a comparison, or of a run that has one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Headline {
    /// Such as `Regressed`.
    pub word: &'static str,
    pub level: Level,
    /// The reason, in one line.
    pub sentence: String,
}

/// The colour of a headline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    Good,
    Warning,
    Bad,
    Neutral,
}

impl Level {
    /// Its name in JSON and in style sheets.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Good => "good",
            Self::Warning => "warning",
            Self::Bad => "bad",
            Self::Neutral => "neutral",
        }
    }
}

impl Headline {
    /// The codes of the notices that repeat the message of a comparison.
    pub const CODES: [Code; 2] = [Code::Regression, Code::ComparisonInconclusive];

    #[must_use]
    pub fn from_comparison(comparison: &Comparison) -> Self {
        let (word, level) = match comparison.result {
            Outcome::Regressed => (REGRESSED, Level::Bad),
            Outcome::Inconclusive => ("Inconclusive", Level::Warning),
            Outcome::Unchanged => ("Unchanged", Level::Good),
            Outcome::Improved => ("Improved", Level::Good),
            Outcome::NoBaseline => ("No baseline", Level::Neutral),
        };
        Self { word, level, sentence: comparison.message.clone() }
    }

    /// `None` if the verdict is all that there is to show: the run is compared with nothing, or not yet.
    #[must_use]
    pub fn from_view(view: &RunView) -> Option<Self> {
        if view.verdict.exit_code.is_none() {
            return Self::from_active(view);
        }
        let comparison = view.comparison().filter(|comparison| comparison.result != Outcome::NoBaseline)?;
        let own = Self::from_comparison(comparison);
        let overrule = |word, reason: &str| {
            let (base, result) = (comparison.name_base(), comparison.result.as_str());
            Self { word, level: Level::Bad, sentence: format!("{reason}; the comparison with {base} is {result}") }
        };
        let failures = list_other_failures(view);
        Some(match own.level {
            Level::Bad => own,
            _ if !failures.is_empty() => overrule("Failed", &failures.join("; ")),
            Level::Good if view.validity.verdict == validity::Verdict::Invalid => {
                overrule("Invalid", "the results do not describe the target")
            }
            _ => own,
        })
    }

    /// The result of any run, or how an active one stands: what the web UI and the HTML report open with. Good is only
    /// a run about which there is no doubt.
    #[must_use]
    pub fn conclude(view: &RunView) -> Self {
        let mut headline = Self::from_view(view).unwrap_or_else(|| Self::from_verdict(view));
        let failures = list_other_failures(view);
        if headline.word == REGRESSED && !failures.is_empty() {
            headline.sentence = format!("{}; {}", failures.join("; "), headline.sentence);
        }
        let has_doubts = !view.verdict.warnings.is_empty() || view.validity.verdict != validity::Verdict::Valid;
        if headline.level == Level::Good && has_doubts {
            headline.level = Level::Warning;
            let first = view.verdict.warnings.first().map_or("the run was disturbed", String::as_str);
            headline.sentence = format!("{}; {first}", headline.sentence);
        }
        headline
    }

    fn from_verdict(view: &RunView) -> Self {
        let RunView { verdict, total, .. } = view;
        let counts = || match (total.requests, total.failures) {
            (0, _) => "no request has ended".to_owned(),
            (1, 0) => "the only request succeeded".to_owned(),
            (requests, 0) => format!("all {} requests succeeded", grouped(requests)),
            (requests, failures) => format!("{} of {} requests failed", grouped(failures), grouped(requests)),
        };
        let kept = || match view.thresholds.len() {
            count if count == 0 || !view.thresholds.iter().all(|one| one.verdict.is_kept()) => counts(),
            1 => format!("{}, and the threshold holds", counts()),
            count => format!("{}, and all {count} thresholds hold", counts()),
        };
        let reasons = verdict.reasons.join("; ");
        let is_invalid = view.validity.verdict == validity::Verdict::Invalid;
        let invalid = || ("Invalid", Level::Bad, "the results do not describe the target".to_owned());
        let (word, level, sentence) = match verdict.exit_code {
            Some(0) if is_invalid => invalid(),
            // The exit code of errors may be set to 0.
            Some(0) if !reasons.is_empty() => ("Passed", Level::Warning, reasons),
            // Its thresholds judge each step, and the last ones are meant to miss them.
            Some(0) if view.search.is_some() => ("Passed", Level::Good, format!("over all steps, {}", counts())),
            Some(0) => ("Passed", Level::Good, kept()),
            Some(_) => ("Failed", Level::Bad, if reasons.is_empty() { verdict.message.clone() } else { reasons }),
            None if view.status != Status::Stopped && view.search.is_some() => ("Searching", Level::Neutral, counts()),
            None if view.status != Status::Stopped && view.run.is_warming_up => {
                ("Warming up", Level::Neutral, counts())
            }
            None if !reasons.is_empty() => ("Failing", Level::Bad, reasons),
            None if view.status == Status::Stopped || total.requests == 0 => ("Pending", Level::Neutral, counts()),
            None if is_invalid => invalid(),
            None => ("Passing", Level::Good, kept()),
        };
        Self { word, level, sentence }
    }

    /// A paired run is judged at its end, so until then it must not look as if it were passing.
    fn from_active(view: &RunView) -> Option<Self> {
        let old = view.old_side.as_ref().filter(|_| view.verdict.reasons.is_empty() && !view.run.is_warming_up)?;
        let median = old.median.as_ref().filter(|median| median.base.is_some() && median.new.is_some());
        let so_far = median.map(|median| format!("so far, {}; ", median.describe())).unwrap_or_default();
        Some(Self { word: "Comparing", level: Level::Neutral, sentence: so_far + "the result follows at the end" })
    }
}

/// Why a run has failed, apart from its comparison.
fn list_other_failures(view: &RunView) -> Vec<&str> {
    let own = Vec::from_iter(view.verdict.checks.iter().filter(|check| Headline::CODES.contains(&check.code)));
    let reasons = view.verdict.reasons.iter().map(String::as_str);
    reasons.filter(|reason| !own.iter().any(|check| reason.contains(&check.message))).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use akrida_analysis::comparison::Rules;
    use akrida_analysis::estimates::Estimates;
    use akrida_criteria::threshold::result::{ThresholdResult, Verdict};
    use akrida_state::baseline_spec::BaselineMode;
    use akrida_state::gate::Gate;

    use super::*;
    use crate::check::Evidence;
    use crate::view::analysis::Analysis;

    /// A finished run with this result, judged after `change`.
    fn judge(result: Outcome, mode: BaselineMode, change: impl FnOnce(&mut RunView)) -> RunView {
        let none = Estimates::default();
        let empty = Comparison::between(&none, &none, &Rules::new(None));
        let comparison = Some((mode, Comparison { result, message: "why".to_owned(), is_paired: true, ..empty }));
        let analysis = Analysis { estimates: none, findings: Vec::new(), comparison, time_lost: Vec::new() };
        let mut view = RunView {
            status: Status::Stopped,
            analysis: Some(Arc::new(analysis)),
            evidence: Some(Evidence::default()),
            ..RunView::before_the_first()
        };
        view.total.requests = 10;
        change(&mut view);
        view.with_verdict(true)
    }

    fn read(result: Outcome, change: impl FnOnce(&mut RunView)) -> (u8, &'static str, Level) {
        let view = judge(result, BaselineMode::Required, change);
        let headline = Headline::from_view(&view).expect("a headline");
        (view.verdict.exit_code.expect("a verdict"), headline.word, headline.level)
    }

    fn miss_threshold(view: &mut RunView) {
        let (text, verdict) = ("p95 < 1ms".into(), Verdict::Failed);
        view.thresholds = vec![ThresholdResult { text, verdict, observed: None, violation: None, reason: None }];
    }

    #[test]
    fn the_result_is_the_headline_whatever_exit_code_it_gives() {
        assert_eq!(read(Outcome::Unchanged, |_| ()), (0, "Unchanged", Level::Good));
        assert_eq!(read(Outcome::Improved, |_| ()), (0, "Improved", Level::Good));
        assert_eq!(read(Outcome::Inconclusive, |_| ()), (0, "Inconclusive", Level::Warning));
        assert_eq!(read(Outcome::Regressed, |_| ()), (1, "Regressed", Level::Bad));
        let strict = |view: &mut RunView| view.gate = Some(Gate { is_strict: true, ..Gate::default() });
        assert_eq!(read(Outcome::Inconclusive, strict), (3, "Inconclusive", Level::Warning));
        let lenient = |view: &mut RunView| view.gate = Some(Gate { exit_code_on_error: 0, ..Gate::default() });
        assert_eq!(read(Outcome::Regressed, lenient), (0, "Regressed", Level::Bad));
    }

    #[test]
    fn another_failure_overrules_all_but_a_regression() {
        for result in [Outcome::Unchanged, Outcome::Improved, Outcome::Inconclusive] {
            assert_eq!(read(result, miss_threshold), (1, "Failed", Level::Bad), "{result:?}");
        }
        assert_eq!(read(Outcome::Regressed, miss_threshold), (1, "Regressed", Level::Bad));
        let view = judge(Outcome::Unchanged, BaselineMode::Required, miss_threshold);
        let sentence = Headline::from_view(&view).expect("a headline").sentence;
        assert_eq!(sentence, format!("{}; the comparison with the old side is unchanged", view.verdict.reasons[0]));
    }

    #[test]
    fn an_invalid_run_is_never_good() {
        let invalid = |view: &mut RunView| view.validity.verdict = validity::Verdict::Invalid;
        assert_eq!(read(Outcome::Unchanged, invalid), (0, "Invalid", Level::Bad));
        assert_eq!(read(Outcome::Inconclusive, invalid), (0, "Inconclusive", Level::Warning));
    }

    #[test]
    fn every_run_has_one_result_and_only_one_without_doubts_is_good() {
        let conclude = |change: fn(&mut RunView)| {
            let Headline { word, level, sentence } =
                Headline::conclude(&judge(Outcome::Unchanged, BaselineMode::Required, |view| {
                    view.analysis = None;
                    change(view);
                }));
            (word, level, sentence)
        };
        assert_eq!(conclude(|_| ()), ("Passed", Level::Good, "all 10 requests succeeded".to_owned()));
        let (word, level, sentence) = conclude(miss_threshold);
        assert!((word, level) == ("Failed", Level::Bad) && sentence.contains("p95 < 1ms"), "{sentence}");
        let (word, level, _) = conclude(|view| view.validity.verdict = validity::Verdict::Degraded);
        assert_eq!((word, level), ("Passed", Level::Warning));
        let (word, level, _) = conclude(|view| view.validity.verdict = validity::Verdict::Invalid);
        assert_eq!((word, level), ("Invalid", Level::Bad));
        let mut active = judge(Outcome::NoBaseline, BaselineMode::Required, |_| ());
        (active.status, active.verdict.exit_code, active.analysis) = (Status::Running, None, None);
        active.verdict.reasons.clear();
        active.validity.verdict = validity::Verdict::Invalid;
        assert_eq!(Headline::conclude(&active).word, "Invalid");
        let regressed = Headline::conclude(&judge(Outcome::Regressed, BaselineMode::Required, miss_threshold));
        assert_eq!((regressed.word, regressed.level), ("Regressed", Level::Bad));
        assert!(regressed.sentence.contains("p95 < 1ms") && regressed.sentence.ends_with("; why"), "{regressed:?}");
    }

    #[test]
    fn a_run_that_is_compared_with_nothing_has_only_its_verdict() {
        assert_eq!(Headline::from_view(&judge(Outcome::NoBaseline, BaselineMode::Required, |_| ())), None);
        let alone = judge(Outcome::Unchanged, BaselineMode::Required, |view| view.analysis = None);
        assert_eq!([&alone, &RunView::before_the_first()].map(Headline::from_view), [None, None]);
    }
}

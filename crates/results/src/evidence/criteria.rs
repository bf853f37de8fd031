//! The evidence of the criteria: every threshold, baseline and observed query was evaluated on complete data of this run.

use akrida_criteria::threshold::coverage::find_uncovered;
use akrida_criteria::threshold::{Judged, Threshold};
use akrida_model::limits::METRICS_MAX;
use akrida_model::stats::observed::Freshness;
use akrida_notice::{Code, OVERFLOW_SUBJECT};
use akrida_state::baseline_spec::BaselineMode;
use akrida_state::cluster_version::{RELEASE_0_3, RELEASE_0_4, RELEASE_0_5};
use akrida_state::run::Run;
use akrida_text::numbers::grouped;

use super::{Scope, count_of, has_reports};
use crate::check::{Check, Status, to_s};
use crate::view::RunView;
use crate::view::observed::QueryView;

pub(super) fn check(run: &Run, view: &RunView, scope: Scope) -> Vec<Check> {
    // A failed teardown fails the run, but leaves its measurements as they are.
    let teardown = view.hooks.teardown_failure().map(|text| Check::new(Code::TeardownFailed, Status::Note, text));
    let mut checks = Vec::from_iter(teardown);
    if scope == Scope::Ended {
        checks.extend(check_coverage(run).into_iter().chain(check_undecided(run)).chain(check_script(run)));
    }
    if run.is_over() {
        add_new(&mut checks, check_late(run, view));
        add_new(&mut checks, check_rounded(run, view));
        checks.extend(check_baseline(run).into_iter().chain(view.observed.iter().flat_map(check_query)));
    }
    checks
}

/// "3 of 3 thresholds met, a baseline, 2 queries"
pub(super) fn summarize(run: &Run, view: &RunView) -> Option<Check> {
    let all = view.thresholds.len() as u64;
    let kept = view.thresholds.iter().filter(|result| result.verdict.is_kept()).count() as u64;
    let mut text =
        if all == 0 { "no thresholds".to_owned() } else { format!("{kept} of {} met", count_of(all, "threshold")) };
    if let Some(baseline) = run.spec().baseline.as_ref().filter(|baseline| baseline.mode != BaselineMode::Off) {
        text += if baseline.estimates.is_some() || run.spec().against.is_some() {
            ", a comparison"
        } else {
            ", no baseline"
        };
    }
    text.extend(
        Some(view.observed.len()).filter(|count| *count > 0).map(|count| format!(", observed queries: {count}")),
    );
    has_reports(run).then(|| Check::new(Code::CriteriaEvaluated, Status::Passed, text).with_counts(all, kept))
}

/// Any threshold on failures excuses all failures, including those of names that it does not cover.
fn check_coverage(run: &Run) -> Vec<Check> {
    let thresholds = &run.spec().thresholds;
    if !thresholds.iter().any(|threshold| threshold.metric.is_of_failures()) {
        return Vec::new();
    }
    let checks = find_uncovered(&run.stats().total, thresholds).map(|(key, measured)| {
        let item = format!("{key} ({} of {})", grouped(measured.failures()), grouped(measured.requests()));
        let check = Check::listed(
            Code::FailuresUncovered,
            Status::Gap,
            key,
            ["no threshold covers the failures of ", &item, ""],
        );
        check.with_counts(0, measured.failures())
    });
    checks.collect()
}

fn undecided(threshold: &Threshold, after: &str) -> Check {
    Check::listed(Code::ThresholdUndecided, Status::Gap, threshold, ["", &format!("`{threshold}`"), after])
}

/// The thresholds that cannot fail between two instants of plan time.
pub(crate) fn check_too_long(thresholds: &[Threshold], since_us: u64, end_us: u64) -> Vec<Check> {
    let cannot_fail = |threshold: &&Threshold| match threshold.judged {
        Judged::Sustained { violated_s } => {
            threshold.first_judged_s(since_us) + u64::from(violated_s) > end_us / 1_000_000 + 1
        }
        Judged::AtEnd | Judged::Continuously => false,
    };
    let measured_s = to_s(end_us.saturating_sub(since_us));
    let after = format!(" cannot fail in a run that measures {measured_s:.0} s: `for` and `after` take longer");
    thresholds.iter().filter(cannot_fail).map(|threshold| undecided(threshold, &after)).collect()
}

fn check_undecided(run: &Run) -> Vec<Check> {
    let end_us = run.plan().ends_at_us().unwrap_or(u64::MAX).min(run.stats().until_us);
    let mut checks = check_too_long(&run.spec().thresholds, run.stats().since_us, end_us);
    // Before gaps could be accepted, one cause was enough.
    let since = if checks.is_empty() { RELEASE_0_3 } else { RELEASE_0_4 };
    let after = " was violated over the whole run and at its end, but not yet for as long as its `for`";
    add_new(&mut checks, run.undecided_thresholds().into_iter().map(|one| undecided(one, after).since(since)));
    checks
}

/// Adds those whose code and subject no earlier check has.
fn add_new(checks: &mut Vec<Check>, found: impl Iterator<Item = Check>) {
    let is_new = |check: &Check| !checks.iter().any(|known| known.code == check.code && known.subject == check.subject);
    let new: Vec<_> = found.filter(is_new).collect();
    checks.extend(new);
}

/// The seconds of a threshold with `for` were evaluated before a worker that had timed out reported them.
fn check_late<'a>(run: &'a Run, view: &'a RunView) -> impl Iterator<Item = Check> + 'a {
    let has_late_report = run.losses().iter().any(|loss| loss.late.is_some());
    let kept = run.spec().thresholds.iter().zip(&view.thresholds).filter(|(_, result)| result.verdict.is_kept());
    kept.filter(move |(threshold, _)| has_late_report && matches!(threshold.judged, Judged::Sustained { .. })).map(
        |(threshold, _)| {
            undecided(threshold, " was evaluated without what a worker reported after its timeout").since(RELEASE_0_4)
        },
    )
}

/// The values of a script are stored in millionths, which is too coarse for very small ones.
fn check_rounded<'a>(run: &'a Run, view: &'a RunView) -> impl Iterator<Item = Check> + 'a {
    let rounded = Vec::from_iter(run.list_notices().filter(|raised| raised.notice.code() == Code::ValuesRounded));
    let is_rounded = move |threshold: &Threshold| {
        let metric = threshold.target.as_deref().and_then(|target| target.split('{').next());
        let mut subjects = rounded.iter().map(|raised| raised.notice.subject.as_deref());
        subjects.any(|subject| subject == metric || subject == Some(OVERFLOW_SUBJECT))
    };
    let kept = run.spec().thresholds.iter().zip(&view.thresholds).filter(|(_, result)| result.verdict.is_kept());
    let after = " passed on values that are rounded to six decimals, and may fail on exact ones";
    kept.filter(move |(one, _)| is_rounded(one) && one.depends_on_rounding(run.stats(), run.measured_until_us()))
        .map(|(threshold, _)| undecided(threshold, after).since(RELEASE_0_5))
}

fn check_script(run: &Run) -> Vec<Check> {
    let (spec, total) = (run.spec(), &run.stats().total);
    let Some(rules) = spec.script_rules() else { return Vec::new() };
    // A threshold on a metric that was dropped would pass.
    let overflow = total.metrics.is_full().then(|| {
        let text = format!("a script must have fewer than {METRICS_MAX} metrics, {}'s own included", rules.program);
        Check::new(Code::MetricsOverflow, Status::Failed, text)
    });
    // The rate of failed requests sees no WebSocket or gRPC, and with tags only some requests.
    let rest = total.total().failures().saturating_sub(total.script.covered_failures);
    let uncovered = (rest > 0 && !spec.thresholds.iter().any(|one| one.metric.is_of_failures())).then(|| {
        let text = format!("no threshold on {} covers {} of the failed requests", rules.failures_metric, grouped(rest));
        Check::new(Code::FailuresUncovered, Status::Gap, text).with_counts(0, rest)
    });
    overflow.into_iter().chain(uncovered).collect()
}

/// An empty directory of baselines gives estimates of no run, which is a pipeline's first day and no gap.
fn check_baseline(run: &Run) -> Option<Check> {
    let baseline = run.spec().baseline.as_ref().filter(|_| run.spec().against.is_none())?;
    let text = format!("no baseline: none is pinned for {}", run.spec().scenario);
    (baseline.mode == BaselineMode::Required && baseline.estimates.is_none())
        .then(|| Check::new(Code::BaselineMissing, Status::Gap, text).with_counts(1, 0).since(RELEASE_0_4))
}

fn check_query(query: &QueryView) -> impl Iterator<Item = Check> {
    let QueryView { name, results, .. } = query;
    // An outage has the same cause.
    let incomplete = results.incomplete.as_ref().filter(|_| query.outage.is_none()).map(|cause| {
        Check::new(Code::QueryIncomplete, query.gap_status(), format!("the query `{name}` lacks values: {cause}"))
            .since(RELEASE_0_4)
    });
    let stale = (results.freshness == Freshness::Stale).then(|| {
        let text =
            format!("the query `{name}` has only samples from before the run: run longer than the scrape interval");
        Check::new(Code::QueryStale, query.gap_status(), text)
    });
    incomplete.into_iter().chain(stale).map(move |check| check.about(name))
}

//! Evaluates thresholds once a second during a run, and a final time at its end.
//!
//! Pure and cheap to replicate: a few integers per threshold, and sums of the last seconds. The caller that advances
//! the watch specifies how many seconds of plan time are complete, that is, behind the watermark.

use std::ops::RangeInclusive;

use akrida_model::limits::{CURRENT_WINDOW, WATERMARK_WAIT, WATERMARK_WAIT_MAX};
use akrida_model::stats::metrics::StreamMetric;
use akrida_model::stats::run::{MergedIntervals, RunStats};
use serde::{Deserialize, Serialize};

pub use super::measure::Observations;
use super::measure::{Found, Fraction};
use super::quantity::Quantity;
use super::result::{Reason, ThresholdResult, Verdict, Violation};
use super::seconds::Seconds;
use super::{Judged, Operator, Threshold, script};

/// Where the thresholds of a run stand. Statistics that are reset need a new one: what was measured before no longer
/// counts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ThresholdWatch {
    /// The seconds that are still to be judged, and those that are in their windows.
    seconds: Seconds,
    /// By the order of the thresholds.
    states: Vec<ThresholdState>,
}

/// Where one threshold stands. All times are in seconds of plan time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct ThresholdState {
    /// Up to where it was judged.
    judged_until_s: u64,
    /// Violated since then without a break.
    violated_since_s: Option<u64>,
    /// Seconds of that in which there was something to judge.
    violated_s: u64,
    /// The worst value observed, relative to the limit.
    worst: Option<Quantity>,
    /// When it failed and on what.
    failed: Option<(Violation, Quantity)>,
}

impl ThresholdWatch {
    /// Takes in intervals that `stats` has just merged.
    pub fn observe(&mut self, thresholds: &[Threshold], stats: &RunStats, intervals: &MergedIntervals) {
        self.seconds.add(thresholds, stats, intervals);
    }

    /// Evaluates each new second of plan time once: when every worker has reported it (true of the first `complete_s`),
    /// or when a threshold stops waiting for the missing workers. Only the first `end_s` seconds are evaluated: those
    /// in which users are being stopped are not representative of the target.
    pub fn advance(&mut self, thresholds: &[Threshold], stats: &RunStats, complete_s: u64, end_s: u64) {
        let newest_s = stats.newest_s();
        self.states.resize(thresholds.len(), ThresholdState::default());
        for (threshold, state) in thresholds.iter().zip(&mut self.states) {
            let waited_for_s = newest_s.saturating_sub(threshold.wait_max().as_secs());
            state.advance(threshold, stats, &self.seconds, complete_s.max(waited_for_s).min(end_s));
        }
        let judged_s = self.states.iter().map(|state| state.judged_until_s).min().unwrap_or(newest_s);
        let window_s = CURRENT_WINDOW.as_secs();
        let latencies_s = newest_s.saturating_sub(WATERMARK_WAIT.as_secs() + window_s);
        self.seconds.forget(judged_s.saturating_sub(window_s), latencies_s);
    }

    /// Drops what is needed only as long as seconds are judged.
    pub fn close(&mut self) {
        self.seconds = Seconds::default();
    }

    /// Whether a threshold has failed in the course of the run.
    #[must_use]
    pub fn has_failure(&self) -> bool {
        self.states.iter().any(|state| state.failed.is_some())
    }

    /// The first threshold that has failed and stops the run, by its place in the list.
    #[must_use]
    pub fn aborting(&self, thresholds: &[Threshold]) -> Option<usize> {
        thresholds.iter().zip(&self.states).position(|(threshold, state)| threshold.abort && state.failed.is_some())
    }

    /// The thresholds that pass only because the run ended within their `for`: the whole run breaks their limit, too.
    pub fn find_undecided<'t>(
        &self,
        thresholds: &'t [Threshold],
        figures: &Observations<'_>,
    ) -> impl Iterator<Item = &'t Threshold> {
        let violated =
            thresholds.iter().zip(&self.states).filter(|(_, state)| state.failed.is_none() && state.violated_s > 0);
        violated.map(|(threshold, _)| threshold).filter(
            |threshold| matches!(threshold.total(figures), Found::Figure(figure) if !threshold.is_kept_by(figure)),
        )
    }

    /// The verdicts if the run ended now, in the order of the thresholds.
    #[must_use]
    pub fn results(&self, thresholds: &[Threshold], figures: &Observations<'_>) -> Vec<ThresholdResult> {
        let state = |at: usize| self.states.get(at).copied().unwrap_or_default();
        thresholds.iter().enumerate().map(|(at, threshold)| state(at).result(threshold, figures)).collect()
    }
}

impl ThresholdState {
    /// Judges the seconds up to `due_s` that are new.
    fn advance(&mut self, threshold: &Threshold, stats: &RunStats, seconds: &Seconds, due_s: u64) {
        let judged_s = self.judged_until_s.max(stats.since_us / 1_000_000);
        if due_s <= judged_s {
            return;
        }
        self.judged_until_s = due_s;
        let first_s = threshold.first_judged_s(stats.since_us).max(judged_s + 1);
        match threshold.judged {
            Judged::AtEnd => {}
            Judged::Continuously if threshold.is_of_script() => {
                // The clock of a script starts before its setup.
                let setup_s = stats.total.script.hooks_us / 1_000_000;
                let first_s = first_s.saturating_sub(setup_s).max(judged_s + 1);
                let latest_s = due_s - due_s.saturating_add(setup_s) % script::ABORT_CHECK_EVERY_S;
                self.judge(threshold, first_s.max(latest_s)..=latest_s, 1, |_| {
                    script::measure_so_far(threshold, stats, due_s)
                });
            }
            Judged::Continuously => {
                // What has recovered meanwhile is no reason to stop a run.
                let latest = first_s.max(due_s)..=due_s;
                self.judge(threshold, latest, 1, |until_s| threshold.so_far(stats, seconds, until_s));
            }
            Judged::Sustained { violated_s } => {
                // More seconds than workers keep are a leap of their clocks.
                let new = first_s.max(due_s.saturating_sub(WATERMARK_WAIT_MAX.as_secs()))..=due_s;
                self.judge(threshold, new, violated_s.into(), |until_s| threshold.in_window(stats, seconds, until_s));
            }
        }
    }

    /// Evaluates seconds in order, each by the value at its end, and fails after `fails_after_s` consecutive seconds
    /// that violate the limit.
    fn judge(
        &mut self,
        threshold: &Threshold,
        seconds: RangeInclusive<u64>,
        fails_after_s: u64,
        figure: impl Fn(u64) -> Option<Fraction>,
    ) {
        for until_s in seconds {
            if self.failed.is_some() {
                return;
            }
            // Without requests there is no sign of recovery, and none of a violation either: the streak pauses.
            let Some(figure) = figure(until_s) else { continue };
            let observed = figure.rounded(threshold.limit);
            self.worst = Some(self.worst.map_or(observed, |worst| worse(threshold, worst, observed)));
            if threshold.is_kept_by(figure) {
                (self.violated_since_s, self.violated_s) = (None, 0);
                continue;
            }
            let since_s = *self.violated_since_s.get_or_insert(until_s - 1);
            self.violated_s += 1;
            if self.violated_s >= fails_after_s {
                self.failed = Some((Violation { since_s, failed_at_s: until_s }, observed));
            }
        }
    }

    fn result(&self, threshold: &Threshold, figures: &Observations<'_>) -> ThresholdResult {
        let result = |verdict, observed, violation, reason: Option<&str>| ThresholdResult {
            text: threshold.text.clone(),
            verdict,
            observed,
            violation,
            reason: reason.map(|text| Reason::Other(text.into())),
        };
        if let Some((violation, observed)) = self.failed {
            let verdict = if threshold.abort { Verdict::Aborted } else { Verdict::Failed };
            return result(verdict, Some(observed), Some(violation), None);
        }
        if threshold.is_of_script() {
            return script::judge(threshold, figures);
        }
        if let Some((figure, unanswered)) = threshold.broken_by_unanswered(figures.stats) {
            let reason = format!("a lower bound, with the ages of {unanswered} that were cut off");
            return result(Verdict::Failed, Some(figure.rounded(threshold.limit)), None, Some(&reason));
        }
        let sustained = matches!(threshold.judged, Judged::Sustained { .. });
        let stats = figures.stats;
        let ended_before = stats.until_us < stats.since_us.saturating_add(u64::from(threshold.after_s) * 1_000_000);
        match threshold.total(figures) {
            _ if threshold.builtin().is_some_and(|metric| !metric.is_measured(&stats.total)) => {
                result(Verdict::NoData, None, None, Some("this run has not measured it"))
            }
            Found::NoSuchName
                if stats.since_us > 0 && threshold.target.as_deref().and_then(StreamMetric::split).is_some() =>
            {
                result(Verdict::Failed, None, None, Some("no such event since the warm-up or the last reset"))
            }
            Found::NoSuchName if threshold.builtin().is_some() => {
                result(Verdict::NoData, None, None, Some("no values were recorded"))
            }
            Found::NoSuchName => result(Verdict::Failed, None, None, Some("no requests of that name")),
            Found::Figure(_) if sustained && self.worst.is_some() => result(Verdict::Passed, self.worst, None, None),
            Found::Figure(_) if sustained && ended_before => {
                result(Verdict::Passed, None, None, Some("the run was over before it was judged"))
            }
            Found::Figure(_) if sustained => {
                result(Verdict::NoData, None, None, Some("nothing was measured while it was judged"))
            }
            Found::NoRequests if threshold.is_custom() => {
                result(Verdict::NoData, None, None, Some("no values were recorded"))
            }
            Found::NoRequests => result(Verdict::NoData, None, None, Some("no requests")),
            Found::Figure(figure) => {
                let kept = figure.keeps(threshold.operator, threshold.limit);
                let verdict = if kept { Verdict::Passed } else { Verdict::Failed };
                result(verdict, Some(figure.rounded(threshold.limit)), None, None)
            }
        }
    }
}

impl Threshold {
    /// The end of the first second that is judged, in statistics that begin at this plan time.
    #[must_use]
    pub fn first_judged_s(&self, since_us: u64) -> u64 {
        let after_us = since_us.saturating_add(u64::from(self.after_s) * 1_000_000);
        after_us.div_ceil(1_000_000).max(since_us / 1_000_000 + 1)
    }

    /// Whether a value from a run in progress satisfies the limit.
    fn is_kept_by(&self, figure: Fraction) -> bool {
        if self.judged == Judged::Continuously && self.metric.only_grows() {
            figure.may_still_keep(self.operator, self.limit)
        } else {
            figure.keeps(self.operator, self.limit)
        }
    }
}

/// The worse of two values, relative to the threshold's limit.
fn worse(threshold: &Threshold, one: Quantity, other: Quantity) -> Quantity {
    let limit = threshold.limit.signed();
    let other_is_worse = match threshold.operator {
        Operator::Less | Operator::LessOrEqual => other.signed() > one.signed(),
        Operator::Greater | Operator::GreaterOrEqual => other.signed() < one.signed(),
        Operator::Equal => other.signed().abs_diff(limit) > one.signed().abs_diff(limit),
        Operator::NotEqual => other.signed() == limit,
    };
    if other_is_worse { other } else { one }
}

#[cfg(test)]
mod tests;

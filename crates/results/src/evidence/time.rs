//! The evidence of the time: a latency is the target's, or the report names its source.

use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::measurements::{Measurements, requests_of};
use akrida_model::stats::metrics::builtin::{
    OVERLAPPING_REPLIES, POOL_WAIT, ROUNDED_LATENCIES, SCHEDULE_LAG, TOKEN_WAIT,
};
use akrida_model::stats::run::RunStats;
use akrida_model::validity_limits::ValidityLimits;
use akrida_notice::Code;
use akrida_state::limits;
use akrida_state::run::Run;
use akrida_text::numbers::{grouped, ms};

use super::{Scope, count_of, has_reports, unless};
use crate::check::{Check, Status, to_s};
use crate::view::RunView;

/// Waits for a pooled connection degrade a run if they are more than this share of all response times.
const POOL_WAIT_DEGRADED_PERCENT: f64 = 10.0;

pub(super) fn check(run: &Run, view: &RunView, scope: Scope) -> Vec<Check> {
    let (stats, limits) = (run.stats(), run.spec().validity);
    let mut checks = Vec::new();
    if scope >= Scope::Active {
        checks.extend(check_lag(stats, limits).into_iter().chain(check_rounded(&stats.total)));
        checks.extend(check_cpu(stats, limits.accepted.cpu));
    }
    if scope == Scope::Ended {
        checks.extend(
            check_pool(&stats.total).into_iter().chain(check_replies(&stats.total)).chain(check_waits(run, view)),
        );
    }
    checks
}

/// "schedule lag p99 1.20 ms; left out: 3 waits for a token, 1.2 s in all"
pub(super) fn summarize(run: &Run) -> Option<Check> {
    let total = &run.stats().total;
    let lag_us = total.times(&SCHEDULE_LAG).and_then(|lag| lag.quantile_us(0.99));
    let mut text = match (lag_us, run.spec().script_rules()) {
        (Some(lag_us), _) => format!("schedule lag p99 {} ms", ms(lag_us)),
        (None, Some(rules)) => format!("as {} has measured it", rules.program),
        (None, None) => "as the users have measured it".to_owned(),
    };
    let of_tokens = total.times(&TOKEN_WAIT).map(|waits| (waits.count(), waits.sum_us(), "for a token"));
    let sum = |of: fn(&Histogram) -> u64| {
        let rows = total.omissions.0.values();
        rows.fold([0_u64; 2], |[with, without], row| {
            [with.saturating_add(of(&row.with_waits)), without.saturating_add(of(&row.without_waits))]
        })
    };
    let ([count, _], [with_us, without_us]) = (sum(Histogram::count), sum(Histogram::sum_us));
    let of_python = (count > 0).then(|| (count, with_us.saturating_sub(without_us), "in Python"));
    for (count, sum_us, what) in of_tokens.into_iter().chain(of_python) {
        text += &format!("; left out: {} {what}, {:.1} s in all", count_of(count, "wait"), to_s(sum_us));
    }
    let mut check = Check::new(Code::TimeAttributed, Status::Passed, text);
    (check.expected, check.actual) = (lag_us.map(|_| to_ms(run.spec().validity.degraded_us)), lag_us.map(to_ms));
    // Each report has the worker's use of its CPU.
    has_reports(run).then_some(check)
}

fn to_ms(us: u64) -> f64 {
    us as f64 / 1e3
}

fn check_lag(stats: &RunStats, limits: ValidityLimits) -> Option<Check> {
    let p99_us = stats.total.times(&SCHEDULE_LAG)?.quantile_us(0.99)?;
    let (status, limit_us) = match p99_us {
        us if us > limits.invalid_us => (Status::Invalid, limits.invalid_us),
        us if us > limits.degraded_us => (Status::Degraded, limits.degraded_us),
        _ => return None,
    };
    let (p99_ms, limit_ms) = (to_ms(p99_us), to_ms(limit_us));
    let text = format!(
        "the generator started planned work late: schedule lag p99 {} ms, limit {} ms; \
         use more workers or --processes",
        ms(p99_us),
        grouped(limit_ms)
    );
    Some(Check::new(Code::ScheduleLag, status, text).with_values(limit_ms, p99_ms))
}

fn check_cpu(stats: &RunStats, is_accepted: bool) -> impl Iterator<Item = Check> {
    stats.workers.iter().filter_map(move |(name, worker)| {
        let (status, percent, limit_s, seconds) = if worker.saturated.longest_s >= limits::SATURATED_INVALID_S {
            (Status::Invalid, 95, limits::SATURATED_INVALID_S, worker.saturated.longest_s)
        } else if worker.busy.longest_s >= limits::BUSY_DEGRADED_S {
            (Status::Degraded, 80, limits::BUSY_DEGRADED_S, worker.busy.longest_s)
        } else {
            return None;
        };
        let text = format!("worker {name} used more than {percent} % of its CPU for {seconds} s");
        let check = Check::new(Code::GeneratorCpu, unless(is_accepted, status), text).about(name);
        Some(check.with_values(limit_s.into(), seconds.into()))
    })
}

/// No percentile is finer than the latencies that it is of.
fn check_rounded(total: &Measurements) -> Option<Check> {
    let (rounded, requests) = (Some(total.count(&ROUNDED_LATENCIES)).filter(|count| *count > 0)?, total.requests());
    let text = format!(
        "{} of {} response times were rounded by Locust, to two digits and whole milliseconds",
        grouped(rounded),
        grouped(requests)
    );
    Some(Check::new(Code::LatenciesRounded, Status::Note, text).with_counts(0, rounded))
}

fn check_pool(total: &Measurements) -> Option<Check> {
    let waits = total.times(&POOL_WAIT)?;
    let latencies = requests_of(&total.endpoints).flat_map(|measured| [&measured.ok_latency, &measured.failed_latency]);
    let all_us = latencies.map(Histogram::sum_us).fold(0, u64::saturating_add).max(waits.sum_us()).max(1);
    let percent = 100.0 * waits.sum_us() as f64 / all_us as f64;
    let text = format!(
        "{percent:.0} % of the response times is the locustfile's own wait for a pooled connection: {}, up to {} ms; \
         use a larger pool",
        count_of(waits.count(), "request"),
        ms(waits.max_us()?)
    );
    let status = unless(percent <= POOL_WAIT_DEGRADED_PERCENT, Status::Degraded);
    Some(Check::new(Code::PoolWait, status, text).with_values(POOL_WAIT_DEGRADED_PERCENT, percent))
}

fn check_waits(run: &Run, view: &RunView) -> Vec<Check> {
    let thresholds = run.spec().thresholds.iter().filter(|threshold| threshold.is_broken_by_waits(run.stats()));
    let kept = || view.thresholds.iter().filter(|result| result.verdict.is_kept());
    let after = " would fail in Locust, which also counts the time in auth objects, in hooks and between retries";
    let hidden = thresholds.filter(|threshold| kept().any(|result| result.text == threshold.text));
    hidden.map(|one| Check::listed(Code::WaitsLeftOut, Status::Gap, one, ["", &format!("`{one}`"), after])).collect()
}

fn check_replies(total: &Measurements) -> Option<Check> {
    let count = Some(total.count(&OVERLAPPING_REPLIES)).filter(|count| *count > 0)?;
    let text = format!(
        "WebSocket replies overlapped, so {} of their latencies are too low: set `pipelined: true`",
        grouped(count)
    );
    Some(Check::new(Code::RepliesOverlap, Status::Gap, text).with_counts(0, count))
}

#[cfg(test)]
mod tests {
    use akrida_model::ids::WorkerId;
    use akrida_model::stats::metrics::Fixed;
    use akrida_model::stats::run::{Streak, WorkerStats};

    use super::*;

    #[test]
    fn lag_degrades_and_then_invalidates_by_the_limits_of_the_scenario() {
        let judge = |lag_us: u64, limits| {
            let mut stats = RunStats::default();
            stats.total.record(&SCHEDULE_LAG, Fixed(lag_us.into()));
            check_lag(&stats, limits).map(|check| check.status)
        };
        let usual = ValidityLimits::default();
        let expected = [None, Some(Status::Degraded), Some(Status::Invalid)];
        assert_eq!([9_000, 20_000, 200_000].map(|lag_us| judge(lag_us, usual)), expected);
        assert_eq!(judge(20_000, ValidityLimits { degraded_us: 50_000, ..usual }), None);
        assert_eq!(judge(20_000, ValidityLimits { degraded_us: 5_000, invalid_us: 10_000, ..usual }), expected[2]);
    }

    #[test]
    fn cpu_counts_only_when_it_lasts_and_is_not_accepted() {
        let judge = |busy_s, saturated_s, is_accepted| {
            let [busy, saturated] = [busy_s, saturated_s].map(|longest_s| Streak { now_s: 0, longest_s });
            let workers = [(WorkerId("w".into()), WorkerStats { busy, saturated, ..WorkerStats::default() })].into();
            check_cpu(&RunStats { workers, ..RunStats::default() }, is_accepted).next().map(|check| check.status)
        };
        assert_eq!([judge(9, 0, false), judge(10, 0, false)], [None, Some(Status::Degraded)]);
        assert_eq!([judge(30, 30, false), judge(30, 30, true)], [Some(Status::Invalid), Some(Status::Note)]);
    }

    #[test]
    fn rounded_latencies_are_a_note() {
        let check = check_rounded(&Measurements::default().with(&ROUNDED_LATENCIES, 5)).unwrap();
        assert!(check.status == Status::Note && check.message.starts_with("5 of 0 response times were rounded"));
    }
}

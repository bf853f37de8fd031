//! What the findings of a run need from its state: what it has missed, and how its generator was.

use akrida_analysis::findings::{Circumstances, Generator, Incident, clock};
use akrida_model::stats::metrics::builtin::SCHEDULE_LAG;
use akrida_notice::Code;
use akrida_state::run::Run;

use super::RunView;
use crate::bridge::{self, is_behind_bridge};
use crate::check::Status;
use crate::validity::Verdict;

/// Load is missing in a period from this share of the plan.
const MISSING_PERCENT_MIN: u64 = 10;

pub(super) fn collect(run: &Run, view: &RunView) -> Circumstances {
    let (spec, is_scripted) = (run.spec(), view.script.is_some());
    let results = || spec.thresholds.iter().map(|threshold| threshold.metric.is_of_failures()).zip(&view.thresholds);
    let is_missed = |of_failures| results().any(|(own, result)| own == of_failures && !result.verdict.is_kept());
    let allows_failures = is_scripted || results().any(|(of_failures, _)| of_failures);
    Circumstances {
        classes: spec.classes.len(),
        is_scripted,
        is_too_slow: is_missed(false),
        has_too_many_failures: is_missed(true) || (view.total.failures > 0 && !allows_failures),
        report_interval_us: if is_behind_bridge(run) { bridge::REPORT_INTERVAL_US } else { 0 },
        generator: inspect_generator(run, view),
    }
}

fn inspect_generator(run: &Run, view: &RunView) -> Generator {
    let losses = run.losses().iter().map(|loss| Incident {
        during_us: Some(loss.reported_until_us.min(loss.at_us)..loss.at_us),
        text: format!("worker {} was lost at {}", loss.worker, clock(loss.at_us / 1_000_000)),
    });
    let gaps = run.delivery().filter(|_| view.script.is_none()).into_iter().flat_map(|delivery| &delivery.gaps);
    let gaps = gaps.filter(|gap| gap.missing_milli > gap.planned_milli / 100 * MISSING_PERCENT_MIN).map(|gap| {
        let [from, to] = [gap.from_us / 1_000_000, gap.to_us.div_ceil(1_000_000)].map(clock);
        Incident {
            during_us: Some(gap.from_us..gap.to_us),
            text: format!("the load was below the plan from {from} to {to}"),
        }
    });
    let checks = || view.evidence.iter().flat_map(|evidence| &evidence.checks);
    // An accepted use of the CPU is only a note, and delays requests all the same.
    let problems = checks().filter_map(|check| {
        let text = match check.code {
            Code::GeneratorCpu => check.message.clone(),
            _ if !matches!(check.status, Status::Degraded | Status::Invalid) => return None,
            Code::ScheduleLag => "it started planned work late".to_owned(),
            Code::GeneratorLimit => "a worker reached a limit".to_owned(),
            Code::PoolWait => "requests waited for a pooled connection".to_owned(),
            _ => return None,
        };
        Some(Incident { during_us: None, text })
    });
    let has_lag_check = checks().any(|check| check.code == Code::ScheduleLag);
    Generator {
        incidents: losses.chain(gaps).chain(problems).collect(),
        lag: run.stats().total.times(&SCHEDULE_LAG).filter(|_| !has_lag_check).cloned(),
        is_invalid: view.validity.verdict == Verdict::Invalid,
    }
}

//! What happened to the processes that generated the load.

use akrida_model::stop_reason::StopReason;
use akrida_model::validity_limits::Accepted;
use akrida_notice::Code;
use akrida_state::run::Run;
use akrida_state::worker::LossReason;
use akrida_text::excerpt::summary;
use akrida_text::numbers::grouped;

use crate::check::{Check, Status, to_s};
use crate::evidence::{Scope, unless};
use crate::view::{Incidents, LostWorkerView, RunView, master_side};

pub(super) fn check(run: &Run, view: &RunView, scope: Scope) -> Vec<Check> {
    let setup_failure = view.hooks.setup_failure();
    let mut checks = Vec::from_iter(setup_failure.map(|text| Check::new(Code::SetupFailed, Status::Invalid, text)));
    // The stop reason of a run that had no host or no setup blames the workers, for lack of a better one.
    let has_host = run.master_side().is_none_or(|side| side.failure.is_none());
    if run.stop_reason() == Some(StopReason::NoWorkerReady) && has_host && setup_failure.is_none() {
        checks.extend(check_excluded(&view.incidents));
    }
    let users_max = run.plan().users_max();
    if scope == Scope::Search {
        // The steps that they disturb are discarded.
        let accepted = Accepted { elections: true, worker_losses: true, ..Accepted::default() };
        return [checks, check_incidents(&view.incidents, users_max, accepted, None)].concat();
    }
    let of_incidents =
        check_incidents(&view.incidents, users_max, run.spec().validity.accepted, run.load_measured_since_us());
    [checks, of_incidents, master_side::check(run)].concat()
}

fn check_excluded(incidents: &Incidents) -> impl Iterator<Item = Check> {
    let workers = incidents.excluded_workers.iter();
    let reasons = workers.map(|(worker, why)| format!("worker {worker} could not take part: {}", summary(why)));
    let reasons = ["no worker could take part".to_owned()].into_iter().chain(reasons);
    reasons.map(|reason| Check::new(Code::RunAborted, Status::Invalid, reason))
}

/// Once the load is measured, an election is only a note: whatever it cost is a check of its own.
fn check_incidents(
    incidents: &Incidents,
    users_max: u64,
    accepted: Accepted,
    measured_since_us: Option<u64>,
) -> Vec<Check> {
    let status = |is_accepted| unless(is_accepted, Status::Degraded);
    let loss = |lost: &LostWorkerView| {
        Check::new(Code::WorkerLost, status(accepted.worker_losses), describe_loss(lost)).about(&lost.worker)
    };
    let change = |at_s: &f64| {
        let is_measured = measured_since_us.is_some_and(|since_us| to_s(since_us) <= *at_s);
        let text = format!("leader changed at {at_s:.1} s");
        Check::new(Code::LeaderChanged, status(accepted.elections || is_measured), text)
    };
    let idle = Some(incidents.idle_users_max).filter(|idle| *idle > 0).map(|idle| {
        let text =
            format!("up to {} of {} users did not run: no worker could take them", grouped(idle), grouped(users_max));
        let status = status(accepted.worker_losses && !incidents.lost_workers.is_empty());
        Check::new(Code::UsersWithoutWorker, status, text).with_counts(users_max, users_max.saturating_sub(idle))
    });
    incidents.lost_workers.iter().map(loss).chain(incidents.leader_changes_s.iter().map(change)).chain(idle).collect()
}

fn describe_loss(lost: &LostWorkerView) -> String {
    let LostWorkerView { worker, at_s, reported_until_s, reason, has_complete_statistics } = lost;
    match reason {
        LossReason::Goodbye => format!("worker {worker} left at {at_s:.1} s"),
        LossReason::Silence if *has_complete_statistics => {
            format!("worker {worker} timed out at {at_s:.1} s; it returned later, and its statistics are complete")
        }
        LossReason::Silence => {
            format!("worker {worker} timed out at {at_s:.1} s; its statistics end at {reported_until_s:.1} s")
        }
        LossReason::Died => {
            format!("worker {worker} died at {at_s:.1} s; its statistics end at {reported_until_s:.1} s")
        }
    }
}

#[cfg(test)]
mod tests {
    use akrida_model::ids::WorkerId;

    use super::*;

    #[test]
    fn what_a_scenario_accepts_is_a_note() {
        let lost = LostWorkerView {
            worker: WorkerId("w".into()),
            at_s: 9.0,
            reported_until_s: 8.0,
            reason: LossReason::Died,
            has_complete_statistics: false,
        };
        let incidents = Incidents { leader_changes_s: vec![5.0], lost_workers: vec![lost], ..Incidents::default() };
        let statuses =
            |accepted| Vec::from_iter(check_incidents(&incidents, 1, accepted, None).iter().map(|one| one.status));
        let all = Accepted { cpu: true, elections: true, worker_losses: true };
        assert_eq!(statuses(all), [Status::Note, Status::Note]);
        assert_eq!(statuses(Accepted { elections: false, ..all }), [Status::Note, Status::Degraded]);
        assert_eq!(statuses(Accepted { worker_losses: false, ..all }), [Status::Degraded, Status::Note]);
    }

    #[test]
    fn a_run_that_no_worker_could_take_part_in_has_their_reasons() {
        let incidents =
            Incidents { excluded_workers: vec![(WorkerId("w".into()), "no memory".into())], ..Incidents::default() };
        let last = check_excluded(&incidents).last().unwrap();
        assert_eq!((last.status, &*last.message), (Status::Invalid, "worker w could not take part: no memory"));
    }
}

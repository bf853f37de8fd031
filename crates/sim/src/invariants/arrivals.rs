//! J: no arrival of an open model is served twice, and of a run without faults the end of every arrival is known: it
//! was started, dropped, or missed while slots changed hands.

use std::collections::BTreeMap;

use akrida_model::ids::RunId;
use akrida_model::plan::arrivals::{Arrival, ArrivalPlan, ArrivalShare, ArrivalSource};
use akrida_model::plan::slots::SlotSet;
use akrida_state::limits;
use akrida_state::run::Run;
use fastrand::Rng;

use super::report::Invariant;
use crate::clock::SECOND;

/// How far the plan clocks of two workers may differ when arrivals change hands.
const HANDOVER_US: u64 = limits::HANDOVER_AHEAD.as_micros() as u64;

type CheckResult = Result<(), (Invariant, String)>;

/// Who served an arrival.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Service {
    pub(crate) worker: usize,
    /// When the worker takes the arrival to be due, in true time.
    pub(crate) due_at_us: u64,
    /// When it was served, in true time.
    pub(crate) at_us: u64,
}

/// What became of the arrivals of all runs.
#[derive(Debug, Default)]
pub(crate) struct ArrivalWatch {
    runs: BTreeMap<RunId, Outcomes>,
}

#[derive(Debug, Default)]
struct Outcomes {
    /// By number and instant of plan time, since numbers recur after an edit that reached an arbiter late. `None` for a
    /// dropped arrival.
    known: BTreeMap<(u64, u64), Option<Service>>,
    /// When each worker served one last, in true time.
    last_served_us: BTreeMap<usize, u64>,
    /// From when on all arrivals are with who has them now, in plan time.
    settled_us: u64,
}

impl ArrivalWatch {
    /// Arrivals have another worker from an instant of plan time on, or one again after a break.
    pub(crate) fn change_hands(&mut self, run: RunId, at_us: u64) {
        let fates = self.runs.entry(run).or_default();
        fates.settled_us = fates.settled_us.max(at_us);
    }

    /// An arrival is given up by the worker that has it.
    pub(crate) fn given_up(&mut self, run: RunId, arrival: Arrival) {
        self.runs.entry(run).or_default().known.entry(key(arrival)).or_default();
    }

    /// A request is sent for an arrival.
    ///
    /// It may be served twice if two plan clocks differ by more than the handover allows for, or in the first moments
    /// of a run: a worker that launches then serves all that was due since the start, also in place of one that has
    /// just died.
    pub(crate) fn served(&mut self, run: RunId, arrival: Arrival, by: Service) -> CheckResult {
        let fates = self.runs.entry(run).or_default();
        fates.last_served_us.insert(by.worker, by.at_us);
        let Some(before) = fates.known.insert(key(arrival), Some(by)).flatten() else { return Ok(()) };
        let is_first = arrival.due_us <= HANDOVER_US && before.worker != by.worker;
        if is_first || before.due_at_us.abs_diff(by.due_at_us) > HANDOVER_US {
            return Ok(());
        }
        let who = |Service { worker, due_at_us, at_us }: Service| {
            let [due_s, at_s] = [due_at_us, at_us].map(seconds);
            format!("by worker {worker} at {at_s:.6} s, where it was due at {due_s:.6} s")
        };
        Err((Invariant::J, format!("{arrival:?} of run {run} was served {} and {}", who(before), who(by))))
    }

    /// When a worker served an arrival last, in true time.
    pub(crate) fn last_served_us(&self, run: RunId, worker: usize) -> Option<u64> {
        self.runs.get(&run)?.last_served_us.get(&worker).copied()
    }

    /// Started, dropped and missed arrivals add up to those that were due, and the run has their counts right. Only for
    /// runs that no worker has left, that were not edited and whose statistics cover them from the start.
    pub(crate) fn account(&self, run: &Run) -> CheckResult {
        let Some(open) = run.plan().plain_plans().find(|plan| plan.arrivals().is_some()) else { return Ok(()) };
        let end_us = open.ends_at_us().into_iter().chain(run.plan().ends_at_us()).min();
        let (Some(plan), Some(end_us)) = (open.arrivals(), end_us) else { return Ok(()) };
        let nothing = Outcomes::default();
        let fates = self.runs.get(&run.id()).unwrap_or(&nothing);
        let due = due_before(plan, end_us);
        let missed: Vec<Arrival> =
            due.iter().copied().filter(|arrival| !fates.known.contains_key(&key(*arrival))).collect();
        let started = fates.known.values().flatten().count();
        let dropped = fates.known.len() - started;
        // Workers learn of the end of a run slightly late.
        let late = fates.known.keys().filter(|(_, due_us)| *due_us >= end_us).count();
        let broken = |what: &str| {
            let (id, due, missed, settled_s) = (run.id(), due.len(), missed.len(), seconds(fates.settled_us));
            let seen = format!(
                "{due} were due, {started} started, {dropped} dropped, {missed} missed; {late} of them were due after the \
                 end at {end_us} µs; slots changed hands until {settled_s:.6} s"
            );
            let (stats, run_due, run_missed) = (run.stats(), run.arrivals_due(), run.missed_arrivals());
            let (since_us, until_us, counted) = (stats.since_us, stats.until_us, stats.total.arrivals());
            let told = format!("{run_due} due, {run_missed} missed from {since_us} to {until_us} µs, and {counted:?}");
            Err((Invariant::J, format!("arrivals of run {id}: {what}: {seen}; the run says {told}")))
        };
        if let Some(lost) = missed.iter().find(|arrival| arrival.due_us >= fates.settled_us) {
            return broken(&format!("nobody had {lost:?}"));
        }
        if started + dropped + missed.len() != due.len() + late {
            return broken("some were served that the plan does not have");
        }
        let total = run.stats().total.arrivals();
        if (total.started, total.dropped) != (started as u64, dropped as u64) {
            return broken("others were counted than were served and given up");
        }
        // For the run arrivals begin with the statistics, which may be a moment after the start.
        let early = due.iter().filter(|arrival| arrival.due_us < run.stats().since_us).count();
        if run.missed_arrivals() != missed.len().saturating_sub(late + early) as u64 {
            return broken("the run does not know how many were missed");
        }
        Ok(())
    }
}

fn key(arrival: Arrival) -> (u64, u64) {
    (arrival.index, arrival.due_us)
}

fn seconds(us: u64) -> f64 {
    us as f64 / SECOND as f64
}

/// Every arrival that is due before an instant of plan time.
fn due_before(plan: &ArrivalPlan, end_us: u64) -> Vec<Arrival> {
    let all = ArrivalShare { slots: SlotSet::all(), arbiter: 0, arbiters: 1 };
    let mut source = ArrivalSource::new(plan.clone(), all, 0, 0);
    // Arrivals at even gaps need no random numbers.
    let mut random = Rng::with_seed(0);
    std::iter::from_fn(|| source.next(&mut random)).take_while(|arrival| arrival.due_us < end_us).collect()
}

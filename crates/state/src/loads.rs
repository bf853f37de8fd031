//! The loads of a run that has several, or counts iterations: when they begin and end, and who has which iterations.

use std::collections::BTreeMap;

use akrida_model::ids::WorkerId;
use akrida_model::limits::SLOTS;
use akrida_model::plan::loads::{ClassLoad, IterationCount};
use akrida_model::rows::iterations::{IterationPool, IterationProgress};
use akrida_model::rows::ranges::RowRange;
use akrida_model::stats::run::MergedIntervals;
use akrida_model::stop_reason::StopReason;
use serde::{Deserialize, Serialize};

use crate::Effect;
use crate::command::Refusal;
use crate::delivery::Delivery;
use crate::participant::Participant;
use crate::rows::RowRequest;
use crate::run::{Run, RunPhase};

/// The home of a user that no participant runs.
const NO_HOME: u16 = u16::MAX;

/// What a run knows of one of its loads beside the plan.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoadState {
    pub delivery: Delivery,
    /// By position.
    pub accounts: BTreeMap<usize, Account>,
    /// Whether its iterations are over.
    is_finished: bool,
}

/// The iterations of one participant.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    granted: u64,
    /// The last request, and how many it got.
    answer: (u64, u64),
    homes: u64,
    pub progress: IterationProgress,
}

impl Account {
    /// Those of which the participant has reported nothing: it may have run them.
    pub fn held(&self) -> u64 {
        let tally = self.progress.tally;
        let kept = if self.progress.is_final { 0 } else { self.granted.saturating_sub(tally.returned) };
        kept.saturating_sub(self.used())
    }

    fn used(&self) -> u64 {
        self.progress.tally.completed.saturating_add(self.progress.tally.interrupted)
    }

    fn is_idle(&self) -> bool {
        self.homes == 0 || self.progress.is_final || self.progress.idle_homes == Some(self.homes)
    }
}

impl LoadState {
    /// Iterations that are neither held nor used.
    fn free(&self, load: &ClassLoad) -> u64 {
        let spent = self.accounts.values().map(|account| account.used().saturating_add(account.held()));
        spent.fold(load.planned_iterations(), u64::saturating_sub)
    }

    /// When the iterations were over, if they are: none is left to run, or no user is left to run one.
    fn finished_at_us(&self, load: &ClassLoad, participants: &[Participant]) -> Option<u64> {
        let live = || self.accounts.iter().filter(|(at, _)| participants[**at].is_live()).map(|(_, account)| account);
        let is_used_up = match load.iterations? {
            IterationCount::Total(_) => self.free(load) == 0 && live().all(|account| account.held() == 0),
            // Its users end by themselves, after their `on_stop`.
            IterationCount::PerUser(_) => false,
        };
        let last_us = self.accounts.values().map(|account| account.progress.tally.last_us);
        let at_us = last_us.fold(load.starts_at_us()?, u64::max);
        (is_used_up || live().all(Account::is_idle)).then_some(at_us)
    }
}

impl Run {
    /// Begins the loads with iterations that begin with the run.
    pub(super) fn begin_first_loads(&mut self) {
        while let Some((load, 0)) = self.spec.plan.next_load_due() {
            self.begin_load(load, 0);
        }
    }

    /// Begins a load that waits; nothing for any other.
    pub(super) fn begin_load(&mut self, load: usize, at_us: u64) -> Vec<Effect> {
        if self.phase() != RunPhase::Active || !self.spec.plan.begin_load(load, at_us) {
            return Vec::new();
        }
        let users = self.spec.plan.loads()[load].template().users_max();
        if self.spec.plan.loads()[load].iterations.is_some() {
            self.spec.plan.loads_mut()[load].homes = vec![NO_HOME; SLOTS.min(users as usize)];
            self.assign_homes(load);
        }
        vec![Effect::UpdateRun(self.id)]
    }

    /// Gives the users of departed participants to the new owners of their slots. Users with their own iteration count
    /// are not replaced: how many iterations they have run is unknown.
    pub(super) fn replace_homes(&mut self) -> Option<Effect> {
        let mut has_changed = false;
        for load in 0..self.extension.loads.len() {
            let is_shared = matches!(self.spec.plan.loads()[load].iterations, Some(IterationCount::Total(_)));
            has_changed |= is_shared && self.phase() == RunPhase::Active && self.assign_homes(load);
        }
        has_changed.then_some(Effect::UpdateRun(self.id))
    }

    /// Gives each user without a live home that of its slot. Returns whether any got one.
    fn assign_homes(&mut self, at: usize) -> bool {
        let (load, state) = (&mut self.spec.plan.loads_mut()[at], &mut self.extension.loads[at]);
        let is_live = |home: u16| self.participants.get(usize::from(home)).is_some_and(Participant::is_live);
        let (first_user, users, iterations) = (load.first_user(), load.template().users_max(), load.iterations);
        let mut has_changed = false;
        for (user, home) in (0..).zip(&mut load.homes).filter(|(_, home)| !is_live(**home)) {
            let holder = self.slots.holder((first_user + user) as u16);
            if !is_live(holder) {
                continue;
            }
            (*home, has_changed) = (holder, true);
            let account = state.accounts.entry(usize::from(holder)).or_default();
            account.homes += 1;
            if let Some(IterationCount::PerUser(count)) = iterations {
                let users_here = (users - user).div_ceil(SLOTS as u64);
                account.granted = account.granted.saturating_add(count.saturating_mul(users_here));
            }
        }
        has_changed
    }

    /// Leases iterations of a total. The last request again is answered as before; an earlier one not at all.
    pub(super) fn lease_iterations(
        &mut self,
        pool: IterationPool,
        asked: &RowRequest<'_>,
    ) -> Result<Vec<Effect>, Refusal> {
        let position = self.position_of(asked.worker, asked.incarnation, Participant::is_live)?;
        let is_total = |load: &&mut ClassLoad| matches!(load.iterations, Some(IterationCount::Total(_)));
        let load = self.spec.plan.loads_mut().get_mut(pool.load).filter(is_total).filter(|_| position == pool.position);
        let (load, state) = load.zip(self.extension.loads.get_mut(pool.load)).ok_or(Refusal::NoSuchFeeder)?;
        let free = if state.is_finished { 0 } else { state.free(load) };
        // Half of an even share: leases shrink towards the end, so that workers finish together.
        let share = free.div_ceil(2 * state.accounts.len().max(1) as u64);
        let account = state.accounts.entry(position).or_default();
        let mut effects = Vec::new();
        if asked.request > account.answer.0 {
            let count = if account.progress.is_final { 0 } else { asked.want.min(share) };
            (account.answer, account.granted) = ((asked.request, count), account.granted + count);
            if count == free && !std::mem::replace(&mut load.is_scarce, true) {
                effects.push(Effect::UpdateRun(self.id));
            }
        }
        let (request, count) = account.answer;
        if request == asked.request {
            let rows = Vec::from_iter((count > 0).then_some(RowRange { low: 0, high: count }));
            let (run, worker, feeder) = (asked.run, asked.worker.clone(), asked.feeder);
            effects.push(Effect::Rows { run, worker, feeder, request, rows });
        }
        Ok(effects)
    }

    /// Notes what the workers at these positions report of their iterations.
    pub(super) fn add_iterations(&mut self, intervals: &MergedIntervals, positions: &BTreeMap<&WorkerId, usize>) {
        let reports = intervals.seconds.values().filter_map(|second| second.load.as_ref());
        for (worker, loads) in reports.flat_map(|reports| &reports.iterations) {
            let Some(position) = positions.get(worker) else { continue };
            for (state, progress) in self.extension.loads.iter_mut().zip(loads) {
                if let Some((account, progress)) = state.accounts.get_mut(position).zip(*progress) {
                    account.progress = progress;
                }
            }
        }
    }

    /// Ends the loads whose iterations are over, and the run with the last of them.
    pub(super) fn finish_loads(&mut self) -> Vec<Effect> {
        let mut has_changed = false;
        for at in 0..self.extension.loads.len() {
            let (load, state) = (&self.spec.plan.loads()[at], &mut self.extension.loads[at]);
            let at_us = state.finished_at_us(load, &self.participants);
            if let Some(at_us) = at_us.filter(|at_us| !state.is_finished && !load.is_over_at(*at_us)) {
                (state.is_finished, has_changed) = (true, true);
                self.spec.plan.end_load(at, at_us);
            }
        }
        match self.spec.plan.loads_end_us() {
            _ if !has_changed => Vec::new(),
            Some(end_us) if self.is_end_of_iterations(end_us) => self.stop(end_us, StopReason::Iterations, 0),
            Some(_) | None => vec![Effect::UpdateRun(self.id)],
        }
    }

    /// Whether a load finished its iterations at this instant.
    fn is_end_of_iterations(&self, end_us: u64) -> bool {
        let mut loads = self.spec.plan.loads().iter().zip(&self.extension.loads);
        loads.any(|(load, state)| state.is_finished && load.plan().ends_at_us() == Some(end_us))
    }
}

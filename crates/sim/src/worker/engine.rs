//! A worker's engine: users that send requests, stop some time after they are ordered to, and are counted.

use std::collections::BTreeMap;
use std::ops::Range;

use akrida_cluster::worker::RunEvent;
use akrida_model::hooks::HookValues;
use akrida_model::ids::RunId;
use akrida_model::plan::arrivals::Arrival;
use akrida_model::plan::slots::SlotSet;

use super::iterations::Iterations;
use super::open_model::OpenModel;
use super::rows::Rows;
use crate::invariants::ledger::Open;
use crate::invariants::load::Bounds;

/// The users of a run on a worker.
#[derive(Debug)]
pub(crate) struct Load {
    pub(crate) run: RunId,
    /// The number of its preparation: what is left of an earlier one is not its.
    pub(crate) preparation: u64,
    /// The worker's place in the run.
    pub(crate) position: usize,
    /// How long a user may continue after it is ordered to stop.
    pub(crate) stop_us: u64,
    /// Every user that exists, also those that stop.
    users: BTreeMap<u64, User>,
    /// Who waits for users to be gone.
    waits: Vec<Wait>,
    /// What was measured since the last drain.
    open: Open,
    /// Whether it was abandoned: it exists only until its users are gone.
    pub(crate) is_abandoned: bool,
    /// In an open model: the arrivals, for which its users exist.
    pub(crate) arrivals: Option<OpenModel>,
    /// The rows that its users draw, if they draw any.
    pub(crate) rows: Option<Rows>,
    /// The values of the setup that its users read.
    pub(crate) values: HookValues,
    /// When plan time is 0, on the worker's clock; `None` before the launch.
    pub(crate) anchor_us: Option<i64>,
    /// Up to where the oracle knows its load, on the worker's clock.
    pub(crate) recorded_us: u64,
    pub(crate) slots: u64,
    /// The users that move with their slots.
    pub(crate) slot_users: Range<u64>,
    pub(super) iterations: Iterations,
}

/// A user that exists.
#[derive(Clone, Copy, Debug)]
struct User {
    index: u64,
    /// When it ends; `None` unless it was ordered to stop.
    ends_us: Option<u64>,
}

#[derive(Debug)]
enum Wait {
    ForOthers { epoch: u64, slots: SlotSet },
    ForAll(RunEvent),
}

impl Load {
    pub(crate) fn new(run: RunId, preparation: u64, position: usize, stop_us: u64) -> Self {
        Self {
            run,
            preparation,
            position,
            stop_us,
            users: BTreeMap::new(),
            waits: Vec::new(),
            open: Open::default(),
            is_abandoned: false,
            arrivals: None,
            rows: None,
            values: HookValues::default(),
            anchor_us: None,
            recorded_us: 0,
            slots: 0,
            slot_users: 0..0,
            iterations: Iterations::default(),
        }
    }

    /// A user with this token exists.
    pub(crate) fn start(&mut self, token: u64, index: u64) {
        self.users.insert(token, User { index, ends_us: None });
    }

    /// The index of a user that exists.
    pub(crate) fn index_of(&self, token: u64) -> Option<u64> {
        self.users.get(&token).map(|user| user.index)
    }

    /// Whether a user was ordered to stop.
    pub(crate) fn is_stopping(&self, token: u64) -> bool {
        self.users.get(&token).is_some_and(|user| user.ends_us.is_some())
    }

    /// Plan time at an instant of the worker's clock.
    pub(crate) fn plan_us(&self, mono_us: u64) -> u64 {
        mono_us.saturating_add_signed(-self.anchor_us.unwrap_or(0))
    }

    /// The users that exist, by token.
    pub(crate) fn users(&self) -> impl Iterator<Item = (u64, u64)> + '_ {
        self.users.iter().map(|(token, user)| (*token, user.index))
    }

    pub(crate) fn len(&self) -> usize {
        self.users.len()
    }

    /// Its load now.
    pub(crate) fn level(&self) -> Bounds {
        if let Some(open) = &self.arrivals {
            let slots = if open.is_serving() { self.slots as f64 } else { 0.0 };
            return Bounds { least: slots, most: slots };
        }
        let running = self.users.values().filter(|user| user.ends_us.is_none()).count();
        Bounds { least: running as f64, most: self.users.len() as f64 }
    }

    /// Orders users to stop. Returns the tokens of those that now end earlier than they would have; `ends_us` decides
    /// when.
    pub(crate) fn stop(&mut self, is_told: impl Fn(u64) -> bool, mut ends_us: impl FnMut() -> u64) -> Vec<(u64, u64)> {
        let mut told = Vec::new();
        for (token, user) in self.users.iter_mut().filter(|(_, user)| is_told(user.index)) {
            let at_us = ends_us();
            if user.ends_us.is_none_or(|before| at_us < before) {
                user.ends_us = Some(at_us);
                told.push((*token, at_us));
            }
        }
        told
    }

    /// A user is to end now by itself.
    pub(crate) fn leave(&mut self, token: u64, now_us: u64) {
        self.users.entry(token).and_modify(|user| user.ends_us = Some(now_us));
    }

    /// A user ends, if it is its time. Gives its index.
    pub(crate) fn end(&mut self, token: u64, now_us: u64) -> Option<u64> {
        let user = self.users.get(&token).filter(|user| user.ends_us.is_some_and(|ends| ends <= now_us))?;
        let index = user.index;
        self.users.remove(&token);
        Some(index)
    }

    /// Waits until no user is left in other slots.
    pub(crate) fn await_others_gone(&mut self, epoch: u64, slots: SlotSet) {
        self.waits.push(Wait::ForOthers { epoch, slots });
    }

    /// Waits until no user is left at all.
    pub(crate) fn await_all_gone(&mut self, event: RunEvent) {
        self.waits.push(Wait::ForAll(event));
    }

    /// What has been waited for and is so.
    pub(crate) fn take_due(&mut self) -> Vec<RunEvent> {
        let (users, arrivals) = (&self.users, &self.arrivals);
        let is_due = |wait: &mut Wait| match wait {
            Wait::ForOthers { slots, .. } => {
                let may_stay = |user: &User| slots.owns_user(user.index) || !self.slot_users.contains(&user.index);
                arrivals.as_ref().is_none_or(OpenModel::fits) && users.values().all(may_stay)
            }
            Wait::ForAll(_) => users.is_empty(),
        };
        let event = |wait| match wait {
            Wait::ForOthers { epoch, .. } => RunEvent::SlotsLeft { epoch },
            Wait::ForAll(event) => event,
        };
        let mut due: Vec<RunEvent> = self.waits.extract_if(.., is_due).map(event).collect();
        if due.contains(&RunEvent::UsersStopped) {
            due.extend(self.rows.as_mut().and_then(Rows::close));
        }
        due
    }

    /// A request was sent.
    pub(crate) fn count(&mut self, number: u64) {
        self.open.requests += 1;
        self.open.numbers += number;
    }

    /// A user sends the request of its arrival. Gives that arrival, and when it was due on the worker's clock.
    pub(crate) fn serve(&mut self, token: u64, number: u64) -> Option<(Arrival, u64)> {
        let open = self.arrivals.as_mut()?;
        let arrival = open.serve(token)?;
        let due_us = open.mono_us(arrival.due_us);
        self.count(number);
        Some((arrival, due_us))
    }

    /// Everything that was counted since the last time.
    pub(crate) fn drain(&mut self) -> Open {
        let arrivals = self.arrivals.as_mut().map(OpenModel::take_counts).unwrap_or_default();
        Open { arrivals, ..std::mem::take(&mut self.open) }
    }
}

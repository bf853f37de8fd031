//! Moves rows from workers that have some to spare to workers whose users wait. From version 6 on.

use std::collections::BTreeMap;

use akrida_model::ids::{Incarnation, WorkerId};
use akrida_model::rows::exchange::{Closing, ExchangeId, RowAction, RowExchange, RowReply};
use akrida_model::rows::leases::{NotLeased, RowLeases};
use akrida_model::rows::ranges::RowRange;
use serde::{Deserialize, Serialize};

use crate::Effect;
use crate::command::Refusal;
use crate::participant::Participant;
use crate::run::Run;

/// What a run knows of the supply and demand of its workers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RowSharing {
    /// By feeder.
    pools: BTreeMap<u32, Pool>,
    /// By `round_robin` feeder: the numbers of its draws, which are leased like rows.
    draws: BTreeMap<u32, RowLeases>,
    /// Once the run has ended: unused rows of feeders that had none for some worker.
    pub(crate) stranded_rows: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Pool {
    /// By participant.
    accounts: BTreeMap<usize, Account>,
    is_exhausted: bool,
}

/// The outcome of a participant's latest request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Account {
    request: u64,
    granted: Vec<RowRange>,
    /// An upper bound of its undrawn rows.
    stock: u64,
    /// Its users that wait, if it got nothing for them.
    waiting: u64,
    /// Whether the pool was exhausted then.
    was_exhausted: bool,
    is_closed: bool,
}

impl Account {
    fn answer(&self, id: ExchangeId) -> RowReply {
        let action = if self.waiting > 0 { RowAction::Wait } else { RowAction::Grant(self.granted.clone()) };
        RowReply { id, is_exhausted: self.was_exhausted, action }
    }

    fn close(
        &self,
        leases: &mut RowLeases,
        worker: &WorkerId,
        request: &RowExchange,
        closing: &Closing,
    ) -> Result<Self, NotLeased> {
        // Either the request in flight was applied and its rows never arrived, or what it returns is still held.
        let in_flight = if self.request > closing.answered { &self.granted } else { &closing.unconfirmed };
        leases.close(worker, &[&request.returned[..], in_flight].concat())?;
        Ok(Self { request: request.id.number, is_closed: true, ..Self::default() })
    }
}

impl Pool {
    /// The accounts of participants that may still draw.
    fn open_accounts<'a>(&'a self, participants: &'a [Participant]) -> impl Iterator<Item = (usize, &'a Account)> {
        let accounts = self.accounts.iter().map(|(position, account)| (*position, account));
        accounts.filter(|(position, account)| !account.is_closed && participants[*position].is_live())
    }

    /// Rows that may be leased now. None is recycled before all were drawn.
    fn available(&self, leases: &RowLeases) -> u64 {
        if self.is_exhausted { leases.recyclable() } else { leases.free() }
    }

    fn lease(
        &mut self,
        leases: &mut RowLeases,
        participants: &[Participant],
        request: &RowExchange,
    ) -> Result<Account, NotLeased> {
        let ExchangeId { position, number, .. } = request.id;
        let worker = &participants[position].worker;
        leases.take_back(worker, &request.used, &request.returned)?;
        let others: Vec<_> = self.open_accounts(participants).filter(|(other, _)| *other != position).collect();
        let is_any_undrawn = leases.free() > 0 || request.kept > 0 || others.iter().any(|(_, other)| other.stock > 0);
        let reserved = others.iter().map(|(_, other)| other.waiting).fold(0, u64::saturating_add);
        // At first it is not known which workers draw from this feeder.
        let workers =
            if number == 1 { participants.iter().filter(|one| one.is_live()).count() } else { others.len() + 1 };
        self.is_exhausted |= !is_any_undrawn;

        let waiting = match (self.is_exhausted, leases.recycles()) {
            (false, _) => request.waiting,
            (true, true) => request.waiting.saturating_sub(request.reusable),
            (true, false) => 0,
        };
        let available = self.available(leases);
        let share = available.saturating_sub(reserved).div_ceil(workers.max(1) as u64);
        let granted = leases.lease(worker, request.want.min(share).max(waiting).min(available));
        Ok(Account {
            request: number,
            stock: granted.iter().map(|range| range.count()).fold(request.kept, u64::saturating_add),
            waiting: if granted.is_empty() { waiting } else { 0 },
            granted,
            was_exhausted: self.is_exhausted,
            is_closed: false,
        })
    }

    fn prompts(&self, feeder: u32, leases: &RowLeases, participants: &[Participant]) -> Vec<RowReply> {
        let accounts = || self.open_accounts(participants);
        let is_worth_retrying =
            self.available(leases) > 0 || (!self.is_exhausted && accounts().all(|(_, account)| account.stock == 0));
        let retries = |account: &Account| is_worth_retrying || account.was_exhausted != self.is_exhausted;
        let is_short = accounts().any(|(_, account)| account.waiting > 0 && !retries(account));
        let prompt = |(position, account): (usize, &Account)| {
            let action = if account.waiting > 0 && retries(account) {
                RowAction::Retry
            } else if is_short && (account.stock > 0 || self.is_exhausted) {
                // A recycled row becomes spare when its user ends, which no account shows.
                RowAction::Recall
            } else {
                return None;
            };
            let id = ExchangeId { feeder, position, number: account.request };
            Some(RowReply { id, is_exhausted: self.is_exhausted, action })
        };
        accounts().filter_map(prompt).collect()
    }
}

impl Run {
    /// Whether its workers may send [`RowExchange`]s: it has feeders, and began in version 6 or later.
    #[must_use]
    pub fn shares_rows(&self) -> bool {
        self.extension.row_sharing.is_some()
    }

    /// The recalls and retries that are due, so that waiting users get rows or learn that none is left.
    #[must_use]
    pub fn row_prompts(&self) -> Vec<RowReply> {
        let Some(sharing) = &self.extension.row_sharing else { return Vec::new() };
        let prompts = |(feeder, pool): (&u32, &Pool)| {
            let unique = self.rows.get(*feeder as usize)?.as_ref().map(|rows| &rows.leases);
            Some(pool.prompts(*feeder, unique.or(sharing.draws.get(feeder))?, self.participants()))
        };
        sharing.pools.iter().filter_map(prompts).flatten().collect()
    }

    /// Applies a request. The latest one again is answered as before; an earlier one not at all.
    pub(crate) fn exchange_rows(
        &mut self,
        worker: &WorkerId,
        incarnation: Incarnation,
        request: &RowExchange,
    ) -> Result<Vec<Effect>, Refusal> {
        let id = request.id;
        let may_ask = |known: &Participant| known.is_live() || (known.is_held() && request.closing.is_some());
        if self.position_of(worker, incarnation, may_ask)? != id.position {
            return Err(Refusal::UnknownWorker { worker: worker.clone() });
        }
        let sharing = self.extension.row_sharing.as_mut().ok_or(Refusal::NoSuchFeeder)?;
        let leases = match self.rows.get_mut(id.feeder as usize).ok_or(Refusal::NoSuchFeeder)? {
            Some(unique) => &mut unique.leases,
            None => sharing.draws.entry(id.feeder).or_insert_with(|| RowLeases::new(request.pool_size, false)),
        };
        let pool = sharing.pools.entry(id.feeder).or_default();
        let mut account = pool.accounts.get(&id.position).cloned().unwrap_or_default();
        if id.number > account.request {
            account = match &request.closing {
                Some(closing) => account.close(leases, worker, request, closing)?,
                None => pool.lease(leases, &self.participants, request)?,
            };
            pool.accounts.insert(id.position, account.clone());
        }
        Ok(Vec::from_iter((id.number == account.request).then(|| Effect::RowReply(self.id, account.answer(id)))))
    }

    /// Whether a worker may have undrawn rows of a feeder that ends the run with its last row, and that had none for
    /// another worker. That takes a worker from before version 6.
    #[must_use]
    pub fn has_last_rows(&self, worker: &WorkerId, refused: &WorkerId) -> bool {
        let unique = (0..).zip(&self.rows).filter_map(|(feeder, rows)| Some((feeder, rows.as_ref()?)));
        unique.filter(|(feeder, _)| self.ends_with_last_row_of(*feeder)).any(|(feeder, rows)| {
            if self.is_exhausted(feeder) {
                rows.answers.contains_key(worker) && rows.leases.holds(worker)
            } else {
                rows.has_refused(refused) && rows.leases.holds(worker)
            }
        })
    }

    fn is_exhausted(&self, feeder: u32) -> bool {
        let pool = self.extension.row_sharing.as_ref().and_then(|sharing| sharing.pools.get(&feeder));
        pool.is_some_and(|pool| pool.is_exhausted)
    }

    /// The run ends: only the count of stranded rows is kept.
    pub(crate) fn finish_row_sharing(&mut self) {
        let unique = (0..).zip(&self.rows).filter_map(|(feeder, rows)| Some((feeder, rows.as_ref()?)));
        let stranded_rows = unique
            .filter(|(_, rows)| !rows.leases.recycles())
            .filter(|(feeder, rows)| self.is_exhausted(*feeder) || rows.answers.keys().any(|one| rows.has_refused(one)))
            .map(|(_, rows)| rows.leases.free())
            .fold(0, u64::saturating_add);
        if let Some(sharing) = &mut self.extension.row_sharing {
            *sharing = RowSharing { stranded_rows, ..RowSharing::default() };
        }
    }
}

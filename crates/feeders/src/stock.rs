//! The rows of one feeder that a worker holds: when it asks for more, and what it returns.
//!
//! It has no clock and no lock, so the simulator runs it too.

use akrida_model::assignment::Assignment;
use akrida_model::limits::{ROW_LEASE_MAX, ROW_LEASE_RANGES_MAX};
use akrida_model::rows::exchange::{Closing, ExchangeId, RowAction, RowExchange, RowReply};
use akrida_model::rows::ranges::{RowRange, RowSet};
use akrida_model::rows::request::RowRequest;
pub use akrida_scenario::data::Per;

use crate::limits::{RECYCLE_ASK_EVERY, ROW_LEASE_MIN, ROW_LEASE_SPAN};

/// What came of drawing a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Draw {
    Row(u64),
    /// There is none here, but the leader or other workers may have some.
    Pending,
    /// Other users have all rows, and will be done with them.
    InUse,
    /// None is left.
    Exhausted,
}

/// Where rows come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// This process has all of them.
    Local,
    /// A cluster before version 6, which takes none back before the end.
    Leases,
    /// A cluster that moves them between its workers.
    Exchanges {
        /// This worker among the participants.
        position: usize,
    },
}

impl Source {
    /// That of a worker of a cluster.
    #[must_use]
    pub fn from_assignment(assignment: &Assignment) -> Self {
        if assignment.shares_rows { Self::Exchanges { position: assignment.position } } else { Self::Leases }
    }
}

/// What a stock holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StockKind {
    /// Rows that are drawn once.
    Unique,
    /// Rows that one user has at a time.
    Recycled,
    /// The numbers of `round_robin` draws, which users can do without.
    DrawNumbers,
}

/// What does not change about a stock.
#[derive(Clone, Copy, Debug)]
pub struct StockSpec {
    /// The feeder, in the order of the scenario.
    pub feeder: u32,
    /// How many all workers share.
    pub pool_size: u64,
    /// What they are.
    pub kind: StockKind,
    /// Rows for iterations are leased in advance, rows for users on demand.
    pub per: Per,
    /// Where they come from.
    pub source: Source,
}

/// What became of the latest request.
#[derive(Debug, PartialEq, Eq)]
enum Status {
    Pending {
        want: u64,
        returned: Vec<RowRange>,
    },
    /// It got all that it asked for.
    Plentiful,
    /// It got less, or asked for nothing.
    Scarce,
    /// It got nothing.
    Refused,
    /// It got nothing, and the leader knows that users wait.
    Queued,
    Closed,
}

/// A worker's rows of one feeder. Call [`Self::request`] after every other change.
#[derive(Debug)]
pub struct RowStock {
    spec: StockSpec,
    undrawn: RowSet,
    /// Drawn, and no user has them any more.
    used: RowSet,
    /// Used rows that are left of this worker's own pass through them.
    recycled: RowSet,
    /// Users that wait for a row.
    pub waiting: u64,
    /// The number of the latest request.
    requests: u64,
    status: Status,
    /// A recall or a retry that is to be followed.
    prompt: Option<RowAction>,
    /// Whether every row has been drawn, on whatever worker.
    is_exhausted: bool,
    /// Whether a user has waited too long since rows came last.
    is_overdue: bool,
    /// Whether a user has found no undrawn row, and none was requested or received since.
    has_missed: bool,
    answered_us: u64,
    /// Draws since then.
    draws: u64,
}

impl RowStock {
    /// Nothing is drawn or leased yet.
    #[must_use]
    pub fn new(spec: StockSpec) -> Self {
        let is_local = spec.source == Source::Local;
        Self {
            spec,
            undrawn: RowSet::up_to(if is_local { spec.pool_size } else { 0 }),
            used: RowSet::default(),
            recycled: RowSet::default(),
            waiting: 0,
            requests: 0,
            status: if is_local { Status::Closed } else { Status::Scarce },
            prompt: None,
            is_exhausted: is_local,
            is_overdue: false,
            has_missed: false,
            answered_us: 0,
            draws: 0,
        }
    }

    /// Draws a row that no other user has.
    pub fn draw(&mut self) -> Draw {
        if let Some(row) = self.undrawn.take_first() {
            self.draws += 1;
            if self.spec.kind == StockKind::DrawNumbers {
                self.release(row);
            }
            return Draw::Row(row);
        }
        self.has_missed = true;
        match self.spec.kind {
            StockKind::Unique if self.is_exhausted => Draw::Exhausted,
            StockKind::DrawNumbers if self.is_exhausted || self.is_overdue => Draw::Exhausted,
            StockKind::Recycled if self.may_recycle() => {
                if self.recycled.is_empty() {
                    self.recycled = std::mem::take(&mut self.used);
                }
                self.recycled.take_first().map_or(Draw::InUse, Draw::Row)
            }
            _ => Draw::Pending,
        }
    }

    /// A user no longer has a row that it drew.
    pub fn release(&mut self, row: u64) {
        self.used.insert(RowRange { low: row, high: row + 1 });
    }

    /// A user has waited too long: rows that may repeat do so, until others come.
    pub fn time_out(&mut self) {
        self.is_overdue = true;
    }

    /// Takes a message of the leader, unless it is repeated or out of date.
    pub fn receive(&mut self, reply: RowReply, now_us: u64) {
        let is_answer = matches!(reply.action, RowAction::Grant(_) | RowAction::Wait);
        let is_pending = matches!(self.status, Status::Pending { .. });
        if reply.id != self.id() || is_answer != is_pending {
            return;
        }
        self.is_exhausted |= reply.is_exhausted;
        match reply.action {
            RowAction::Grant(rows) => self.add(&rows),
            RowAction::Wait => self.status = Status::Queued,
            // The leader knows already that nothing is undrawn.
            RowAction::Recall if self.is_exhausted && self.spare() == 0 => {}
            prompt => self.prompt = Some(prompt),
        }
        if is_answer {
            (self.answered_us, self.draws) = (now_us, 0);
        }
    }

    /// Takes the answer of a [`Source::Leases`]: no rows if none is left.
    pub fn receive_lease(&mut self, rows: &[RowRange], now_us: u64) {
        let action = if rows.is_empty() { RowAction::Wait } else { RowAction::Grant(rows.to_vec()) };
        self.receive(RowReply { id: self.id(), is_exhausted: rows.is_empty(), action }, now_us);
    }

    /// The request to the leader, if one is due.
    pub fn request(&mut self, now_us: u64) -> Option<RowRequest> {
        let elapsed_us = now_us.saturating_sub(self.answered_us);
        if !self.is_request_due(elapsed_us) {
            return None;
        }
        let is_recalled = self.prompt.take() == Some(RowAction::Recall);
        let returned = if is_recalled { self.take_spare() } else { Vec::new() };
        // Scarce rows are recycled here: through the leader, every pass would take a round trip.
        let keeps_used = self.spec.kind == StockKind::Recycled && self.status != Status::Plentiful;
        let used = if keeps_used { Vec::new() } else { self.used.take(u64::MAX, ROW_LEASE_RANGES_MAX) };
        let kept = self.undrawn.count();
        // A user that went on without a new row counts too, except against those that wait on another worker.
        let has_missed = std::mem::take(&mut self.has_missed) && !is_recalled;
        let waiting = self.waiting.saturating_sub(kept).max(has_missed.into());
        let in_advance = if is_recalled || self.spec.per == Per::User { 0 } else { self.demand(elapsed_us) };
        let want = waiting.max(in_advance).min(ROW_LEASE_MAX);
        self.requests += 1;
        self.status = Status::Pending { want, returned: returned.clone() };
        if self.spec.source == Source::Leases {
            return Some(RowRequest::Lease { feeder: self.spec.feeder, used, want });
        }
        let reusable = self.reusable();
        Some(RowRequest::Exchange(Box::new(RowExchange {
            used,
            returned,
            kept,
            reusable,
            waiting,
            want,
            ..self.exchange()
        })))
    }

    /// No user is left: returns what was not drawn, once.
    pub fn close(&mut self) -> Option<RowRequest> {
        let closing = match std::mem::replace(&mut self.status, Status::Closed) {
            Status::Closed => return None,
            Status::Pending { returned, .. } => Closing { answered: self.requests - 1, unconfirmed: returned },
            _ => Closing { answered: self.requests, unconfirmed: Vec::new() },
        };
        (self.used, self.recycled) = Default::default();
        let returned = std::mem::take(&mut self.undrawn).ranges().collect();
        if self.spec.source == Source::Leases {
            return Some(RowRequest::Close { feeder: self.spec.feeder, unused: returned });
        }
        self.requests += 1;
        Some(RowRequest::Exchange(Box::new(RowExchange { returned, closing: Some(closing), ..self.exchange() })))
    }

    fn id(&self) -> ExchangeId {
        let position = if let Source::Exchanges { position } = self.spec.source { position } else { 0 };
        ExchangeId { feeder: self.spec.feeder, position, number: self.requests }
    }

    fn exchange(&self) -> RowExchange {
        RowExchange { id: self.id(), pool_size: self.spec.pool_size, ..RowExchange::default() }
    }

    fn add(&mut self, rows: &[RowRange]) {
        let Status::Pending { want, .. } = self.status else { return };
        let count: u64 = rows.iter().map(|range| range.count()).sum();
        if count == 0 {
            self.status = if want == 0 { Status::Scarce } else { Status::Refused };
            return;
        }
        self.status = if count < want { Status::Scarce } else { Status::Plentiful };
        (self.has_missed, self.is_overdue) = (false, false);
        rows.iter().for_each(|range| self.undrawn.insert(*range));
        std::mem::take(&mut self.recycled).ranges().for_each(|range| self.used.insert(range));
    }

    fn is_request_due(&self, elapsed_us: u64) -> bool {
        let is_user_short = self.waiting > self.drawable() || (self.has_missed && !self.is_exhausted);
        let is_half_drawn = self.spec.per == Per::Iteration && self.draws >= self.undrawn.count().max(1);
        let has_recycled_long =
            self.has_missed && self.is_exhausted && u128::from(elapsed_us) >= RECYCLE_ASK_EVERY.as_micros();
        match self.status {
            Status::Pending { .. } | Status::Closed => false,
            _ if self.prompt.is_some() => true,
            _ if self.is_exhausted && self.spec.kind != StockKind::Recycled => false,
            Status::Queued => has_recycled_long,
            Status::Refused => has_recycled_long || is_user_short,
            Status::Plentiful | Status::Scarce => has_recycled_long || is_user_short || is_half_drawn,
        }
    }

    /// The draws in `ROW_LEASE_SPAN` at the recent rate.
    fn demand(&self, elapsed_us: u64) -> u64 {
        (self.draws.saturating_mul(ROW_LEASE_SPAN.as_micros() as u64) / elapsed_us.max(1)).max(ROW_LEASE_MIN)
    }

    fn may_recycle(&self) -> bool {
        // With nothing in advance, new users would otherwise get the same few rows of a large file.
        let prefers_leader =
            self.spec.per == Per::User && matches!(self.status, Status::Plentiful | Status::Pending { .. });
        self.is_overdue || (self.is_exhausted && !prefers_leader)
    }

    fn reusable(&self) -> u64 {
        if self.spec.kind == StockKind::Recycled { self.used.count() + self.recycled.count() } else { 0 }
    }

    fn drawable(&self) -> u64 {
        self.undrawn.count() + if self.may_recycle() { self.reusable() } else { 0 }
    }

    /// Rows that another worker could draw, and for which no user waits here.
    fn spare(&self) -> u64 {
        (self.undrawn.count() + if self.is_exhausted { self.reusable() } else { 0 }).saturating_sub(self.waiting)
    }

    /// Half of the spare rows, rounded up so that repeated recalls get the last one.
    fn take_spare(&mut self) -> Vec<RowRange> {
        let (mut left, mut spare) = (self.spare().div_ceil(2), Vec::new());
        for rows in [&mut self.undrawn, &mut self.recycled, &mut self.used] {
            let before = rows.count();
            spare.extend(rows.take(left, ROW_LEASE_RANGES_MAX - spare.len()));
            left -= before - rows.count();
        }
        spare
    }
}

#[cfg(test)]
mod tests;

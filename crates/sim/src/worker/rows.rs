//! The rows of a `unique` feeder: a worker leases them with the program's own stock, and each is for one of its users.

use std::collections::BTreeMap;

use akrida_cluster::worker::RunEvent;
use akrida_feeders::stock::{self, Per, RowStock, Source, StockKind, StockSpec};
use akrida_model::assignment::Assignment;
use akrida_model::rows::ranges::{RowRange, RowSet};
use akrida_model::rows::request::RowRequest;

use super::engine::Load;
use crate::bugs::Bug;
use crate::event::WorkerEvent;
use crate::invariants::rows::Draw;
use crate::world::World;

/// The rows that a worker has in a run.
#[derive(Debug)]
pub(crate) struct Rows {
    stock: RowStock,
    is_shared: bool,
    /// The users that wait for a row, and since when.
    waiting: BTreeMap<u64, u64>,
    /// With a known bug: the rows that were drawn, none of which counts as used.
    unsettled: RowSet,
}

impl Rows {
    /// None yet, of the only feeder.
    pub(super) fn none(assignment: &Assignment, pool_size: u64) -> Self {
        let source = Source::from_assignment(assignment);
        let stock =
            RowStock::new(StockSpec { feeder: 0, pool_size, kind: StockKind::Unique, per: Per::Iteration, source });
        Self { stock, is_shared: assignment.shares_rows, waiting: BTreeMap::new(), unsettled: RowSet::default() }
    }

    /// No user is left: what was not used goes back.
    pub(super) fn close(&mut self) -> Option<RunEvent> {
        self.waiting.clear();
        let mut closed = self.stock.close();
        match &mut closed {
            Some(RowRequest::Close { unused, .. }) => unused.extend(self.unsettled.ranges()),
            Some(RowRequest::Exchange(request)) => request.returned.extend(self.unsettled.ranges()),
            _ => {}
        }
        closed.map(RunEvent::Rows)
    }

    /// Its user is done with a row at once.
    fn release(&mut self, row: u64, bug: Option<Bug>) {
        match bug {
            Some(Bug::ReturnUsedRows) => self.unsettled.insert(RowRange { low: row, high: row + 1 }),
            _ => self.stock.release(row),
        }
    }
}

impl World {
    /// A user begins a task, for which it wants a row if the run has any. Its requests go on while it waits.
    pub(super) fn draw_row(&mut self, at: usize, token: u64) {
        let now_us = self.schedule.now_us();
        let Some(process) = &mut self.workers[at].process else { return };
        let of_user = |load: &mut Load| {
            let user = load.index_of(token)?;
            load.rows.as_mut()?.waiting.entry(user).or_insert(now_us);
            Some(load.preparation)
        };
        if let Some(preparation) = process.loads.iter_mut().find_map(of_user) {
            self.serve_rows(at, preparation);
        }
    }

    /// A message of the leader reaches the stock.
    pub(super) fn receive_rows(&mut self, at: usize, receive: impl FnOnce(&mut RowStock, u64)) {
        let now_us = self.schedule.now_us();
        let Some(&mut Load { preparation, rows: Some(ref mut rows), .. }) = self.load_at(at) else { return };
        receive(&mut rows.stock, now_us);
        self.serve_rows(at, preparation);
    }

    /// Gives rows to the users that wait, and asks for more if it is time.
    fn serve_rows(&mut self, at: usize, preparation: u64) {
        let now_us = self.schedule.now_us();
        let Some(process) = &mut self.workers[at].process else { return };
        let load = process.loads.iter_mut().find(|load| load.preparation == preparation);
        let Some(&mut Load { run, position, rows: Some(ref mut rows), .. }) = load else { return };
        while let Some((&user, &since_us)) = rows.waiting.first_key_value() {
            self.oracle.rows.note_wait(run, now_us - since_us);
            match rows.stock.draw() {
                stock::Draw::Row(row) => {
                    rows.release(row, self.bug);
                    self.oracle.counts.rows += 1;
                    let drawn = self.oracle.rows.drawn(run, row, Draw { worker: at, position, user, at_us: now_us });
                    self.oracle.check(drawn);
                }
                stock::Draw::Exhausted if rows.is_shared => self.oracle.rows.note_exhaustion(run, now_us),
                stock::Draw::Exhausted => {}
                stock::Draw::Pending | stock::Draw::InUse => break,
            }
            rows.waiting.remove(&user);
        }
        rows.stock.waiting = rows.waiting.len() as u64;
        let Some(mut event) = rows.stock.request(now_us) else { return };
        if let (RowRequest::Exchange(request), Some(Bug::HideRows)) = (&mut event, self.bug) {
            request.kept = 0;
        }
        self.plan_at_worker(at, 1, WorkerEvent::OfRun(run, RunEvent::Rows(event)));
    }
}

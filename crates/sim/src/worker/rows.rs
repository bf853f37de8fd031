//! The rows of a `unique` feeder: a worker leases them, and each is for one of its users.

use akrida_cluster::worker::RunEvent;
use akrida_model::rows::leases::LeasedRows;
use akrida_model::rows::ranges::RowRange;

use super::engine::Load;
use crate::bugs::Bug;
use crate::event::WorkerEvent;
use crate::invariants::rows::Draw;
use crate::world::World;

/// The only feeder of a simulated scenario.
const FEEDER: u32 = 0;
/// How many rows a worker leases, and how few are left when it asks for more.
const WANT: u64 = 100;
const LOW: u64 = 20;

/// The rows that a worker has in a run.
#[derive(Debug, Default)]
pub(crate) struct Rows {
    leased: LeasedRows,
    is_asked: bool,
    /// Whether asking is in vain: there were none, or the run is over.
    is_over: bool,
    /// With a known bug: every row that was ever leased, none of which counts as used.
    returned: Option<Vec<RowRange>>,
}

impl Rows {
    /// None yet.
    pub(super) fn none(bug: Option<Bug>) -> Self {
        Self { returned: (bug == Some(Bug::ReturnUsedRows)).then(Vec::new), ..Self::default() }
    }

    /// Draws a row, with which its user is done at once, and tells what to ask for when they run out.
    fn draw(&mut self) -> (Option<u64>, Option<RunEvent>) {
        let row = self.leased.draw();
        row.into_iter().for_each(|row| self.leased.done_with(row));
        (row, self.ask())
    }

    fn ask(&mut self) -> Option<RunEvent> {
        if self.is_asked || self.is_over || self.leased.left() > LOW {
            return None;
        }
        self.is_asked = true;
        let used = if self.returned.is_some() { Vec::new() } else { self.leased.take_done() };
        Some(RunEvent::RowsWanted { feeder: FEEDER, used, want: WANT })
    }

    pub(super) fn give(&mut self, rows: &[RowRange]) {
        self.is_asked = false;
        self.is_over |= rows.is_empty();
        self.leased.add(rows);
        self.returned.iter_mut().for_each(|returned| returned.extend(rows));
    }

    /// No user is left: what was not used goes back.
    pub(super) fn close(&mut self) -> RunEvent {
        self.is_over = true;
        let unused = std::mem::take(&mut self.leased).into_unused();
        RunEvent::RowsClosed { feeder: FEEDER, unused: self.returned.take().unwrap_or(unused) }
    }
}

impl World {
    /// A user begins a task, for which it draws a row if the run has any. It goes on without one if none is there.
    pub(super) fn draw_row(&mut self, at: usize, token: u64) {
        let now_us = self.schedule.now_us();
        let Some(process) = &mut self.workers[at].process else { return };
        let of_user = |load: &mut Load| Some((load.run, load.index_of(token)?, load.rows.as_mut()?.draw()));
        let Some((run, user, (row, wanted))) = process.loads.iter_mut().find_map(of_user) else { return };
        if let Some(row) = row {
            self.oracle.counts.rows += 1;
            let drawn = self.oracle.rows.drawn(run, row, Draw { worker: at, user, at_us: now_us });
            self.oracle.check(drawn);
        }
        if let Some(wanted) = wanted {
            self.plan_at_worker(at, 1, WorkerEvent::OfRun(run, wanted));
        }
    }
}

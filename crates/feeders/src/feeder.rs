//! One feeder of a run.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use akrida_scenario::data::{Feeder, OnExhausted, Per, Pick, pick};
use fastrand::Rng;

use crate::WorkerLink;
use crate::round_robin::{DrawPlan, Rotation};
use crate::shared_stock::SharedStock;
use crate::stock::{Draw, RowStock, Source, StockKind, StockSpec};

/// A feeder, and what was drawn from it in this process.
#[derive(Debug)]
pub struct RunFeeder {
    /// The feeder as the scenario has it.
    pub feeder: Feeder,
    /// Its `unique` rows, or the numbers of its `round_robin` draws if these are leased.
    pub(crate) stock: Option<SharedStock>,
    rotation: Rotation,
    worker: Option<Arc<dyn WorkerLink>>,
    has_logged: AtomicBool,
    /// Users that found no row and ended, since that was last reported.
    pub(crate) users_out_of_rows: AtomicU64,
    /// Whether a user has got no row of its own.
    pub(crate) lacks_user_rows: AtomicBool,
}

impl RunFeeder {
    pub(crate) fn new(
        number: usize,
        feeder: &Feeder,
        source: Source,
        plan: DrawPlan,
        worker: Option<Arc<dyn WorkerLink>>,
    ) -> Self {
        let pool = match feeder.pick {
            Pick::Random => None,
            Pick::RoundRobin => plan.leased_draws.map(|draws| (StockKind::DrawNumbers, draws)),
            Pick::Unique(OnExhausted::Recycle) => Some((StockKind::Recycled, feeder.table.rows())),
            Pick::Unique(_) => Some((StockKind::Unique, feeder.table.rows())),
        };
        let spec =
            pool.map(|(kind, pool_size)| StockSpec { feeder: number as u32, pool_size, kind, per: feeder.per, source });
        Self {
            feeder: feeder.clone(),
            stock: spec.map(|spec| SharedStock::new(spec, plan.repeat_after, worker.clone())),
            rotation: plan.rotation,
            worker,
            has_logged: AtomicBool::new(false),
            users_out_of_rows: AtomicU64::new(0),
            lacks_user_rows: AtomicBool::new(false),
        }
    }

    /// Draws a row without waiting.
    #[inline]
    pub fn draw(&self, random: &mut Rng) -> Draw {
        match (&self.stock, self.feeder.pick) {
            (Some(stock), _) => self.resolve(stock.change(RowStock::draw)),
            (None, Pick::Random) => Draw::Row(pick::random(self.feeder.table.rows(), random)),
            (None, _) => Draw::Row(self.rotation.next_row()),
        }
    }

    /// Waits for a row after [`Draw::Pending`], and with `waits_for_users` also after [`Draw::InUse`].
    /// `None` if it was not needed any more when it came.
    pub async fn wait_for_row(&self, waits_for_users: bool, is_needed: impl Fn() -> bool) -> Option<Draw> {
        let stock = self.stock.as_ref()?;
        let mut drawn = stock.wait(|drawn| drawn == Draw::Pending, &is_needed).await?;
        if drawn == Draw::InUse && waits_for_users {
            self.log_once("are in use; users wait for one");
            drawn = stock.wait(|drawn| matches!(drawn, Draw::Pending | Draw::InUse), &is_needed).await?;
        }
        Some(self.resolve(drawn))
    }

    /// A user no longer has a row that it drew.
    #[inline]
    pub fn release(&self, row: u64) {
        if let Some(stock) = &self.stock {
            stock.release(row);
        }
    }

    /// Counts a user that ends for lack of rows, unless the run ends for that reason and reports it.
    pub fn count_user_out_of_rows(&self) {
        if self.feeder.pick != Pick::Unique(OnExhausted::StopRun) {
            self.users_out_of_rows.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Records that a user got no row, and returns whether it needed one of its own: by `per: user`, or since the caller
    /// says so. Rows for each task are the test's work, which may run out.
    pub fn refuse(&self, is_for_user: bool) -> bool {
        let is_for_user = is_for_user || self.feeder.per == Per::User;
        self.lacks_user_rows.fetch_or(is_for_user, Ordering::Relaxed);
        is_for_user
    }

    /// Whether a user draws another row for each task.
    #[inline]
    #[must_use]
    pub fn draws_each_iteration(&self) -> bool {
        self.feeder.per == Per::Iteration
    }

    /// Whether a user has found that no row is left for good.
    #[must_use]
    pub fn has_run_out(&self) -> bool {
        self.feeder.pick != Pick::Unique(OnExhausted::Recycle) && self.has_logged.load(Ordering::Relaxed)
    }

    /// What a draw from the stock means for the user.
    fn resolve(&self, drawn: Draw) -> Draw {
        match (self.feeder.pick, drawn) {
            (Pick::RoundRobin, Draw::Row(number)) => Draw::Row(pick::round_robin(self.feeder.table.rows(), number)),
            (Pick::RoundRobin, Draw::Exhausted) => Draw::Row(self.rotation.next_row()),
            (_, Draw::Exhausted) => {
                self.report_exhaustion();
                drawn
            }
            _ => drawn,
        }
    }

    fn report_exhaustion(&self) {
        if self.feeder.pick != Pick::Unique(OnExhausted::StopRun) {
            self.log_once("were drawn; users that need another row stop");
        } else if self.log_once("were drawn; the run ends") {
            self.worker.iter().for_each(|worker| worker.stop_run());
        }
    }

    /// False if it has logged before.
    fn log_once(&self, text: &str) -> bool {
        let is_first = !self.has_logged.swap(true, Ordering::Relaxed);
        if is_first {
            tracing::info!("data feeder {}: all {} rows {text}", self.feeder.name, self.feeder.table.rows());
        }
        is_first
    }
}

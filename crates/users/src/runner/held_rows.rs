//! The rows that one user has, and when it draws others.

use std::rc::Rc;
use std::time::{Duration, Instant};

use akrida_feeders::stock::Draw;
use akrida_scenario::data::Pick;
use akrida_scenario::data::row::Row;
use akrida_scenario::model::RowUse;

use super::Runner;
use crate::flow::Flow;
use crate::session::stop::Phase;
use crate::shared::context::SharedContext;
use crate::shared::ledger::End;

/// A shorter wait for a row is not reported. `SILENCE_MIN_S` in Python is the same.
const ROW_WAIT_MIN: Duration = Duration::from_secs(1);

/// A row of each feeder of a user's class, or of those that its code has asked for one. Dropping it gives them back, in
/// whatever way the user ends.
pub(crate) struct HeldRows {
    context: SharedContext,
    rows: Vec<Held>,
}

struct Held {
    /// Its place in `Scenario::feeders`.
    feeder: usize,
    row: Option<u64>,
}

impl HeldRows {
    /// No rows yet.
    pub(crate) fn none(context: &SharedContext, class: usize) -> Self {
        let feeders = &context.scenario.classes[class].feeders;
        let mut rows: Vec<Held> = feeders.iter().map(|feeder| Held { feeder: *feeder, row: None }).collect();
        // First those that have no row left, then those that may have none: a user that ends draws no others in vain.
        rows.sort_by_key(|held| {
            let source = context.feeders.get(held.feeder);
            (!source.has_run_out(), !matches!(source.feeder.pick, Pick::Unique(_)))
        });
        Self { rows, context: Rc::clone(context) }
    }

    /// The place of a feeder here, whether a row of it was drawn or not.
    fn place_of(&mut self, feeder: usize) -> usize {
        self.rows.iter().position(|held| held.feeder == feeder).unwrap_or_else(|| {
            self.rows.push(Held { feeder, row: None });
            self.rows.len() - 1
        })
    }

    /// Takes note that the user has another row now, and gives the one before it back.
    fn replace(&mut self, at: usize, row: Option<u64>) {
        let held = &mut self.rows[at];
        if let Some(before) = std::mem::replace(&mut held.row, row) {
            self.context.feeders.get(held.feeder).release(before);
        }
    }
}

impl Drop for HeldRows {
    fn drop(&mut self) {
        (0..self.rows.len()).for_each(|at| self.replace(at, None));
    }
}

/// A wait for a row delivers no load, however it ends. The ledger learns of it on drop.
struct RowWait<'r> {
    user: &'r Runner,
    feeder: usize,
    began: Instant,
}

impl Drop for RowWait<'_> {
    fn drop(&mut self) {
        let (context, length) = (&self.user.context, self.began.elapsed());
        // In an open model, other users serve the arrivals, or those count as lost.
        if length >= ROW_WAIT_MIN && context.dispatcher.is_none() {
            let place = format!("a wait for a row of `{}`", context.feeders.get(self.feeder).feeder.name);
            context.ledger.borrow_mut().add_open_silence(self.user.spec.class, length, &place);
        }
    }
}

impl Runner {
    /// Draws the rows that are due: the first of each feeder, and another where each task has its own. A user that finds
    /// none and has one keeps it while the others are in use.
    ///
    /// `StopUser` means that no row is left for this user, `Cut` that it was stopped while it waited for one, or
    /// that it need not start.
    pub(crate) async fn draw_rows(&mut self) -> Flow {
        // Code of the program asks for its rows itself, and its class names no feeders.
        for at in 0..self.context.scenario.classes[self.spec.class].feeders.len() {
            let flow = self.draw_row(at, Phase::Finishing).await;
            if flow != Flow::Continue {
                return flow;
            }
        }
        Flow::Continue
    }

    /// The next row of a feeder, for code of the program; of one that gives each user a row, always the same. Errors are
    /// those of `draw_rows`.
    pub(crate) async fn next_row_of(&mut self, feeder: usize) -> Result<Row, Flow> {
        let at = self.rows.place_of(feeder);
        match self.draw_row(at, self.pauses_until()).await {
            Flow::Continue => {}
            flow => return Err(flow),
        }
        let table = &self.context.feeders.get(feeder).feeder.table;
        self.rows.rows[at].row.and_then(|number| Row::find(table, number)).ok_or(Flow::StopUser)
    }

    /// Draws a row if one is due. Waits for it until stopping reaches this phase.
    async fn draw_row(&mut self, at: usize, until: Phase) -> Flow {
        let Held { feeder, row } = self.rows.rows[at];
        let has_one = row.is_some();
        let source = self.context.feeders.get(feeder);
        if has_one && !source.draws_each_iteration() {
            return Flow::Continue;
        }
        if self.would_waste_row() {
            return Flow::Cut;
        }
        match source.draw(self.session.random()) {
            Draw::InUse if has_one => Flow::Continue,
            Draw::Pending | Draw::InUse => Box::pin(self.wait_for_row(at, until)).await,
            drawn => self.take_row(at, drawn),
        }
    }

    /// Whether the user is about to draw the rows of its first task, and another one has served the arrival that it was
    /// started for. It would sit idle on rows that other users lack.
    fn would_waste_row(&self) -> bool {
        let is_starting = self.rows.rows.first().is_some_and(|held| held.row.is_none());
        let Some(dispatcher) = self.context.dispatcher.as_ref().filter(|_| is_starting) else { return false };
        let named = &self.context.scenario.classes[self.spec.class].feeders;
        let mut feeders = named.iter().map(|feeder| self.context.feeders.get(*feeder));
        feeders.any(|one| one.draws_each_iteration() && one.feeder.pick != Pick::Random)
            && !dispatcher.has_waiting_of(self.spec.class)
    }

    async fn wait_for_row(&mut self, at: usize, until: Phase) -> Flow {
        let Held { feeder, row } = self.rows.rows[at];
        let began = Instant::now();
        let drawn = self.await_draw(feeder, false, until).await;
        // An arrival's latency counts from when it was due, so it includes this wait for the leader.
        if self.context.dispatcher.is_some() && matches!(drawn, Some(Draw::Row(_))) {
            self.context.recorder.borrow_mut().record_schedule_lag(began.elapsed().as_micros() as u64);
        }
        match drawn {
            Some(Draw::InUse) if row.is_none() => {}
            drawn => return drawn.map_or(Flow::Cut, |drawn| self.take_row(at, drawn)),
        }
        // Users keep their rows until the last iteration has run, so one that waits for them must not hold any.
        let returned = self.return_iteration();
        let Some(drawn) = self.await_draw(feeder, true, until).await else { return Flow::Cut };
        let flow = self.take_row(at, drawn);
        match returned {
            Some(progress) if !self.resume_iteration(progress).await => Flow::Cut,
            _ => flow,
        }
    }

    /// `None` if the user is to end.
    async fn await_draw(&self, feeder: usize, waits_for_users: bool, until: Phase) -> Option<Draw> {
        let source = self.context.feeders.get(feeder);
        // The pause keeps the watch of a user's own code from counting the wait too.
        let _waiting = (RowWait { user: self, feeder, began: Instant::now() }, self.stop.begin_pause());
        tokio::select! {
            biased;
            () = self.is_to_end(until) => None,
            drawn = source.wait_for_row(waits_for_users, || !self.would_waste_row()) => drawn,
        }
    }

    fn take_row(&mut self, at: usize, drawn: Draw) -> Flow {
        let number = match drawn {
            Draw::Row(number) => number,
            Draw::Pending | Draw::InUse => return Flow::Continue,
            Draw::Exhausted => {
                let source = self.context.feeders.get(self.rows.rows[at].feeder);
                source.count_user_out_of_rows();
                let class = &self.context.scenario.classes[self.spec.class];
                let place = class.feeders.iter().position(|feeder| *feeder == self.rows.rows[at].feeder);
                let is_for_user = match place.map(|place| class.row_uses[place]) {
                    Some(RowUse::User) => true,
                    Some(RowUse::Tasks) => false,
                    // Code of the program names no feeders.
                    Some(RowUse::UserAndTasks) | None => !self.is_working,
                };
                if !self.ending && source.refuse(is_for_user) {
                    self.end = End::Gone;
                } else {
                    (self.is_working, self.has_succeeded) = (true, true);
                }
                return Flow::StopUser;
            }
        };
        self.rows.replace(at, Some(number));
        let feeder = &self.context.feeders.get(self.rows.rows[at].feeder).feeder;
        if let Some(row) = Row::find(&feeder.table, number) {
            self.session.set(&feeder.name, row.into_value());
        }
        Flow::Continue
    }
}

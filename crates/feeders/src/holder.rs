//! The rows of a user whose code runs in another process.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_scenario::data::row::Row;

use crate::RunFeeders;
use crate::stock::Draw;

/// The current row of each feeder that one user has asked. Dropping it gives them back.
#[derive(Debug)]
pub struct RowHolder {
    feeders: Arc<RunFeeders>,
    rows: BTreeMap<usize, u64>,
    random: fastrand::Rng,
    /// Whether it was counted as a user without a row. Its `on_stop` may ask again.
    has_run_out: bool,
}

/// Where in its code a user draws a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallSite {
    /// Before its first task, as for a login.
    UserStart,
    /// On entering a task set. Only the first such row is its own, because it may enter again.
    TaskSetStart,
    /// Anywhere else.
    Task,
}

/// Why a user gets no row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoRow {
    /// The run has no feeder of that name.
    UnknownFeeder,
    /// None is left, and the user is to end.
    Exhausted,
    /// The same, because the file has fewer rows than the run has users.
    TooManyUsers,
}

impl RowHolder {
    /// A user without rows.
    #[must_use]
    pub fn new(feeders: Arc<RunFeeders>) -> Self {
        Self { feeders, rows: BTreeMap::new(), random: fastrand::Rng::new(), has_run_out: false }
    }

    /// The next row of a feeder; with `per: user` always the same. While others have all rows of one that recycles, a user
    /// keeps its row, or waits if it has none.
    ///
    /// # Errors
    /// If there is no such feeder, or no row is left.
    pub async fn next(&mut self, name: &str, site: CallSite) -> Result<Row, NoRow> {
        let feeders = Arc::clone(&self.feeders);
        let at = feeders.feeders.iter().position(|one| *one.feeder.name == *name).ok_or(NoRow::UnknownFeeder)?;
        let (source, held) = (feeders.get(at), self.rows.get(&at).copied());
        let keeps_row = held.is_some() && !source.draws_each_iteration();
        let mut drawn = if keeps_row { Draw::InUse } else { source.draw(&mut self.random) };
        if drawn == Draw::Pending || (drawn == Draw::InUse && held.is_none()) {
            drawn = source.wait_for_row(held.is_none(), || true).await.unwrap_or(drawn);
        }
        match drawn {
            Draw::Row(number) => self.rows.insert(at, number).into_iter().for_each(|before| source.release(before)),
            Draw::Pending | Draw::InUse => {}
            Draw::Exhausted => {
                if !std::mem::replace(&mut self.has_run_out, true) {
                    source.count_user_out_of_rows();
                }
                let is_for_user = site == CallSite::UserStart || (site == CallSite::TaskSetStart && held.is_none());
                return Err(if source.refuse(is_for_user) { NoRow::TooManyUsers } else { NoRow::Exhausted });
            }
        }
        self.rows.get(&at).and_then(|number| Row::find(&source.feeder.table, *number)).ok_or(NoRow::Exhausted)
    }
}

impl Drop for RowHolder {
    fn drop(&mut self) {
        for (at, row) in &self.rows {
            self.feeders.get(*at).release(*row);
        }
    }
}

#[cfg(test)]
mod tests {
    use akrida_model::stats::measurements::Measurements;
    use akrida_scenario::data::{Feeder, OnExhausted, Per, Pick, csv};
    use futures_util::FutureExt;

    use super::*;

    /// Two rows, and three users.
    fn users(on_exhausted: OnExhausted, per: Per) -> (Arc<RunFeeders>, [RowHolder; 3]) {
        let table = Arc::new(csv::parse("f", "id\na\nb\n", csv::CsvOptions::default()).expect("a table"));
        let feeder = Feeder { name: "ids".into(), file: "f".into(), table, pick: Pick::Unique(on_exhausted), per };
        let feeders = Arc::new(RunFeeders::local(&[feeder], None));
        (Arc::clone(&feeders), [(); 3].map(|()| RowHolder::new(Arc::clone(&feeders))))
    }

    /// `None` if it has to wait.
    fn next(user: &mut RowHolder) -> Option<Result<String, NoRow>> {
        Some(user.next("ids", CallSite::Task).now_or_never()?.map(|row| row.value("id").expect("a column").to_string()))
    }

    #[test]
    fn a_user_without_a_row_is_counted_once_and_the_others_keep_theirs() {
        let (feeders, [mut a, mut b, mut c]) = users(OnExhausted::StopUser, Per::User);
        assert_eq!([next(&mut a), next(&mut b), next(&mut a)], ["a", "b", "a"].map(|id| Some(Ok(id.to_owned()))));
        assert_eq!([next(&mut c), next(&mut c)], [const { Some(Err(NoRow::TooManyUsers)) }; 2]);
        let counted = feeders.take_users_out_of_rows(&mut Measurements::default());
        assert_eq!(counted.0.into_values().collect::<Vec<_>>(), [1]);
        assert_eq!(a.next("other", CallSite::Task).now_or_never().and_then(Result::err), Some(NoRow::UnknownFeeder));
    }

    #[test]
    fn only_the_first_row_for_a_task_set_is_the_users_own() {
        let (_, [mut a, mut b, mut c]) = users(OnExhausted::StopUser, Per::Iteration);
        assert_eq!([next(&mut a), next(&mut b)], ["a", "b"].map(|id| Some(Ok(id.to_owned()))));
        let refuse = |user: &mut RowHolder, site| user.next("ids", site).now_or_never().and_then(Result::err);
        assert_eq!(refuse(&mut a, CallSite::TaskSetStart), Some(NoRow::Exhausted));
        assert_eq!(refuse(&mut b, CallSite::UserStart), Some(NoRow::TooManyUsers));
        assert_eq!(refuse(&mut c, CallSite::Task), Some(NoRow::Exhausted));
        assert_eq!(refuse(&mut c, CallSite::TaskSetStart), Some(NoRow::TooManyUsers));
    }

    #[test]
    fn a_recycled_row_is_free_only_when_its_user_has_ended() {
        let (_, [mut a, mut b, mut c]) = users(OnExhausted::Recycle, Per::Iteration);
        assert_eq!([next(&mut a), next(&mut b), next(&mut a)], ["a", "b", "a"].map(|id| Some(Ok(id.to_owned()))));
        assert_eq!(next(&mut c), None);
        drop(b);
        assert_eq!(next(&mut c), Some(Ok("b".to_owned())));
    }
}

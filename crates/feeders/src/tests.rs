#![allow(clippy::unwrap_used, reason = "tests")]

use std::cell::Cell;
use std::sync::Mutex;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use akrida_model::rows::request::RowRequest;
use akrida_scenario::data::{OnExhausted, Per, Pick, csv};
use fastrand::Rng;
use futures_util::FutureExt;

use super::*;
use crate::stock::Draw;

/// A worker whose leader answers when the test does.
#[derive(Debug, Default)]
struct Requests(Mutex<Vec<RowRequest>>);

impl WorkerLink for Requests {
    fn send(&self, request: RowRequest) {
        self.0.lock().unwrap().push(request);
    }

    fn stop_run(&self) {
        panic!("no feeder here stops its run");
    }
}

fn feeder(rows: u64, pick: Pick, per: Per, source: Source) -> (RunFeeder, Arc<Requests>) {
    let text: String = std::iter::once("id\n".to_owned()).chain((0..rows).map(|row| format!("{row}\n"))).collect();
    let table = Arc::new(csv::parse("rows.csv", &text, csv::CsvOptions::default()).unwrap());
    let feeder = Feeder { name: "rows".into(), file: "rows.csv".into(), table, pick, per };
    let (plan, requests) = (
        DrawPlan { leased_draws: Some(rows), repeat_after: Duration::ZERO, ..DrawPlan::alone(&feeder) },
        Arc::<Requests>::default(),
    );
    (RunFeeder::new(0, &feeder, source, plan, Some(Arc::clone(&requests) as _)), requests)
}

fn recycled(rows: u64) -> RunFeeder {
    feeder(rows, Pick::Unique(OnExhausted::Recycle), Per::Iteration, Source::Local).0
}

fn draw(feeder: &RunFeeder) -> Draw {
    feeder.draw(&mut Rng::with_seed(0))
}

#[test]
fn recycled_rows_are_those_that_nobody_has() {
    let rows = recycled(3);
    assert_eq!([&rows; 4].map(draw), [Draw::Row(0), Draw::Row(1), Draw::Row(2), Draw::InUse]);
    rows.release(1);
    assert_eq!([&rows; 2].map(draw), [Draw::Row(1), Draw::InUse]);
    (0..3).for_each(|row| rows.release(row));
    assert_eq!([&rows; 3].map(draw), [0, 1, 2].map(Draw::Row));
}

#[test]
fn a_released_row_goes_to_the_first_waiting_user_that_still_needs_it() {
    let (rows, is_needed) = (recycled(1), Cell::new(true));
    assert_eq!(draw(&rows), Draw::Row(0));
    let mut users = [
        rows.wait_for_row(true, || true).boxed_local(),
        rows.wait_for_row(true, || is_needed.get()).boxed_local(),
        rows.wait_for_row(true, || true).boxed_local(),
    ];
    assert!(users.iter_mut().all(|user| user.now_or_never().is_none()));
    assert_eq!(rows.wait_for_row(false, || true).now_or_never(), Some(Some(Draw::InUse)), "it keeps its row");
    let [stopped, superfluous, last] = users;
    is_needed.set(false);
    rows.release(0);
    drop(stopped);
    assert_eq!([superfluous.now_or_never(), last.now_or_never()], [Some(None), Some(Some(Draw::Row(0)))]);
}

#[test]
fn threads_never_have_a_row_at_once() {
    let (rows, users) = (recycled(7), <[AtomicU64; 7]>::default());
    let use_rows = || {
        for _ in 0..5_000 {
            let Draw::Row(row) = draw(&rows) else { panic!("there are more rows than threads") };
            assert_eq!(users[row as usize].fetch_add(1, Ordering::SeqCst), 0, "row {row}");
            users[row as usize].fetch_sub(1, Ordering::SeqCst);
            rows.release(row);
        }
    };
    std::thread::scope(|scope| (0..4).for_each(|_| drop(scope.spawn(use_rows))));
}

#[test]
fn as_many_rows_of_users_are_requested_as_users_wait() {
    let (rows, requests) = feeder(9, Pick::Unique(OnExhausted::StopUser), Per::User, Source::Leases);
    let answer = |ranges: &[RowRange]| rows.stock.as_ref().unwrap().update(|stock, _| stock.receive_lease(ranges, 0));
    let mut users: Vec<_> = (0..5).map(|_| Box::pin(rows.wait_for_row(true, || true))).collect();
    assert!(users.iter_mut().all(|user| user.now_or_never().is_none()));
    users.pop();
    answer(&[RowRange { low: 4, high: 5 }]);
    answer(&[]);
    let drawn: Vec<_> = users.into_iter().filter_map(|user| user.now_or_never()?).collect();
    assert_eq!(drawn, [Draw::Row(4), Draw::Exhausted, Draw::Exhausted, Draw::Exhausted]);
    assert_eq!(*requests.0.lock().unwrap(), [1, 3].map(|want| RowRequest::Lease { feeder: 0, used: vec![], want }));
}

#[tokio::test]
async fn round_robin_goes_on_without_a_leader() {
    let (rows, requests) = feeder(2, Pick::RoundRobin, Per::Iteration, Source::Exchanges { position: 0 });
    assert_eq!(draw(&rows), Draw::Pending);
    assert_eq!(rows.wait_for_row(true, || true).await, Some(Draw::Row(0)));
    assert_eq!([&rows; 3].map(draw), [1, 0, 1].map(Draw::Row));
    assert_eq!(requests.0.lock().unwrap().len(), 1);
}

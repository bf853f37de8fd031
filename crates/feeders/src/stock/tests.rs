//! The stocks of three workers against the replicated state.

#![allow(clippy::unwrap_used, reason = "tests")]

use akrida_model::ids::{Incarnation, LogIndex, RunId, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::rows::request::RowRequest;
use akrida_state::command::{Command, RunSpec, UniqueFeeder};
use akrida_state::worker::{LossReason, WorkerProfile};
use akrida_state::{ClusterState, Effect, Entry};
use fastrand::Rng;

use super::*;

const RUN: RunId = RunId(1);
const INCARNATION: Incarnation = Incarnation(1);

struct Cluster {
    state: ClusterState,
    entries: u64,
    stocks: [RowStock; 3],
    now_us: u64,
}

fn name(worker: usize) -> WorkerId {
    WorkerId(format!("w{worker}").into())
}

impl Cluster {
    fn new(rows: u64, kind: StockKind, per: Per) -> Self {
        let spec =
            |position| StockSpec { feeder: 0, pool_size: rows, kind, per, source: Source::Exchanges { position } };
        let stocks = [0, 1, 2].map(spec).map(RowStock::new);
        let mut cluster = Self { state: ClusterState::default(), entries: 0, stocks, now_us: 0 };
        cluster.apply(Command::RaiseVersion(6));
        for worker in (0..3).map(name) {
            cluster.apply(Command::RegisterWorker {
                worker,
                incarnation: INCARNATION,
                profile: WorkerProfile::default(),
            });
        }
        let mut spec = RunSpec::of_one_class("test", "A", Plan::new(3, SpawnRate::AT_ONCE, None));
        let unique = UniqueFeeder { rows, recycles: kind == StockKind::Recycled, ends_with_last_row: false };
        spec.distribution.unique_rows = vec![(kind != StockKind::DrawNumbers).then_some(unique)];
        cluster.apply(Command::StartRun { run: RUN, spec: Box::new(spec) });
        cluster.apply(Command::LaunchRun { run: RUN });
        cluster
    }

    fn apply(&mut self, command: Command) -> Vec<Effect> {
        self.entries += 1;
        let applied = self.state.apply(&Entry { index: LogIndex(self.entries), time_ms: 0, request: None, command });
        applied.reply.unwrap();
        applied.effects
    }

    /// Commits a request twice, as a retry may.
    fn commit(&mut self, event: RowRequest) -> RowReply {
        let RowRequest::Exchange(request) = event else { panic!("{event:?}") };
        let command =
            Command::ExchangeRows { run: RUN, worker: name(request.id.position), incarnation: INCARNATION, request };
        let effects = self.apply(command.clone());
        assert_eq!(self.apply(command), effects);
        let [Effect::RowReply(_, reply)] = &effects[..] else { panic!("{effects:?}") };
        reply.clone()
    }

    /// A worker gets its prompts, and the answer to its request if it has one.
    fn exchange(&mut self, worker: usize) {
        for prompt in self.state.run().unwrap().row_prompts() {
            self.stocks[worker].receive(prompt, self.now_us);
        }
        if let Some(request) = self.stocks[worker].request(self.now_us) {
            let reply = self.commit(request);
            self.stocks[worker].receive(reply.clone(), self.now_us);
            self.stocks[worker].receive(reply, self.now_us);
        }
    }

    /// A user without a row draws, and waits for a few rounds of messages if it must.
    fn draw(&mut self, worker: usize) -> Draw {
        self.now_us += 10_000;
        let mut drawn = self.stocks[worker].draw();
        for _ in 0..8 {
            if matches!(drawn, Draw::Pending | Draw::InUse) {
                self.stocks[worker].waiting = 1;
                (0..3).for_each(|worker| self.exchange(worker));
                drawn = self.stocks[worker].draw();
            }
        }
        self.stocks[worker].waiting = 0;
        drawn
    }

    fn take(&mut self, worker: usize) -> Option<u64> {
        let Draw::Row(row) = self.draw(worker) else { return None };
        Some(row)
    }

    fn take_all(&mut self, worker: usize) -> usize {
        std::iter::from_fn(|| self.take(worker)).count()
    }
}

#[test]
fn a_user_gets_a_row_exactly_when_it_would_on_one_machine() {
    for seed in 0..120 {
        let mut random = Rng::with_seed(seed);
        let kind = [StockKind::Unique, StockKind::Recycled, StockKind::DrawNumbers][seed as usize % 3];
        let rows = random.choice([1, 2, 5, 30, 250]).unwrap();
        let mut cluster = Cluster::new(rows as u64, kind, [Per::Iteration, Per::User][seed as usize % 2]);
        let (mut drawn, mut in_use) = (Vec::new(), Vec::new());
        for _ in 0..3 * rows + 20 {
            let worker = random.choice([0, 0, 0, 0, 0, 1, 1, 2]).unwrap();
            match cluster.draw(worker) {
                Draw::Row(row) => {
                    let may_repeat = kind == StockKind::Recycled && drawn.len() >= rows;
                    assert!(may_repeat || !drawn.contains(&row), "seed {seed}: {row} repeats");
                    assert!(in_use.iter().all(|(_, other)| *other != row), "seed {seed}: {row} is in use");
                    drawn.push(row);
                    in_use.push((worker, row));
                }
                Draw::InUse => assert_eq!(in_use.len(), rows, "seed {seed}"),
                Draw::Exhausted => assert_eq!(drawn.len(), rows, "seed {seed}"),
                Draw::Pending => panic!("seed {seed}: no answer"),
            }
            if kind != StockKind::DrawNumbers && !in_use.is_empty() && random.u8(..4) > 0 {
                let (worker, row) = in_use.swap_remove(random.usize(..in_use.len()));
                cluster.stocks[worker].release(row);
            }
            cluster.exchange(random.usize(..3));
        }
    }
}

#[test]
fn steady_draws_never_wait_and_a_stock_outlasts_an_election() {
    for (rows, kind) in [(100_000, StockKind::Unique), (5_000, StockKind::Recycled), (9, StockKind::Recycled)] {
        let mut cluster = Cluster::new(rows, kind, Per::Iteration);
        for worker in (0..3).cycle().take(6_000) {
            let row = cluster.take(worker).unwrap();
            cluster.stocks[worker].release(row);
            cluster.exchange(worker);
        }
        let entries = cluster.entries;
        // A minute, of which the last 5 s have no leader.
        for (draw, worker) in (0..3).cycle().take(6_000).enumerate() {
            cluster.now_us += 10_000;
            let Draw::Row(row) = cluster.stocks[worker].draw() else { panic!("{rows} rows: draw {draw} waits") };
            cluster.stocks[worker].release(row);
            if draw < 5_500 {
                cluster.exchange(worker);
            }
        }
        assert!(cluster.entries - entries < 100, "{rows} rows: {} entries", cluster.entries - entries);
    }
}

#[test]
fn a_worker_that_closes_with_a_request_in_flight_loses_no_row() {
    for (is_recalled, is_applied) in [(false, false), (false, true), (true, false), (true, true)] {
        let mut cluster = Cluster::new(30, StockKind::Unique, Per::Iteration);
        (0..6).for_each(|_| assert!(cluster.take(0).is_some()));
        cluster.stocks[0].prompt = is_recalled.then_some(RowAction::Recall);
        let in_flight = cluster.stocks[0].request(0).unwrap();
        if is_applied {
            cluster.commit(in_flight);
        }
        let closing = cluster.stocks[0].close().unwrap();
        cluster.commit(closing);
        assert_eq!((cluster.take_all(1), cluster.stocks[0].close()), (24, None));
    }
}

#[test]
fn the_rows_of_a_lost_worker_are_drawn_again_only_if_they_recycle() {
    for (kind, left, then) in [(StockKind::Unique, 20, Draw::Exhausted), (StockKind::Recycled, 30, Draw::InUse)] {
        let mut cluster = Cluster::new(30, kind, Per::Iteration);
        cluster.take(0);
        cluster.apply(Command::LoseWorker { worker: name(0), incarnation: INCARNATION, reason: LossReason::Died });
        assert_eq!((cluster.take_all(1), cluster.draw(1)), (left, then));
    }
}

#[test]
fn without_an_answer_only_rows_that_may_repeat_do() {
    use StockKind::{DrawNumbers, Recycled, Unique};
    for (kind, then) in [(Unique, Draw::Pending), (Recycled, Draw::Row(0)), (DrawNumbers, Draw::Exhausted)] {
        let mut cluster = Cluster::new(3, kind, Per::Iteration);
        assert_eq!(cluster.take(0), Some(0));
        let stock = &mut cluster.stocks[0];
        stock.release(0);
        assert_eq!(stock.draw(), Draw::Pending);
        stock.time_out();
        assert_eq!(stock.draw(), then);
    }
}

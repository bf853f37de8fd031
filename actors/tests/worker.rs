//! A worker that follows masters: what it says to whom, and what its users do meanwhile.

use std::cell::{Cell, RefCell};
use std::future::{pending, ready};
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use actix::{Actor, Addr, Context, Handler};
use akrida_actors::engine::user_pool::{Acknowledgement, ExternalRunner, UserPool};
use akrida_actors::engine::{EngineOptions, EngineServices, RowOrigin, RunLinks};
use akrida_actors::observer::ObserverOptions;
use akrida_actors::worker::{AwaitEnd, Retire, WorkerActor, WorkerEnd};
use akrida_cluster::worker::Sealed;
use akrida_http::HttpOptions;
use akrida_model::assignment::Assignment;
use akrida_model::ids::{Incarnation, RunId, Seq, UserIndex, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::plan::slots::SlotSet;
use akrida_model::rows::ranges::RowRange;
use akrida_model::stats::delta::Delta;
use akrida_model::stats::measurements::{Measurements, NO_MEMORY_FOR_USERS};
use akrida_model::stats::metrics::builtin::HTTP_EXCHANGES;
use akrida_scenario::model::Scenario;
use akrida_transport::{Downlink, LinkEvent, LinkId, LinkMessage, SendToMaster};
use akrida_users::clock::PlanClock;
use akrida_users::session::functions;
use akrida_users::shared::user_spec::{StopMode, UserSpec};
use akrida_wire::{FromWorker, Greeting, ToWorker};
use futures_util::future::LocalBoxFuture;

use crate::support::{Reply, Served, in_time, response, scenario_with_data, until};

const RUN: RunId = RunId(1);
const SCENARIO: &str = "host: HOST\nusers: { User: { tasks: { only: [ GET /, { wait: 5ms } ] } } }\n";

/// A master, with the link to it.
#[derive(Clone)]
struct Master {
    link: LinkId,
    said: Rc<RefCell<Vec<FromWorker>>>,
    /// Whether it answers heartbeats.
    answers: Rc<Cell<bool>>,
    worker: Addr<WorkerActor>,
}

impl Actor for Master {
    type Context = Context<Self>;
}

impl Handler<SendToMaster> for Master {
    type Result = ();

    fn handle(&mut self, SendToMaster(message): SendToMaster, _: &mut Self::Context) {
        if let (FromWorker::Heartbeat { sent_us, .. }, true) = (&message, self.answers.get()) {
            self.worker.do_send(
                self.heard(LinkEvent::Says(Downlink::Message(ToWorker::HeartbeatHeard {
                    sent_us: *sent_us,
                    plan: None,
                }))),
            );
        }
        self.said.borrow_mut().push(message);
    }
}

impl Master {
    /// A master whose link is up.
    async fn linked(link: u16, worker: &Addr<WorkerActor>) -> Self {
        let master =
            Self { link: LinkId(link), said: Rc::default(), answers: Rc::new(Cell::new(true)), worker: worker.clone() };
        let uplink = master.clone().start().recipient();
        master.tell(LinkEvent::Up { master: "m".into(), uplink }).await;
        master
    }

    /// One that leads and knows the worker.
    async fn leading(link: u16, worker: &Addr<WorkerActor>, lease_ms: Option<u64>) -> Self {
        let master = Self::linked(link, worker).await;
        master.tell(LinkEvent::Says(Downlink::Leads { term: 1 })).await;
        master.hears(|said| matches!(said, FromWorker::Hello(_))).await;
        master.say(welcome(0, lease_ms)).await;
        master
    }

    fn heard(&self, event: LinkEvent) -> LinkMessage {
        LinkMessage { link: self.link, event }
    }

    async fn tell(&self, event: LinkEvent) {
        self.worker.send(self.heard(event)).await.unwrap();
    }

    /// Says something; a welcome is for the last greeting.
    async fn say(&self, mut message: ToWorker) {
        if let ToWorker::Welcome { greeted_us, .. } = &mut message {
            let said = self.said.borrow();
            let greeting = said.iter().rev().find_map(|said| match said {
                FromWorker::Hello(Greeting { greeted_us, .. }) => Some(*greeted_us),
                _ => None,
            });
            *greeted_us = greeting.expect("a greeting");
        }
        self.tell(LinkEvent::Says(Downlink::Message(message))).await;
    }

    /// Waits until the worker says something like this.
    async fn hears(&self, is_it: impl Fn(&FromWorker) -> bool) {
        until(|| self.said.borrow().iter().any(&is_it)).await;
    }

    /// Gives the worker a run and starts it.
    async fn runs(&self, users: u64) {
        self.say(ToWorker::Begin(Box::new(assignment(users)))).await;
        self.hears(|said| *said == FromWorker::Ready { run: RUN }).await;
        self.say(ToWorker::Launch { run: RUN, plan_us: 0 }).await;
    }

    fn deltas(&self) -> Vec<Delta> {
        let said = self.said.borrow();
        let deltas = said.iter().filter_map(|said| match said {
            FromWorker::Delta(delta) => Some((**delta).clone()),
            _ => None,
        });
        deltas.collect()
    }
}

fn welcome(last_seq: u64, lease_ms: Option<u64>) -> ToWorker {
    ToWorker::Welcome { last_seq: Seq(last_seq), lease_ms, heartbeat_ms: 20, greeted_us: 0 }
}

fn assignment(users: u64) -> Assignment {
    Assignment {
        run: RUN,
        plan: Plan::new(users, SpawnRate::per_second(1_000.0).unwrap(), None),
        ..crate::support::assignment()
    }
}

pub(super) fn options(host: &str) -> EngineOptions {
    let scenario = scenario_with_data(&SCENARIO.replace("HOST", host), functions::register, "");
    EngineOptions {
        old_side: None,
        scenario: Some(scenario),
        observer: ObserverOptions::default(),
        natives: Arc::default(),
        http: HttpOptions::default(),
        external_runner: None,
        arbiters: 2,
        compile: None,
        row_origin: RowOrigin::Own,
        capture: Default::default(),
    }
}

fn worker(host: &str, masters: usize) -> Addr<WorkerActor> {
    WorkerActor::new(WorkerId("w".into()), Incarnation(1), options(host)).with_masters(masters).start()
}

/// Users that run in other processes, which use as much memory as a test says, and end when it lets them.
#[derive(Clone, Debug, Default)]
struct Elsewhere {
    started: Arc<AtomicU64>,
    memory_bytes: Arc<AtomicU64>,
    stay: Arc<AtomicBool>,
}

impl Elsewhere {
    fn started(&self) -> u64 {
        self.started.load(Ordering::Relaxed)
    }
}

impl ExternalRunner for Elsewhere {
    fn prepare(
        &self,
        _: &Scenario,
        _: &Assignment,
        _: &RunLinks,
        _: EngineServices,
    ) -> LocalBoxFuture<'static, Result<Box<dyn UserPool>, Arc<str>>> {
        let users: Box<dyn UserPool> = Box::new(self.clone());
        Box::pin(ready(Ok(users)))
    }
}

impl UserPool for Elsewhere {
    fn launch(&mut self, _: PlanClock, _: SlotSet, _: u64) -> Acknowledgement {
        Box::pin(ready(()))
    }

    fn start(&self, specs: Vec<UserSpec>) -> Acknowledgement {
        self.started.fetch_add(specs.len() as u64, Ordering::Relaxed);
        Box::pin(ready(()))
    }

    fn stop(&self, _: Vec<UserIndex>, _: StopMode) -> Acknowledgement {
        Box::pin(ready(()))
    }

    fn move_slots(&mut self, _: SlotSet, _: u64, _: StopMode) -> Acknowledgement {
        Box::pin(ready(()))
    }

    fn suspend(&self, _: StopMode) -> Acknowledgement {
        Box::pin(ready(()))
    }

    fn resume(&self, _: u64) -> Acknowledgement {
        Box::pin(ready(()))
    }

    fn stop_all(&self, _: StopMode) -> Acknowledgement {
        let stay = Arc::clone(&self.stay);
        Box::pin(async move { until(|| !stay.load(Ordering::Relaxed)).await })
    }

    fn give_rows(&self, _: u32, _: &[RowRange]) {}

    fn memory_bytes(&self) -> u64 {
        self.memory_bytes.load(Ordering::Relaxed)
    }

    fn drain(&self, _segment: u32) -> LocalBoxFuture<'static, Sealed> {
        let measurements = Measurements::default();
        Box::pin(ready(Sealed { users: vec![self.started()], measurements, ..Sealed::default() }))
    }
}

/// What has become of the preparation of each run.
type Course = Arc<Mutex<Vec<(RunId, &'static str)>>>;

/// Never gets ready for the first run.
#[derive(Clone, Debug, Default)]
struct Stuck(Course);

impl Stuck {
    fn course(&self) -> Vec<(RunId, &'static str)> {
        self.0.lock().unwrap().clone()
    }
}

impl ExternalRunner for Stuck {
    fn prepare(
        &self,
        _: &Scenario,
        assignment: &Assignment,
        _: &RunLinks,
        _: EngineServices,
    ) -> LocalBoxFuture<'static, Result<Box<dyn UserPool>, Arc<str>>> {
        let (course, run) = (Arc::clone(&self.0), assignment.run);
        Box::pin(async move {
            course.lock().unwrap().push((run, "begins"));
            let _preparing = Preparing(course, run);
            if run == RUN {
                pending::<()>().await;
            }
            Ok(Box::new(Elsewhere::default()) as Box<dyn UserPool>)
        })
    }
}

/// A run that is being prepared.
struct Preparing(Course, RunId);

impl Drop for Preparing {
    fn drop(&mut self) {
        self.0.lock().unwrap().push((self.1, "is over"));
    }
}

async fn answering() -> Served {
    Served::with(|_, _| -> Reply { response("200 OK", "", "") }).await
}

/// A server that has got the first requests of a worker with so many users, and the worker's only master, which leads.
async fn under_load(users: u64, lease_ms: Option<u64>) -> (Served, Addr<WorkerActor>, Master) {
    let server = answering().await;
    let worker = worker(&server.url(), 1);
    let master = Master::leading(0, &worker, lease_ms).await;
    master.runs(users).await;
    server.has_read(20).await;
    (server, worker, master)
}

#[actix_rt::test]
async fn a_new_leader_is_greeted_and_gets_what_is_not_safe_while_load_goes_on() {
    let server = answering().await;
    let worker = worker(&server.url(), 2);
    let first = Master::leading(0, &worker, None).await;
    let second = Master::linked(1, &worker).await;
    first.runs(3).await;
    first.hears(|said| matches!(said, FromWorker::Delta(delta) if delta.seq == Seq(2))).await;
    first.say(ToWorker::Acknowledge { run: RUN, seq: Seq(1) }).await;
    first.tell(LinkEvent::Down).await;
    let before = server.lines().len();
    server.has_read(before + 10).await;
    second.tell(LinkEvent::Says(Downlink::Leads { term: 2 })).await;
    let runs = |said: &FromWorker| matches!(said, FromWorker::Hello(Greeting { running: Some(running), .. }) if running.run == RUN);
    second.hears(runs).await;
    assert_eq!(second.said.borrow().len(), 1, "nothing else before the answer");
    second.say(welcome(1, None)).await;
    second.hears(|said| matches!(said, FromWorker::Delta(_))).await;
    assert_eq!(second.deltas()[0], first.deltas()[1], "the same as the old leader was told");
    second.hears(|said| matches!(said, FromWorker::Heartbeat { vitals, .. } if vitals.users == 3)).await;
    second.hears(|said| matches!(said, FromWorker::Heartbeat { vitals, .. } if vitals.memory_bytes > 0)).await;
}

#[actix_rt::test]
async fn users_stop_when_no_leader_answers_and_start_again_when_one_does() {
    let (server, _worker, master) = under_load(3, Some(400)).await;
    master.answers.set(false);
    let nobody = |said: &FromWorker| matches!(said, FromWorker::Delta(delta) if delta.interval.users == [0]);
    master.hears(nobody).await;
    let before = server.lines().len();
    master.said.borrow_mut().clear();
    master.hears(|said| matches!(said, FromWorker::Heartbeat { .. })).await;
    assert_eq!(server.lines().len(), before, "no request without a lease");
    master.answers.set(true);
    server.has_read(before + 20).await;
}

#[actix_rt::test]
async fn slots_are_released_when_their_users_are_gone() {
    let (_server, _worker, master) = under_load(8, None).await;
    let slots = SlotSet::from_fn(|slot| slot.is_multiple_of(4));
    master.say(ToWorker::Slots { run: RUN, epoch: 2, slots }).await;
    master.hears(|said| *said == FromWorker::Released { run: RUN, epoch: 2 }).await;
    master.hears(|said| matches!(said, FromWorker::Delta(delta) if delta.interval.users == [2])).await;
}

#[actix_rt::test]
async fn a_worker_that_is_asked_to_leaves_when_its_last_delta_is_safe() {
    let (server, worker, master) = under_load(3, None).await;
    let ended = worker.send(AwaitEnd);
    worker.send(Retire).await.unwrap();
    until(|| master.deltas().last().is_some_and(|delta| delta.interval.users == [0])).await;
    let last = master.deltas().pop().unwrap();
    assert!(!master.said.borrow().contains(&FromWorker::Goodbye) && !last.last);
    let counted: u64 = master.deltas().iter().map(|delta| delta.interval.measurements.count(&HTTP_EXCHANGES)).sum();
    assert_eq!(counted, server.lines().len() as u64);
    master.say(ToWorker::Acknowledge { run: RUN, seq: last.seq }).await;
    master.hears(|said| *said == FromWorker::Goodbye).await;
    assert_eq!(in_time(ended).await.unwrap(), WorkerEnd::Retired { lost_deltas: 0 });
}

#[actix_rt::test]
async fn a_worker_that_is_refused_ends_with_the_reason_and_without_users() {
    let (server, worker, master) = under_load(3, None).await;
    let ended = worker.send(AwaitEnd);
    master.say(ToWorker::Refused { reason: "quarantine".into() }).await;
    assert_eq!(in_time(ended).await.unwrap(), WorkerEnd::Rejected { reason: "quarantine".into() });
    let before = server.lines().len();
    for _ in 0..100 {
        tokio::task::yield_now().await;
    }
    assert_eq!(server.lines().len(), before);
}

#[actix_rt::test]
async fn one_run_follows_another() {
    let (server, _worker, master) = under_load(3, None).await;
    let next = Assignment { run: RunId(2), ..assignment(1) };
    master.say(ToWorker::Begin(Box::new(next))).await;
    master.hears(|said| *said == FromWorker::Ready { run: RunId(2) }).await;
    let before = server.lines().len();
    for _ in 0..100 {
        tokio::task::yield_now().await;
    }
    assert_eq!(server.lines().len(), before, "the users of the first are gone by then");
    master.say(ToWorker::Launch { run: RunId(2), plan_us: 0 }).await;
    server.has_read(before + 5).await;
}

#[actix_rt::test]
async fn a_run_waits_for_the_users_of_one_that_was_given_up_although_another_came_between() {
    let external_runner = Elsewhere::default();
    let options =
        EngineOptions { external_runner: Some(Arc::new(external_runner.clone())), ..options("http://127.0.0.1:9") };
    let worker = WorkerActor::new(WorkerId("w".into()), Incarnation(1), options);
    let master = Master::leading(0, &worker.with_masters(1).start(), None).await;
    master.runs(1).await;
    until(|| external_runner.started() > 0).await;
    external_runner.stay.store(true, Ordering::Relaxed);
    master.said.borrow_mut().clear();
    for run in [RunId(2), RunId(3)] {
        master.say(ToWorker::Begin(Box::new(Assignment { run, ..assignment(1) }))).await;
    }
    let beats = || master.said.borrow().iter().filter(|said| matches!(said, FromWorker::Heartbeat { .. })).count();
    until(|| beats() >= 10).await;
    let is_ready = |said: &FromWorker| *said == FromWorker::Ready { run: RunId(3) };
    assert!(!master.said.borrow().iter().any(is_ready), "the users of the first are still there");
    external_runner.stay.store(false, Ordering::Relaxed);
    master.hears(is_ready).await;
}

#[actix_rt::test]
async fn a_run_that_is_given_up_before_it_is_ready_is_over_when_the_next_one_is_prepared() {
    let external_runner = Stuck::default();
    let options =
        EngineOptions { external_runner: Some(Arc::new(external_runner.clone())), ..options("http://127.0.0.1:9") };
    let worker = WorkerActor::new(WorkerId("w".into()), Incarnation(1), options);
    let master = Master::leading(0, &worker.with_masters(1).start(), None).await;
    master.say(ToWorker::Begin(Box::new(assignment(1)))).await;
    until(|| !external_runner.course().is_empty()).await;
    let next = RunId(2);
    master.say(ToWorker::Begin(Box::new(Assignment { run: next, ..assignment(1) }))).await;
    master.hears(|said| *said == FromWorker::Ready { run: next }).await;
    assert_eq!(external_runner.course(), [(RUN, "begins"), (RUN, "is over"), (next, "begins"), (next, "is over")]);
}

#[actix_rt::test]
async fn no_more_users_start_while_those_in_other_processes_use_up_the_memory() {
    const LIMIT_BYTES: u64 = 1 << 40;
    let external_runner = Elsewhere::default();
    let options =
        EngineOptions { external_runner: Some(Arc::new(external_runner.clone())), ..options("http://127.0.0.1:9") };
    let worker = WorkerActor::new(WorkerId("w".into()), Incarnation(1), options).with_memory_limit(Some(LIMIT_BYTES));
    let master = Master::leading(0, &worker.with_masters(1).start(), None).await;
    // More than can start before the test is over.
    master.runs(1_000_000).await;
    until(|| external_runner.started() > 0).await;
    external_runner.memory_bytes.store(LIMIT_BYTES, Ordering::Relaxed);
    let is_short = |delta: &Delta| delta.interval.measurements.generator_errors.contains_key(NO_MEMORY_FOR_USERS);
    master.hears(|said| matches!(said, FromWorker::Delta(delta) if is_short(delta))).await;
    let (started, deltas) = (external_runner.started(), master.deltas().len());
    until(|| master.deltas().len() > deltas).await;
    assert_eq!(external_runner.started(), started, "those that run go on, and no more start");
    external_runner.memory_bytes.store(0, Ordering::Relaxed);
    until(|| external_runner.started() > started).await;
}

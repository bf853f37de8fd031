//! Executes the core's orders about users.

use akrida_cluster::worker::{Output, RunEvent, Sealed};
use akrida_model::assignment::Assignment;
use akrida_model::ids::RunId;
use akrida_model::rows::iterations::IterationPool;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::builtin::HTTP_EXCHANGES;

use super::engine::Load;
use super::iterations::Iterations;
use super::open_model::OpenModel;
use super::rows::Rows;
use crate::bugs::Bug;
use crate::clock::MS;
use crate::event::WorkerEvent;
use crate::invariants::ledger::{DeltaId, Open, SealedBy};
use crate::world::World;

/// How long users may go on that are to stop at once: for requests in flight.
const GRACE_US: u64 = 1_000 * MS;
/// One of so many requests begins a task, for which a user needs a row.
const REQUESTS_PER_TASK: u64 = 8;
/// The largest number of a request. So many are sent in a run that their sum still fits.
pub(super) const NUMBER_MAX: u64 = 1 << 40;

impl World {
    pub(super) fn execute_on_users(&mut self, at: usize, output: Output) {
        match output {
            Output::Prepare(assignment) => self.prepare(at, &assignment),
            Output::Launch { anchor_us, slots, epoch } => {
                if let Some(load) = self.load_at(at) {
                    (load.anchor_us, load.slots) = (Some(anchor_us), slots.len());
                }
                self.launch_arrivals(at, anchor_us, &slots, epoch);
            }
            Output::Hook(action) => self.execute_hook(at, action),
            Output::Resume => self.resume_arrivals(at),
            Output::ChangeArrivals { arrivals, at_us } => self.change_arrivals(at, &arrivals, at_us),
            Output::OfLoad { load, order } => self.order_load(at, load, order),
            Output::GiveRows { feeder, rows } => {
                if let Some(pool) = IterationPool::of_feeder(feeder) {
                    let count = rows.iter().map(|range| range.count()).sum();
                    self.load_at(at).into_iter().for_each(|load| load.iterations.receive(pool.load, count));
                } else {
                    self.receive_rows(at, |stock, now_us| stock.receive_lease(&rows, now_us));
                }
            }
            Output::RowReply(reply) => self.receive_rows(at, |stock, now_us| stock.receive(reply, now_us)),
            Output::Start(starts) => starts.iter().for_each(|start| self.start_user(at, start.index)),
            Output::Stop(users) => {
                let told: std::collections::BTreeSet<u64> = users.into_iter().collect();
                self.stop_users(at, None, |user| told.contains(&user));
            }
            Output::MoveSlots { epoch, slots } => {
                self.oracle.counts.moves += 1;
                self.load_at(at).into_iter().for_each(|load| load.slots = slots.len());
                self.move_arrivals(at, &slots);
                if let Some(moving) =
                    self.load_at(at).map(|load| load.slot_users.clone()).filter(|users| !users.is_empty())
                {
                    self.stop_users(at, None, |user| moving.contains(&user) && !slots.owns_user(user));
                }
                self.await_at(at, |load| load.await_others_gone(epoch, slots));
                if self.bug == Some(Bug::EarlyRelease)
                    && let Some(run) = self.load_at(at).map(|load| load.run)
                {
                    self.plan_at_worker(at, 1, WorkerEvent::OfRun(run, RunEvent::SlotsLeft { epoch }));
                }
            }
            Output::Drain { within_us } => {
                self.oracle.counts.drains += 1;
                self.suspend_arrivals(at);
                self.stop_users(at, Some(within_us), |_| true);
                self.await_at(at, |load| load.await_all_gone(RunEvent::Drained));
            }
            Output::EndLoad { within_us } => {
                self.end_arrivals(at);
                let own_us = self.load_at(at).map(|load| load.stop_us + GRACE_US);
                let within_us = within_us.zip(own_us).map(|(within_us, own_us)| within_us.min(own_us));
                self.stop_users(at, within_us, |_| true);
                self.await_at(at, |load| load.await_all_gone(RunEvent::UsersStopped));
            }
            Output::Seal => {
                let wait_us = self.random.u64(50..20 * MS);
                if let Some(preparation) = self.load_at(at).map(|load| load.preparation) {
                    self.plan_at_worker(at, wait_us, WorkerEvent::Collect(preparation));
                }
            }
            Output::Finished(run) => self.finish_load(at, run),
            Output::Abandon { run, .. } => self.abandon_load(at, run),
            Output::Send(_)
            | Output::Heartbeat { .. }
            | Output::Retired { .. }
            | Output::Rejected { .. }
            | Output::Die
            | Output::PutOff { .. } => {}
        }
    }

    pub(super) fn load_at(&mut self, at: usize) -> Option<&mut Load> {
        self.workers[at].process.as_mut().and_then(|process| process.load())
    }

    /// Shows the oracle the load since the worker's last event. Called before anything changes it.
    pub(super) fn record_load(&mut self, at: usize) {
        let Some(process) = &mut self.workers[at].process else { return };
        let mono_us = process.mono.at(self.schedule.now_us());
        let Some(load) = process.load() else { return };
        let since_us = std::mem::replace(&mut load.recorded_us, mono_us);
        if let Some(anchor_us) = load.anchor_us.filter(|_| since_us < mono_us) {
            let plan_us = |mono_us: u64| mono_us.saturating_add_signed(-anchor_us);
            self.oracle.load.record((load.run, load.position), plan_us(since_us), plan_us(mono_us), load.level());
            let origin_us = self.schedule.now_us().saturating_sub(plan_us(mono_us));
            self.oracle.timestamps.record_origin(load.run, load.position, origin_us);
            self.oracle.outages.record(load.run, load.position, plan_us(mono_us), self.schedule.now_us());
        }
    }

    fn prepare(&mut self, at: usize, assignment: &Assignment) {
        let wait_us = self.random.u64(MS..400 * MS);
        let Some(process) = &mut self.workers[at].process else { return };
        process.preparations += 1;
        let (run, position, number) = (assignment.run, assignment.position, process.preparations);
        let mut load = Load::new(run, number, position, assignment.stop_timeout_ms * MS);
        load.arrivals = OpenModel::new(assignment);
        load.iterations = Iterations::new(assignment);
        load.slot_users = match assignment.plan.loads().first() {
            Some(first) => 0..first.template().users_max(),
            None if load.arrivals.is_some() => 0..0,
            None => 0..u64::MAX,
        };
        load.rows = self.load_kind.rows().map(|rows| Rows::none(assignment, rows));
        process.loads.push(load);
        self.plan_at_worker(at, wait_us, WorkerEvent::Prepared(number));
    }

    /// A run is ready once its scenario is compiled and no user of another one is left.
    pub(super) fn prepared(&mut self, at: usize, preparation: u64) {
        let Some(process) = &mut self.workers[at].process else { return };
        if process.loads.iter().any(|load| load.is_abandoned) {
            return self.plan_at_worker(at, 20 * MS, WorkerEvent::Prepared(preparation));
        }
        let Some(run) = process.load().filter(|load| load.preparation == preparation).map(|load| load.run) else {
            return;
        };
        let fails = self.random.u32(..1_000) < self.pace.unprepared_permille;
        let outcome = if fails { Err("the scenario cannot be compiled".into()) } else { Ok(()) };
        self.plan_at_worker(at, 1, WorkerEvent::OfRun(run, RunEvent::Prepared(outcome)));
    }

    fn start_user(&mut self, at: usize, index: u64) {
        let first_us = self.random.u64(MS..self.pace.request_every_us);
        if let Some(token) = self.add_user(at, index) {
            self.plan_at_worker(at, first_us, WorkerEvent::Sample(token));
        }
    }

    /// A user exists from now on. Gives its token.
    pub(super) fn add_user(&mut self, at: usize, index: u64) -> Option<u64> {
        let (token, now_us) = (self.next_token(), self.schedule.now_us());
        let load = self.load_at(at)?;
        load.start(token, index);
        let (run, values) = (load.run, load.values.clone());
        self.oracle.check(self.oracle.hooks.user_starts(run, &values));
        self.oracle.slots.started(run, index, at);
        self.check_alone(at, run, index, now_us);
        Some(token)
    }

    /// Orders users to stop, within `within_us` if given, otherwise within the run's stop timeout plus the grace
    /// period.
    fn stop_users(&mut self, at: usize, within_us: Option<u64>, is_told: impl Fn(u64) -> bool) {
        let now_us = self.schedule.now_us();
        let mut random = self.random.fork();
        let Some(load) = self.load_at(at) else { return };
        let most_us = within_us.unwrap_or(load.stop_us + GRACE_US);
        // Most stop soon, and some need all the time that there is.
        let told = load.stop(is_told, || {
            let slow = random.u32(..4) == 0;
            now_us + random.u64(0..=if slow { most_us } else { most_us.min(200 * MS) })
        });
        for (token, ends_us) in told {
            self.plan_at_worker(at, ends_us - now_us, WorkerEvent::UserEnded(token));
        }
    }

    fn await_at(&mut self, at: usize, waits: impl FnOnce(&mut Load)) {
        if let Some(load) = self.load_at(at) {
            waits(load);
        }
        self.deliver_due_events(at);
    }

    pub(super) fn deliver_due_events(&mut self, at: usize) {
        let Some(load) = self.load_at(at) else { return };
        let (run, due) = (load.run, load.take_due());
        for event in due {
            let wait_us = self.random.u64(1..2 * MS);
            self.plan_at_worker(at, wait_us, WorkerEvent::OfRun(run, event));
        }
    }

    pub(super) fn user_ended(&mut self, at: usize, token: u64) {
        let now_us = self.schedule.now_us();
        let Some(process) = &mut self.workers[at].process else { return };
        let mono_us = process.mono.at(now_us);
        let ended = process.loads.iter_mut().find_map(|load| {
            let (index, plan_us) = (load.end(token, now_us)?, load.plan_us(mono_us));
            load.iterations.end_user(token, index, plan_us);
            Some((load.run, index, load.arrivals.as_mut().map(|open| open.user_ended(token))))
        });
        let Some((run, index, handed)) = ended else { return };
        self.forget_abandoned(at);
        self.oracle.slots.ended(run, index, at);
        self.hand(at, handed.map(|handed| (run, handed)));
        self.deliver_due_events(at);
    }

    /// A user sends a request if it exists and may. One that may not waits for the order to stop.
    pub(super) fn sample(&mut self, at: usize, token: u64) {
        let now_us = self.schedule.now_us();
        let (number, pause_us) = (self.random.u64(1..NUMBER_MAX), self.request_pause());
        let is_blind = self.bug == Some(Bug::BlindWake);
        let Some(process) = &mut self.workers[at].process else { return };
        let may_send = process.may_send(now_us) || is_blind;
        let Some(load) = process.loads.iter_mut().find(|load| load.index_of(token).is_some()) else { return };
        let (run, Some(index)) = (load.run, load.index_of(token)) else { return };
        if may_send {
            if !load.is_abandoned {
                load.count(number);
            }
            self.oracle.counts.requests += 1;
            self.check_alone(at, run, index, now_us);
            self.iterate(at, token);
        }
        if number.is_multiple_of(REQUESTS_PER_TASK) {
            self.draw_row(at, token);
        }
        self.plan_at_worker(at, pause_us, WorkerEvent::Sample(token));
    }

    fn request_pause(&mut self) -> u64 {
        self.random.u64(self.pace.request_every_us / 2..self.pace.request_every_us * 3 / 2)
    }

    /// The collectors give what they have.
    pub(super) fn collect(&mut self, at: usize, preparation: u64) {
        let Some(process) = &mut self.workers[at].process else { return };
        let incarnation = process.incarnation;
        let Some(load) = process.load().filter(|load| load.preparation == preparation) else { return };
        let (run, position, users, open) = (load.run, load.position, load.len() as u64, load.drain());
        let iterations = load.iterations.seal(self.bug);
        let by = SealedBy { run, worker: self.worker_id(at), incarnation, position, preparation };
        let id = self.oracle.ledger.seal(by, open);
        let sealed = Sealed {
            users: vec![users],
            cpu_permille: 100,
            measurements: measurements(id, open),
            iterations,
            ..Sealed::default()
        };
        self.plan_at_worker(at, 1, WorkerEvent::OfRun(run, RunEvent::Sealed(Box::new(sealed))));
    }

    fn finish_load(&mut self, at: usize, run: RunId) {
        if let Some(process) = &mut self.workers[at].process {
            process.loads.retain(|load| load.run != run || load.is_abandoned);
        }
    }

    fn abandon_load(&mut self, at: usize, run: RunId) {
        self.drop_arrivals(at);
        self.stop_users(at, Some(GRACE_US), |_| true);
        let Some(process) = &mut self.workers[at].process else { return };
        if let Some(load) = process.load().filter(|load| load.run == run) {
            load.is_abandoned = true;
        }
        self.forget_abandoned(at);
    }

    /// Forgets the loads that were given up once their users are gone. Their last word is about the rows.
    fn forget_abandoned(&mut self, at: usize) {
        let Some(process) = &mut self.workers[at].process else { return };
        let gone = process.loads.extract_if(.., |load| load.is_abandoned && load.len() == 0);
        let closed: Vec<_> = gone.filter_map(|load| Some((load.run, load.rows?.close()?))).collect();
        for (run, closed) in closed {
            self.plan_at_worker(at, 1, WorkerEvent::OfRun(run, closed));
        }
    }
}

/// The content of a delta: its requests, and its own name, which later shows which deltas were merged.
fn measurements(id: DeltaId, open: Open) -> Measurements {
    let mut measured = Measurements::default().with(&HTTP_EXCHANGES, open.requests).with_arrivals(open.arrivals);
    measured.generator_errors.insert(id.name(), 1);
    if open.requests > 0 {
        let endpoint = measured.endpoints.entry(EndpointKey::request("GET", "/")).or_default();
        (0..open.requests).for_each(|request| endpoint.ok_latency.record(1_000 * (1 + request % 7)));
        endpoint.content_bytes = open.numbers;
    }
    measured
}

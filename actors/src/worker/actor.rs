//! The worker actor: gives the core its messages and its time, and carries its decisions to the engine and the leader.

pub(super) mod debug_user;
mod hooks;
mod vitals;

use std::sync::Arc;
use std::time::{Duration, Instant};

use actix::{Actor, ActorFutureExt, AsyncContext, Context, SpawnHandle, WrapFuture};
use akrida_cluster::limits::NOT_NOW_RETRY;
use akrida_cluster::worker::{Input, Output, Ramp, RunEvent, Sealed, WorkerCore};
use akrida_model::assignment::Assignment;
use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_notice::Notices;
use akrida_os::container::cpu::QuotaMeter;
use akrida_samples::capture::RunCapture;
use akrida_state::worker::{WorkerHealth, WorkerProfile};
use akrida_transport::chunks::replicated::ReplicatedChunks;
use akrida_users::shared::permit::SendPermit;
use akrida_wire::{FromWorker, ToWorker};
use futures_util::future::AbortHandle;
use tokio::sync::{oneshot, watch};

use super::chunked_values::MemoryChunks;
use super::load::{Completion, Load};
use super::log_tail::{LogTail, ReadLog};
use super::masters::Masters;
use super::measured::WorkerTotals;
use super::messages::WorkerEnd;
use super::notices::{NoticeSender, RaiseNotice, log_notice};
use super::relay::{self, MasterSideLink, MasterSideSegment};
use super::snapshot::WorkerSnapshot;
use crate::engine::{Engine, EngineOptions, RunLinks};
use crate::limits;

/// Runs users for a leader, whichever of the masters that is.
///
/// The actor never blocks on a master: a message that cannot be sent is resent later, so a slow or lost leader delays
/// reports but never users.
pub struct WorkerActor {
    core: WorkerCore,
    id: WorkerId,
    incarnation: Incarnation,
    /// When the worker's clock was 0.
    origin: Instant,
    engine: Engine,
    masters: Masters,
    permit: Arc<SendPermit>,
    load: Option<Load>,
    /// Of the run that is prepared or runs.
    capture: Option<Arc<RunCapture>>,
    /// Held while a run is being prepared that is still wanted.
    preparing: Option<oneshot::Sender<()>>,
    /// Held while a hook is to go on.
    hook: Option<oneshot::Sender<()>>,
    /// Loads the large values of the run's setup.
    loading_values: Option<AbortHandle>,
    chunks: Arc<dyn ReplicatedChunks>,
    /// How many runs that were given up are not gone yet, be it their users or what was got ready for them.
    leaving: watch::Sender<usize>,
    vitals: WorkerHealth,
    cpu_quota: QuotaMeter,
    measured: Arc<WorkerTotals>,
    memory_limit_bytes: Option<u64>,
    /// The leader's latest reason for rejecting this worker.
    put_off: Option<Arc<str>>,
    log: LogTail,
    /// Of the last run that was prepared.
    master_side: Option<MasterSideLink>,
    notices: Notices,
    /// Not in a process that also follows the run, which logs them itself.
    logs_notices: bool,
    run_debug_user: Option<debug_user::RunDebugUser>,
    timer: Option<SpawnHandle>,
    end: watch::Sender<Option<WorkerEnd>>,
}

impl WorkerActor {
    /// A worker with its own engine and without links.
    #[must_use]
    pub fn new(id: WorkerId, incarnation: Incarnation, options: EngineOptions) -> Self {
        let origin = Instant::now();
        Self {
            core: WorkerCore::new(id.clone(), incarnation, WorkerProfile::default()),
            id,
            incarnation,
            origin,
            engine: Engine::new(options),
            masters: Masters::new(0),
            permit: Arc::new(SendPermit::endless(origin)),
            load: None,
            capture: None,
            preparing: None,
            hook: None,
            loading_values: None,
            chunks: Arc::new(MemoryChunks::default()),
            leaving: watch::Sender::new(0),
            vitals: WorkerHealth::default(),
            cpu_quota: QuotaMeter::start(),
            measured: Arc::default(),
            memory_limit_bytes: None,
            put_off: None,
            log: LogTail::default(),
            master_side: None,
            notices: Notices::default(),
            logs_notices: false,
            run_debug_user: None,
            timer: None,
            end: watch::Sender::new(None),
        }
    }

    /// Sets the profile that the worker reports to the leader.
    #[must_use]
    pub fn with_profile(self, profile: WorkerProfile) -> Self {
        Self { core: self.core.with_profile(profile), ..self }
    }

    /// Sets how it starts users.
    #[must_use]
    pub fn with_ramp(self, ramp: Ramp) -> Self {
        Self { core: self.core.with_ramp(ramp), ..self }
    }

    /// The same with links to this many masters: when all of them are given up, the worker ends.
    #[must_use]
    pub fn with_masters(self, count: usize) -> Self {
        Self { masters: Masters::new(count), ..self }
    }

    /// The same with a bound on the memory of the process and of those that it has started for users: what uses more takes
    /// part in no further run, and starts no more users in the one that it is in.
    #[must_use]
    pub fn with_memory_limit(self, bytes: Option<u64>) -> Self {
        Self { memory_limit_bytes: bytes, ..self }
    }

    /// Sets where the large values of a setup are stored. By default they stay in this process.
    #[must_use]
    pub fn with_chunks(self, chunks: Arc<dyn ReplicatedChunks>) -> Self {
        Self { chunks, ..self }
    }

    /// Sets the log whose last lines the worker sends to the leader. It also gets the notices of its runs.
    #[must_use]
    pub fn with_log(self, read: ReadLog) -> Self {
        Self { log: LogTail::new(read), logs_notices: true, ..self }
    }

    pub(super) fn masters(&mut self) -> &mut Masters {
        &mut self.masters
    }

    pub(super) fn end(&self) -> watch::Receiver<Option<WorkerEnd>> {
        self.end.subscribe()
    }

    /// How the worker is at this moment.
    pub(super) fn snapshot(&self) -> WorkerSnapshot {
        WorkerSnapshot {
            is_welcomed: self.core.is_welcomed(),
            masters_linked: self.masters.linked(),
            reconnects: self.masters.reconnects(),
            vitals: self.vitals(),
            unsafe_deltas: self.core.unsafe_deltas(),
            may_give_up: self.core.may_give_up(),
            is_idle: self.core.is_idle(),
            run: self.load.as_ref().map(|load| load.run),
            measured: Arc::clone(&self.measured),
        }
    }

    pub(super) fn step_all(&mut self, inputs: Vec<Input>, context: &mut Context<Self>) {
        inputs.into_iter().for_each(|input| self.step(input, context));
    }

    pub(super) fn step(&mut self, input: Input, context: &mut Context<Self>) {
        if let Input::Message(ToWorker::MasterSide { run, epoch, segment }) = input {
            if let Some(link) = &self.master_side {
                link.deliver(run, MasterSideSegment { epoch, segment });
            }
            return;
        }
        if let Input::Message(ToWorker::DebugUser(order)) = input {
            return self.debug_user(order, context);
        }
        let was_welcomed = self.core.is_welcomed();
        let outputs = self.core.step(input, self.now_us());
        if !was_welcomed {
            // Before the deltas, the last of which may end the run.
            self.repeat_notices();
        }
        // Update the permit before users get any command: stopping users may need to send requests.
        self.permit.set_until_us(self.core.may_send_until_us());
        for output in outputs {
            self.execute(output, context);
        }
        self.arm_timer(context);
    }

    pub(super) fn raise(&mut self, RaiseNotice { run, notice }: RaiseNotice) {
        let Some(capture) = self.capture.as_ref().filter(|_| self.core.run() == Some(run)) else { return };
        let Some((notice, true)) = self.notices.count(&notice.map_texts(|text| capture.mask_notice(text))) else {
            return;
        };
        if self.logs_notices {
            log_notice(notice.code(), &notice.text);
        }
        if self.core.is_welcomed() {
            self.masters.send(&self.id, self.incarnation, FromWorker::Notice { run, notice: notice.clone() });
        }
    }

    fn repeat_notices(&self) {
        let Some(run) = self.core.run().filter(|_| self.core.is_welcomed()) else { return };
        for notice in self.notices.iter().cloned() {
            self.masters.send(&self.id, self.incarnation, FromWorker::Notice { run, notice });
        }
    }

    fn open_master_side(&mut self, run: RunId) -> MasterSideLink {
        let (link, messages) = MasterSideLink::open(run);
        actix::spawn(relay::forward(messages, self.masters.to_leader(), self.id.clone(), self.incarnation));
        if let Some(earlier) = self.master_side.replace(link.clone()) {
            earlier.unsubscribe();
        }
        link
    }

    /// Sends the log tail if it has changed and the leader has accepted this worker.
    fn send_log(&mut self) {
        let Some(term) = self.masters.leader_term().filter(|_| self.core.is_welcomed()) else { return };
        if let Some(news) = self.log.news_for(term) {
            self.masters.send(&self.id, self.incarnation, news);
        }
    }

    fn of_run(&mut self, run: RunId, event: RunEvent, context: &mut Context<Self>) {
        self.step(Input::OfRun { run, event }, context);
    }

    fn execute(&mut self, output: Output, context: &mut Context<Self>) {
        match output {
            Output::Send(FromWorker::Delta(delta)) if delta.last => {
                // Their final counts, before the run ends.
                self.repeat_notices();
                self.masters.send(&self.id, self.incarnation, FromWorker::Delta(delta));
            }
            Output::Send(message) => self.masters.send(&self.id, self.incarnation, message),
            Output::Heartbeat { sent_us, running } => {
                let heartbeat = FromWorker::Heartbeat { sent_us, running, vitals: self.vitals() };
                self.masters.send(&self.id, self.incarnation, heartbeat);
            }
            Output::Prepare(assignment) => self.prepare(*assignment, context),
            Output::Hook(action) => self.execute_hook(action, context),
            Output::Finished(run) => {
                tracing::debug!(%run, "all statistics of the run are acknowledged");
                self.forget_load();
            }
            Output::Abandon { run, lost_deltas } => self.abandon(run, lost_deltas, context),
            Output::Retired { lost_deltas } => self.end_with(WorkerEnd::Retired { lost_deltas }, context),
            Output::PutOff { reason } => self.log_put_off(reason),
            Output::Die => akrida_os::die("a drill"),
            Output::Rejected { reason } => {
                tracing::error!(%reason, "this worker cannot continue");
                self.end_with(WorkerEnd::Rejected { reason }, context);
            }
            of_users => self.execute_on_users(of_users, context),
        }
    }

    /// Logs a rejection. A repeated reason is a warning only once, until a run begins.
    fn log_put_off(&mut self, reason: Arc<str>) {
        if self.put_off.as_ref() == Some(&reason) {
            tracing::debug!(%reason, "the leader has not accepted this worker yet");
        } else {
            tracing::warn!("the leader rejected this worker: {reason}; retrying every {:?}", NOT_NOW_RETRY);
            self.put_off = Some(reason);
        }
    }

    fn execute_on_users(&mut self, output: Output, context: &mut Context<Self>) {
        let Some(load) = &mut self.load else { return };
        match output {
            Output::Launch { anchor_us, slots, epoch } => {
                let launched = load.launch(self.origin, anchor_us, slots, epoch);
                Self::wait(launched, context);
            }
            Output::Start(starts) => Self::wait(load.start(&starts), context),
            Output::Stop(users) => Self::wait(load.stop(users), context),
            Output::ChangeArrivals { arrivals, at_us } => Self::wait(load.change_arrivals(arrivals, at_us), context),
            // Not waited for: the end of a load lasts until its users are gone.
            Output::OfLoad { load: number, order } => drop(actix::spawn(load.order_load(number, order))),
            Output::Resume => Self::wait(load.resume(), context),
            Output::MoveSlots { epoch, slots } => {
                let (run, moved) = (load.run, load.move_slots(slots));
                Self::then(run, moved, move |()| RunEvent::SlotsLeft { epoch }, context);
            }
            Output::Drain { within_us } => {
                tracing::warn!("lease expired: users stop until a leader responds");
                Self::then(load.run, load.suspend(within_us), |()| RunEvent::Drained, context);
            }
            Output::EndLoad { within_us } => {
                Self::then(load.run, load.end(within_us), |()| RunEvent::UsersStopped, context);
            }
            Output::Seal => self.seal(context),
            Output::GiveRows { feeder, rows } => load.give_rows(feeder, &rows),
            Output::RowReply(reply) => load.receive_row_reply(reply),
            // What is no matter of users was executed before.
            Output::Send(_)
            | Output::Heartbeat { .. }
            | Output::Prepare(_)
            | Output::Hook(_)
            | Output::Finished(_)
            | Output::Abandon { .. }
            | Output::Retired { .. }
            | Output::PutOff { .. }
            | Output::Die
            | Output::Rejected { .. } => {}
        }
    }

    /// Takes nothing else on before the arbiters have taken an order, so that orders stay in order.
    fn wait(taken: Completion, context: &mut Context<Self>) {
        context.wait(actix::fut::wrap_future::<_, Self>(taken).map(|(), _, _| ()));
    }

    /// Passes an event to the core when `done` completes.
    fn then<T: 'static>(
        run: RunId,
        done: Completion<T>,
        event: impl FnOnce(T) -> RunEvent + 'static,
        context: &mut Context<Self>,
    ) {
        let told = move |value, actor: &mut Self, context: &mut Context<Self>| {
            actor.of_run(run, event(value), context);
        };
        context.spawn(actix::fut::wrap_future::<_, Self>(done).map(told));
    }

    fn seal(&mut self, context: &mut Context<Self>) {
        let Some(load) = &self.load else { return };
        let run = load.run;
        let told = move |mut sealed: Sealed, actor: &mut Self, context: &mut Context<Self>| {
            sealed.cpu_permille = sealed.cpu_permille.max(actor.cpu_quota.measure_permille(Instant::now()));
            Arc::make_mut(&mut actor.measured).add(&sealed.measurements);
            if actor.load.as_ref().is_some_and(|load| load.run == run) {
                actor.vitals.users = sealed.users.iter().sum();
                actor.vitals.cpu_permille = sealed.cpu_permille;
            }
            actor.of_run(run, RunEvent::Sealed(Box::new(sealed)), context);
        };
        context.spawn(load.drain(self.core.segment(), self.core.ends_segment()).into_actor(self).map(told));
    }

    fn prepare(&mut self, assignment: Assignment, context: &mut Context<Self>) {
        self.put_off = None;
        self.notices = Notices::default();
        self.cpu_quota = QuotaMeter::start();
        let vitals = self.vitals();
        if vitals.is_short_of_memory() {
            let (used, limit) = (vitals.memory_bytes, vitals.memory_limit_bytes.unwrap_or(0));
            let reason = format!("it uses {used} bytes of memory, and its memory_limit is {limit}");
            tracing::error!(run = %assignment.run, %reason, "the run is not prepared");
            return self.of_run(assignment.run, RunEvent::Prepared(Err(reason.into())), context);
        }
        let (run, stop_timeout_ms) = (assignment.run, assignment.stop_timeout_ms);
        let counts_iterations = assignment.plan.loads().iter().any(|load| load.iterations.is_some());
        let capture = self.capture.insert(self.engine.capture(&self.id, &assignment)).clone();
        let links = RunLinks {
            exhausted: context.address().recipient(),
            rows: context.address().recipient(),
            permit: Arc::clone(&self.permit),
            notices: NoticeSender { run, to: context.address().recipient() },
            master_side: self.open_master_side(run),
            is_hosted: assignment.is_hosted,
            capture: Arc::clone(&capture),
        };
        let (gone, prepared) = (all_gone(self.leaving.subscribe()), self.engine.prepare(&assignment, links));
        let getting_ready = async move {
            gone.await;
            prepared.await
        };
        let (wanted, given_up) = oneshot::channel();
        self.preparing = Some(wanted);
        let ready = async move {
            tokio::select! {
                biased;
                _ = given_up => None,
                ready = getting_ready => Some(ready),
            }
        };
        context.spawn(ready.into_actor(self).map(move |ready, actor, context| {
            let Some(ready) = ready else {
                return actor.leaving.send_modify(|runs| *runs -= 1);
            };
            actor.preparing = None;
            let outcome = ready
                .map(|users| actor.load = Some(Load::new(run, users, capture, stop_timeout_ms, counts_iterations)));
            if let Err(reason) = &outcome {
                tracing::error!(%run, %reason, "the run cannot be prepared");
            }
            actor.of_run(run, RunEvent::Prepared(outcome), context);
        }));
    }

    fn abandon(&mut self, run: RunId, lost_deltas: usize, context: &mut Context<Self>) {
        if lost_deltas > 0 {
            tracing::warn!(%run, lost_deltas, "run abandoned; its unacknowledged statistics are lost");
        } else {
            tracing::debug!(%run, "run abandoned");
        }
        let Some(load) = self.forget_load() else { return };
        self.leaving.send_modify(|runs| *runs += 1);
        context.spawn(load.abandon().into_actor(self).map(|(), actor, _| {
            actor.leaving.send_modify(|runs| *runs -= 1);
        }));
    }

    fn forget_load(&mut self) -> Option<Load> {
        if self.preparing.take().is_some() {
            self.leaving.send_modify(|runs| *runs += 1);
        }
        self.engine.forget_hooks();
        self.loading_values.take().inspect(AbortHandle::abort);
        self.capture = None;
        self.vitals = WorkerHealth { is_draining: self.vitals.is_draining, ..WorkerHealth::default() };
        self.load.take()
    }

    /// Makes the end known once no user is left.
    fn end_with(&mut self, end: WorkerEnd, context: &mut Context<Self>) {
        let gone = all_gone(self.leaving.subscribe());
        context.spawn(gone.into_actor(self).map(|(), actor, _| {
            actor.end.send_replace(Some(end));
        }));
    }

    fn now_us(&self) -> u64 {
        self.origin.elapsed().as_micros() as u64
    }

    fn arm_timer(&mut self, context: &mut Context<Self>) {
        if let Some(timer) = self.timer.take() {
            context.cancel_future(timer);
        }
        let Some(next_us) = self.core.next_tick_us() else { return };
        let delay = Duration::from_micros(next_us.saturating_sub(self.now_us()));
        self.timer = Some(context.run_later(delay, |actor, context| {
            actor.timer = None;
            // A tick may start users.
            if actor.memory_limit_bytes.is_some() {
                actor.check_memory(context);
            }
            actor.step(Input::Tick, context);
        }));
    }
}

/// Waits until all runs that were given up are gone. No two are on at once, and none is prepared beside another one: what
/// runs the users may be there for one run after the other.
async fn all_gone(mut leaving: watch::Receiver<usize>) {
    // An error means that the actor that owns the sender is gone, and the runs with it.
    let _ = leaving.wait_for(|runs| *runs == 0).await;
}

impl Actor for WorkerActor {
    type Context = Context<Self>;

    fn started(&mut self, context: &mut Self::Context) {
        context.set_mailbox_capacity(limits::WORKER_MAILBOX);
        context.run_interval(limits::WORKER_LOG_EVERY, |actor, _| actor.send_log());
        context.run_interval(limits::WORKER_NOTICES_EVERY, |actor, _| actor.repeat_notices());
        self.watch_vitals(context);
    }
}

impl std::fmt::Debug for WorkerActor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("WorkerActor").field("id", &self.id).finish_non_exhaustive()
    }
}

//! One life of a user: its variables, `on_start`, tasks and pauses, `on_stop`.

pub(crate) mod held_rows;
mod iterate;
pub(crate) mod tasks;
pub(crate) mod wait;

use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use akrida_http::client::Client;
use akrida_http::observe::Event;
use akrida_model::plan::arrivals::Arrival;
use akrida_scenario::model::{Iterations, WaitTime};
use tokio::time::Instant;

use self::held_rows::HeldRows;
use self::tasks::Picks;
use super::native::registry::Living;
use super::session::Session;
use crate::session::stop::{Phase, StopSignal};
use crate::shared::context::{SharedContext, StopMode, UserSpec};
use crate::shared::dispatcher::ArrivalDispatcher;
use crate::steps::program::{ClassProgram, Program, SetProgram, TaskProgram};

/// How steps ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flow {
    /// By themselves.
    Continue,
    /// The rest of the task is pointless.
    EndTask,
    /// An `interrupt` step leaves the task set.
    Interrupt,
    /// A `stop_user` step ends the user.
    StopUser,
    /// The user was told to stop.
    Cut,
}

/// What runs a user calls it so; code of the program knows it as its [`UserContext`].
pub(crate) type Runner = UserContext;

/// A user at work: what the code of its tasks may use. It comes with every call and belongs to this user alone.
pub struct UserContext {
    pub(crate) context: SharedContext,
    pub(crate) program: Rc<Program>,
    pub(crate) session: Session,
    pub(crate) rows: HeldRows,
    pub(crate) stop: Rc<StopSignal>,
    pub(crate) spec: UserSpec,
    /// Failed samples, groups and exceptions so far; a group compares it before and after.
    pub(crate) failures: u64,
    /// The state that code of the program keeps for this user.
    pub(crate) living: Option<Box<dyn Living>>,
    /// When the current task was due to start.
    task_due: Instant,
    /// In an open model: how late the task started, for its first request and the groups around it; 0 for the others.
    lag_us: Option<u64>,
    /// The polls seen when this user last gave way.
    polls: u64,
    /// Whether `on_unauthorized` runs, whose own requests do not run it again.
    pub(crate) authorizing: bool,
    /// Whether `on_stop` runs, which a stop no longer cuts short.
    ending: bool,
    /// The iteration that it runs next, if its load counts them.
    iteration: Option<Box<iterate::Iteration>>,
}

impl Runner {
    pub(crate) fn new(context: SharedContext, program: Rc<Program>, spec: UserSpec, stop: Rc<StopSignal>) -> Self {
        let class = &program.classes[spec.class];
        let client = Client::with_rules(Rc::clone(&program.network), spec.index, Rc::clone(&class.connection));
        let seed = match context.dispatcher {
            Some(_) => context.seeds.for_open(spec.index),
            None => context.seeds.take_for_closed(spec.index),
        };
        let session = Session::new(spec, Arc::clone(&class.name), seed, client);
        let session = session.with_setup_values(context.setup_values.clone());
        let rows = HeldRows::none(&context, spec.class);
        let polls = stop.polls();
        let (task_due, lag_us) = (Instant::now(), context.has_arrivals.then_some(0));
        Self {
            context,
            program,
            session,
            rows,
            stop,
            spec,
            failures: 0,
            living: None,
            task_due,
            lag_us,
            polls,
            authorizing: false,
            ending: false,
            iteration: None,
        }
    }

    /// Lives until a step ends the user or it is told to stop.
    pub(crate) async fn run(&mut self) {
        let program = Rc::clone(&self.program);
        let class = &program.classes[self.spec.class];
        if self.context.iterations.is_some() && !Box::pin(self.reserve_iteration()).await {
            return;
        }
        match self.draw_rows().await {
            Flow::Continue => {}
            Flow::StopUser => {
                self.context.dispatcher.iter().for_each(|dispatcher| dispatcher.has_no_rows(self.spec.class));
                let dropped = u64::from(self.takes_arrival_along());
                return self.context.recorder.borrow_mut().count_arrivals_dropped(dropped);
            }
            // It never started, and its `on_stop` may name a row.
            _ => return,
        }
        match self.start_at_last(class).await {
            Flow::Cut => {}
            Flow::StopUser => {
                // A visitor that does not get further than this has come all the same.
                if self.takes_arrival_along() {
                    self.context.recorder.borrow_mut().count_arrival_started();
                }
            }
            _ => self.work(&class.tasks).await,
        }
        self.finish(class).await;
    }

    async fn work(&mut self, tasks: &SetProgram) {
        self.task_due = Instant::now();
        if self.context.dispatcher.is_some() {
            self.serve(tasks).await;
        } else if self.iteration.is_some() {
            Box::pin(self.iterate(tasks)).await;
        } else {
            self.run_set(tasks, false).await;
        }
    }

    pub(crate) async fn finish(&mut self, class: &ClassProgram) {
        self.ending = true;
        if class.on_stop.is_empty() && self.living.is_none() {
            return;
        }
        self.context.show(&Event::Begins("on_stop"));
        Box::pin(self.run_steps(&class.on_stop)).await;
        self.stop_native().await;
    }

    /// Takes an arrival of an open model away, for which this user was started, since it ends by itself before it came for
    /// one. Otherwise one user after the other would be started for it. False if none waits.
    fn takes_arrival_along(&self) -> bool {
        self.context
            .dispatcher
            .as_ref()
            .is_some_and(|dispatcher| dispatcher.take_along(self.spec.class, self.spec.index))
    }

    pub(crate) async fn start(&mut self, class: &ClassProgram) -> Flow {
        self.set_variables(&class.variables);
        if class.on_start.is_empty() && !class.is_native {
            return Flow::Continue;
        }
        self.context.show(&Event::Begins("on_start"));
        if class.is_native {
            return Box::pin(self.start_native(class)).await;
        }
        Box::pin(self.run_steps(&class.on_start)).await
    }

    /// Serves arrivals of an open model: one task each, without pauses. One that finds no row is dropped, as is one for which
    /// no request may be sent any more.
    async fn serve(&mut self, set: &SetProgram) -> Flow {
        let mut picks = Picks::new(set.order);
        let mut is_first = true;
        while let Some(arrival) = self.next_arrival().await {
            if let Err(flow) = self.prepare_to_serve(std::mem::replace(&mut is_first, false)).await {
                self.context.recorder.borrow_mut().count_arrivals_dropped(1);
                return flow;
            }
            self.lag_us = Some(self.context.clock.now_us().saturating_sub(arrival.due_us));
            self.context.recorder.borrow_mut().count_arrival_started();
            let next = self.pick(&mut picks, set);
            let flow = self.run_task(&set.tasks[next]).await;
            if matches!(flow, Flow::StopUser | Flow::Cut) {
                return flow;
            }
            self.lag_us = Some(0);
            self.give_way().await;
            self.leave_if_others_need_it();
        }
        Flow::Cut
    }

    /// Stops when another class is to have the place of this user.
    fn leave_if_others_need_it(&self) {
        let Some(dispatcher) = self.context.dispatcher.as_ref().filter(|_| self.stop.phase() == Phase::Running) else {
            return;
        };
        if dispatcher.lets_leave(self.spec.class, self.spec.index, self.context.clock.now_us()) {
            // It has just ended a task, so it leaves as an idle user does, and the place is free soon.
            self.stop.order(StopMode::Now);
        }
    }

    /// What an arrival needs before it counts as started. The first one has the rows that the user started with.
    async fn prepare_to_serve(&mut self, is_first: bool) -> Result<(), Flow> {
        self.permitted().await?;
        if is_first {
            return Ok(());
        }
        match self.draw_rows().await {
            flow @ (Flow::StopUser | Flow::Cut) => Err(flow),
            // Rows may have been long in coming.
            _ => self.permitted().await,
        }
    }

    /// The next arrival; `None` once the user is to stop. It leaves those that wait to others, and one that it was given at
    /// that moment, unless the load is over: then they are served in the time that is left.
    async fn next_arrival(&self) -> Option<Arrival> {
        let dispatcher = self.context.dispatcher.as_ref()?;
        tokio::select! {
            biased;
            () = self.is_to_end(Phase::Finishing) => None,
            arrival = dispatcher.next(self.spec.class, self.spec.index) => Some(arrival),
            // The load is over, and nothing waits.
            () = self.stop.reaches(Phase::Finishing) => None,
        }
    }

    /// Resolves once stopping has reached this phase; at the end of the load of an open model not before the time is over in
    /// which arrivals that were due before it are served.
    pub(crate) async fn is_to_end(&self, phase: Phase) {
        self.stop.reaches(phase).await;
        if self.context.dispatcher.as_ref().is_some_and(ArrivalDispatcher::is_closed) {
            self.stop.reaches(phase.max(Phase::Cut)).await;
        }
    }

    /// What [`Self::take_lag_us`] would give.
    pub(crate) fn lag_us(&self) -> Option<u64> {
        self.lag_us
    }

    /// What the next sample's latency leaves out before the request was sent; once for each arrival.
    pub(crate) fn take_lag_us(&mut self) -> Option<u64> {
        let lag_us = self.lag_us?;
        self.lag_us = Some(0);
        Some(lag_us)
    }

    /// Gives the next sample the lag back that was taken too early.
    pub(crate) fn put_lag_back(&mut self, lag_us: Option<u64>) {
        self.lag_us = lag_us;
    }

    fn pick(&mut self, picks: &mut Picks, set: &SetProgram) -> usize {
        picks.next(&set.weights, |below| self.session.random().u64(..below))
    }

    async fn run_task(&mut self, task: &TaskProgram) -> Flow {
        // Boxed, so that a user that pauses between tasks does not carry the size of a running one.
        match task {
            TaskProgram::Steps(steps) => Box::pin(self.run_steps(steps)).await,
            TaskProgram::Set(inner) => Box::pin(self.run_nested(inner)).await,
            TaskProgram::Native(task) => self.run_native(*task).await,
        }
    }

    /// Runs a nested set. After one with a wait time of its own, a pacing around it is measured from the start of the
    /// whole set, not of the last task in it.
    async fn run_nested(&mut self, set: &SetProgram) -> Flow {
        let task_due = self.task_due;
        let flow = self.run_set(set, true).await;
        // No pause follows an interrupt.
        if flow == Flow::Continue && set.has_own_wait_time {
            self.task_due = task_due;
        }
        flow
    }

    /// Runs tasks of a set, with a pause between each two. The set of a class (not nested) never ends by itself.
    async fn run_set(&mut self, set: &SetProgram, nested: bool) -> Flow {
        let mut picks = Picks::new(set.order);
        if set.tasks.is_empty() {
            return Flow::Continue;
        }
        let mut keeps_rows = true;
        loop {
            // The first task has the rows that the user started with, nested ones those of the task around them.
            if !std::mem::replace(&mut keeps_rows, nested)
                && let flow @ (Flow::StopUser | Flow::Cut) = self.draw_rows().await
            {
                return flow;
            }
            let next = self.pick(&mut picks, set);
            self.context.show(&Event::Begins(&set.names[next].0));
            let flow = self.run_task(&set.tasks[next]).await;
            // An interrupt leaves one set, and the set around it goes on at once, as in Locust.
            let left_at_once = flow == Flow::Interrupt && matches!(set.tasks[next], TaskProgram::Set(_));
            match flow {
                Flow::StopUser | Flow::Cut => return flow,
                Flow::Interrupt if nested && !left_at_once => return Flow::Interrupt,
                Flow::Continue | Flow::EndTask | Flow::Interrupt => {}
            }
            if self.stop.phase() > Phase::Running {
                return Flow::Cut;
            }
            if nested && matches!(set.iterations, Iterations::Count(count) if picks.rounds() >= count) {
                return Flow::Continue;
            }
            if !left_at_once && self.pause_between(&set.wait_time).await == Flow::Cut {
                return Flow::Cut;
            }
            self.give_way().await;
        }
    }

    async fn pause_between(&mut self, wait: &WaitTime) -> Flow {
        let now = Instant::now();
        let pause = self.drawn_pause(wait, now);
        // From the time the task is due, not from when the timer went off: a late timer must not slow a pacing down.
        self.task_due = now + pause;
        self.pause(pause, Phase::Finishing).await
    }

    /// Pauses within a task.
    pub(crate) async fn pause_within(&mut self, wait: &WaitTime) -> Flow {
        let pause = self.drawn_pause(wait, Instant::now());
        self.pause(pause, self.pauses_until()).await
    }

    /// The phase that ends a pause within a task.
    pub(crate) fn pauses_until(&self) -> Phase {
        if self.ending { Phase::Dead } else { Phase::Cut }
    }

    fn drawn_pause(&mut self, wait: &WaitTime, now: Instant) -> Duration {
        let unit = self.session.random().f64();
        wait::pause(wait, unit, now.saturating_duration_since(self.task_due))
    }

    /// Waits, and records how late it woke up. Ends at once when stopping reaches the phase.
    pub(crate) async fn pause(&mut self, pause: Duration, until: Phase) -> Flow {
        if pause.is_zero() {
            return Flow::Continue;
        }
        self.context.show(&Event::Waits(pause));
        // Code may ask for a pause that no clock can hold: this one is just very long then.
        let timer = pin!(tokio::time::sleep(pause));
        let due = timer.deadline();
        tokio::select! {
            biased;
            () = self.stop.reaches(until) => Flow::Cut,
            () = timer => {
                let lag = Instant::now().saturating_duration_since(due);
                self.context.recorder.borrow_mut().record_schedule_lag(lag.as_micros() as u64);
                Flow::Continue
            }
        }
    }

    /// Whether no further step may begin.
    pub(crate) fn is_cut(&self) -> bool {
        !self.ending && self.stop.phase() >= Phase::Cut
    }

    /// Lets others run if this user has not waited for anything since it last gave way.
    pub(crate) async fn give_way(&mut self) {
        if self.stop.polls() == self.polls {
            tokio::task::yield_now().await;
        }
        self.polls = self.stop.polls();
    }
}

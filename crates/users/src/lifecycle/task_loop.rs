//! Runs a user: `on_start`, its tasks in a loop, by arrivals or by iterations, and `on_stop`.

use std::rc::Rc;

use akrida_http::observe::Event;
use akrida_model::plan::arrivals::Arrival;
use akrida_model::plan::mixed::mixed;
use akrida_scenario::model::{Iterations, WaitTime};
use tokio::time::Instant;

use crate::flow::Flow;
use crate::runner::Runner;
use crate::runner::iterate::Progress;
use crate::runner::tasks::Picks;
use crate::session::stop::Phase;
use crate::shared::user_spec::StopMode;
use crate::steps::program::{ClassProgram, SetProgram, TaskProgram};

impl Runner {
    /// Runs until a step ends the user or it is stopped.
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
        (self.task_due, self.is_working, self.has_succeeded) = (Instant::now(), true, false);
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
            let seed = self.context.side.map(|_| self.context.seeds.for_paired_task(self.spec.class, arrival));
            // Rows get a seed of their own, because a user's first task draws none.
            self.reseed(seed.map(mixed));
            if let Err(flow) = self.prepare_to_serve(std::mem::replace(&mut is_first, false)).await {
                self.context.recorder.borrow_mut().count_arrivals_dropped(1);
                return flow;
            }
            self.lag_us = Some(self.context.clock.now_us().saturating_sub(arrival.due_us));
            self.line.index = arrival.index;
            self.reseed(seed);
            self.session.client.begin_arrival(self.spec.class);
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

    fn reseed(&mut self, seed: Option<u64>) {
        if let Some(seed) = seed {
            self.session.random().seed(seed);
        }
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

    fn pick(&mut self, picks: &mut Picks, set: &SetProgram) -> usize {
        picks.next(&set.weights, |below| self.session.random().u64(..below))
    }

    async fn run_task(&mut self, task: &TaskProgram) -> Flow {
        // Boxed, so that a user that pauses between tasks does not carry the size of a running one.
        match task {
            // Allocated first, the future is built in place instead of copied.
            TaskProgram::Steps(steps) => Box::into_pin(Box::write(Box::new_uninit(), self.run_steps(steps))).await,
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
        if let WaitTime::Pacing(pace) = *wait {
            let took = now.saturating_duration_since(self.task_due);
            self.context.ledger.borrow_mut().add_paced(self.spec.class, pace, took);
        }
        // From the time the task is due, not from when the timer went off: a late timer must not slow a pacing down.
        self.task_due = now + pause;
        self.pause(pause, Phase::Finishing).await
    }

    /// Runs the reserved iteration and further ones, with a pause between each two.
    async fn iterate(&mut self, set: &SetProgram) {
        let mut picks = Picks::new(set.order);
        while self.iteration.is_some() {
            if set.tasks.is_empty() || self.stop.phase() > Phase::Running || self.permitted().await.is_err() {
                self.iteration = None;
                return;
            }
            self.iteration.iter_mut().for_each(|iteration| iteration.set_progress(Progress::Running));
            let flow = self.run_iteration(set, &mut picks).await;
            let Some(mut iteration) = self.iteration.take() else { return };
            if flow != Flow::Cut {
                iteration.set_progress(Progress::Complete);
            }
            let is_last = iteration.is_last();
            drop(iteration);
            if is_last || matches!(flow, Flow::StopUser | Flow::Cut) || !self.pause_after(flow, set).await {
                return;
            }
            if self.reserve_iteration().await && self.draw_rows().await != Flow::Continue {
                self.iteration = None;
            }
        }
    }

    /// `Interrupt` means that its last task was a nested set that an `interrupt` step left.
    async fn run_iteration(&mut self, set: &SetProgram, picks: &mut Picks) -> Flow {
        let round = picks.rounds();
        loop {
            let task = &set.tasks[self.pick(picks, set)];
            let flow = match self.run_task(task).await {
                flow @ (Flow::StopUser | Flow::Cut) => return flow,
                Flow::Interrupt if matches!(task, TaskProgram::Set(_)) => Flow::Interrupt,
                Flow::Continue | Flow::EndTask | Flow::Interrupt => Flow::Continue,
            };
            if picks.rounds() > round {
                return flow;
            }
            if !self.pause_after(flow, set).await || self.is_cut() || self.draw_rows().await != Flow::Continue {
                return Flow::Cut;
            }
        }
    }

    /// False if the user is to stop. No pause follows an interrupt.
    async fn pause_after(&mut self, flow: Flow, set: &SetProgram) -> bool {
        let goes_on = flow == Flow::Interrupt || self.pause_between(&set.wait_time).await != Flow::Cut;
        self.give_way().await;
        goes_on
    }
}

//! The work of a user whose load counts iterations. An iteration is one task, or one pass of a sequential class.

use std::rc::Rc;
use std::sync::Arc;

use akrida_model::ids::UserIndex;

use super::tasks::Picks;
use super::{Flow, Runner};
use crate::session::stop::{Phase, StopSignal};
use crate::shared::context::SharedContext;
use crate::shared::iterations::SharedIterations;
use crate::steps::program::{SetProgram, TaskProgram};

/// An iteration that a user has taken. Dropping it accounts for it, in whatever way the user ends.
pub(super) struct Iteration {
    iterations: Arc<SharedIterations>,
    context: SharedContext,
    stop: Rc<StopSignal>,
    user: UserIndex,
    progress: Progress,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Progress {
    Reserved,
    Running,
    Complete,
}

impl Iteration {
    fn set_progress(&mut self, progress: Progress) {
        self.progress = progress;
        self.stop.set_in_iteration(progress == Progress::Running);
    }
}

impl Drop for Iteration {
    fn drop(&mut self) {
        self.stop.set_in_iteration(false);
        match self.progress {
            Progress::Reserved => self.iterations.put_back(self.user),
            progress => self
                .iterations
                .change(|stock| stock.finish(progress == Progress::Complete, self.context.clock.now_us())),
        }
    }
}

impl Runner {
    /// Takes the next iteration, before any row is drawn for it. False if the user is to end.
    pub(crate) async fn reserve_iteration(&mut self) -> bool {
        let Some(iterations) = self.context.iterations.clone() else { return false };
        let (context, stop, user) = (Rc::clone(&self.context), Rc::clone(&self.stop), self.spec.index);
        let is_granted = tokio::select! {
            biased;
            () = stop.reaches(Phase::Finishing) => false,
            is_granted = iterations.take(user) => is_granted,
        };
        if is_granted {
            self.iteration =
                Some(Box::new(Iteration { iterations, context, stop, user, progress: Progress::Reserved }));
        }
        is_granted
    }

    /// Leaves the user's iteration to others, if it has one. Code in Rust may do so in mid-task.
    pub(crate) fn return_iteration(&mut self) -> Option<Progress> {
        Some(std::mem::replace(&mut self.iteration.take()?.progress, Progress::Reserved))
    }

    /// Takes an iteration in place of one that was returned. False if the user is to end.
    pub(crate) async fn resume_iteration(&mut self, progress: Progress) -> bool {
        let is_granted = self.reserve_iteration().await;
        self.iteration.iter_mut().for_each(|iteration| iteration.set_progress(progress));
        is_granted
    }

    /// Runs the reserved iteration and further ones, with a pause between each two.
    pub(super) async fn iterate(&mut self, set: &SetProgram) {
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
            let is_last = iteration.iterations.change(|stock| stock.is_done(iteration.user.0));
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

//! The iteration of a user whose load counts them. An iteration is one task, or one pass of a sequential class.

use std::rc::Rc;
use std::sync::Arc;

use akrida_model::ids::UserIndex;

use super::Runner;
use crate::session::stop::{Phase, StopSignal};
use crate::shared::context::SharedContext;
use crate::shared::iterations::SharedIterations;

/// An iteration that a user has taken. Dropping it accounts for it, in whatever way the user ends.
pub(crate) struct Iteration {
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
    pub(crate) fn is_last(&self) -> bool {
        self.iterations.change(|stock| stock.is_done(self.user.0))
    }

    pub(crate) fn set_progress(&mut self, progress: Progress) {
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
}

//! Starts, runs and stops users that are code.

use std::pin::pin;
use std::sync::Arc;

use super::super::runner::Runner;
use super::error::{Reason, TaskError};
use super::silence::SilenceWatch;
use crate::flow::Flow;
use crate::limits;
use crate::session::stop::Phase;
use crate::steps::program::ClassProgram;

impl Runner {
    /// Starts the user; if it is code that fails, again and again until it succeeds.
    pub(crate) async fn start_at_last(&mut self, class: &ClassProgram) -> Flow {
        loop {
            let flow = self.start(class).await;
            if flow != Flow::EndTask || !class.is_native {
                return flow;
            }
            if self.pause(limits::PANIC_PAUSE, Phase::Finishing).await == Flow::Cut {
                return Flow::Cut;
            }
        }
    }

    /// Starts a user that is code.
    pub(crate) async fn start_native(&mut self, class: &ClassProgram) -> Flow {
        let Some(code) = self.context.natives.code(&class.name).map(Arc::clone) else {
            self.exception("this program has no code for the class");
            return Flow::StopUser;
        };
        let started = SilenceWatch::new(self, None).run(pin!(code.start(self))).await;
        match started {
            None => Flow::Cut,
            Some(Ok(living)) => {
                self.living = Some(living);
                Flow::Continue
            }
            Some(Err(error)) => self.ended_early(error),
        }
    }

    /// Runs a task.
    pub(crate) async fn run_native(&mut self, task: usize) -> Flow {
        // Taken out, so that it can use the rest of the user; one that panics is not put back.
        let Some(mut living) = self.living.take() else { return Flow::StopUser };
        let ended = SilenceWatch::new(self, Some(task)).run(pin!(living.perform(task, self))).await;
        self.living = Some(living);
        match ended {
            None => Flow::Cut,
            Some(Ok(())) => Flow::Continue,
            Some(Err(error)) => self.ended_early(error),
        }
    }

    /// Calls the user's `stop` method, if the user was started.
    pub(crate) async fn stop_native(&mut self) {
        if let Some(mut living) = self.living.take() {
            living.stop(self).await;
        }
    }

    fn ended_early(&mut self, error: TaskError) -> Flow {
        match error.0 {
            Reason::Recorded(_) => Flow::EndTask,
            Reason::Raised(text) => self.exception(&text),
            Reason::StopUser => self.stop_itself(),
        }
    }
}

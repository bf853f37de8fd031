//! Sends a step's request with its credentials, and again after a digest challenge or `on_unauthorized`.

use std::rc::Rc;

use akrida_http::observe::Event;
use akrida_model::stats::metrics::builtin::AUTH_RETRIES;

use crate::flow::Flow;
use crate::runner::Runner;
use crate::shared::context::SharedContext;
use crate::steps::request_program::RequestProgram;

/// The request of a step, in any protocol.
pub(crate) trait Retryable<'r>: Copy {
    type Reply;

    fn request(self) -> &'r RequestProgram;

    /// Renders and sends it once. What cannot be sent is recorded, and ends the task.
    async fn send_once(self, user: &mut Runner) -> Result<Self::Reply, Flow>;

    /// Gives the user the digest challenge of a reply. Returns whether there is one.
    async fn take_challenge(self, _user: &mut Runner, _reply: &Self::Reply) -> Result<bool, Flow> {
        Ok(false)
    }

    /// Whether a reply rejects the credentials, although the step does not expect that, so that `on_unauthorized` runs.
    fn is_unauthorized(self, _reply: &Self::Reply) -> bool {
        false
    }

    /// Records such a reply as the step's sample, since no retry follows.
    fn record_rejection(self, _user: &mut Runner, _reply: &Self::Reply) {}
}

impl Runner {
    /// The reply that is the step's sample: that of the retry, if there was one.
    pub(crate) async fn send_with_retries<'r, S: Retryable<'r>>(&mut self, step: S) -> Result<S::Reply, Flow> {
        // Boxed, so that a step without credentials does not grow by it.
        let reply = match step.request().auth {
            None => step.send_once(self).await?,
            Some(_) => Box::pin(self.send_with_credentials(step)).await?,
        };
        if self.is_to_authorize(step, &reply) {
            return Box::pin(self.authorize_and_retry(step, reply)).await;
        }
        Ok(reply)
    }

    async fn send_with_credentials<'r, S: Retryable<'r>>(&mut self, step: S) -> Result<S::Reply, Flow> {
        self.acquire_token(step.request()).await?;
        let reply = step.send_once(self).await?;
        if step.request().uses_digest() && step.take_challenge(self, &reply).await? {
            self.count_auth_retry();
            return step.send_once(self).await;
        }
        Ok(reply)
    }

    pub(crate) fn is_to_authorize<'r, S: Retryable<'r>>(&self, step: S, reply: &S::Reply) -> bool {
        step.is_unauthorized(reply) && self.can_authorize()
    }

    pub(crate) async fn authorize_and_retry<'r, S: Retryable<'r>>(
        &mut self,
        step: S,
        rejected: S::Reply,
    ) -> Result<S::Reply, Flow> {
        match self.authorize_for(1).await {
            Flow::Continue => self.send_with_credentials(step).await,
            flow => {
                step.record_rejection(self, &rejected);
                Err(flow)
            }
        }
    }

    /// Counts an answer that is no sample, since its request is sent again.
    pub(crate) fn count_auth_retry(&self) {
        self.context.recorder.borrow_mut().add(&AUTH_RETRIES, 1);
    }

    /// Whether there is an `on_unauthorized` that is not running.
    pub(crate) fn can_authorize(&self) -> bool {
        !self.authorizing && !self.program.classes[self.spec.class].on_unauthorized.is_empty()
    }

    /// Runs `on_unauthorized` for so many rejected answers. If it fails, the caller records them as samples.
    pub(crate) async fn authorize_for(&mut self, count: u64) -> Flow {
        let mut rejected = RejectedAnswers { context: Rc::clone(&self.context), count };
        let program = Rc::clone(&self.program);
        self.context.show(&Event::Begins("on_unauthorized"));
        // The lag is that of the refused request, not of those that log in.
        let lag_us = self.take_lag_us();
        // A login in between is not where the user goes on from.
        let page = self.session.page.clone();
        self.authorizing = true;
        let flow = self.run_steps(&program.classes[self.spec.class].on_unauthorized).await;
        self.authorizing = false;
        self.session.page = page;
        self.put_lag_back(lag_us);
        if flow != Flow::Continue {
            rejected.count = 0;
        }
        flow
    }
}

/// Counts answers that are no samples when it is dropped, so also if their user is cut off while it logs in.
struct RejectedAnswers {
    context: SharedContext,
    count: u64,
}

impl Drop for RejectedAnswers {
    fn drop(&mut self) {
        if let Ok(mut recorder) = self.context.recorder.try_borrow_mut() {
            recorder.add(&AUTH_RETRIES, self.count);
        }
    }
}

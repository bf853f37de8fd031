//! The step `parallel`.

use std::sync::Arc;

use akrida_http::request::Outgoing;
use akrida_model::stats::recorder::EndpointId;
use minijinja::Value;

use super::program::ParallelProgram;
use super::request_program::RequestProgram;
use crate::flow::Flow;
use crate::protocols::parallel::{Batch, Queued};
use crate::protocols::recording::Answer;
use crate::runner::Runner;

/// A `parallel` step under way.
struct StepBatch<'a> {
    requests: &'a [RequestProgram],
    /// The values that were extracted, with the index of their request.
    extracted: Vec<(usize, (Arc<str>, Value))>,
    /// Answers that wait for `on_unauthorized`; `None` once it has run.
    refused: Option<Vec<(Queued, Answer<'static>)>>,
    /// Requests that got a digest challenge; `None` once they are sent again.
    challenged: Option<Vec<Queued>>,
    ends_task: bool,
}

impl Batch for StepBatch<'_> {
    fn prepare(&mut self, runner: &mut Runner, index: usize) -> Option<(EndpointId, Outgoing)> {
        let ready = runner.ready(&self.requests[index]).ok();
        self.ends_task |= ready.is_none();
        ready.map(|(endpoint, outgoing)| (endpoint, outgoing.into_owned()))
    }

    fn finish(&mut self, runner: &mut Runner, index: usize, answer: Answer<'static>) {
        let request = &self.requests[index];
        if let Some(challenged) = &mut self.challenged
            && runner.accept_challenge(request, &answer.request, &answer.outcome)
        {
            runner.count_auth_retry();
            return challenged.push(Queued { index, lag_us: runner.lag_us() });
        }
        if let Some(refused) = self.refused.as_mut().filter(|_| runner.is_to_authorize(request, &answer)) {
            return refused.push((Queued { index, lag_us: runner.lag_us() }, answer));
        }
        runner.session.deferred = Some(Vec::new());
        self.ends_task |= runner.judge(request, &answer) != Flow::Continue;
        self.extracted.extend(runner.session.deferred.take().into_iter().flatten().map(|value| (index, value)));
    }
}

impl Runner {
    /// Sends the requests of a `parallel` step. Those with status 401 share one run of `on_unauthorized`.
    pub(crate) async fn parallel_step(&mut self, program: &ParallelProgram) -> Flow {
        let ParallelProgram { requests, concurrency } = program;
        for request in requests {
            if let Err(flow) = self.acquire_token(request).await {
                return flow;
            }
        }
        let mut batch = StepBatch {
            requests,
            extracted: Vec::new(),
            refused: Some(Vec::new()),
            challenged: Some(Vec::new()),
            ends_task: false,
        };
        let queue = self.queue(requests.len(), *concurrency);
        let mut flow = self.send_batch(&queue, *concurrency, &mut batch).await;
        if let Some(challenged) = batch.challenged.take().filter(|queue| flow == Flow::Continue && !queue.is_empty()) {
            flow = self.send_batch(&challenged, *concurrency, &mut batch).await;
        }
        let mut refused = batch.refused.take().unwrap_or_default();
        refused.sort_by_key(|(queued, _)| queued.index);
        if flow == Flow::Continue && !refused.is_empty() {
            flow = self.authorize_for(refused.len() as u64).await;
            if flow == Flow::Continue {
                let queue: Vec<_> = refused.drain(..).map(|(queued, _)| queued).collect();
                flow = self.send_batch(&queue, *concurrency, &mut batch).await;
            }
        }
        for (queued, answer) in refused {
            self.with_lag(queued, |runner| batch.finish(runner, queued.index, answer));
        }
        batch.extracted.sort_by_key(|(index, _)| *index);
        batch.extracted.into_iter().for_each(|(_, (name, value))| self.session.set(&name, value));
        if flow == Flow::Continue && batch.ends_task { Flow::EndTask } else { flow }
    }
}

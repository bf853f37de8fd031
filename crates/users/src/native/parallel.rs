//! HTTP requests that the code of a user sends at once.

use std::future::pending;

use akrida_http::request::Outgoing;
use akrida_model::stats::recorder::EndpointId;
use akrida_scenario::limits::CONCURRENCY_MAX;

use super::UserContext;
use super::error::{AT_LIMIT, TaskError, TaskResult};
use super::http::HttpRequest;
use super::response::Response;
use crate::flow::Flow;
use crate::protocols::parallel::Batch;
use crate::protocols::recording::Answer;

impl UserContext {
    /// Sends requests at once, with at most `concurrency` (1 to 100) in flight. Each is checked and recorded as by
    /// [`HttpRequest::send`]. The results come in the order of the requests, when all have ended.
    pub async fn parallel<'a>(
        &mut self,
        concurrency: usize,
        requests: impl IntoIterator<Item = HttpRequest<'a, ()>>,
    ) -> Vec<TaskResult<Response>> {
        let concurrency = concurrency.clamp(1, CONCURRENCY_MAX);
        let requests: Vec<_> = requests.into_iter().map(Some).collect();
        let mut batch = NativeBatch { results: requests.iter().map(|_| None).collect(), requests };
        let queue = self.queue(batch.requests.len(), concurrency);
        if self.send_batch(&queue, concurrency, &mut batch).await == Flow::Cut {
            // The task is dropped here.
            return pending().await;
        }
        // All may have failed at once.
        self.give_way().await;
        let unsent = || Err(TaskError::recorded(AT_LIMIT));
        batch.results.into_iter().map(|result| result.unwrap_or_else(unsent)).collect()
    }
}

struct NativeBatch<'a> {
    requests: Vec<Option<HttpRequest<'a, ()>>>,
    results: Vec<Option<TaskResult<Response>>>,
}

impl Batch for NativeBatch<'_> {
    fn prepare(&mut self, user: &mut UserContext, index: usize) -> Option<(EndpointId, Outgoing)> {
        let mut request = self.requests[index].take()?.with_user(&mut *user);
        let (endpoint, outgoing) = (request.endpoint(), request.outgoing());
        self.requests[index] = Some(request.with_user(()));
        match outgoing {
            Ok(outgoing) => Some((endpoint, outgoing)),
            Err(reason) => {
                user.record_not_sent(endpoint, &reason);
                self.results[index] = Some(Err(TaskError::recorded(reason)));
                None
            }
        }
    }

    fn finish(&mut self, user: &mut UserContext, index: usize, answer: Answer<'static>) {
        let Answer { endpoint, request: sent, outcome } = answer;
        self.results[index] =
            self.requests[index].take().map(|request| request.with_user(user).judge(endpoint, &sent, outcome));
    }
}

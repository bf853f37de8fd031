//! Decides whether the server ended a stream before its `for`.

use std::time::Duration;

use prost_reflect::MethodDescriptor;

use crate::call::CallOutcome;
use crate::limits::STREAM_DURATION_PERCENT_MIN;
use crate::status::Code;
use crate::step::GrpcStep;

impl GrpcStep {
    /// Why a call fails although its status is `OK`.
    #[must_use]
    pub fn early_end(&self, method: &MethodDescriptor, outcome: &CallOutcome) -> Option<String> {
        let duration = self.duration?;
        let is_ok = outcome.result.as_ref().is_ok_and(|status| status.code == Code::Ok);
        let is_ended_by_client =
            self.max_replies == Some(outcome.replies) || (method.is_client_streaming() && outcome.is_closed);
        let is_complete = outcome.replies > 0 && (is_ended_by_client || has_lasted(outcome.latency, duration));
        (is_ok && !is_complete).then(|| format!("the stream ended before {duration:?} were over"))
    }
}

fn has_lasted(latency: Duration, duration: Duration) -> bool {
    latency >= duration / 100 * STREAM_DURATION_PERCENT_MIN
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_may_end_in_the_last_tenth_of_its_duration() {
        let found = [26, 27].map(|seconds| has_lasted(Duration::from_secs(seconds), Duration::from_secs(30)));
        assert_eq!(found, [false, true]);
    }
}

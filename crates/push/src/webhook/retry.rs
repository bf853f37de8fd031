//! Whether and when a failed delivery is retried.

use std::time::Duration;

use akrida_http::destination::{Response, retry_delay};
use awc::http::StatusCode;

/// The waits after the first failed attempts.
const BACKOFF_S: [u64; 6] = [1, 5, 30, 120, 600, 1_800];

/// The wait after later ones, and the most that `Retry-After` can ask for.
const BACKOFF_MAX: Duration = Duration::from_secs(2 * 3_600);

/// The wait after the failed attempt of this number, from 1; `None` if the delivery is abandoned.
pub(super) fn delay(attempt: u32, max_attempts: u32, response: Option<&Response>, jitter: f64) -> Option<Duration> {
    if attempt >= max_attempts || response.is_some_and(|response| response.status == StatusCode::GONE) {
        return None;
    }
    let backoff = BACKOFF_S.get(attempt as usize - 1).copied().map_or(BACKOFF_MAX, Duration::from_secs);
    Some(retry_delay(backoff, jitter, response.and_then(|response| response.retry_after)).min(BACKOFF_MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_grow_until_the_attempts_are_used_up() {
        let waits_s = |jitter| (1..).map_while(move |attempt| Some(delay(attempt, 9, None, jitter)?.as_secs()));
        assert_eq!(waits_s(0.0).collect::<Vec<_>>(), [1, 5, 30, 120, 600, 1_800, 7_200, 7_200]);
        assert_eq!(waits_s(1.0).nth(3), Some(144));
    }

    #[test]
    fn a_receiver_can_postpone_or_end_the_retries() {
        let wait_s = |status, retry_after_s| {
            let response = Response {
                is_too_large: false,
                status,
                retry_after: Some(Duration::from_secs(retry_after_s)),
                body: "".into(),
            };
            delay(2, 8, Some(&response), 0.0).map(|wait| wait.as_secs())
        };
        let waits_s = [0, 90, 999_999].map(|retry_after_s| wait_s(StatusCode::TOO_MANY_REQUESTS, retry_after_s));
        assert_eq!(waits_s, [Some(5), Some(90), Some(7_200)]);
        assert_eq!(wait_s(StatusCode::GONE, 1), None);
    }
}

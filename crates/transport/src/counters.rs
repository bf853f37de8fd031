//! The metrics of links.

use std::sync::LazyLock;

use akrida_wire::frame::FrameError;
use prometheus::{IntCounter, IntCounterVec, register_int_counter, register_int_counter_vec};

use crate::error::LinkError;

/// Why a metric cannot fail to be registered.
const ONCE: &str = "a valid name that is taken once";

static FRAMES_REJECTED: LazyLock<IntCounterVec> = LazyLock::new(|| {
    let help = "Invalid frames from other masters and workers; each closed its connection.";
    register_int_counter_vec!("locust_frames_rejected_total", help, &["reason"]).expect(ONCE)
});

static TLS_FAILURES: LazyLock<IntCounter> = LazyLock::new(|| {
    let help = "TLS handshakes with other masters and workers that failed.";
    register_int_counter!("locust_tls_handshake_failures_total", help).expect(ONCE)
});

/// Why a frame is not taken.
const REASONS: [&str; 6] = ["body", "corrupt", "kind", "protocol", "too_long", "version"];

/// Makes all of them known, so that they are there before anything has happened.
pub(super) fn register() {
    REASONS.into_iter().for_each(|reason| drop(FRAMES_REJECTED.with_label_values(&[reason])));
    LazyLock::force(&TLS_FAILURES);
}

/// A link has ended, or did not come up.
pub(super) fn ended(error: &LinkError) {
    if let LinkError::Tls(_) = error {
        TLS_FAILURES.inc();
    }
    if let Some(reason) = rejected(error) {
        FRAMES_REJECTED.with_label_values(&[reason]).inc();
    }
}

/// Why a frame was not taken, if that is what ended a link.
fn rejected(error: &LinkError) -> Option<&'static str> {
    Some(match error {
        LinkError::Frame(FrameError::Http | FrameError::Tls | FrameError::Locust) => "protocol",
        LinkError::Frame(FrameError::TooLong { .. }) | LinkError::Excess(_) => "too_long",
        LinkError::Frame(FrameError::Corrupt) => "corrupt",
        LinkError::Body(_) => "body",
        LinkError::OtherVersion { .. } => "version",
        LinkError::NotAllowed(_) => "kind",
        // Of a frame that did not come to its end nothing was rejected.
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use akrida_wire::frame::FrameKind;

    use super::*;

    #[test]
    fn what_is_wrong_with_a_frame_is_one_of_few_reasons() {
        let errors = [
            LinkError::Frame(FrameError::Http),
            LinkError::Frame(FrameError::TooLong { bytes: 2, bytes_max: 1 }),
            LinkError::Frame(FrameError::Corrupt),
            LinkError::Body(akrida_wire::body::BodyError(String::new())),
            LinkError::OtherVersion { agreed: 1, version: 2 },
            LinkError::NotAllowed(FrameKind::Raft),
        ];
        let mut reasons: Vec<_> = errors.iter().filter_map(rejected).collect();
        reasons.sort_unstable();
        assert_eq!(reasons, REASONS);
        assert_eq!(rejected(&LinkError::Frame(FrameError::Truncated)), None);
        assert_eq!(rejected(&LinkError::Closed), None);
    }
}

//! Failures of requests, counted by endpoint and text.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::endpoint::{EndpointKey, EndpointKind};
use super::text::error_text;

/// The identity of a kind of failure.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ErrorKey {
    pub endpoint: EndpointKey,
    /// What, at most `limits::ERROR_TEXT_CHARS_MAX` characters.
    pub text: Arc<str>,
}

/// Why a request failed, as far as any decision depends on it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum FailureClass {
    /// Only a text was reported: by Locust, by the code of a user, or by a release before 0.4.0.
    #[default]
    Unknown,
    Other,
    /// The target did not answer in time.
    Timeout,
}

/// How often and when a failure was seen, in microseconds of plan time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub struct ErrorCount {
    pub occurrences: u64,
    pub first_seen_us: u64,
    pub last_seen_us: u64,
    #[serde(default)]
    pub class: FailureClass,
}

crate::layout!(ErrorCount { occurrences, first_seen_us, last_seen_us } since 7 { class });

impl ErrorCount {
    /// Occurrences at one instant, of which only the text is known.
    #[must_use]
    pub fn at(at_us: u64, occurrences: u64) -> Self {
        Self { occurrences, first_seen_us: at_us, last_seen_us: at_us, class: FailureClass::Unknown }
    }

    /// Whether the requests of the failure with this text timed out.
    #[must_use]
    pub fn is_timeout(&self, text: &str) -> bool {
        match self.class {
            // The rule of the releases that stored no class. Applying their logs must give the same state.
            FailureClass::Unknown => text.contains("timed out"),
            class => class == FailureClass::Timeout,
        }
    }

    /// Adds further occurrences.
    pub fn merge(&mut self, other: Self) {
        self.occurrences = self.occurrences.saturating_add(other.occurrences);
        self.first_seen_us = self.first_seen_us.min(other.first_seen_us);
        self.last_seen_us = self.last_seen_us.max(other.last_seen_us);
        self.class = self.class.max(other.class);
    }
}

impl ErrorKey {
    /// A failure whose text may be too long.
    #[must_use]
    pub fn bounded(endpoint: EndpointKey, text: &str) -> Self {
        Self { endpoint, text: error_text(text) }
    }

    /// The entry that collects what exceeds `limits::ERRORS_MAX`.
    #[must_use]
    pub fn other(kind: EndpointKind) -> Self {
        Self { endpoint: EndpointKey::other(kind), text: crate::limits::OTHER.into() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_decides_only_where_there_is_no_class() {
        let is_timeout = |class, text| ErrorCount { class, ..ErrorCount::at(0, 1) }.is_timeout(text);
        assert!(is_timeout(FailureClass::Timeout, "no expected message within 1s"));
        assert!(!is_timeout(FailureClass::Other, "UNAVAILABLE: upstream timed out"));
        assert!(is_timeout(FailureClass::Unknown, "timed out after 1s"));
        assert!(!is_timeout(FailureClass::Unknown, "status was 500"));
    }
}

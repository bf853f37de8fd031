//! What a browser and a pipeline see of a drill through a load balancer.

use std::ops::Range;
use std::time::Duration;

/// One request, which was not retried. Times count from the fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attempt {
    pub span: Range<Duration>,
    pub failure: Option<String>,
}

/// Whether a session from before the fault is still accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoginState {
    Survived,
    Lost,
    /// The cluster has no accounts.
    NotNeeded,
    /// The drill had no password to open a session with, or the browser's last request failed.
    Unknown,
}

impl LoginState {
    /// The word in reports.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Survived => "survived",
            Self::Lost => "lost",
            Self::NotNeeded => "not_needed",
            Self::Unknown => "unknown",
        }
    }
}

/// The measurements through a load balancer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BalancerOutcome {
    /// The requests that ended after the fault began, in the order of their start.
    pub attempts: Vec<Attempt>,
    /// The longest silence of the live feed.
    pub feed_gap: Duration,
    pub login: LoginState,
}

impl BalancerOutcome {
    pub fn failures(&self) -> impl Iterator<Item = &Attempt> {
        self.attempts.iter().filter(|attempt| attempt.failure.is_some())
    }

    #[must_use]
    pub fn find_slowest(&self) -> Option<&Attempt> {
        self.attempts.iter().max_by_key(|attempt| attempt.duration())
    }

    #[must_use]
    pub fn longest_wait(&self) -> Duration {
        self.find_slowest().map_or(Duration::ZERO, Attempt::duration)
    }
}

impl Attempt {
    #[must_use]
    pub fn duration(&self) -> Duration {
        self.span.end.saturating_sub(self.span.start)
    }
}

//! The webhooks of a cluster.

use std::path::PathBuf;
use std::time::Duration;

use akrida_state::webhooks::WebhookEvent;

use crate::secret::Secret;

/// One entry of `master.webhooks`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebhookConfig {
    /// Identifies it in the replicated state, logs and metrics.
    pub name: String,
    /// Where it is posted. Slack's URLs are credentials.
    pub url: Secret,
    /// The form of the body.
    pub format: WebhookFormat,
    /// The signing secret; the JSON format always has one.
    pub secret: Option<Secret>,
    /// The events that it gets.
    pub events: Vec<WebhookEvent>,
    /// How long one attempt may take.
    pub timeout: Duration,
    /// Attempts before a delivery is abandoned.
    pub max_attempts: u32,
    /// Certificates that are trusted in addition to the system's.
    pub ca: Option<PathBuf>,
}

/// The form of a webhook's body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WebhookFormat {
    /// A Standard Webhooks event.
    Json,
    /// A message for an incoming webhook of Slack.
    Slack,
}

impl WebhookFormat {
    /// Its name in a configuration.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Json => "json",
            Self::Slack => "slack",
        }
    }
}

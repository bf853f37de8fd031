//! One attempt to deliver a webhook, following the Standard Webhooks specification. The replicated state knows which
//! deliveries are pending ([`akrida_state::webhooks`]).

mod payload;
mod retry;

use akrida_config::webhook::{WebhookConfig, WebhookFormat};
use akrida_http::destination::Destination;
use akrida_model::receiver::{parse_signing_key, parse_url};
use akrida_os::wall_clock::now_unix_ms;
use akrida_results::view::RunView;
use akrida_state::unstarted::UnstartedRun;
use akrida_state::webhooks::{AttemptOutcome, Delivery};
use akrida_tls::client::TlsOptions;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;
use tokio::time::Instant;

/// A configured webhook.
pub struct Webhook {
    config: WebhookConfig,
    destination: Destination,
    key: Option<Vec<u8>>,
}

/// The result of an attempt.
#[derive(Clone, Copy, Debug)]
pub struct Attempt {
    /// What the replicated state records.
    pub outcome: AttemptOutcome,
    /// When the next one is due, if there is one.
    pub retry_at: Option<Instant>,
}

/// What a delivery is about.
#[derive(Debug)]
pub enum Subject {
    Run(Box<RunView>),
    /// One that did not start.
    Unstarted(UnstartedRun),
}

impl Webhook {
    /// Reads its certificates.
    ///
    /// # Errors
    /// If they cannot be used.
    pub fn new(config: &WebhookConfig) -> anyhow::Result<Self> {
        let url = parse_url(config.url.expose()).map_err(anyhow::Error::msg)?;
        let key = config.secret.as_ref().map(|secret| parse_signing_key(secret.expose())).transpose();
        let destination = Destination::new(url, &TlsOptions { ca_file: config.ca.clone(), ..TlsOptions::default() })
            .map_err(anyhow::Error::msg)?;
        Ok(Self { config: config.clone(), destination, key: key.map_err(anyhow::Error::msg)? })
    }

    #[must_use]
    pub fn name(&self) -> &str {
        &self.config.name
    }

    /// Sends the event once, and logs the result. Needs an actix runtime.
    pub async fn attempt(&self, delivery: &Delivery, subject: Subject) -> Attempt {
        let event = delivery.subscription.event;
        let body = match (&subject, self.config.format) {
            (Subject::Run(view), _) if !payload::has_occurred(event, view) => {
                return Attempt { outcome: AttemptOutcome::Skipped, retry_at: None };
            }
            (Subject::Run(view), WebhookFormat::Json) => payload::json(event, view),
            (Subject::Run(view), WebhookFormat::Slack) => payload::slack(event, view),
            (Subject::Unstarted(run), WebhookFormat::Json) => payload::unstarted_json(run),
            (Subject::Unstarted(run), WebhookFormat::Slack) => payload::unstarted_slack(run),
        };
        let (body, id) = (body.to_string(), payload::id(event, delivery.run));
        let timestamp = (now_unix_ms() / 1_000).to_string();
        let signature = self.key.as_ref().map(|key| sign(key, &id, &timestamp, &body));
        let mut headers =
            vec![("content-type", "application/json"), ("webhook-id", &*id), ("webhook-timestamp", &*timestamp)];
        headers.extend(signature.as_deref().map(|signature| ("webhook-signature", signature)));
        let sent = self.destination.post(&headers, body.into(), self.config.timeout).await;
        let (webhook, attempt) = (self.name(), delivery.failed_attempts + 1);
        let error = match &sent {
            Ok(response) if response.status.is_success() => {
                tracing::info!(webhook, id, attempt, "webhook delivered");
                return Attempt { outcome: AttemptOutcome::Delivered, retry_at: None };
            }
            Ok(response) => format!("status {}", response.status),
            Err(error) => error.clone(),
        };
        let Some(delay) = retry::delay(attempt, self.config.max_attempts, sent.as_ref().ok(), fastrand::f64()) else {
            tracing::error!(webhook, id, attempt, "webhook abandoned: {error}");
            return Attempt { outcome: AttemptOutcome::Abandoned, retry_at: None };
        };
        tracing::warn!(webhook, id, attempt, retry_in_s = delay.as_secs(), "webhook failed: {error}");
        Attempt { outcome: AttemptOutcome::Failed, retry_at: Some(Instant::now() + delay) }
    }
}

/// The value of `webhook-signature`.
fn sign(key: &[u8], id: &str, timestamp: &str, body: &str) -> String {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes keys of any length");
    mac.update(format!("{id}.{timestamp}.{body}").as_bytes());
    format!("v1,{}", BASE64.encode(mac.finalize().into_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_signature_is_that_of_the_reference_library() {
        let key = parse_signing_key("whsec_YWtyaWRhLXRlc3Qta2V5LW9mLTI3LWJ5dGVz").unwrap();
        assert_eq!(
            sign(&key, "msg_1", "1700000000", r#"{"a":"é"}"#),
            "v1,aZ0bysTaWICvXI2PNEZVsZ9rdCPxjaPiXvSbpo8VMcI="
        );
    }
}

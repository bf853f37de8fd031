//! The thread that encodes and sends. Its owner only hands it views, and waits for it once, when it is dropped.

use std::io::Write as _;
use std::sync::Arc;
use std::time::Duration;

use akrida_config::secret::MASK;
use akrida_http::destination::{Destination, Response, retry_delay};
use akrida_model::receiver::parse_url;
use akrida_os::wall_clock::now_unix_ms;
use akrida_results::view::{RunView, Status};
use akrida_text::one_line::one_line;
use anyhow::Context;
use awc::http::StatusCode;
use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use prost::Message as _;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until};

use super::timeline::Timeline;
use super::{Otlp, OtlpConfig, delta, metrics, proto};

/// The delays between attempts. The last repeats until the timeout.
const BACKOFF: [Duration; 3] = [Duration::from_millis(500), Duration::from_secs(1), Duration::from_secs(2)];

const RETRY_AFTER_MAX: Duration = Duration::from_secs(3_600);

/// The longest delay of the exit, whatever timeout is configured.
const EXIT_DELAY_MAX: Duration = Duration::from_secs(30);

/// Time to encode the final export, which its timeout does not cover.
const ENCODING_TIME: Duration = Duration::from_secs(1);

/// Ended runs that wait for their final export.
const FINAL_VIEWS_MAX: usize = 16;

/// Exports the runs that a process follows.
#[derive(Debug)]
pub struct Exporter {
    latest: watch::Sender<Option<Arc<RunView>>>,
    /// Closing it ends the thread.
    final_views: Option<mpsc::Sender<Arc<RunView>>>,
    /// Disconnects when the thread has nothing left to send.
    done: std::sync::mpsc::Receiver<()>,
    exit_delay: Duration,
}

impl Exporter {
    /// Starts the thread, if metrics are to be exported.
    ///
    /// # Errors
    /// If a certificate cannot be read, or the thread cannot start.
    pub fn start(otlp: &Otlp) -> anyhow::Result<Option<Self>> {
        let Otlp::On(config) = otlp else { return Ok(None) };
        let mut collector = Collector::new(config).context("--otlp")?;
        let (latest, latest_receiver) = watch::channel(None);
        let (final_views, final_receiver) = mpsc::channel(FINAL_VIEWS_MAX);
        let (done_sender, done) = std::sync::mpsc::channel();
        let export = move || {
            actix_rt::System::new().block_on(async {
                collector.run(latest_receiver, final_receiver).await;
                // Here, because dropping the runtime waits for DNS lookups.
                drop(done_sender);
            });
        };
        std::thread::Builder::new().name("otlp".to_owned()).spawn(export).context("--otlp: cannot start a thread")?;
        let exit_delay = (config.timeout * if config.is_delta { 2 } else { 1 } + ENCODING_TIME).min(EXIT_DELAY_MAX);
        Ok(Some(Self { latest, final_views: Some(final_views), done, exit_delay }))
    }

    /// Takes the current view without waiting. That of an ended run is exported at once, others when one is due.
    pub fn submit(&self, view: &Arc<RunView>) {
        if view.status != Status::Stopped {
            self.latest.send_replace(Some(Arc::clone(view)));
        } else if self.final_views.as_ref().is_some_and(|queue| queue.try_send(Arc::clone(view)).is_err()) {
            tracing::error!(run = %view.run.id, "final OTLP export dropped: {FINAL_VIEWS_MAX} others are waiting");
        }
    }
}

impl Drop for Exporter {
    fn drop(&mut self) {
        self.final_views = None;
        if self.done.recv_timeout(self.exit_delay) == Err(std::sync::mpsc::RecvTimeoutError::Timeout) {
            tracing::error!("final OTLP export failed: timeout at exit");
        }
    }
}

struct Collector {
    config: OtlpConfig,
    destination: Destination,
    /// The endpoint without credentials and query.
    address: String,
    timeline: Timeline,
    /// With delta temporality: the totals that the collector has.
    delivered: Option<proto::ExportRequest>,
    /// A delta export that may not have arrived, and its totals. It is repeated unchanged, so that intervals never overlap.
    unconfirmed: Option<(Bytes, proto::ExportRequest)>,
    /// The end of the last `Retry-After`.
    not_before: Instant,
    /// Why the last export failed. The same failure is logged once.
    failure: Option<String>,
}

impl Collector {
    fn new(config: &OtlpConfig) -> anyhow::Result<Self> {
        let url = parse_url(config.endpoint.expose()).map_err(anyhow::Error::msg)?;
        let address = format!("{}{}", url.origin().ascii_serialization(), url.path());
        let destination = Destination::new(url, &config.tls).map_err(anyhow::Error::msg)?;
        Ok(Self {
            config: config.clone(),
            destination,
            address,
            timeline: Timeline::default(),
            failure: None,
            delivered: None,
            unconfirmed: None,
            not_before: Instant::now(),
        })
    }

    /// A final view cancels the periodic export that is under way, since it contains all of its counts.
    async fn run(
        &mut self,
        mut latest: watch::Receiver<Option<Arc<RunView>>>,
        mut final_views: mpsc::Receiver<Arc<RunView>>,
    ) {
        let mut due = Instant::now();
        loop {
            let is_delta = self.config.is_delta;
            let periodic = async {
                sleep_until(due).await;
                latest.changed().await.ok()?;
                latest.borrow_and_update().clone()
            };
            let view = tokio::select! {
                biased;
                view = final_views.recv() => view,
                Some(view) = periodic => {
                    due = Instant::now() + self.config.interval;
                    // Totals replace an export that is under way. A delta must know whether it has arrived.
                    tokio::select! {
                        view = final_views.recv(), if !is_delta => view,
                        () = self.export_periodic(&view) => continue,
                    }
                }
            };
            due = Instant::now();
            let Some(view) = view else { return };
            // A view that is left of this run is older.
            latest.mark_unchanged();
            match self.export(&view).await {
                Some(Ok(())) => tracing::info!(endpoint = %self.address, "exported the final metrics by OTLP"),
                Some(Err(error)) => tracing::error!(endpoint = %self.address, "final OTLP export failed: {error}"),
                None => {}
            }
        }
    }

    async fn export_periodic(&mut self, view: &RunView) {
        let Some(result) = self.export(view).await else { return };
        let failure = result.err();
        match &failure {
            _ if failure == self.failure => {}
            Some(error) => tracing::warn!(endpoint = %self.address, "OTLP export failed: {error}"),
            None => tracing::info!(endpoint = %self.address, "OTLP export has recovered"),
        }
        self.failure = failure;
    }

    /// `None` if the view is stale.
    async fn export(&mut self, view: &RunView) -> Option<Result<(), String>> {
        let window = self.timeline.advance(view, now_unix_ms())?;
        let totals = metrics::build(view, window, &self.config.resource);
        Some(if self.config.is_delta {
            self.send_delta(totals).await
        } else {
            self.send(self.encode(&totals)).await.and_then(|response| evaluate(&response, &self.config))
        })
    }

    async fn send_delta(&mut self, totals: proto::ExportRequest) -> Result<(), String> {
        self.confirm().await?;
        self.unconfirmed = Some((self.encode(&delta::subtract(totals.clone(), self.delivered.as_ref())), totals));
        self.confirm().await?.map_or(Ok(()), |response| evaluate(&response, &self.config))
    }

    /// Sends the unconfirmed export. What the collector refuses becomes part of the next one.
    async fn confirm(&mut self) -> Result<Option<Response>, String> {
        let Some((body, _)) = &self.unconfirmed else { return Ok(None) };
        let response = self.send(body.clone()).await?;
        if let Some((_, totals)) = self.unconfirmed.take().filter(|_| response.status.is_success()) {
            self.delivered = Some(totals);
        }
        Ok(Some(response))
    }

    fn encode(&self, export: &proto::ExportRequest) -> Bytes {
        let body = export.encode_to_vec();
        if self.config.is_gzip { gzip(&body) } else { body }.into()
    }

    async fn send(&mut self, body: Bytes) -> Result<Response, String> {
        let deadline = Instant::now() + self.config.timeout;
        if self.not_before >= deadline {
            return Err("the collector's Retry-After exceeds the timeout".to_owned());
        }
        sleep_until(self.not_before).await;
        let mut headers: Vec<_> = self.config.headers.iter().map(|(key, value)| (&**key, value.expose())).collect();
        headers.push(("content-type", "application/x-protobuf"));
        headers.extend(self.config.is_gzip.then_some(("content-encoding", "gzip")));
        let mut backoff = BACKOFF.into_iter().chain(std::iter::repeat(BACKOFF[BACKOFF.len() - 1]));
        loop {
            let (error, retry_after) =
                match self.destination.post(&headers, body.clone(), deadline - Instant::now()).await {
                    Ok(response) if is_retryable(response.status) => {
                        (format!("status {}", response.status), response.retry_after)
                    }
                    Ok(response) => return Ok(response),
                    Err(error) => (error, None),
                };
            self.not_before = Instant::now() + retry_after.unwrap_or_default().min(RETRY_AFTER_MAX);
            match backoff.next().map(|backoff| retry_delay(backoff, fastrand::f64(), retry_after)) {
                Some(delay) if Instant::now() + delay < deadline => sleep(delay).await,
                _ => return Err(error),
            }
        }
    }
}

fn gzip(body: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(body).and_then(|()| encoder.finish()).expect("writing to memory does not fail")
}

/// The only statuses that OTLP allows to retry.
fn is_retryable(status: StatusCode) -> bool {
    matches!(status.as_u16(), 429 | 502..=504)
}

/// Whether the collector has accepted every point.
fn evaluate(response: &Response, config: &OtlpConfig) -> Result<(), String> {
    let body = response.body.clone();
    let (error, message) = if response.status.is_success() {
        let partial = proto::ExportResponse::decode(body).unwrap_or_default().partial_success;
        if partial.rejected_data_points == 0 {
            return Ok(());
        }
        (format!("the collector rejected {} data points", partial.rejected_data_points), partial.error_message)
    } else {
        // Other errors, such as failed authentication, may quote a part of a token.
        let status = proto::Status::decode(body).ok().filter(|_| response.status == StatusCode::BAD_REQUEST);
        (format!("status {}", response.status), status.unwrap_or_default().message)
    };
    let secrets = config.headers.iter().flat_map(|(_, value)| value.expose().split_whitespace());
    let message = one_line(&secrets.fold(message, |message, secret| message.replace(secret, MASK)));
    Err(if message.is_empty() { error } else { format!("{error}: {message}") })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::otlp::config::tests::config;

    fn result(status: u16, body: Vec<u8>) -> Result<(), String> {
        let response = Response {
            is_too_large: false,
            status: StatusCode::from_u16(status).unwrap(),
            retry_after: None,
            body: body.into(),
        };
        evaluate(&response, &config(&[("X_HEADERS", "authorization=Bearer hidden")]))
    }

    #[test]
    fn a_rejection_is_reported_without_header_values() {
        let partial_success = proto::PartialSuccess { rejected_data_points: 2, error_message: "too\nold".to_owned() };
        let status = proto::Status { message: "tenant hidden is full".to_owned() }.encode_to_vec();
        assert_eq!(result(200, Vec::new()), Ok(()));
        assert_eq!(result(200, b"{}".to_vec()), Ok(()));
        let partial = result(200, proto::ExportResponse { partial_success }.encode_to_vec());
        assert_eq!(partial.unwrap_err(), "the collector rejected 2 data points: too old");
        assert_eq!(result(400, status.clone()).unwrap_err(), "status 400 Bad Request: tenant *** is full");
        assert_eq!(result(401, status).unwrap_err(), "status 401 Unauthorized");
        assert_eq!(result(307, Vec::new()).unwrap_err(), "status 307 Temporary Redirect");
    }
}

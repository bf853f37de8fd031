//! The data that all handlers share.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use actix_web::web;
use akrida_api::limits::CLIENT_CONNECT_WAIT;
use akrida_state::command::RunSpec;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use crate::cluster_handle::{ClusterHandle, ControlError};
use crate::custom_routes::admission::Admission;
use crate::failure::Failure;
use crate::feed::Broadcaster;
use crate::last_fault::LastFault;
use crate::limits;
use crate::preparations::Preparations;
use crate::security::Security;
use crate::setup::WebSetup;
use crate::statistics::Statistics;

/// What may still be done at once, by all threads.
#[derive(Clone)]
pub(super) struct ConcurrencyLimits {
    /// Starts of runs that may be taken in.
    pub(super) starts: Arc<Semaphore>,
    /// Chunks of files that may be taken in.
    pub(super) chunks: Arc<Semaphore>,
    /// WebSockets of hosts that may be opened.
    pub(super) hosts: Arc<Semaphore>,
    pub(super) custom_routes: Arc<Admission>,
    pub(super) last_fault: Arc<Mutex<LastFault>>,
    /// Requests to join or to renew a certificate, which anybody can send.
    joins: Arc<Semaphore>,
    /// Documents that may be made.
    documents: Arc<Semaphore>,
    /// Changes of the masters' scenario: one, because each begins with what the one before has left.
    scenario: Arc<Semaphore>,
}

impl ConcurrencyLimits {
    pub(super) fn new() -> Self {
        let starts = Arc::new(Semaphore::new(limits::WEB_STARTS_AT_ONCE_MAX));
        let chunks = Arc::new(Semaphore::new(limits::WEB_CHUNKS_AT_ONCE_MAX));
        let documents = Arc::new(Semaphore::new(limits::WEB_DOCUMENTS_AT_ONCE_MAX));
        let (hosts, custom_routes) = (Arc::new(Semaphore::new(limits::WEB_HOSTS_MAX)), Arc::new(Admission::new()));
        Self {
            starts,
            chunks,
            hosts,
            custom_routes,
            last_fault: Arc::default(),
            joins: Arc::new(Semaphore::new(limits::WEB_JOINS_AT_ONCE_MAX)),
            documents,
            scenario: Arc::new(Semaphore::new(1)),
        }
    }

    /// Has another thread make a document once it is its turn, for which it waits so long. The turn lasts as long as the
    /// work, also when the client that asked has given up: impatient ones who ask again would fill the memory.
    async fn document<T: Send + 'static>(
        &self,
        wait: Duration,
        make: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Failure> {
        let turn = turn(&self.documents, wait).await?;
        let made = web::block(move || {
            let _turn = turn;
            make()
        });
        Ok(made.await.map_err(|_| ControlError::Unavailable)?)
    }
}

/// Waits so long for one of these turns.
async fn turn(turns: &Arc<Semaphore>, wait: Duration) -> Result<OwnedSemaphorePermit, Failure> {
    match timeout(wait, Arc::clone(turns).acquire_owned()).await {
        Ok(Ok(turn)) => Ok(turn),
        Ok(Err(_)) | Err(_) => Err(Failure::busy("this master is busy with other documents and scenarios")),
    }
}

/// What the handlers of one thread share.
pub(super) struct AppState {
    pub(super) setup: WebSetup,
    pub(super) turns: ConcurrencyLimits,
    /// What runs are, as their starts ask for them.
    pub(super) specs: Arc<Preparations<RunSpec>>,
    /// The source of the live feeds' events.
    pub(super) broadcaster: Arc<Broadcaster>,
    pub(super) security: Arc<Security>,
    /// The cached response with Locust's statistics.
    pub(super) statistics: Arc<Statistics>,
    /// For requests to the leader; it cannot leave its thread.
    pub(super) client: awc::Client,
}

impl AppState {
    pub(super) fn new(
        setup: WebSetup,
        turns: ConcurrencyLimits,
        specs: Arc<Preparations<RunSpec>>,
        broadcaster: Arc<Broadcaster>,
        security: Arc<Security>,
        statistics: Arc<Statistics>,
    ) -> Self {
        let mut connector = awc::Connector::new().timeout(CLIENT_CONNECT_WAIT);
        if let Some(https) = &setup.https {
            connector = connector.rustls_0_23(https.to_masters());
        }
        // Each request has a deadline of its own.
        let client = awc::Client::builder().connector(connector).disable_timeout().disable_redirects().finish();
        Self { setup, turns, specs, broadcaster, security, statistics, client }
    }

    /// Whether this master and the others speak HTTPS.
    pub(super) fn is_https(&self) -> bool {
        self.setup.https.is_some()
    }

    pub(super) fn cluster(&self) -> &ClusterHandle {
        &self.setup.cluster
    }

    /// Has another thread make a document, which takes memory, too, once it is its turn.
    ///
    /// # Errors
    /// When too many others are being made for too long.
    pub(super) async fn made_apart<T: Send + 'static>(
        &self,
        make: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Failure> {
        self.turns.document(self.setup.hold, make).await
    }

    /// The same for what the master itself makes: until the answer is dropped it is one of the documents.
    ///
    /// # Errors
    /// As [`Self::made_apart`].
    pub(super) async fn document_turn(&self) -> Result<OwnedSemaphorePermit, Failure> {
        turn(&self.turns.documents, self.setup.hold).await
    }

    /// Waits until a machine may join, or renew its certificate.
    ///
    /// # Errors
    /// When too many others do for too long.
    pub(super) async fn join_turn(&self) -> Result<OwnedSemaphorePermit, Failure> {
        turn(&self.turns.joins, self.setup.hold).await.map_err(|_| Failure::busy("too many machines are joining"))
    }

    /// Waits until the masters' scenario may be changed. Take the turn before the scenario is read, and drop it once the
    /// change is applied.
    ///
    /// # Errors
    /// When other changes take too long.
    pub(super) async fn scenario_turn(&self) -> Result<OwnedSemaphorePermit, Failure> {
        turn(&self.turns.scenario, self.setup.hold).await
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use actix_web::ResponseError as _;
    use futures_util::future::FutureExt;

    use super::*;

    #[actix_rt::test]
    async fn a_document_that_nobody_waits_for_any_more_keeps_its_turn() {
        let (turns, long) = (ConcurrencyLimits::new(), Duration::from_secs(60));
        let begin = |_| {
            let (finish, finished) = mpsc::channel::<()>();
            let made = turns.document(long, move || finished.recv().is_ok());
            assert!(made.now_or_never().is_none(), "it was begun, and given up");
            finish
        };
        let begun: Vec<_> = (0..limits::WEB_DOCUMENTS_AT_ONCE_MAX).map(begin).collect();
        let refused = turns.document(Duration::ZERO, || ()).await.expect_err("too many");
        assert_eq!(refused.status_code(), 503);
        assert!(refused.to_string().contains("busy"), "{refused}");
        drop(begun);
        assert_eq!(turns.document(long, || 1).await, Ok(1));
    }
}

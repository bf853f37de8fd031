//! A worker keeps its certificate valid and in use, remembers where its masters are, and reports its problems.

use std::sync::Arc;
use std::time::{Duration, Instant};

use akrida_api::enrollment::MasterLocation;
use akrida_enrollment::client::renew;
use akrida_enrollment::identity::Identity;
use akrida_os::wall_clock::read_machine_unix_s;
use akrida_transport::masters::MasterLinksOptions;
use akrida_wire::MasterEndpoint;
use akrida_wire::readiness::Problem;
use tokio::sync::watch;
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::sleep;

use crate::certificates::Certificates;
use crate::limits::{CERTIFICATES_POLL_INTERVAL, RENEWAL_PAUSE_MAX};
use crate::role::WorkerRole;
use crate::start_file::StartFile;

/// Masters may restart, or start later than their workers, so a renewal is retried for so long before that is a warning.
const RENEWAL_GRACE: Duration = Duration::from_secs(60);

/// Works until it is dropped.
pub(super) struct Upkeep(Vec<JoinHandle<()>>);

impl Upkeep {
    pub(super) fn start(
        role: &WorkerRole,
        certificates: Arc<Certificates>,
        identity: Option<Identity>,
        links: &MasterLinksOptions,
    ) -> Self {
        links.problems.send_replace(certificates.find_problems());
        let file = role.config_file.as_deref().and_then(StartFile::open).filter(|file| file.check_worker().is_ok());
        let has_files = links.tls.is_some() || file.is_some();
        let files = Arc::new(Files { worker: role.config.node_id.clone(), certificates, configuration: file });
        let reloading = has_files.then(|| actix_rt::spawn(watch_files(files, links.problems.clone())));
        let renewing = identity.map(|identity| actix_rt::spawn(keep_renewed(identity, links.announced.subscribe())));
        Self(reloading.into_iter().chain(renewing).collect())
    }
}

impl Drop for Upkeep {
    fn drop(&mut self) {
        self.0.iter().for_each(JoinHandle::abort);
    }
}

struct Files {
    worker: String,
    certificates: Arc<Certificates>,
    configuration: Option<StartFile>,
}

impl Files {
    /// Reloads the certificates, which may block. No failover restarts a worker, so its configuration is only a warning.
    fn check(&self) -> Vec<Problem> {
        self.certificates.reload_changed();
        let mut problems = self.certificates.find_problems();
        problems.extend(self.configuration.as_ref().and_then(|file| file.check_worker().err()).map(|why| {
            Problem::warning("cannot_restart", format!("{} could not restart: {why}", self.worker), "correct its files")
        }));
        problems
    }
}

async fn watch_files(files: Arc<Files>, problems: watch::Sender<Vec<Problem>>) {
    loop {
        sleep(CERTIFICATES_POLL_INTERVAL).await;
        let files = Arc::clone(&files);
        let Ok(found) = spawn_blocking(move || files.check()).await else { return };
        problems.send_if_modified(|known| std::mem::replace(known, found.clone()) != found);
    }
}

/// A renewal also brings the present masters, which a restarted worker could not learn from those that were replaced.
async fn keep_renewed(identity: Identity, announced: watch::Receiver<Vec<MasterEndpoint>>) {
    let (mut pause, mut failing_since, mut has_warned) = (Duration::ZERO, None, false);
    loop {
        sleep(pause).await;
        let mut masters = identity.read_masters();
        let is_known = |one: &MasterEndpoint| {
            masters.iter().any(|MasterLocation { name, host, port, .. }| {
                (&**name, &**host, *port) == (&*one.name, &*one.host, one.port)
            })
        };
        let is_due = identity.read_issued().is_some_and(|issued| issued.is_renewal_due(read_machine_unix_s()));
        if !is_due && announced.borrow().iter().all(is_known) {
            (pause, failing_since, has_warned) = (CERTIFICATES_POLL_INTERVAL, None, false);
            continue;
        }
        // Also after a success: a clock that is far ahead makes every new certificate due.
        pause = (pause.max(CERTIFICATES_POLL_INTERVAL).mul_f64(1.0 + fastrand::f64() / 2.0)).min(RENEWAL_PAUSE_MAX);
        fastrand::shuffle(&mut masters);
        match renew(&identity, &Vec::from_iter(masters.iter().map(|master| master.with_port(master.web_port))), false)
            .await
        {
            Ok(_) => (failing_since, has_warned) = (None, false),
            Err(error) if !has_warned && failing_since.get_or_insert_with(Instant::now).elapsed() >= RENEWAL_GRACE => {
                has_warned = true;
                tracing::warn!("the certificate cannot be renewed: {error:#}");
            }
            Err(error) => tracing::debug!("the certificate was not renewed: {error:#}"),
        }
    }
}

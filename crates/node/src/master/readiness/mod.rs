//! A master's part in the cluster's readiness: it checks itself, reports to the others, and judges what it has heard.

mod compared;
mod inbox;
mod probes;
mod report;
mod restart;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use akrida_api::readiness::Readiness;
use akrida_enrollment::identity::Identity;
use akrida_os::wall_clock::read_machine_unix_s;
use akrida_readiness::certificates::Expiry;
use akrida_readiness::{ENCRYPTION_KEY, MasterObservation, Observation, WorkerObservation};
use akrida_state::cluster_version::RELEASE_0_5;
use akrida_storage::status::MemberStatus;
use akrida_transport::linked_workers::{LinkedWorker, LinkedWorkers};
use akrida_wire::readiness::Problem;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

pub(crate) use self::inbox::ReportInbox;
use self::probes::Probed;
use self::restart::RestartCheck;
use super::control::Control;
use crate::limits::CERTIFICATES_POLL_INTERVAL;

/// How often a master checks whether it could restart.
const RESTART_CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// What a master has found out, and what the others have reported.
#[derive(Default)]
pub(crate) struct Findings {
    reports: Arc<ReportInbox>,
    pub(crate) workers: LinkedWorkers,
    of_disk: Mutex<Vec<Problem>>,
    /// What a restart would change.
    changes: Mutex<compared::SettingChanges>,
    probed: Mutex<BTreeMap<Arc<str>, Probed>>,
    fingerprints: Mutex<Option<report::Fingerprints>>,
}

impl Findings {
    pub(crate) fn new(reports: Arc<ReportInbox>) -> Self {
        Self { reports, ..Self::default() }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs until it is dropped. `file` is the configuration.
pub(crate) async fn maintain(control: Arc<Control>, file: Option<PathBuf>, identity: Option<Identity>) {
    tokio::join!(
        keep_certificates(&control, identity),
        check_restart(&control, file),
        probes::run(&control),
        report::send_regularly(&control)
    );
}

async fn keep_certificates(control: &Arc<Control>, identity: Option<Identity>) {
    let mut last_error = None;
    loop {
        let (control, identity) = (Arc::clone(control), identity.clone());
        let kept = spawn_blocking(move || {
            let renewed = identity.map_or(Ok(()), |identity| control.maintain_identity(&identity));
            control.certificates.reload_changed();
            renewed
        });
        let Ok(renewed) = kept.await else { return };
        let error = renewed.err().map(|error| format!("{error:#}"));
        if let Some(error) = error.as_ref().filter(|_| error != last_error) {
            tracing::error!("the certificate cannot be renewed: {error}");
        }
        last_error = error;
        sleep(CERTIFICATES_POLL_INTERVAL).await;
    }
}

async fn check_restart(control: &Control, file: Option<PathBuf>) {
    let config = control.settings.current().config.clone();
    let Ok(mut check) = spawn_blocking(move || RestartCheck::begin(&config, file.as_deref())).await else { return };
    loop {
        let began = Instant::now();
        let Ok((returned, problems)) = spawn_blocking(move || {
            let problems = check.find_problems();
            (check, problems)
        })
        .await
        else {
            return;
        };
        (check, *lock(&control.findings.of_disk)) = (returned, problems);
        *lock(&control.findings.changes) = check.list_changes();
        tokio::time::sleep_until(began + RESTART_CHECK_INTERVAL).await;
    }
}

impl Control {
    /// `workers` has the name and version of each worker that is present.
    pub(crate) fn judge_readiness<'w>(&self, workers: impl Iterator<Item = (&'w str, &'w str)>) -> Readiness {
        let (raft, present) = (self.raft_status().borrow().clone(), self.peer_status().peers.present());
        let (linked, now_unix_s) = (self.findings.workers.list(), read_machine_unix_s());
        let observe_master = |member: &MemberStatus| {
            let (name, is_voter) = (member.name.clone()?, member.is_voter);
            if member.id == raft.id {
                let report = Some(Arc::new(self.build_report(&linked)));
                return Some(MasterObservation {
                    name,
                    is_voter,
                    is_reachable: true,
                    report,
                    ..MasterObservation::default()
                });
            }
            let hello = present.iter().find(|peer| peer.name == name);
            let received = hello.and_then(|hello| self.findings.reports.find(hello));
            Some(MasterObservation {
                is_voter,
                // Only the leader hears from all.
                is_reachable: hello.is_some() && (member.is_healthy || !raft.leads()),
                is_before_reports: hello.is_some_and(|hello| hello.newest_version < RELEASE_0_5),
                clock_ahead_ms: received.as_ref().map_or(0, |(_, ahead_ms)| *ahead_ms),
                report: received.map(|(report, _)| report),
                name,
            })
        };
        let observe_worker = |(name, version): (&str, &str)| WorkerObservation {
            name: name.into(),
            version: version.into(),
            problems: linked.get(name).map(|link| list_problems(link, now_unix_s)).unwrap_or_default(),
        };
        akrida_readiness::judge(&Observation {
            leader: raft.leader().and_then(|leader| leader.name.clone()),
            masters: raft.group.iter().flat_map(|group| &group.members).filter_map(observe_master).collect(),
            workers: workers.map(observe_worker).collect(),
            enrollment: self.enrollment(),
            shares_settings: self.published().settings.borrow().encrypted.is_some(),
            now_unix_s,
        })
    }

    /// Whether every master that is connected, and is new enough to tell, has this one's encryption key.
    pub(crate) fn shares_encryption_key(&self) -> bool {
        let settings = self.settings.current();
        let own = self.find_fingerprints(settings.version, &settings.config).remove(ENCRYPTION_KEY);
        self.peer_status().peers.present().iter().filter(|peer| peer.newest_version >= RELEASE_0_5).all(|peer| {
            let report = self.findings.reports.find(peer).filter(|(report, _)| !report.fingerprints.is_empty());
            report.is_some_and(|(report, _)| report.fingerprints.get(ENCRYPTION_KEY) == own.as_ref())
        })
    }

    /// The masters that are connected, and have settings from before this version in effect.
    pub(crate) fn list_masters_before(&self, version: u64) -> Vec<String> {
        let present = self.peer_status().peers.present();
        let others = present.iter().map(|peer| {
            (&peer.name, self.findings.reports.find(peer).map_or(0, |(report, _)| report.settings_version))
        });
        let own = (&self.identity().0, self.settings.current().version);
        others.chain([own]).filter(|(_, own)| *own < version).map(|(name, _)| name.to_string()).collect()
    }
}

/// A worker before 0.5.0 reports nothing, and never reloads the certificate that it has shown.
fn list_problems(link: &LinkedWorker, now_unix_s: i64) -> Vec<Problem> {
    match (&link.report, link.expires_unix_s) {
        (Some(report), _) => report.problems.clone(),
        (None, Some(expires_unix_s)) => Vec::from_iter(Expiry { expires_unix_s, renewed_lifetime_s: None }.check(
            "cluster certificate",
            &link.name,
            now_unix_s,
        )),
        (None, None) => Vec::new(),
    }
}

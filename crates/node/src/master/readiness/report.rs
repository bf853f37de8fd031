//! What this master reports about itself to the others.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use akrida_config::MasterConfig;
use akrida_os::wall_clock::read_machine_unix_ms;
use akrida_state::access::RelayKey;
use akrida_state::cluster_version::RELEASE_0_5;
use akrida_transport::linked_workers::LinkedWorker;
use akrida_transport::peers::PeerFrameKind;
use akrida_wire::body::pack_named;
use akrida_wire::readiness::{MasterReport, Problem};
use tokio::time::sleep;

use super::compared::{compute_fingerprint, list_values};
use super::lock;
use crate::master::control::Control;

const POLL: Duration = Duration::from_millis(100);

/// An unchanged report is repeated so often.
const REPEAT_INTERVAL: Duration = Duration::from_secs(5);

/// Those of the settings of one version, under one key.
pub(super) struct Fingerprints {
    of: (u64, RelayKey),
    values: BTreeMap<String, u64>,
}

/// The list of workers is the only costly part, so it is made only when it has changed.
pub(super) async fn send_regularly(control: &Control) {
    let (peers, workers) = (&control.peer_status().peers, &control.findings.workers);
    let (mut last, mut sent) = (None, BTreeMap::new());
    loop {
        let state = Some((control.build_report(&BTreeMap::new()), workers.count_changes()));
        if state != last {
            (last, sent) = (state, BTreeMap::new());
        }
        let mut due = peers.present();
        sent.retain(|_, at: &mut Instant| at.elapsed() < REPEAT_INTERVAL);
        due.retain(|peer| {
            peer.newest_version >= RELEASE_0_5 && peers.is_up(&peer.name) && !sent.contains_key(&peer.incarnation)
        });
        if !due.is_empty() {
            let body = pack_named(&MasterReport {
                clock_unix_ms: read_machine_unix_ms(),
                ..control.build_report(&workers.list())
            });
            due.retain(|peer| peers.send(&peer.name, PeerFrameKind::Readiness, body.clone()));
            sent.extend(due.iter().map(|peer| (peer.incarnation, Instant::now())));
        }
        sleep(POLL).await;
    }
}

impl Control {
    pub(super) fn build_report(&self, workers: &BTreeMap<Arc<str>, LinkedWorker>) -> MasterReport {
        let (peers, settings) = (&self.peer_status().peers, self.settings.current());
        let (mut unreachable, mut web_unreachable) = (peers.troubles(), BTreeMap::new());
        let probed = lock(&self.findings.probed).clone();
        for peer in peers.present().into_iter().filter(|peer| peer.newest_version >= RELEASE_0_5) {
            let known = probed.get(&peer.name).filter(|known| known.incarnation == peer.incarnation);
            unreachable
                .extend(known.and_then(|known| known.link.find_error()).map(|why| (Arc::clone(&peer.name), why)));
            let why = known.map_or_else(|| Some("no answer yet".to_owned()), |known| known.web.find_error());
            web_unreachable.extend(why.map(|why| (peer.name, why)));
        }
        let find_error = |(name, link): (&Arc<str>, &LinkedWorker)| {
            Some((Arc::clone(name), link.report.as_ref()?.reconnect_error.clone()?))
        };
        MasterReport {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            clock_unix_ms: 0,
            problems: self.find_own_problems(&settings.config),
            settings_version: settings.version,
            fingerprints: self.find_fingerprints(settings.version, &settings.config),
            restart_fingerprints: self.find_restart_fingerprints(),
            unreachable,
            web_unreachable,
            workers: workers.keys().cloned().collect(),
            reconnect_errors: workers.iter().filter_map(find_error).collect(),
        }
    }

    fn find_own_problems(&self, config: &MasterConfig) -> Vec<Problem> {
        let (mut problems, name) = (self.certificates.find_problems(), &config.node.name);
        problems.extend(self.settings.find_problems());
        // Together they could vote twice.
        problems.extend(self.peer_status().peers.list_duplicated().iter().map(|name| {
            Problem::blocking(
                "master_duplicated",
                format!("two processes run as {name}"),
                "stop the copy, and delete its data",
            )
        }));
        problems.extend(lock(&self.findings.of_disk).iter().cloned());
        problems.extend(self.data_in_place().find_problem());
        if config.worker_timeout <= config.election.timeout {
            let cause = format!("the worker_timeout of {name} ends before an election does, so users would stop");
            problems.push(Problem::blocking("lease_too_short", cause, "set it to more than twice election.timeout"));
        }
        problems
    }

    pub(super) fn find_fingerprints(&self, version: u64, config: &MasterConfig) -> BTreeMap<String, u64> {
        let Some(key) = self.access_now().relay_key().cloned() else { return BTreeMap::new() };
        let (mut known, of) = (lock(&self.findings.fingerprints), (version, key));
        known.take_if(|known| known.of != of);
        let known = known.get_or_insert_with(|| {
            let values = list_values(config, &self.keys);
            let values = values.iter().map(|(name, value)| (name.clone(), compute_fingerprint(&of.1, name, value)));
            Fingerprints { values: values.collect(), of }
        });
        known.values.clone()
    }

    fn find_restart_fingerprints(&self) -> BTreeMap<String, Option<u64>> {
        let Some(key) = self.access_now().relay_key().cloned() else { return BTreeMap::new() };
        let hash = |name: &str, value: Option<&str>| Some(compute_fingerprint(&key, name, value?));
        lock(&self.findings.changes).iter().map(|(name, value)| (name.clone(), hash(name, value.as_deref()))).collect()
    }
}

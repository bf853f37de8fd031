//! Tries new connections to both ports of the other masters. Open ones outlast a firewall rule and their certificates.

use std::sync::Arc;
use std::time::{Duration, Instant};

use akrida_api::masters::Trust;
use akrida_client::http_client;
use akrida_model::ids::Incarnation;
use akrida_state::cluster_version::RELEASE_0_5;
use akrida_transport::limits::{PROBE_CONNECT_TIMEOUT, PROBE_FAILURES_REPORTED, PROBE_RETRY};
use akrida_web::MasterControl;
use akrida_wire::handshake::PeerHello;
use futures_util::future::join_all;
use tokio::time::sleep;

use super::lock;
use crate::master::control::Control;

const INTERVAL: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(100);

/// What the probes of one incarnation of a master have found.
#[derive(Clone, Debug)]
pub(super) struct Probed {
    pub(super) incarnation: Incarnation,
    pub(super) link: Outcome,
    pub(super) web: Outcome,
    rounds: u32,
    next: Instant,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Outcome {
    has_worked: bool,
    failures: u32,
    error: Option<String>,
}

impl Outcome {
    fn note(&mut self, result: Result<(), String>) {
        self.has_worked |= result.is_ok();
        self.failures = if result.is_ok() { 0 } else { self.failures.saturating_add(1) };
        self.error = result.err();
    }

    /// One failure of what has worked may be chance.
    pub(super) fn find_error(&self) -> Option<String> {
        self.error.clone().filter(|_| !self.has_worked || self.failures >= PROBE_FAILURES_REPORTED)
    }
}

pub(super) async fn run(control: &Control) {
    let trust = control.certificates.https().map(|https| Trust(https.to_masters()));
    let client = http_client(trust.as_ref(), None, Some(PROBE_CONNECT_TIMEOUT));
    let scheme = if trust.is_some() { "https" } else { "http" };
    loop {
        // An older master would log a probe as a failed handshake.
        let mut peers = control.peer_status().peers.present();
        peers.retain(|peer| peer.newest_version >= RELEASE_0_5);
        let due = {
            let mut probed = lock(&control.findings.probed);
            probed.retain(|name, known| {
                peers.iter().any(|peer| peer.name == *name && peer.incarnation == known.incarnation)
            });
            Vec::from_iter(
                peers.iter().filter(|peer| probed.get(&peer.name).is_none_or(|known| known.next <= Instant::now())),
            )
        };
        join_all(due.into_iter().map(|peer| probe(control, (&client, scheme), peer))).await;
        sleep(POLL).await;
    }
}

async fn probe(control: &Control, (client, scheme): (&awc::Client, &str), peer: &PeerHello) {
    let web = async {
        let address = control.web_address_of(&peer.name).ok_or("its address is unknown")?;
        let host = if address.host.contains(':') { format!("[{}]", address.host) } else { address.host.to_string() };
        let request = client.get(format!("{scheme}://{host}:{}/health", address.port)).force_close();
        let mut response = request.send().await.map_err(|error| format!("port {}: {error}", address.port))?;
        let is_that_master =
            response.json::<serde_json::Value>().await.is_ok_and(|health| health["node"] == *peer.name);
        is_that_master.then_some(()).ok_or_else(|| format!("port {}: the response is not that master's", address.port))
    };
    let (link, web) = tokio::join!(control.peer_status().peers.probe(&peer.name), web);
    let mut probed = lock(&control.findings.probed);
    let first = Probed {
        incarnation: peer.incarnation,
        link: Outcome::default(),
        web: Outcome::default(),
        rounds: 0,
        next: Instant::now(),
    };
    let known = probed.entry(Arc::clone(&peer.name)).or_insert(first);
    // A master opens its web port a moment after its links, so the first retries come soon.
    known.rounds = known.rounds.saturating_add(1);
    let pause = if link.is_ok() && web.is_ok() { INTERVAL } else { POLL.saturating_mul(known.rounds).min(PROBE_RETRY) };
    known.next = Instant::now() + pause;
    known.link.note(link);
    known.web.note(web);
}

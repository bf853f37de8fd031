//! Exchanges wall clock readings with the other masters.

use std::sync::{Arc, PoisonError};
use std::time::Duration;

use akrida_cluster::peer_clocks::{Agreement, AgreementLog};
use akrida_os::wall_clock::{self, read_machine_unix_ms, read_monotonic_clock};
use akrida_state::cluster_version::RELEASE_0_4;
use akrida_transport::peers::PeerFrameKind;
use akrida_wire::body::pack;
use tokio::time::sleep;

use crate::master::control::Control;

const SEND_INTERVAL: Duration = Duration::from_millis(200);

/// Sends this master's clock. When the others contradict it, it logs that, and follows their majority.
pub(super) async fn exchange(control: Arc<Control>) {
    let mut log = AgreementLog::default();
    loop {
        let peers = &control.peer_status().peers;
        for peer in peers.present().iter().filter(|peer| peer.newest_version >= RELEASE_0_4) {
            // The next reading replaces one that is lost.
            let _ = peers.send(&peer.name, PeerFrameKind::Clock, pack(&read_machine_unix_ms()));
        }
        let agreement = control.follow_majority_clock();
        if log.note(&agreement) {
            match agreement.to_warning(&control.identity().0) {
                Some(warning) => tracing::warn!("{warning}"),
                None => tracing::info!("a majority of the masters agrees with this master's clock"),
            }
        }
        sleep(SEND_INTERVAL).await;
    }
}

impl Control {
    pub(crate) fn follow_majority_clock(&self) -> Agreement {
        let agreement = self.compare_clocks();
        match agreement {
            Agreement::Confirmed => wall_clock::follow(None),
            Agreement::Outvoted(unix_ms, _) => wall_clock::follow(Some(unix_ms)),
            // The last majority still holds.
            Agreement::Unknown | Agreement::Contradicted(..) => {}
        }
        agreement
    }

    pub(crate) fn compare_clocks(&self) -> Agreement {
        let (raft, present) = (self.raft_status().borrow().clone(), self.peer_status().peers.present());
        let is_older = |name: &str| present.iter().any(|peer| &*peer.name == name && peer.newest_version < RELEASE_0_4);
        let voters = raft.group.iter().flat_map(|group| &group.members).filter(|member| member.is_voter);
        let others = voters.filter_map(|member| member.name.clone()).filter(|name| *name != raft.name);
        let others: Vec<_> = others.map(|name| (Arc::clone(&name), !is_older(&name))).collect();
        let clocks = self.peer_status().clocks.lock().unwrap_or_else(PoisonError::into_inner);
        clocks.compare(&others, read_monotonic_clock(), read_machine_unix_ms())
    }
}

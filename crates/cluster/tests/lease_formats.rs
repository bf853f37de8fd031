//! Recorded leases keep their bytes, and stay out of the log of an earlier cluster.

use akrida_state::ClusterState;
use akrida_state::command::Command;
use akrida_state::leases::{LeaseChange, LeaseTerms, Leases};

use crate::fixtures::state_after;
use crate::golden::compare;
use crate::golden::variants::sample_of;

const TERMS: LeaseTerms = LeaseTerms { lease_ms: 60_000, heartbeat_ms: 1_000, lost_after_ms: 66_000 };

pub(crate) fn command() -> Command {
    Command::Lease(LeaseChange::SetLongest { seen: 0, terms: TERMS })
}

#[test]
fn they_keep_their_bytes() {
    let state = state_after([Command::RaiseVersion(8), command()]);
    let samples = [("snapshot".to_owned(), state.to_bytes()), sample_of("command", &command())];
    let stored = ClusterState::from_bytes(&compare("leases", &samples)[0].1).unwrap();
    assert_eq!(stored.leases(), Leases { revision: 1, longest: Some(TERMS) });
}

#[test]
fn an_earlier_cluster_records_none() {
    let command = command();
    assert_eq!([7, 8].map(|version| command.find_unsupported(version)), [Some("recorded leases"), None]);
}

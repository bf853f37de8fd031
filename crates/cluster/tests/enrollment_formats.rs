//! Join tokens, enrolled nodes and shared settings keep their bytes, and stay out of the log of an earlier cluster.

use akrida_model::ids::RaftId;
use akrida_state::ClusterState;
use akrida_state::access::SecretHash;
use akrida_state::command::Command;
use akrida_state::enrollment::{
    Applicant, Authority, BalancerSetup, EnrollmentChange, EnrollmentRefusal, NodeRole, TokenState,
};
use akrida_state::member::Member;
use akrida_state::shared_settings::SettingsChange;

use crate::fixtures::state_after;
use crate::golden::variants::{sample_of, samples_of};
use crate::golden::{assert_same, compare};

pub(crate) fn member(name: &str, id: u64) -> Member {
    Member { id: RaftId(id), name: name.into(), host: name.into(), port: 5557, web_port: 8089, priority: 1 }
}

pub(crate) fn authority() -> EnrollmentChange {
    let (certificate, encrypted_key, balancer) = ("pem".into(), "key".into(), Some("lb.test".into()));
    EnrollmentChange::SetAuthority(Authority { certificate, encrypted_key, lifetime_s: 60, balancer })
}

pub(crate) fn token(number: u8, role: NodeRole) -> EnrollmentChange {
    EnrollmentChange::CreateToken {
        id: format!("t{number}").into(),
        role,
        hash: SecretHash([number; 32]),
        lives_ms: 500,
    }
}

pub(crate) fn applicant(name: &str, role: NodeRole, token: u8, key: u8) -> Applicant {
    let address = (role == NodeRole::Master).then(|| member(name, 0).to_address());
    Applicant { name: name.into(), role, key: [key; 32], token: SecretHash([token; 32]), address, replaces: false }
}

fn changes() -> Vec<EnrollmentChange> {
    let setup = BalancerSetup { masters: vec![member("m1", 1).to_address()], certificate_expires_unix_s: 9 };
    vec![
        authority(),
        token(1, NodeRole::Master),
        EnrollmentChange::Enroll(applicant("m1", NodeRole::Master, 1, 1)),
        EnrollmentChange::RevokeToken { id: "t1".into() },
        EnrollmentChange::NoteBalancer { name: "m1".into(), setup },
        EnrollmentChange::Remove { name: "w1".into() },
    ]
}

pub(crate) fn commands() -> Vec<Command> {
    let settings = SettingsChange { seen_version: 0, encrypted: Some("text".into()), summary: "a key".into() };
    vec![Command::Enrollment(authority()), Command::Settings(settings), Command::SupersedeAddress(member("m2", 2))]
}

fn refusals() -> Vec<EnrollmentRefusal> {
    let name = || "m1".to_owned();
    vec![
        EnrollmentRefusal::NoAuthority,
        EnrollmentRefusal::TokenUnknown,
        EnrollmentRefusal::TokenExpired,
        EnrollmentRefusal::TokenRevoked,
        EnrollmentRefusal::TokenVoided,
        EnrollmentRefusal::TokenUsed { name: name() },
        EnrollmentRefusal::TokenOfOtherRole(NodeRole::Worker),
        EnrollmentRefusal::NoSuchToken { id: "t1".to_owned() },
        EnrollmentRefusal::TooManyTokens,
        EnrollmentRefusal::NameTaken { name: name(), role: NodeRole::Master },
        EnrollmentRefusal::AddressTaken { name: name() },
        EnrollmentRefusal::AddressDiffers { name: name() },
        EnrollmentRefusal::TooManyNodes(NodeRole::Balancer),
    ]
}

#[test]
fn they_keep_their_bytes() {
    let log = [vec![Command::RaiseVersion(8)], commands(), changes().into_iter().map(Command::Enrollment).collect()];
    let state = state_after(log.concat());
    let states = [TokenState::Valid, TokenState::UsedBy("m1".into()), TokenState::Revoked, TokenState::Voided];
    let samples = [
        vec![("snapshot".to_owned(), state.to_bytes()), sample_of("commands", &commands())],
        samples_of("change", &changes()),
        samples_of("refusal", &refusals()),
        samples_of("token", &states),
        samples_of("role", &NodeRole::ALL),
    ];
    let stored = ClusterState::from_bytes(&compare("enrollment", &samples.concat())[0].1).unwrap();
    assert_same("the snapshot", &stored, &state);
}

#[test]
fn an_earlier_cluster_has_none() {
    for command in commands() {
        assert_eq!([7, 8].map(|version| command.find_unsupported(version).is_some()), [true, false], "{command:?}");
    }
}

//! Who may join with a token, and whose certificate still counts.

use akrida_model::ids::LogIndex;
use akrida_state::command::{Command, Refusal};
use akrida_state::enrollment::EnrollmentRefusal::{
    self, AddressDiffers, AddressTaken, NameTaken, TokenExpired, TokenOfOtherRole, TokenRevoked, TokenUnknown,
    TokenUsed, TokenVoided,
};
use akrida_state::enrollment::NodeRole::{Master, Worker};
use akrida_state::enrollment::{Applicant, EnrollmentChange};
use akrida_state::shared_settings::SettingsChange;
use akrida_state::{ClusterState, Entry};

use crate::enrollment_formats::{applicant, authority, member, token};
use crate::fixtures::state_after;

/// Has the tokens 1 and 2 for masters, and 3 for workers. They expire at 1500 ms.
struct Cluster {
    state: ClusterState,
    index: u64,
    time_ms: u64,
}

impl Cluster {
    fn new() -> Self {
        let changes = [authority(), token(1, Master), token(2, Master), token(3, Worker)];
        let state = state_after([Command::RaiseVersion(8)].into_iter().chain(changes.map(Command::Enrollment)));
        Self { state, index: 5, time_ms: 1_000 }
    }

    fn apply(&mut self, command: Command) -> Result<(), Refusal> {
        self.index += 1;
        let entry = Entry { index: LogIndex(self.index), time_ms: self.time_ms, request: None, command };
        self.state.apply(&entry).reply.map(drop)
    }

    /// Returns the serial of its certificate. A refusal must leave nothing behind.
    fn join(&mut self, applicant: Applicant) -> Result<u64, EnrollmentRefusal> {
        let (name, before) = (applicant.name.clone(), self.state.enrollment().clone());
        match self.apply(Command::Enrollment(EnrollmentChange::Enroll(applicant))) {
            Ok(()) => Ok(self.state.enrollment().nodes()[&name].serial),
            Err(Refusal::Enrollment(refusal)) if *self.state.enrollment() == before => Err(refusal),
            Err(other) => panic!("{other:?}"),
        }
    }

    fn admits(&self, name: &str, serial: u64) -> bool {
        self.state.enrollment().admits(name, serial)
    }
}

#[test]
fn a_token_admits_its_role_until_it_ends() {
    let mut cluster = Cluster::new();
    assert_eq!(cluster.join(applicant("m1", Master, 9, 1)), Err(TokenUnknown));
    assert_eq!(cluster.join(applicant("m1", Master, 3, 1)), Err(TokenOfOtherRole(Worker)));
    cluster.join(applicant("m1", Master, 1, 1)).unwrap();
    assert_eq!(cluster.join(applicant("m2", Master, 1, 2)), Err(TokenUsed { name: "m1".to_owned() }));
    cluster.join(applicant("w1", Worker, 3, 3)).unwrap();
    let serial = cluster.join(applicant("w2", Worker, 3, 4)).unwrap();
    cluster.apply(Command::Enrollment(EnrollmentChange::RevokeToken { id: "t3".into() })).unwrap();
    assert_eq!(cluster.join(applicant("w3", Worker, 3, 5)), Err(TokenRevoked));
    assert!(cluster.admits("w2", serial));
    cluster.time_ms = 1_500;
    assert_eq!(cluster.join(applicant("m2", Master, 2, 2)), Err(TokenExpired));
}

#[test]
fn only_the_same_key_can_repeat_a_join() {
    let mut cluster = Cluster::new();
    let serial = cluster.join(applicant("m1", Master, 1, 1)).unwrap();
    assert_eq!(cluster.join(applicant("m1", Master, 2, 2)), Err(NameTaken { name: "m1".to_owned(), role: Master }));
    let elsewhere = Applicant { address: Some(member("other", 0).to_address()), ..applicant("m1", Master, 1, 1) };
    assert_eq!(cluster.join(elsewhere), Err(AddressDiffers { name: "m1".to_owned() }));
    let renamed = Applicant { name: "m2".into(), ..applicant("m1", Master, 2, 2) };
    assert_eq!(cluster.join(renamed), Err(AddressTaken { name: "m1".to_owned() }));
    let usurper = Applicant { replaces: true, ..applicant("m1", Worker, 3, 3) };
    assert_eq!(cluster.join(usurper), Err(NameTaken { name: "m1".to_owned(), role: Master }));
    cluster.time_ms = 9_000;
    assert_eq!(cluster.join(applicant("m1", Master, 1, 1)), Ok(serial));
}

#[test]
fn a_node_that_is_removed_or_replaced_stays_locked_out_when_its_name_returns() {
    let mut cluster = Cluster::new();
    let first = cluster.join(applicant("w1", Worker, 3, 1)).unwrap();
    cluster.apply(Command::Enrollment(EnrollmentChange::Remove { name: "w1".into() })).unwrap();
    assert!(!cluster.admits("w1", first));
    let second = cluster.join(applicant("w1", Worker, 3, 2)).unwrap();
    let third = cluster.join(Applicant { replaces: true, ..applicant("w1", Worker, 3, 3) }).unwrap();
    assert_eq!([first, second, third].map(|serial| cluster.admits("w1", serial)), [false, false, true]);
}

#[test]
fn a_master_that_leaves_the_group_loses_its_access_and_its_address() {
    let mut cluster = Cluster::new();
    let serials = [("m1", 1), ("m2", 2)].map(|(name, own)| cluster.join(applicant(name, Master, own, own)).unwrap());
    let both = vec![member("m1", 1), member("m2", 2)];
    cluster.apply(Command::ChangeMembers { seen: Vec::new(), wanted: both.clone() }).unwrap();
    cluster.apply(Command::ChangeMembers { seen: both.clone(), wanted: both[..1].to_vec() }).unwrap();
    assert_eq!([cluster.admits("m1", serials[0]), cluster.admits("m2", serials[1])], [true, false]);
    assert_eq!(cluster.state.superseded_addresses(), &both[1..]);
}

#[test]
fn a_restore_voids_the_tokens_and_admits_only_the_workers_of_the_backup() {
    let mut cluster = Cluster::new();
    let master = cluster.join(applicant("m2", Master, 1, 1)).unwrap();
    let worker = cluster.join(applicant("w1", Worker, 3, 2)).unwrap();
    let backup = cluster.state.clone();
    cluster.time_ms = 1_200;
    let later = cluster.join(applicant("w2", Worker, 3, 3)).unwrap();
    cluster.state = backup;
    cluster.state.restart_with_founder(member("m1", 1), 1_300);
    let admitted = [("m2", master), ("w1", worker), ("w2", later)].map(|(name, serial)| cluster.admits(name, serial));
    assert_eq!(admitted, [false, true, false]);
    assert_eq!(cluster.join(applicant("w3", Worker, 3, 4)), Err(TokenVoided));
}

#[test]
fn of_two_changes_of_the_same_settings_the_second_is_refused() {
    let mut cluster = Cluster::new();
    let change = |text: &str| {
        Command::Settings(SettingsChange { seen_version: 0, encrypted: Some(text.into()), summary: "".into() })
    };
    assert_eq!(
        [change("a"), change("b")].map(|change| cluster.apply(change)),
        [Ok(()), Err(Refusal::SettingsHaveChanged)]
    );
    assert_eq!(cluster.state.settings().encrypted.as_deref(), Some("a"));
}

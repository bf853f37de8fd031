//! Sessions of single sign-on keep their bytes, and stay out of older clusters.

use akrida_model::ids::LogIndex;
use akrida_state::access::{Access, AccessChange, CommandLine, IssuerKeys, Role, SecretHash, SsoGrant};
use akrida_state::audit::Author;
use akrida_state::command::Command;
use akrida_state::people::GrantedRole;
use akrida_state::{ClusterState, Entry};

use crate::golden::compare;
use crate::golden::variants::sample_of;

#[test]
fn they_keep_their_bytes_and_need_version_7() {
    let grant = SsoGrant { role: Role::Tester, lives_ms: 60_000 };
    let change = AccessChange::OpenSsoSession { hash: SecretHash([1; 32]), grant, attempt: SecretHash([2; 32]) };
    let open = Command::Access { change, author: Author { who: "sso:ann".into(), ..Author::default() } };
    assert!(open.find_unsupported(6).is_some() && open.find_unsupported(7).is_none());
    let mut state = ClusterState::default();
    for (index, command) in [(1, Command::RaiseVersion(7)), (2, open.clone())] {
        state.apply(&Entry { index: LogIndex(index), time_ms: 1_000, request: None, command });
    }
    assert!(state.access().is_finished(&SecretHash([2; 32])));
    compare("sso", &[sample_of("open", &open), sample_of("access", &**state.access())]);
}

#[test]
fn people_command_lines_and_keys_keep_their_bytes_and_need_version_8() {
    let (hash, grant) = (SecretHash([1; 32]), Some(SsoGrant { role: Role::Tester, lives_ms: 60_000 }));
    let command_line = CommandLine { machine: "laptop".into(), from: "10.0.0.1".into(), attempt: SecretHash([2; 32]) };
    let keys = IssuerKeys { issuer: "https://ci.test/".into(), json: "{}".into(), fetched_ms: 900 };
    let changes = [
        (
            "role",
            AccessChange::SetRole {
                subject: hash,
                role: Some(GrantedRole { role: Role::Tester, source: "qa".into() }),
            },
        ),
        ("suspend", AccessChange::SetSuspended { user: "sso:bo".into(), is_suspended: true }),
        ("command-line", AccessChange::OpenCommandLineSession { hash, grant, command_line }),
        ("keys", AccessChange::SetIssuerKeys { url: "https://ci.test".into(), keys }),
        ("token", AccessChange::MakeToken { name: "sso:ann:own".into(), role: Role::Tester, hash, lives_ms: None }),
    ];
    let (mut state, mut samples) = (ClusterState::default(), Vec::new());
    state.apply(&Entry { index: LogIndex(1), time_ms: 1_000, request: None, command: Command::RaiseVersion(8) });
    for (index, (name, change)) in (2..).zip(changes) {
        let command = Command::Access { change, author: Author { who: "sso:ann".into(), ..Author::default() } };
        assert!(command.find_unsupported(7).is_some() && command.find_unsupported(8).is_none(), "{name}");
        samples.push(sample_of(name, &command));
        state.apply(&Entry { index: LogIndex(index), time_ms: 1_000, request: None, command });
    }
    samples.push(sample_of("access", &**state.access()));
    let stored = compare("people", &samples);
    assert_eq!(rmp_serde::from_slice::<Access>(&stored[5].1).unwrap(), **state.access());
}

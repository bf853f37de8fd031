//! Sessions of single sign-on keep their bytes, and stay out of older clusters.

use akrida_model::ids::LogIndex;
use akrida_state::access::{AccessChange, Role, SecretHash, SsoGrant};
use akrida_state::audit::Author;
use akrida_state::command::Command;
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

//! Records each leader in the replicated state, so that every master can report it later.

use akrida_state::command::Command;

use crate::master::control::Control;

impl Control {
    /// Notes the term of this master if it leads and that is not written down yet.
    pub(crate) async fn note_own_term(&self) {
        let group = self.raft_status().borrow().group.clone();
        let Some(term) = group.filter(|group| group.leads).map(|group| group.term) else { return };
        let is_noted =
            self.inspect(move |snapshot| snapshot.state.elections().next_back().is_some_and(|last| last.term >= term));
        if matches!(is_noted.await, Ok(false)) {
            let (leader, _) = self.identity();
            // On failure, the next reconciliation finds the record missing and retries.
            let _ = self.propose(Command::NoteLeader { term, leader }).await;
        }
    }
}

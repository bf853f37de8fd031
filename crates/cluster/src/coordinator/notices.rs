//! Proposes the notices of workers. A worker repeats them, so one that finds no room now is proposed later.

use akrida_model::ids::{RunId, WorkerId};
use akrida_notice::Notice;
use akrida_state::command::Command;
use akrida_state::run::Run;

use super::intent::Intent;
use super::{Coordinator, Output};
use crate::limits::NOTICES_IN_FLIGHT_MAX;

impl Coordinator {
    pub(super) fn propose_notice(&mut self, run: &Run, worker: WorkerId, notice: &Notice) -> Vec<Output> {
        let (id, notice) = (run.id(), notice.to_bounded());
        // The run may end before the next repeat, and its verdict may depend on a notice. So only those wait for other
        // workers that would merely raise a count.
        let may_wait = !run.keeps_notices() || self.knows_notice(run, &notice);
        let ahead = self.list_proposed_notices(id).filter(|(of, _)| may_wait || **of == worker).count();
        if ahead >= NOTICES_IN_FLIGHT_MAX || !run.accepts_notice(Some(&worker), &notice) {
            return Vec::new();
        }
        self.propose(if run.keeps_notices() {
            Command::RecordNotice { run: id, worker, notice }
        } else {
            Command::NoteWarning { run: id, worker, text: notice.text }
        })
    }

    /// Names only the first worker that a notice applies to.
    pub(super) fn propose_notice_once(&mut self, run: &Run, worker: WorkerId, notice: &Notice) -> Vec<Output> {
        if self.knows_notice(run, notice) { Vec::new() } else { self.propose_notice(run, worker, notice) }
    }

    fn knows_notice(&self, run: &Run, notice: &Notice) -> bool {
        run.has_notice(notice) || self.list_proposed_notices(run.id()).any(|(_, known)| known.text == notice.text)
    }

    fn list_proposed_notices(&self, run: RunId) -> impl Iterator<Item = (&WorkerId, &Notice)> {
        self.under_way.iter().filter_map(move |intent| match intent {
            Intent::Notice(of, worker, notice) if *of == run => Some((worker, notice)),
            _ => None,
        })
    }
}

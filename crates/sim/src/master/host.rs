//! The host of a master's wiring (`akrida_cluster::wiring`): it collects the I/O for the world to perform, and shows
//! the oracle what is applied.

use std::collections::BTreeSet;

use akrida_cluster::coordinator::Now;
use akrida_cluster::master::{CommandResult, Master};
use akrida_cluster::wiring::{Downstream, Host, Notice};
use akrida_model::ids::{LogIndex, ProposalId, RunId, WorkerId};
use akrida_state::master_side::HostId;
use akrida_state::run::RunPhase;
use akrida_wire::master_side::ToHost;
use bytes::Bytes;

use crate::bugs::Bug;
use crate::invariants::Oracle;
use crate::message::{Asker, ConnectionId, Down, Inbox};

/// I/O of a master.
#[derive(Debug)]
pub(super) enum Effect {
    Propose(ProposalId, Bytes),
    Raft(Inbox),
    Send(ConnectionId, Down),
    SendToHost(HostId, ToHost),
    Answer(Asker, CommandResult),
}

/// Exists for one input of a master.
pub(crate) struct SimulatedHost<'a> {
    pub(super) now: Now,
    pub(super) oracle: &'a mut Oracle,
    pub(super) bug: Option<Bug>,
    /// The runs that this process has evaluated.
    pub(super) evaluated: &'a mut BTreeSet<RunId>,
    pub(super) effects: Vec<Effect>,
    /// Whether it has done what only a leader may.
    pub(super) has_acted: bool,
}

impl Host<Asker, ConnectionId> for SimulatedHost<'_> {
    fn now(&self) -> Now {
        self.now
    }

    fn propose(&mut self, proposal: ProposalId, record: Bytes) {
        self.has_acted = true;
        self.effects.push(Effect::Propose(proposal, record));
    }

    fn read(&mut self, read: u64) {
        self.effects.push(Effect::Raft(Inbox::Read(read)));
    }

    fn report_applied(&mut self, index: LogIndex, is_run_active: bool) {
        self.effects.push(Effect::Raft(Inbox::Applied { index, is_run_active }));
    }

    fn save_snapshot(&mut self, index: LogIndex, state: Bytes) {
        self.effects.push(Effect::Raft(Inbox::Snapshot(index, state)));
    }

    fn send(&mut self, _: &WorkerId, link: &ConnectionId, message: Downstream) {
        let down = match message {
            Downstream::Leadership(leadership) => Down::Leadership(leadership),
            Downstream::Message(message) => Down::Message(message),
            // Simulated workers know where all masters are.
            Downstream::Masters(_) => return,
        };
        self.effects.push(Effect::Send(*link, down));
    }

    fn send_to_host(&mut self, to: &HostId, message: ToHost) {
        self.effects.push(Effect::SendToHost(to.clone(), message));
    }

    fn answer(&mut self, asker: Asker, outcome: CommandResult) {
        self.effects.push(Effect::Answer(asker, outcome));
    }

    fn observe(&mut self, notice: Notice<'_, Asker>, master: &Master<Asker>) {
        match notice {
            Notice::Applied { done, .. } => {
                self.oracle.applied(master.state(), done);
                self.evaluate_ended_run(master);
            }
            Notice::Restored => {
                self.oracle.restored(master.state());
                self.evaluate_ended_run(master);
            }
            Notice::Message { worker, message } => {
                self.has_acted = true;
                self.oracle.acknowledges(worker, message);
            }
            Notice::BatchApplied | Notice::Leadership => {}
        }
    }
}

impl SimulatedHost<'_> {
    /// Evaluates a run when this process first sees it judged, as a master that follows the run does.
    fn evaluate_ended_run(&mut self, master: &Master<Asker>) {
        let is_hasty = self.bug == Some(Bug::EarlyVerdict) && master.coordinator().is_none();
        for run in master.state().open_runs() {
            if (run.is_judged() || (is_hasty && run.phase() == RunPhase::Stopping)) && self.evaluated.insert(run.id()) {
                let checked = self.oracle.verdicts.evaluate(run, self.bug, &mut self.oracle.counts);
                self.oracle.check(checked);
            }
        }
    }
}

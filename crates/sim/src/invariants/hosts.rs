//! O: a hosted run has one owner at a time, whose actions apply once and in order; its setup begins once, and it is not
//! launched before its host allows it.

use std::collections::BTreeMap;

use akrida_model::ids::RunId;
use akrida_state::command::Command;
use akrida_state::master_side::{HostAction, HostId};
use akrida_state::run::Run;
use akrida_wire::master_side::HostStatus;

use super::report::{Counts, Invariant};

type Checked = Result<(), (Invariant, String)>;

/// An epoch, and the number of an action in it.
type ActionPosition = (u64, u64);

/// What hosts have decided, and what the log has made of it.
#[derive(Debug, Default)]
pub(crate) struct HostWatch {
    issued: BTreeMap<(RunId, HostId, ActionPosition), HostAction>,
    runs: BTreeMap<RunId, Hosted>,
}

#[derive(Debug, Default)]
struct Hosted {
    owner: Option<HostId>,
    /// How many actions of each epoch were applied, from epoch 1.
    applied: Vec<u64>,
    has_begun_setup: bool,
    may_launch: bool,
}

impl HostWatch {
    /// The code of a host acts.
    pub(crate) fn issue(&mut self, run: RunId, host: &HostId, place: ActionPosition, action: HostAction) {
        self.issued.insert((run, host.clone(), place), action);
    }

    /// A command was accepted, and has left the run so.
    pub(crate) fn applied(&mut self, command: &Command, run: &Run, counts: &mut Counts) -> Checked {
        let Some(side) = run.master_side() else { return Ok(()) };
        let hosted = self.runs.entry(run.id()).or_default();
        let fail = |what: &str| Err((Invariant::O, format!("{what}: {command:?}")));
        match command {
            Command::ClaimHost { run: id, .. }
            | Command::LoseHost { run: id, .. }
            | Command::HostAct { run: id, .. }
                if *id != run.id() => {}
            Command::ClaimHost { host, .. } => {
                if hosted.owner.replace(host.clone()).is_some() {
                    return fail("the run has two owners");
                }
                counts.takeovers += u64::from(!hosted.applied.is_empty());
                hosted.applied.push(0);
            }
            Command::LoseHost { .. } => hosted.owner = None,
            Command::HostAct { action, .. } if hosted.applied.last() != Some(&side.applied) => {
                let epoch = hosted.applied.len() as u64;
                let (Some(owner), Some(applied)) = (&hosted.owner, hosted.applied.last_mut()) else {
                    return fail("an action applies without an owner");
                };
                *applied += 1;
                if self.issued.get(&(run.id(), owner.clone(), (epoch, *applied))) != Some(action) {
                    return fail("this is not the owner's next action");
                }
                if *action == HostAction::BeginSetup && std::mem::replace(&mut hosted.has_begun_setup, true) {
                    return fail("the setup begins twice");
                }
                hosted.may_launch |= matches!(action, HostAction::Launch { .. });
                counts.host_actions += 1;
            }
            _ => {}
        }
        if run.was_launched() && !hosted.may_launch { fail("the run is launched before its setup") } else { Ok(()) }
    }

    /// Checks the number of applied actions that is reported to a host.
    pub(crate) fn acknowledged(&self, status: &HostStatus) -> Checked {
        let of_epoch = |hosted: &Hosted| hosted.applied.get((status.epoch as usize).checked_sub(1)?).copied();
        if status.applied <= self.runs.get(&status.run).and_then(of_epoch).unwrap_or(0) {
            return Ok(());
        }
        Err((Invariant::O, format!("actions are acknowledged that were not applied: {status:?}")))
    }
}

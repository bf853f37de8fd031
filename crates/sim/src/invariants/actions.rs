//! H: an action acknowledged to a client took effect exactly once, however often it was retried.

use std::collections::BTreeMap;

use akrida_cluster::master::AppliedCommand;
use akrida_model::ids::ProposalId;

use super::report::{Counts, Invariant};
use crate::message::{ActionId, Asker};

/// Which proposals execute which actions, and which of them took effect.
#[derive(Debug, Default)]
pub(crate) struct ActionWatch {
    proposals: BTreeMap<ProposalId, ActionId>,
    effects: BTreeMap<ActionId, u32>,
}

impl ActionWatch {
    pub(crate) fn proposed(&mut self, proposal: ProposalId, action: ActionId) {
        self.proposals.insert(proposal, action);
    }

    /// An entry was applied for the first time. Unless it was recognised as a repeat, it has taken effect.
    pub(crate) fn applied(
        &mut self,
        done: &AppliedCommand<Asker>,
        counts: &mut Counts,
    ) -> Result<(), (Invariant, String)> {
        let Some(action) = self.proposals.get(&done.proposal).filter(|_| done.applied.reply.is_ok()) else {
            return Ok(());
        };
        if done.is_repeated {
            counts.repeats += 1;
            return Ok(());
        }
        let effects = self.effects.entry(*action).or_default();
        *effects += 1;
        if *effects > 1 {
            return Err((Invariant::H, format!("{action:?} took effect twice: {:?}", done.command)));
        }
        Ok(())
    }

    /// Checks an action that is acknowledged to a client.
    pub(crate) fn acknowledged(&self, action: ActionId) -> Result<(), (Invariant, String)> {
        match self.effects.get(&action) {
            Some(1) => Ok(()),
            effects => Err((Invariant::H, format!("{action:?} is done, and took effect {effects:?} times"))),
        }
    }
}

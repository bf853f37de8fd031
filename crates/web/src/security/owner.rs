//! Checks ownership for the requests that make no entry in the log, where the state would check it.

use akrida_model::ids::RunId;
use akrida_state::command::Refusal;

use super::Caller;
use crate::app_state::AppState;
use crate::cluster_handle::ControlError;

impl AppState {
    /// Rejects a tester who does not own a run, or names an unknown one. The owner of an id never changes, so any
    /// master can decide this.
    pub(crate) async fn check_owner(&self, caller: &Caller, run: RunId) -> Result<(), ControlError> {
        let author = caller.author("");
        if !author.is_restricted {
            return Ok(());
        }
        match self.cluster().library()?.owner_of(run).await? {
            Some(owner) if owner.is(&author) => Ok(()),
            owner => Err(Refusal::not_owner(format!("run {run}"), owner.as_ref()).into()),
        }
    }
}

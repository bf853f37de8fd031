//! Owners of runs and named scenarios.
//!
//! Ownership is checked when an entry is applied, against the run that its command names. So no run that starts or ends
//! between a request and its entry can be mistaken for the caller's own.

use akrida_model::ids::RunId;

use crate::ClusterState;
use crate::audit::Author;
use crate::command::{Command, Refusal};
use crate::library::LibraryChange;
use crate::owner::Owner;

impl Owner {
    /// Whether a request is this owner's. Without authentication, only addresses tell callers apart.
    #[must_use]
    pub fn is(&self, author: &Author) -> bool {
        match &self.address {
            Some(address) => !author.is_restricted && *address == author.from,
            None => self.name == author.who,
        }
    }
}

/// A run or a named scenario that a command changes, and that is not its author's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Foreign {
    subject: String,
    pub(super) owner: Option<Owner>,
}

impl Foreign {
    pub(super) fn refusal(&self) -> Refusal {
        Refusal::not_owner(self.subject.clone(), self.owner.as_ref())
    }
}

impl Refusal {
    /// The refusal of a tester's change to something that has another owner, or none.
    #[must_use]
    pub fn not_owner(subject: String, owner: Option<&Owner>) -> Self {
        Self::NotOwner { subject, owner: owner.map_or_else(|| "the operators".to_owned(), Owner::to_string) }
    }
}

impl ClusterState {
    /// What a command would change that its author does not own.
    pub(super) fn foreign_subject(&self, command: &Command, author: &Author) -> Option<Foreign> {
        let of_run = |run: RunId| Some((format!("run {run}"), self.spec_of(run)?.owner()));
        let of_name = |name: &str| Some((format!("scenario {name}"), Some(&self.library.scenario(name)?.owner)));
        let subjects = match command {
            Command::StopRun { run, .. }
            | Command::Dequeue { run, .. }
            | Command::EditRun { run, .. }
            | Command::ResetStatistics { run, .. }
            | Command::DescribeRun { run, .. } => [of_run(*run), None],
            // The record of an evicted run belongs to its scenario.
            Command::Library(LibraryChange::DeleteRun { run }) => {
                [of_run(*run).or_else(|| of_name(self.trends.find_scenario(*run)?)), None]
            }
            Command::Library(LibraryChange::Save { name, .. } | LibraryChange::Delete { name }) => {
                [of_name(name), None]
            }
            Command::Library(LibraryChange::SetBaseline { run, is_baseline }) => {
                let spec = self.find_run(*run)?.spec();
                let replaced = self.baseline_for(spec).filter(|_| *is_baseline);
                of_name(&spec.scenario)
                    .map_or_else(|| [of_run(*run), replaced.and_then(of_run)], |named| [Some(named), None])
            }
            Command::Schedule { name, .. } => {
                let spec = &self.schedules.get(name)?.spec;
                // So may the owner of its scenario, who could not delete that otherwise.
                self.library.scenario(&spec.scenario).filter(|named| !named.owner.is(author))?;
                [Some((format!("schedule {name}"), Some(&spec.owner))), None]
            }
            _ => return None,
        };
        let mut subjects = subjects.into_iter().flatten();
        let (subject, owner) = subjects.find(|(_, owner)| !owner.is_some_and(|owner| owner.is(author)))?;
        Some(Foreign { subject, owner: owner.cloned() })
    }
}

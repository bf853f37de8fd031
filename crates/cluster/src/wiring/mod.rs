//! Connects a [`Master`] with its replicated log and the links of its workers.
//!
//! The coordinator actor and the simulator both run this. Each supplies a [`Host`], which performs the I/O.

mod host;
mod links;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use akrida_model::ids::{Incarnation, RaftId, WorkerId};
use akrida_replica::event::{Committed, LogEvent};
use akrida_state::cluster_version;
use akrida_state::command::Command;
use akrida_wire::{MasterEndpoint, ToWorker};
pub use host::{Downstream, Host, Notice};
use links::Links;

use crate::coordinator::{Now, Settings};
use crate::master::{Action, Master};

/// The master cannot apply what the others apply. It must exit, or it would serve a different state.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Divergence(String);

/// A master with the links of its workers. An `A` waits for an answer; an `L` is a link.
#[derive(Debug)]
pub struct Wiring<A, L> {
    master: Master<A>,
    links: Links<L>,
}

impl<A, L: PartialEq> Wiring<A, L> {
    /// A master that has applied nothing. `seed` differs with each incarnation of its process.
    #[must_use]
    pub fn new(settings: Settings, seed: u64) -> Self {
        Self { master: Master::new(settings, seed), links: Links::default() }
    }

    /// The master, for reading.
    #[must_use]
    pub fn master(&self) -> &Master<A> {
        &self.master
    }

    /// The link of a worker's incarnation.
    #[must_use]
    pub fn link_of(&self, worker: &WorkerId, incarnation: Incarnation) -> Option<&L> {
        self.links.get(worker, incarnation)
    }

    /// Gives the master an input, and executes the actions that follow from it.
    pub fn act(&mut self, host: &mut impl Host<A, L>, input: impl FnOnce(&mut Master<A>, Now)) {
        input(&mut self.master, host.now());
        for action in self.master.take() {
            self.execute(host, action);
        }
    }

    fn execute(&self, host: &mut impl Host<A, L>, action: Action<A>) {
        match action {
            Action::Propose(proposal, record) => host.propose(proposal, record),
            Action::Read(read) => host.read(read),
            Action::Tell(worker, incarnation, message) => self.send(host, &worker, incarnation, message),
            Action::SendToHost(to, message) => host.send_to_host(&to, message),
            Action::Announce => {
                host.observe(Notice::Leadership, &self.master);
                self.send_to_all(host, &Downstream::Leadership(self.master.leadership()));
            }
            Action::Answer(asker, outcome) => host.answer(asker, outcome),
        }
    }

    /// Handles an event of the log.
    ///
    /// # Errors
    /// When an entry or a snapshot cannot be read, or belongs to a newer version of the state.
    pub fn receive_log(&mut self, host: &mut impl Host<A, L>, event: LogEvent) -> Result<(), Divergence> {
        match event {
            LogEvent::Committed(entries) => {
                entries.iter().try_for_each(|entry| self.apply(host, entry))?;
                let state = self.master.state();
                host.report_applied(state.applied(), state.has_active_run());
                host.observe(Notice::BatchApplied, &self.master);
            }
            LogEvent::Restored { index, state } => {
                let restored = self.master.restore(&state);
                restored.map_err(|error| {
                    Divergence(format!("the snapshot at entry {} cannot be read: {error}", index.0))
                })?;
                self.check_version()?;
                self.announce_masters(host);
                host.observe(Notice::Restored, &self.master);
            }
            LogEvent::SnapshotWanted => {
                let state = self.master.state();
                host.save_snapshot(state.applied(), state.to_bytes().into());
            }
            LogEvent::Leads { term } => self.act(host, |master, now| master.lead(term, now)),
            LogEvent::Follows { term, leader } => self.act(host, |master, _| master.follow(term, leader)),
            LogEvent::Dropped(proposal) => self.act(host, |master, now| master.dropped(proposal, now)),
            LogEvent::Readable { read, index } => self.act(host, |master, now| master.readable(read, index, now)),
        }
        Ok(())
    }

    fn apply(&mut self, host: &mut impl Host<A, L>, entry: &Committed) -> Result<(), Divergence> {
        let began_us = host.now().mono_us;
        let done = self.master.apply(entry);
        let done =
            done.map_err(|error| Divergence(format!("entry {} of the log cannot be applied: {error}", entry.index.0)))?;
        if let Some(done) = &done {
            self.check_version()?;
            if matches!(done.command, Command::SetMembers(_) | Command::ChangeMembers { .. }) {
                self.announce_masters(host);
            }
        }
        host.observe(Notice::Applied { done: done.as_ref(), began_us }, &self.master);
        self.act(host, |master, now| master.follow_up(done, now));
        Ok(())
    }

    /// The entries that follow may be unknown to this build.
    fn check_version(&self) -> Result<(), Divergence> {
        let (used, newest) = (self.master.state().cluster_version(), cluster_version::NEWEST);
        if used <= newest {
            return Ok(());
        }
        Err(Divergence(format!(
            "the masters of this cluster use cluster version {used}, and this build supports {newest}: \
             install the version of akrida that the others have"
        )))
    }

    /// Adds a link, in place of an earlier one of the same incarnation, and sends it the leadership and the masters.
    pub fn attach(&mut self, host: &mut impl Host<A, L>, worker: WorkerId, incarnation: Incarnation, link: L) {
        host.send(&worker, &link, Downstream::Leadership(self.master.leadership()));
        if let Some(masters) = self.masters() {
            host.send(&worker, &link, masters);
        }
        self.links.insert(worker, incarnation, link);
    }

    /// Removes a link, unless another has replaced it. `died` if the worker's process is certainly gone.
    pub fn detach(
        &mut self,
        host: &mut impl Host<A, L>,
        worker: WorkerId,
        incarnation: Incarnation,
        link: &L,
        died: bool,
    ) {
        if self.links.remove(&worker, incarnation, link) {
            self.act(host, |master, now| master.unlinked(worker, incarnation, died, now));
        }
    }

    /// Sends a message to one incarnation of a worker, if it has a link.
    pub fn send(&self, host: &mut impl Host<A, L>, worker: &WorkerId, incarnation: Incarnation, message: ToWorker) {
        host.observe(Notice::Message { worker, message: &message }, &self.master);
        if let Some(link) = self.links.get(worker, incarnation) {
            host.send(worker, link, Downstream::Message(message));
        }
    }

    /// Orders all workers to exit if this master leads. Returns how many are still attached.
    pub fn dismiss(&self, host: &mut impl Host<A, L>) -> usize {
        if self.master.coordinator().is_some() {
            self.send_to_all(host, &Downstream::Message(ToWorker::Quit));
        }
        self.links.iter().count()
    }

    fn send_to_all(&self, host: &mut impl Host<A, L>, message: &Downstream) {
        self.links.iter().for_each(|(worker, link)| host.send(worker, link, message.clone()));
    }

    fn announce_masters(&self, host: &mut impl Host<A, L>) {
        if let Some(masters) = self.masters() {
            self.send_to_all(host, &masters);
        }
    }

    /// The addresses of the members of the group; `None` if none is known, as on one machine.
    fn masters(&self) -> Option<Downstream> {
        let members = self.master.state().members().iter().filter(|member| member.id != RaftId(0));
        let endpoints: Vec<MasterEndpoint> = members
            .map(|member| MasterEndpoint {
                name: Arc::clone(&member.name),
                host: Arc::clone(&member.host),
                port: member.port,
            })
            .collect();
        (!endpoints.is_empty()).then_some(Downstream::Masters(endpoints))
    }
}

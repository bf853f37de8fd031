//! The interface between the wiring and the process that runs it.

use akrida_model::ids::{LogIndex, ProposalId, WorkerId};
use akrida_state::master_side::HostId;
use akrida_wire::master_side::ToHost;
use akrida_wire::{Leadership, MasterEndpoint, ToWorker};
use bytes::Bytes;

use crate::coordinator::Now;
use crate::master::{AppliedCommand, CommandResult, Master};

/// The clocks and the I/O of a master. No method waits.
pub trait Host<A, L> {
    /// Reads the clocks.
    fn now(&self) -> Now;

    /// Proposes a record to the log.
    fn propose(&mut self, proposal: ProposalId, record: Bytes);

    /// Asks the log to confirm the leadership.
    fn read(&mut self, read: u64);

    /// Reports to the log that all entries up to `index` are applied, and whether a run is active then.
    fn report_applied(&mut self, index: LogIndex, is_run_active: bool);

    /// Gives the log the state as of `index`.
    fn save_snapshot(&mut self, index: LogIndex, state: Bytes);

    /// Sends on the link of a worker.
    fn send(&mut self, worker: &WorkerId, link: &L, message: Downstream);

    /// Sends to a host of master-side code, the way its last request came.
    fn send_to_host(&mut self, to: &HostId, message: ToHost);

    /// Answers a request.
    fn answer(&mut self, asker: A, outcome: CommandResult);

    /// Takes note of an event, for views, logs and metrics.
    fn observe(&mut self, notice: Notice<'_, A>, master: &Master<A>);
}

/// What a master sends to a worker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Downstream {
    /// Whether this master leads.
    Leadership(Leadership),
    /// The addresses of the masters.
    Masters(Vec<MasterEndpoint>),
    /// A leader's message.
    Message(ToWorker),
}

/// An event that needs no I/O, but that a host may publish, log or count.
#[derive(Debug)]
pub enum Notice<'a, A> {
    /// An entry has been applied, and no response has been sent yet.
    Applied {
        /// Its command and result; `None` for an entry that the log made for itself.
        done: Option<&'a AppliedCommand<A>>,
        /// When applying it began, by the host's monotonic clock.
        began_us: u64,
    },
    /// All entries that were committed together are applied.
    BatchApplied,
    /// A snapshot has replaced the state.
    Restored,
    /// The leadership has changed, and is about to be announced.
    Leadership,
    /// A message is due to a worker, whether or not that has a link.
    Message {
        /// The recipient.
        worker: &'a WorkerId,
        message: &'a ToWorker,
    },
}

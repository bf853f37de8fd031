//! Feeds a master's wiring with events of the log and of links, and performs its I/O.

use akrida_cluster::coordinator::Now;
use akrida_cluster::master::{CommandResult, Master};
use akrida_cluster::wiring::Wiring;
use akrida_model::ids::Incarnation;
use akrida_replica::event::{Committed, LogEvent};
use akrida_state::ClusterState;
use akrida_state::command::{Command, DeltaBatch};
use akrida_state::leases::LeaseChange;
use akrida_state::record::Record;
use akrida_wire::{FromWorker, ToWorker};
use bytes::Bytes;

use super::Process;
use super::host::{Effect, SimulatedHost};
use crate::bugs::Bug;
use crate::invariants::series::misattribute;
use crate::invariants::timestamps::backdate;
use crate::message::{Asker, ConnectionId, Inbox, Up};
use crate::world::World;

impl World {
    /// Gives a master an input, and performs the I/O that follows.
    pub(crate) fn with_master(&mut self, at: usize, input: impl FnOnce(&mut Master<Asker>, Now)) {
        self.with_wiring(at, |wiring, host| wiring.act(host, input));
    }

    fn with_wiring(&mut self, at: usize, input: impl FnOnce(&mut Wiring<Asker, ConnectionId>, &mut SimulatedHost<'_>)) {
        let now_us = self.schedule.now_us();
        let now = self.masters[at].now(now_us);
        let Some(process) = &mut self.masters[at].process else { return };
        let (oracle, evaluated) = (&mut self.oracle, &mut process.evaluated);
        let mut host = SimulatedHost { now, oracle, bug: self.bug, evaluated, effects: Vec::new(), has_acted: false };
        input(&mut process.wiring, &mut host);
        let SimulatedHost { effects, has_acted, .. } = host;
        if let Some(term) = process.leads().filter(|_| has_acted) {
            self.oracle.acted(at, term, now_us);
        }
        effects.into_iter().for_each(|effect| self.perform(at, effect));
    }

    fn perform(&mut self, at: usize, effect: Effect) {
        let Some(process) = &self.masters[at].process else { return };
        match effect {
            Effect::Propose(proposal, record) => {
                if let Some(Asker::Client(action)) = process.wiring.master().asker_of(proposal) {
                    self.oracle.actions.proposed(proposal, *action);
                }
                let record = self.check_timestamp(at, record);
                let record = self.plant_in_proposal(record);
                let times = if self.is_repeated(&record) { 2 } else { 1 };
                (0..times).for_each(|_| self.send_to_raft(at, Inbox::Propose(proposal, record.clone())));
            }
            Effect::Raft(inbox) => self.send_to_raft(at, inbox),
            Effect::Send(link, what) => {
                self.note(format_args!("master {at} > {link}: {what:?}"));
                self.plant_foreign_begin(at, &what);
                self.send_down(link, what);
            }
            Effect::SendToHost(to, message) => self.send_to_host(&to, message),
            Effect::Answer(asker, outcome) => self.deliver_answer(at, asker, outcome),
        }
    }

    /// Shows the oracle a proposal, and returns it as the planted bug leaves it.
    fn check_timestamp(&mut self, at: usize, mut bytes: Bytes) -> Bytes {
        let Some(process) = &self.masters[at].process else { return bytes };
        let state = process.wiring.master().state();
        let mut record = Record::from_bytes(&bytes).expect("written a moment ago");
        if self.bug == Some(Bug::BackdateCommands) {
            backdate(&mut record.command, state);
            bytes = record.to_bytes().into();
        }
        // The leader proposes it again and again, which must end for the cluster to heal.
        if let Command::Lease(LeaseChange::SetLongest { terms, .. }) = &mut record.command
            && self.bug == Some(Bug::ForgetLease)
            && !self.faults.are_over
        {
            terms.lost_after_ms = 0;
            bytes = record.to_bytes().into();
        }
        self.oracle.check(self.oracle.timestamps.check(record, state, process.first_led_us.unwrap_or(0)));
        bytes
    }

    fn deliver_answer(&mut self, at: usize, asker: Asker, outcome: CommandResult) {
        match asker {
            Asker::Client(action) => self.answer_client(at, action, outcome),
            Asker::Change(number) => self.advance_change(at, number, outcome.into()),
            Asker::Intent | Asker::Start(_) | Asker::Cancel => self.answer_autostart(at, asker, outcome),
            Asker::Nobody => {}
        }
    }

    /// Whether a proposal is made twice, as one is that was wrongly taken for lost. What has a number or a key must
    /// bear it.
    fn is_repeated(&mut self, record: &Bytes) -> bool {
        if self.random.u32(..1_000) >= self.pace.repeated_permille {
            return false;
        }
        let record = Record::from_bytes(record).expect("written a moment ago");
        record.request.is_some()
            || matches!(
                record.command,
                Command::MergeDeltas(_)
                    | Command::StartQueued { .. }
                    | Command::Dequeue { .. }
                    | Command::LeaseRows { .. }
                    | Command::ExchangeRows { .. }
                    | Command::Hook { .. }
                    | Command::Lease(_)
                    | Command::ClaimHost { .. }
                    | Command::HostAct { .. }
                    | Command::LoseHost { .. }
            )
    }

    /// A master takes the next event of its log.
    pub(super) fn receive_log(&mut self, at: usize) {
        let Some(process) = &mut self.masters[at].process else { return };
        let Some(event) = process.log.pop_front() else { return };
        if let LogEvent::Leads { .. } | LogEvent::Follows { .. } = event {
            self.oracle.terms.record_leadership(at, matches!(event, LogEvent::Leads { .. }));
        }
        if let LogEvent::Leads { .. } = event {
            process.first_led_us.get_or_insert(self.schedule.now_us());
        }
        let leads = process.leads().is_some();
        self.with_wiring(at, |wiring, host| match (host.bug, event) {
            (Some(Bug::DeafLeader), LogEvent::Follows { .. }) if leads => {}
            (
                Some(bug @ (Bug::OwnClock | Bug::PartialMerge | Bug::MisattributeRequests)),
                LogEvent::Committed(entries),
            ) => {
                for entry in entries {
                    let entry = spoil(entry, bug, wiring.master().state(), host.now);
                    pass_on(wiring, host, LogEvent::Committed(vec![entry]));
                }
            }
            (_, event) => pass_on(wiring, host, event),
        });
    }

    /// A master reads from the link of a worker.
    pub(super) fn read_link(&mut self, at: usize, link: ConnectionId) {
        let Some(connection) = self.links.connections.get(&link) else { return };
        let (worker, incarnation) = (self.worker_id(connection.worker), connection.incarnation);
        let Some(what) = self.take_up(link) else { return };
        self.note(format_args!("master {at} < {link} {worker}: {what:?}"));
        match what {
            Up::Attach => self.with_wiring(at, |wiring, host| wiring.attach(host, worker, incarnation, link)),
            Up::Closed => self.close_at_master(link, false),
            Up::Message(message) => {
                if let Some(connection) = self.links.connections.get_mut(&link) {
                    connection.said_goodbye |= message == FromWorker::Goodbye;
                }
                let leads = self.masters[at].process.as_ref().and_then(Process::leads).is_some();
                if let (Some(Bug::AckBeforeCommit), FromWorker::Delta(delta), true) = (self.bug, &message, leads) {
                    let early = ToWorker::Acknowledge { run: delta.run, seq: delta.seq };
                    self.with_wiring(at, |wiring, host| wiring.send(host, &worker, incarnation, early));
                }
                self.with_master(at, |master, now| master.receive(worker, incarnation, message, now));
            }
        }
    }

    /// The master's side of a link is closed.
    pub(crate) fn master_lost_link(
        &mut self,
        at: usize,
        link: ConnectionId,
        worker: usize,
        incarnation: Incarnation,
        died: bool,
    ) {
        let worker = self.worker_id(worker);
        self.with_wiring(at, |wiring, host| wiring.detach(host, worker, incarnation, &link, died));
    }
}

fn pass_on(wiring: &mut Wiring<Asker, ConnectionId>, host: &mut SimulatedHost<'_>, event: LogEvent) {
    wiring.receive_log(host, event).unwrap_or_else(|divergence| panic!("{divergence}"));
}

/// What a known bug makes of an entry.
fn spoil(entry: Committed, bug: Bug, state: &ClusterState, now: Now) -> Committed {
    if entry.record.is_empty() {
        return entry;
    }
    let mut record = Record::from_bytes(&entry.record).expect("written by a master");
    match &mut record.command {
        _ if bug == Bug::OwnClock => record.time_ms = now.unix_ms,
        Command::MergeDeltas(batch) if bug == Bug::MisattributeRequests => misattribute(batch),
        Command::MergeDeltas(batch) => keep_what_fits(batch, state),
        _ => {}
    }
    Committed { record: record.to_bytes().into(), ..entry }
}

/// Leaves of a batch the parts that continue what is merged.
fn keep_what_fits(batch: &mut DeltaBatch, state: &ClusterState) {
    let run = state.open_run(batch.run);
    batch.parts.retain(|part| {
        let known = state.worker(&part.worker).filter(|known| known.incarnation == part.incarnation);
        let run = run.and_then(|run| run.participant(&part.worker, part.incarnation));
        known.is_some_and(|known| known.last_seq.next() == part.first)
            && run.is_some_and(|(_, participant)| participant.is_live())
    });
}

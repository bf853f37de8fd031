//! The clients of a shared cluster: they start runs side by side, wait in the queue, and name the run that they change.

use akrida_model::ids::RunId;
use akrida_state::command::{Command, QueuePolicy, WorkerPolicy};
use akrida_state::record::Record;
use akrida_wire::ToWorker;
use bytes::Bytes;

use crate::bugs::Bug;
use crate::clock::SECOND;
use crate::event::{Event, MasterEvent};
use crate::invariants::report::Invariant;
use crate::message::Down;
use crate::workload::OperatorRequest;
use crate::world::World;

/// The groups that the workers form in turn.
const TAGS: [&str; 2] = ["even", "odd"];

impl World {
    /// Puts the workers into groups. It must precede their start.
    pub(crate) fn start_sharing(&mut self) {
        self.vary_workers();
        for (worker, tag) in self.workers.iter_mut().zip(TAGS.into_iter().cycle()) {
            worker.profile.tags = vec![tag.into()];
        }
        self.schedule.after(SECOND, Event::RenewQueue);
    }

    /// How some team wants to use the workers.
    pub(crate) fn share_workers(&mut self, policy: &mut WorkerPolicy) {
        let random = &mut self.random;
        policy.workers = (random.u32(..5) > 0).then(|| random.u32(1..=3).min(random.u32(1..=3)));
        policy.select_tags = TAGS.get(random.usize(..6)).map(|tag| (*tag).into()).into_iter().collect();
        let queue = QueuePolicy { max_wait_ms: random.u64(5_000..200_000), is_detached: random.bool() };
        policy.queue = (random.u32(..4) > 0).then_some(queue);
    }

    /// Mostly another run, or an order that names one.
    pub(crate) fn next_shared_action(&mut self, unnamed: OperatorRequest) -> OperatorRequest {
        let Some(run) = self.random.choice(self.oracle.sharing.current()) else { return self.some_run() };
        match (self.random.u32(..20), unnamed) {
            (0..9, _) => self.some_run(),
            (9, _) => OperatorRequest::Cancel(run),
            (10..14, _) => OperatorRequest::To(run, Box::new(OperatorRequest::Stop)),
            (14, unnamed) | (_, unnamed @ OperatorRequest::Start(_)) => unnamed,
            (_, order) => OperatorRequest::To(run, Box::new(order)),
        }
    }

    /// Clients renew their queued runs; every fourth one has gone.
    pub(crate) fn renew_queue(&mut self) {
        self.schedule.after(SECOND, Event::RenewQueue);
        let waiting: Vec<RunId> = self.oracle.sharing.attached().filter(|run| !run.0.is_multiple_of(4)).collect();
        for run in waiting {
            for master in 0..self.masters.len() {
                let delay_us = self.network.delay(&mut self.random);
                self.plan_at_master(master, delay_us, MasterEvent::RenewQueued(run));
            }
        }
    }

    /// A worker is about to prepare a run: it must not give up another one in which it still has its place.
    pub(crate) fn check_leaves_no_run(&mut self, at: usize, run: RunId) {
        let worker = self.worker_id(at);
        let Some(process) = &mut self.workers[at].process else { return };
        let place = self.oracle.sharing.place_of(&worker, process.incarnation);
        if let Some(load) = process.load().filter(|load| load.run != run && Some((load.run, load.position)) == place) {
            self.oracle.fail(Invariant::T, format!("{worker} is told to begin run {run} while it is in {}", load.run));
        }
    }

    /// With the bug, a leader begins a run also on the workers of other runs.
    pub(crate) fn plant_foreign_begin(&mut self, at: usize, what: &Down) {
        let (Some(Bug::BeginEverywhere), Down::Message(begin @ ToWorker::Begin(assignment))) = (self.bug, what) else {
            return;
        };
        let Some(master) = &self.masters[at].process else { return };
        let links = self.workers.iter().filter_map(|worker| {
            let incarnation = worker.process.as_ref()?.incarnation;
            self.oracle.sharing.place_of(&worker.id, incarnation).filter(|(run, _)| *run != assignment.run)?;
            master.wiring.link_of(&worker.id, incarnation).copied()
        });
        links.collect::<Vec<_>>().into_iter().for_each(|link| self.send_down(link, Down::Message(begin.clone())));
    }

    /// What the known bugs of a shared cluster make of a proposal.
    pub(crate) fn plant_in_proposal(&mut self, bytes: Bytes) -> Bytes {
        let Some(bug @ (Bug::SharedBatch | Bug::ForgetDetach | Bug::NarrowReservation | Bug::StayUnavailable)) =
            self.bug
        else {
            return bytes;
        };
        let mut record = Record::from_bytes(&bytes).expect("written a moment ago");
        match (bug, &mut record.command) {
            (Bug::ForgetDetach, Command::StartRun { spec, .. }) => {
                spec.distribution.queue.iter_mut().for_each(|queue| queue.is_detached = false);
            }
            (Bug::NarrowReservation, Command::StartRun { spec, .. }) => {
                let policy = &mut spec.distribution;
                if policy.queue.is_some() && policy.select_tags.is_empty() {
                    policy.select_tags = vec![TAGS[0].into()];
                }
            }
            (Bug::StayUnavailable, Command::SetAvailability(changes)) => {
                changes.retain(|change| change.unavailability.is_some())
            }
            (Bug::SharedBatch, Command::MergeDeltas(batch)) => {
                let last = self.last_batch.replace(batch.clone());
                let of_other_run = last.filter(|last| last.run != batch.run && self.features.is_shared);
                batch.intervals.seconds.extend(of_other_run.into_iter().flat_map(|last| last.intervals.seconds));
            }
            _ => {}
        }
        record.to_bytes().into()
    }
}

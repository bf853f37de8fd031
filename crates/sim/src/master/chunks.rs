//! Runs chunk replication (`akrida_cluster::chunks`) on a master, over the simulated network.

use std::collections::BTreeMap;

use akrida_cluster::chunks::{ChunkDisk, Fetch, Gathering, Inventory, Query, Reconciler, Replication, Request, answer};
use akrida_model::chunks::ChunkHash;
use akrida_replica::status::ReplicaStatus;
use akrida_wire::chunks::{ChunkContent, ChunkMessage};

use crate::bugs::Bug;
use crate::clock::SECOND;
use crate::event::{MasterEvent, Node};
use crate::message::ActionId;
use crate::world::World;

/// As in the program.
const ANSWER_WAIT_US: u64 = 10 * SECOND;
pub(super) const RECONCILE_EVERY_US: u64 = 2 * SECOND;

/// What a process has in progress.
#[derive(Debug, Default)]
pub(crate) struct Transfers {
    reconciler: Reconciler,
    jobs: BTreeMap<u64, Job>,
    /// Unanswered requests, with the number of their job.
    questions: BTreeMap<u64, (u64, Question)>,
}

#[derive(Debug)]
struct Job {
    purpose: Purpose,
    chunks: Vec<ChunkHash>,
    stage: Stage,
}

/// Why chunks are gathered, and then replicated.
#[derive(Debug)]
pub(crate) enum Purpose {
    /// A client has uploaded them.
    Upload(ActionId),
    /// The leader is to start a run that names them.
    Start(ActionId),
    /// The state names them. They are only gathered.
    Reconcile(Inventory),
}

#[derive(Debug)]
enum Stage {
    Gathering(Gathering),
    /// With the group as it was at the beginning.
    Replicating(Replication, ReplicaStatus),
}

#[derive(Debug)]
enum Question {
    Fetch(Fetch),
    Replicate(usize),
}

/// How a job ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum JobResult {
    Done,
    /// No master that answers has one of the chunks.
    Missing,
    NoMajority,
}

impl World {
    /// Begins to gather chunks, and to replicate them unless they are only reconciled.
    pub(crate) fn begin_chunk_job(&mut self, at: usize, purpose: Purpose, chunks: Vec<ChunkHash>) {
        let stage = Stage::Gathering(Gathering::new(self.masters[at].disk.find_missing(&chunks)));
        let number = self.next_token();
        let Some(transfers) = self.transfers(at) else { return };
        transfers.jobs.insert(number, Job { purpose, chunks, stage });
        self.advance_chunk_job(at, number);
    }

    /// Sends what a job may send, and ends it if its result is known.
    fn advance_chunk_job(&mut self, at: usize, number: u64) {
        loop {
            let Some(process) = &mut self.masters[at].process else { return };
            let Some(job) = process.transfers.jobs.get_mut(&number) else { return };
            match &mut job.stage {
                Stage::Gathering(gathering) if gathering.is_complete() => {
                    if matches!(job.purpose, Purpose::Reconcile(_)) {
                        return self.end_chunk_job(at, number, JobResult::Done);
                    }
                    let status = process.replica.status();
                    job.stage = Stage::Replicating(Replication::new(job.chunks.clone(), Some(&status)), status);
                }
                Stage::Gathering(gathering) => match gathering.next_fetch(Some(&process.replica.status())) {
                    Ok(Some(fetch)) => {
                        let (master, content) = (fetch.master.clone(), ChunkContent::Give(fetch.chunk));
                        self.ask_for_chunks(at, &master, Some(content), number, Question::Fetch(fetch));
                    }
                    Ok(None) => return,
                    Err(_) => return self.end_chunk_job(at, number, JobResult::Missing),
                },
                Stage::Replicating(replication, _) => {
                    if let Some(outcome) = replication.outcome() {
                        return self.end_chunk_job(
                            at,
                            number,
                            outcome.map_or(JobResult::NoMajority, |()| JobResult::Done),
                        );
                    }
                    let Some(Request { target, master, query }) = replication.next_request() else { return };
                    let content = match query {
                        Query::Compare(chunks) => Some(ChunkContent::Compare(chunks)),
                        Query::Store(chunk) => self.masters[at]
                            .disk
                            .read(chunk)
                            .ok()
                            .flatten()
                            .map(|bytes| ChunkContent::Keep(bytes.into())),
                    };
                    self.ask_for_chunks(at, &master, content, number, Question::Replicate(target));
                }
            }
        }
    }

    fn end_chunk_job(&mut self, at: usize, number: u64, result: JobResult) {
        let Some(transfers) = self.transfers(at) else { return };
        let Some(Job { purpose, chunks, stage }) = transfers.jobs.remove(&number) else { return };
        if let (Purpose::Reconcile(inventory), JobResult::Done) = (&purpose, result) {
            transfers.reconciler.confirm(inventory.clone());
        }
        self.note(format_args!("master {at}, chunks for {purpose:?}: {result:?}"));
        if let (Stage::Replicating(_, group), JobResult::Done) = (stage, result) {
            let voters = group.members.iter().filter(|member| member.is_voter);
            let mut places: Vec<_> = voters.map(|voter| self.place_named(voter.name.as_deref()?)).collect();
            // A master that is being replaced has two votes and one disk.
            places.sort_unstable();
            places.dedup_by(|one, other| one.is_some() && one == other);
            let checked = self.oracle.chunks.acknowledge(&chunks, &places, &mut self.oracle.counts);
            self.oracle.check(checked);
        }
        match purpose {
            Purpose::Upload(action) => self.end_upload(at, action, result),
            Purpose::Start(action) => self.end_securing(at, action, result),
            Purpose::Reconcile(_) => {}
        }
    }

    /// Sends a request. Without `content`, or without a connection, it fails at once.
    fn ask_for_chunks(&mut self, at: usize, master: &str, content: Option<ChunkContent>, job: u64, asked: Question) {
        let question = self.next_token();
        let Some(transfers) = self.transfers(at) else { return };
        transfers.questions.insert(question, (job, asked));
        let to = self.place_named(master).filter(|to| *to != at && self.masters[*to].process.is_some());
        let wait_us = match to.zip(content) {
            Some((to, content)) => {
                self.send_chunk_message(at, to, &ChunkMessage { question, content });
                // A connection that is down is noticed sooner or later.
                let is_noticed = !self.network.passes(Node::Master(at), Node::Master(to)) && self.random.bool();
                if is_noticed { 0 } else { ANSWER_WAIT_US }
            }
            None => 0,
        };
        self.plan_at_master(at, wait_us, MasterEvent::ChunkTimeout(question));
    }

    fn send_chunk_message(&mut self, from: usize, to: usize, message: &ChunkMessage) {
        if !self.network.passes(Node::Master(from), Node::Master(to)) {
            return;
        }
        for _ in 0..self.network.copies(&mut self.random) {
            let delay_us = self.network.delay(&mut self.random);
            self.plan_at_master(to, delay_us, MasterEvent::Chunks { from, message: message.clone() });
        }
    }

    pub(super) fn receive_chunk_message(&mut self, at: usize, from: usize, message: ChunkMessage) {
        let ChunkMessage { question, content } = message;
        if matches!(content, ChunkContent::Lacking(_) | ChunkContent::Found(_)) {
            return self.end_chunk_question(at, question, Some(content));
        }
        let content = answer(content, &mut self.masters[at].disk);
        self.note_chunks_of(at);
        if let Some(content) = content {
            self.send_chunk_message(at, from, &ChunkMessage { question, content });
        }
    }

    /// A request is answered, or has timed out.
    pub(super) fn end_chunk_question(&mut self, at: usize, question: u64, answer: Option<ChunkContent>) {
        let master = &mut self.masters[at];
        let Some(process) = &mut master.process else { return };
        let Some((number, asked)) = process.transfers.questions.remove(&question) else { return };
        match (process.transfers.jobs.get_mut(&number).map(|job| &mut job.stage), asked) {
            (Some(Stage::Gathering(gathering)), Question::Fetch(fetch)) => {
                let is_stored =
                    matches!(&answer, Some(ChunkContent::Found(bytes)) if master.disk.store(fetch.chunk, bytes));
                gathering.complete(fetch, is_stored);
                self.note_chunks_of(at);
            }
            (Some(Stage::Replicating(replication, _)), Question::Replicate(target)) => {
                let assumed = (self.bug == Some(Bug::AssumeChunk)).then(|| ChunkContent::Lacking(Vec::new()));
                replication.receive(target, answer.or(assumed));
            }
            _ => return,
        }
        self.advance_chunk_job(at, number);
    }

    /// A master fetches the chunks that its state names.
    pub(super) fn reconcile_chunks(&mut self, at: usize) {
        self.plan_at_master(at, RECONCILE_EVERY_US, MasterEvent::ChunkTick);
        let Some(process) = &self.masters[at].process else { return };
        if process.transfers.jobs.values().any(|job| matches!(job.purpose, Purpose::Reconcile(_))) {
            return;
        }
        if let Some(inventory) = process.transfers.reconciler.plan(&process.wiring.master().state().chunks(), 0) {
            let chunks = inventory.chunks.clone();
            self.begin_chunk_job(at, Purpose::Reconcile(inventory), chunks);
        }
    }

    /// Shows the oracle which chunks are on a disk.
    pub(crate) fn note_chunks_of(&mut self, at: usize) {
        self.masters[at].disk.chunks().for_each(|chunk| self.oracle.chunks.note_copy(chunk, at));
    }

    fn place_named(&self, name: &str) -> Option<usize> {
        self.masters.iter().position(|master| &*master.name == name)
    }

    fn transfers(&mut self, at: usize) -> Option<&mut Transfers> {
        self.masters[at].process.as_mut().map(|process| &mut process.transfers)
    }
}

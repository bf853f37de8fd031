//! Synchronizes a worker with the cluster. Every message is derived from the state, so it can be resent at any time.

use akrida_model::assignment::{Assignment, ProcessNumbers};
use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::layout::Versioned;
use akrida_model::samples::CaptureSettings;
use akrida_model::stop_reason::StopReason;
use akrida_state::command::{Command, Refusal};
use akrida_state::participant::Participant;
use akrida_state::run::{Run, RunPhase};
use akrida_state::worker::LossReason;
use akrida_wire::{Running, ToWorker};

use super::{At, Coordinator, Output, Session, to};

impl Coordinator {
    /// A worker's first message to this leader on a link.
    pub(super) fn hello(&mut self, worker: &WorkerId, session: Session, at: At<'_>) -> Vec<Output> {
        let (incarnation, running) = (session.incarnation, session.running);
        if let Some(turned_away) = self.reject_duplicate(worker, incarnation, at) {
            return turned_away;
        }
        let flush = self.request_flush(worker, &session, at);
        if flush.is_none()
            && let Some(refused) = self.quarantine(worker, incarnation, at)
        {
            return refused;
        }
        self.sessions.insert(worker.clone(), session);
        self.report(worker, running, at);
        flush.map_or_else(|| self.welcome_or_register(worker, incarnation, at), |flush| vec![flush])
    }

    /// The answer to a worker that returns after a timeout, while its run goes on: its statistics come first.
    pub(super) fn request_flush(&self, worker: &WorkerId, session: &Session, at: At<'_>) -> Option<Output> {
        let run = at.run(session.running?.run)?.id();
        let (last_seq, greeted_us) = (at.state.worker(worker)?.last_seq, session.greeted_us);
        let heartbeat_ms = self.granted_terms().heartbeat_ms;
        (at.state.has_timed_out_in(run, worker, session.incarnation) && session.capabilities.has_late_deltas())
            .then(|| to(worker, ToWorker::Flush { run, last_seq, heartbeat_ms, greeted_us }))
    }

    /// Registers a worker again whose profile an earlier cluster version could not hold.
    pub(super) fn complete_profile(&mut self, worker: &WorkerId, at: At<'_>) -> Vec<Output> {
        let Some(known) = at.state.worker(worker).filter(|known| known.is_present) else { return Vec::new() };
        let session = self.sessions.get(worker).filter(|session| session.incarnation == known.incarnation);
        let profile = session.and_then(|session| session.profile.as_ref()).filter(|profile| **profile != known.profile);
        let fits = profile.is_some_and(|profile| profile.find_newer(at.state.cluster_version()).is_none());
        if !fits || self.is_being_lost(worker, known.incarnation) {
            return Vec::new();
        }
        self.welcome_or_register(worker, known.incarnation, at)
    }

    /// Welcomes a worker that is registered as it is, and registers any other.
    pub(super) fn welcome_or_register(
        &mut self,
        worker: &WorkerId,
        incarnation: Incarnation,
        at: At<'_>,
    ) -> Vec<Output> {
        let Some(session) = self.sessions.get(worker) else { return Vec::new() };
        let known = at.state.worker(worker).filter(|known| known.incarnation == incarnation);
        let mut profile = session.profile.as_ref().or(known.map(|known| &known.profile)).cloned();
        profile.iter_mut().for_each(|profile| profile.downgrade(at.state.cluster_version()));
        if known.is_some_and(|known| known.is_present && profile.as_ref() == Some(&known.profile)) {
            return self.greet(worker, at);
        }
        let still_in = session.running.filter(|running| at.run(running.run).is_some());
        if let (Some(running), Some(false)) = (still_in, known.map(|known| known.is_present)) {
            // It has to forget the run that it was lost in before it can come back to it.
            return vec![to(worker, ToWorker::Leave { run: running.run })];
        }
        let Some(profile) = profile else { return Vec::new() };
        self.propose(Command::RegisterWorker { worker: worker.clone(), incarnation, profile })
    }

    /// Sends a registered worker which of its deltas are safe and what it must do.
    pub(super) fn greet(&mut self, worker: &WorkerId, at: At<'_>) -> Vec<Output> {
        let mut outputs = vec![self.welcome(worker, at)];
        outputs.extend(self.sync(worker, at));
        outputs
    }

    pub(super) fn welcome(&mut self, worker: &WorkerId, at: At<'_>) -> Output {
        let (mut greeted_us, terms) = (0, self.granted_terms());
        if let Some(session) = self.sessions.get_mut(worker) {
            (session.welcomed_us, session.progress_us) = (at.now.mono_us, at.now.mono_us);
            greeted_us = session.greeted_us;
            // A worker ignores a `Welcome` that does not echo its greeting.
            if session.profile.is_some() && session.terms.replace(terms).is_some_and(|earlier| earlier != terms) {
                self.leases.note_earlier_renewal(at.now);
            }
        }
        let last_seq = at.state.worker(worker).map_or(Seq::default(), |known| known.last_seq);
        let (lease_ms, heartbeat_ms) = (self.settings.lease.map(|_| terms.lease_ms), terms.heartbeat_ms);
        to(worker, ToWorker::Welcome { last_seq, lease_ms, heartbeat_ms, greeted_us })
    }

    /// What a worker is to do now, all of it.
    fn sync(&mut self, worker: &WorkerId, at: At<'_>) -> Vec<Output> {
        let Some(session) = self.sessions.get(worker) else { return Vec::new() };
        let (incarnation, running) = (session.incarnation, session.running);
        let mut outputs = Vec::new();
        if let Some(running) = running.filter(|running| !belongs(worker, incarnation, running.run, at)) {
            outputs.push(to(worker, ToWorker::Leave { run: running.run }));
        }
        let Some((run, position, participant)) = at.place(worker, incarnation) else { return outputs };
        if !session.is_ready(run.id()) {
            outputs.extend(self.begin(worker, run, position, at));
            return outputs;
        }
        if participant.is_live() && run.phase() != RunPhase::Preparing {
            outputs.extend(self.set_off(worker, run, position, at));
        }
        outputs
    }

    /// Makes a ready worker generate load. Its slots are sent first, so that it does not start with any that were
    /// reassigned meanwhile.
    pub(super) fn set_off(&mut self, worker: &WorkerId, run: &Run, position: usize, at: At<'_>) -> Vec<Output> {
        let mut outputs = vec![self.slots(worker, run, position, at), self.update(worker, run, at)];
        outputs.extend(self.launch(worker, run, at));
        outputs
    }

    /// Has a worker get ready, or excludes one that lacks a capability. One that is in the run has the scenario already.
    pub(super) fn begin(&mut self, worker: &WorkerId, run: &Run, position: usize, at: At<'_>) -> Vec<Output> {
        let (settings, mut has_bundle) = (&run.spec().settings, false);
        if let Some(session) = self.sessions.get_mut(worker) {
            // A restarted process that has sent `Hello` would keep its predecessor's position when it gets its own.
            if session.incarnation != run.participants()[position].incarnation {
                return Vec::new();
            }
            has_bundle = session.in_run(run.id()).is_some();
            session.begin(run.id(), at.now);
        }
        let greeted = self.sessions.get(worker).filter(|session| session.profile.is_some());
        match greeted.map(|session| settings.find_unsupported(&session.capabilities)) {
            // Its hello will lead here again.
            None if settings.names().next().is_some() => Vec::new(),
            Some(names) if !names.is_empty() => {
                let reason = format!("its version does not support `{}`: upgrade it", names.join("`, `"));
                self.exclude(run.id(), worker, reason.into())
            }
            _ => vec![to(worker, ToWorker::Begin(Box::new(assignment(run, position, has_bundle))))],
        }
    }

    /// Makes a worker generate load, unless it reports that it already does. Sends nothing while plan time is unknown.
    pub(super) fn launch(&mut self, worker: &WorkerId, run: &Run, at: At<'_>) -> Vec<Output> {
        if run.phase() == RunPhase::Active && self.is_outage_unmeasurable(run, at) {
            // Resuming would erase the outage from the result.
            let (at_us, reason) = (run.stats().until_us, StopReason::WorkerLost);
            return self.propose(Command::StopRun { run: run.id(), at_us, reason });
        }
        let Some(launch) = self.launch_message(worker, run, at) else { return Vec::new() };
        self.send_values(worker, run, at).into_iter().chain([launch]).collect()
    }

    fn launch_message(&mut self, worker: &WorkerId, run: &Run, at: At<'_>) -> Option<Output> {
        let plan_us = self.plan_time(run.id(), at)?.plan_us;
        let session = self.sessions.get_mut(worker)?;
        if session.in_run(run.id()).is_some_and(|running| running.plan_us.is_some()) {
            return None;
        }
        session.launch_sent_us = at.now.mono_us;
        Some(to(worker, ToWorker::Launch { run: run.id(), plan_us }))
    }

    pub(super) fn update(&mut self, worker: &WorkerId, run: &Run, at: At<'_>) -> Output {
        if let Some(session) = self.sessions.get_mut(worker) {
            session.plan_sent_us = at.now.mono_us;
        }
        let (plan, segment) = (run.plan().clone(), run.stats().segment);
        to(worker, ToWorker::Update { run: run.id(), plan, segment })
    }

    pub(super) fn slots(&mut self, worker: &WorkerId, run: &Run, position: usize, at: At<'_>) -> Output {
        if let Some(session) = self.sessions.get_mut(worker) {
            session.slots_sent_us = at.now.mono_us;
        }
        let (epoch, slots) = (run.slots().epoch(), run.slots().kept_by(position));
        to(worker, ToWorker::Slots { run: run.id(), epoch, slots })
    }

    /// Notes where a worker is in the run.
    pub(super) fn report(&mut self, worker: &WorkerId, running: Option<Running>, at: At<'_>) {
        let Some(Running { run, plan_us }) = running else { return };
        let life = self.incarnation_of(worker);
        let Some(control) = self.runs.get_mut(&run) else { return };
        // One that was lost before the launch still waits for it, however long the run has gone on.
        let is_live =
            || life.and_then(|life| at.run(run)?.participant(worker, life)).is_some_and(|(_, it)| it.is_live());
        let counts = plan_us.is_some() || (!control.clock.is_settled() && is_live());
        if counts && control.clock.report(worker, run, plan_us, at.now) {
            self.settle_clock(run, at);
        }
    }

    /// The answer to a worker that was lost too often.
    pub(super) fn quarantine(
        &mut self,
        worker: &WorkerId,
        incarnation: Incarnation,
        at: At<'_>,
    ) -> Option<Vec<Output>> {
        let known = at.state.worker(worker)?;
        let dies_now = known.incarnation != incarnation && known.is_present;
        let under_load =
            |(run, _, participant): (&Run, usize, &Participant)| run.was_launched() && participant.is_live();
        let one_more = dies_now && at.place(worker, known.incarnation).is_some_and(under_load);
        let losses = known.losses + u32::from(one_more);
        if losses <= self.settings.losses_max || (known.is_present && !one_more) {
            return None;
        }
        let lost = known.incarnation;
        let mut outputs = if one_more { self.lose(worker, lost, LossReason::Died) } else { Vec::new() };
        let reason = Refusal::Quarantined { worker: worker.clone(), losses }.to_string().into();
        outputs.push(Output::SendTo(worker.clone(), incarnation, ToWorker::Refused { reason }));
        Some(outputs)
    }
}

/// Whether a worker's incarnation belongs in a run: it takes part, or has finished and only awaits its last
/// acknowledgement.
pub(super) fn belongs(worker: &WorkerId, incarnation: Incarnation, id: RunId, at: At<'_>) -> bool {
    let participant = at.run(id).and_then(|run| run.participant(worker, incarnation));
    participant.is_some_and(|(_, known)| known.is_held())
}

fn assignment(run: &Run, position: usize, has_bundle: bool) -> Assignment {
    let spec = run.spec();
    Assignment {
        run: run.id(),
        bundle: spec.bundle.clone().filter(|_| !has_bundle),
        plan: run.plan().clone(),
        shares: spec.shares.clone(),
        slots: run.slots().kept_by(position),
        epoch: run.slots().epoch(),
        position,
        workers: run.participants().len(),
        segment: run.stats().segment,
        stop_timeout_ms: spec.stop_timeout_ms,
        is_hosted: run.master_side().is_some(),
        shares_rows: run.shares_rows(),
        // The step of a search that could not build its requests has failed.
        keeps_unsent_apart: run.keeps_evidence() && run.search().is_none(),
        warm_up_end_us: super::resets::find_warm_up_end_us(run),
        has_hooks: run.hooks().is_some(),
        max_names: spec.max_names,
        capture: CaptureSettings { trace_url: None, ..spec.capture.clone() },
        settings: spec.settings.clone(),
        processes: number_processes(run, position),
    }
}

/// A 0.2.0 worker does not report its process count, and assumes that all workers have the same count.
fn number_processes(run: &Run, position: usize) -> Option<ProcessNumbers> {
    let (participants, is_segmented) = (run.participants(), run.spec().is_segmented());
    let size = |one: &Participant| if is_segmented { Some(1) } else { one.processes };
    let own = size(participants.get(position)?)?;
    // A spare takes over the numbers of a worker of its own size, so that none is missing.
    let inherits = |one: &Participant| one.replaces.filter(|at| size(&participants[*at]) == size(one));
    let original = std::iter::successors(Some(position), |at| inherits(&participants[*at])).last()?;
    let count = |some: &[Participant]| {
        some.iter().filter(|one| inherits(one).is_none()).map(|one| size(one).unwrap_or(own) as usize).sum()
    };
    Some(ProcessNumbers { first: count(&participants[..original]), total: count(participants) })
}

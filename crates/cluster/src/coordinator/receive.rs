//! Handles messages from workers, except their greeting.

use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_notice::{Code, Notice};
use akrida_state::command::Command;
use akrida_state::participant::{Participant, ParticipantState};
use akrida_state::run::{Run, RunPhase};
use akrida_state::worker::{LossReason, WorkerHealth};
use akrida_text::excerpt::excerpt;
use akrida_wire::packed_delta::PackedDelta;
use akrida_wire::{FromWorker, Running, ToWorker};

use super::deltas::Receipt;
use super::greet::belongs;
use super::{At, Coordinator, Intent, Output, Session, resets, to};
use crate::limits;

impl Coordinator {
    /// Anything but the first message.
    pub(super) fn handle_message(
        &mut self,
        worker: &WorkerId,
        incarnation: Incarnation,
        message: FromWorker,
        at: At<'_>,
    ) -> Vec<Output> {
        if let Some(turned_away) = self.reject_duplicate(worker, incarnation, at) {
            return turned_away;
        }
        let known = at.state.worker(worker).filter(|known| known.incarnation == incarnation);
        if self.sessions.get(worker).is_none_or(|session| session.incarnation != incarnation) {
            if known.is_none() {
                return Vec::new();
            }
            self.sessions.insert(worker.clone(), Session::from_contact(incarnation, at.now));
        }
        if let Some(session) = self.sessions.get_mut(worker) {
            session.record_contact(at.now);
        }
        if !known.is_some_and(|known| known.is_present) {
            return self.handle_unregistered(worker, incarnation, message, at);
        }
        match message {
            FromWorker::Hello(_) => Vec::new(),
            FromWorker::Heartbeat { sent_us, running, vitals } => {
                // Its heartbeat may be older than its assignment.
                let of_worker = || at.place(worker, incarnation).map(|(run, ..)| run.id());
                let run = running.map(|running| running.run).filter(|run| at.run(*run).is_some()).or_else(of_worker);
                let plan = run.and_then(|run| self.plan_time(run, at));
                let mut outputs = vec![to(worker, ToWorker::HeartbeatHeard { sent_us, plan })];
                outputs.extend(self.update_terms(worker, at));
                outputs.extend(self.heartbeat(worker, incarnation, running, vitals, at));
                outputs
            }
            FromWorker::Ready { run } => self.ready(worker, incarnation, run, at),
            FromWorker::Delta(delta) => self.receive(delta.into(), at),
            FromWorker::PackedDelta(packed) => self.receive(packed, at),
            FromWorker::Released { run, epoch } => self.released(worker, run, epoch, at),
            FromWorker::Hook(report) => self.receive_hook_report(worker, report, at),
            FromWorker::Goodbye => self.lose(worker, incarnation, LossReason::Goodbye),
            other => self.handle_run_message(worker, incarnation, other, at),
        }
    }

    /// A worker that is not registered in this incarnation, or was lost.
    fn handle_unregistered(
        &mut self,
        worker: &WorkerId,
        incarnation: Incarnation,
        message: FromWorker,
        at: At<'_>,
    ) -> Vec<Output> {
        match message {
            FromWorker::Heartbeat { running, vitals, .. } => {
                if let Some(session) = self.sessions.get_mut(worker) {
                    (session.running, session.vitals) = (running, Some(vitals));
                }
                if let Some(flush) = self.sessions.get(worker).and_then(|known| self.request_flush(worker, known, at)) {
                    return vec![flush];
                }
                let refused = self.quarantine(worker, incarnation, at);
                refused.unwrap_or_else(|| self.welcome_or_register(worker, incarnation, at))
            }
            FromWorker::Delta(delta) => self.receive(delta.into(), at),
            FromWorker::PackedDelta(packed) => self.receive(packed, at),
            _ => Vec::new(),
        }
    }

    fn heartbeat(
        &mut self,
        worker: &WorkerId,
        incarnation: Incarnation,
        running: Option<Running>,
        vitals: WorkerHealth,
        at: At<'_>,
    ) -> Vec<Output> {
        if let Some(session) = self.sessions.get_mut(worker) {
            (session.running, session.vitals) = (running, Some(vitals));
        }
        self.report(worker, running, at);
        match running {
            Some(running) if !belongs(worker, incarnation, running.run, at) => {
                vec![to(worker, ToWorker::Leave { run: running.run })]
            }
            Some(_) | None => Vec::new(),
        }
    }

    fn ready(&mut self, worker: &WorkerId, incarnation: Incarnation, run: RunId, at: At<'_>) -> Vec<Output> {
        let Some((active, position, participant)) = at.place(worker, incarnation).filter(|place| place.0.id() == run)
        else {
            return Vec::new();
        };
        let is_repeated = self.sessions.get_mut(worker).is_some_and(|session| session.ready.replace(run) == Some(run));
        match (&participant.state, active.phase()) {
            (ParticipantState::Joining, _) => {
                self.propose(Command::AdmitWorker { run, worker: worker.clone(), incarnation })
            }
            // Workers get ready roughly in order, so looking ahead spares a scan of those before, for each of them.
            (_, RunPhase::Preparing) if is_repeated || self.is_any_unready(&active.participants()[position..], run) => {
                Vec::new()
            }
            (_, RunPhase::Preparing) => self.launch_if_all_are_ready(active, at),
            _ => self.set_off(worker, active, position, at),
        }
    }

    fn is_any_unready(&self, participants: &[Participant], run: RunId) -> bool {
        let is_ready = |worker| self.sessions.get(worker).is_some_and(|session: &Session| session.is_ready(run));
        participants.iter().any(|participant| participant.is_live() && !is_ready(&participant.worker))
    }

    fn released(&mut self, worker: &WorkerId, run: RunId, epoch: u64, at: At<'_>) -> Vec<Output> {
        if let Some(session) = self.sessions.get_mut(worker) {
            session.confirm(run, epoch);
        }
        at.run(run).map(|run| self.release_slots(run)).unwrap_or_default()
    }

    /// Dispatches a worker's messages about the run that it is in.
    fn handle_run_message(
        &mut self,
        worker: &WorkerId,
        incarnation: Incarnation,
        message: FromWorker,
        at: At<'_>,
    ) -> Vec<Output> {
        let own = at.place(worker, incarnation).map(|(run, ..)| run);
        let worker = worker.clone();
        match (message, own) {
            (FromWorker::CannotRun { run, reason }, Some(active)) if run == active.id() => {
                self.exclude(run, &worker, excerpt(&reason))
            }
            (FromWorker::StopRun { run, at_us, reason }, Some(active)) if run == active.id() => {
                self.handle_exhaustion((active, &worker), at_us, reason, at)
            }
            (FromWorker::LeaseRows { run, feeder, request, used, want }, Some(active)) if run == active.id() => {
                self.propose_lease(Command::LeaseRows { run, worker, incarnation, feeder, request, used, want })
            }
            (FromWorker::CloseRows { run, feeder, unused }, _) if at.run(run).is_some() => {
                self.propose(Command::CloseRows { run, worker, incarnation, feeder, unused })
            }
            (FromWorker::ExchangeRows { run, request }, _) if at.run(run).is_some_and(Run::shares_rows) => {
                self.propose_lease(Command::ExchangeRows { run, worker, incarnation, request })
            }
            (FromWorker::Warning { run, text }, Some(active)) if run == active.id() => {
                self.propose_notice(active, worker, &Notice::from_released_text(&text, true))
            }
            (FromWorker::Notice { run, notice }, Some(active)) if run == active.id() => {
                self.propose_notice(active, worker, &notice)
            }
            _ => Vec::new(),
        }
    }

    fn receive(&mut self, mut packed: PackedDelta, at: At<'_>) -> Vec<Output> {
        let mut missed_reset = None;
        if let Some(run) = at.run(packed.delta.run) {
            // The worker resends it, like any delta that is not acknowledged.
            let Some(segment) = resets::find_segment(&packed.delta.interval, run) else { return Vec::new() };
            missed_reset = resets::describe_missed(&packed.delta.interval, run).map(|text| (run, text));
            packed.delta.interval.segment = segment;
        }
        let delta = &packed.delta;
        let (worker, run) = (delta.worker.clone(), delta.run);
        if self.under_way.contains(&Intent::Exclude(run, worker.clone())) {
            // A batch that comes after its exclusion would be refused because of it.
            return Vec::new();
        }
        let place = at.state.open_run(run).and_then(|known| known.participant(&worker, delta.incarnation));
        let known = at.state.worker(&worker).filter(|known| known.incarnation == delta.incarnation);
        let applied = known.map_or(Seq::default(), |known| known.last_seq);
        let is_late = at.state.has_timed_out_in(run, &worker, delta.incarnation);
        match place.map(|(_, participant)| &participant.state) {
            Some(state) if at.run(run).is_some() && (is_late || *state == ParticipantState::Live) => {}
            Some(ParticipantState::Finished) => {
                self.work.repeated_deltas += 1;
                // Once the run has ended, the worker's count may be that of another one.
                let seq = if at.run(run).is_some() { applied } else { delta.seq };
                return vec![to(&worker, ToWorker::Acknowledge { run, seq })];
            }
            Some(ParticipantState::Joining) => return Vec::new(),
            // Nothing is added to a final result.
            _ => return vec![to(&worker, ToWorker::Leave { run })],
        }
        let settings = self.settings;
        let receipt = self.control(run, at).deltas.receive(packed, applied, &settings, at.now.mono_us);
        self.work.repeated_deltas += u64::from(matches!(receipt, Receipt::Safe | Receipt::UnderWay));
        if let Some(session) = self.sessions.get_mut(&worker).filter(|_| receipt != Receipt::Gap) {
            // Repeated deltas count, too: asking for them again while they still arrive would never end.
            session.progress_us = at.now.mono_us;
            if matches!(receipt, Receipt::Kept | Receipt::TurnedAway) {
                session.delta_us = Some(at.now.mono_us);
            }
        }
        match receipt {
            Receipt::Kept => {
                // Before the batch, so that no leader commits that without it.
                let notice = missed_reset
                    .map(|(run, text)| self.propose_notice_once(run, worker, &Notice::new(Code::ResetMissed, text)));
                notice.into_iter().flatten().chain(self.propose_batch(run, at)).collect()
            }
            Receipt::Safe => vec![to(&worker, ToWorker::Acknowledge { run, seq: applied })],
            Receipt::Gap if !is_late => self.welcome_again(&worker, at),
            // A welcome would renew the lease of a lost worker. Its next heartbeat is answered with what is missing.
            Receipt::Gap | Receipt::UnderWay | Receipt::TurnedAway => Vec::new(),
        }
    }

    /// Asks a worker for what is missing, unless it was asked just now.
    fn welcome_again(&mut self, worker: &WorkerId, at: At<'_>) -> Vec<Output> {
        let asked_us = self.sessions.get(worker).map_or(0, |session| session.welcomed_us);
        let is_due = at.now.mono_us.saturating_sub(asked_us) >= limits::REMIND_EVERY.as_micros() as u64;
        if asked_us == 0 || is_due { vec![self.welcome(worker, at)] } else { Vec::new() }
    }

    pub(super) fn propose_batch(&mut self, run: RunId, at: At<'_>) -> Vec<Output> {
        if self.under_way.contains(&Intent::Merge(run)) {
            return Vec::new();
        }
        let (Some(run), Some(control)) = (at.run(run), self.runs.get_mut(&run)) else { return Vec::new() };
        let Some(batch) = control.deltas.next_batch(run, &self.settings, at) else { return Vec::new() };
        self.propose(Command::MergeDeltas(Box::new(batch)))
    }

    /// After a refused or lost batch: forget what is buffered and let every worker send what is not safe.
    pub(super) fn start_over(&mut self, run: RunId, at: At<'_>) -> Vec<Output> {
        self.control(run, at).deltas.forget();
        let Some(run) = at.run(run) else { return Vec::new() };
        run.live().map(|(_, participant)| self.welcome(&participant.worker, at)).collect()
    }

    pub(super) fn resend_turned_away(&mut self, run: RunId, at: At<'_>) -> Vec<Output> {
        let settings = self.settings;
        let workers = self.control(run, at).deltas.take_turned_away(&settings);
        let present = workers.iter().filter(|worker| at.state.worker(worker).is_some_and(|known| known.is_present));
        present.map(|worker| self.welcome(worker, at)).collect()
    }
}

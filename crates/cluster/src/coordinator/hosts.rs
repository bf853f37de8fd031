//! The leader's side of a hosted run: serves hosts, relays segments, and declares a silent host lost.

use std::sync::Arc;
use std::time::Duration;

use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_state::command::Command;
use akrida_state::limits::HOST_CLAIM_TIMEOUT;
use akrida_state::master_side::{HostAction, HostId, MasterSide};
use akrida_state::participant::Participant;
use akrida_state::run::{Run, RunPhase};
use akrida_text::one_line::one_line;
use akrida_wire::ToWorker;
use akrida_wire::master_side::{FromHost, HostRequest, HostStatus, HostedWorker, Segment, ToHost};

use super::{At, Coordinator, Intent, Output};
use crate::limits;

/// What a leader keeps of the master side beside the replicated state. Instants are of its monotonic clock.
#[derive(Debug, Default)]
pub(super) struct HostWatch {
    /// What the deadline is for: the run, its epoch, and whether that has an owner.
    watched: Option<(RunId, u64, bool)>,
    deadline_us: u64,
    /// Before this, no deadline counts: hosts may not have found this leader yet.
    grace_until_us: u64,
    ticked_us: u64,
    /// The last status that the owner was sent unasked, without what changes all the time.
    pushed: Option<Progress>,
}

#[derive(Debug, PartialEq, Eq)]
struct Progress {
    run: RunId,
    epoch: u64,
    applied: u64,
    phase: RunPhase,
    segment: u32,
    operator_edits: u64,
    /// Positions, and whether each is ready.
    workers: Vec<(usize, bool)>,
}

impl HostWatch {
    /// For a master that has led since `led_us`.
    pub(super) fn new(led_us: u64, now_us: u64) -> Self {
        let grace_until_us = after(led_us, limits::HOST_TIMEOUT + limits::HOST_RECONNECT_GRACE);
        Self { grace_until_us, ticked_us: now_us, ..Self::default() }
    }

    /// The owner has sent a request.
    fn extend_deadline(&mut self, run: RunId, epoch: u64, now_us: u64) {
        self.watched = Some((run, epoch, true));
        (self.deadline_us, self.grace_until_us) = (after(now_us, limits::HOST_TIMEOUT), 0);
    }

    /// A stalled leader has received no heartbeats, and the host is looking for another leader.
    fn tick(&mut self, now_us: u64) {
        if now_us >= after(self.ticked_us, limits::HOST_LEADER_PAUSE) {
            self.grace_until_us = Self::new(now_us, now_us).grace_until_us;
            self.watched = None;
        }
        self.ticked_us = now_us;
    }

    /// Whether the owner, or the first claim, is overdue.
    fn is_overdue(&mut self, run: RunId, side: &MasterSide, now_us: u64) -> bool {
        let watched = Some((run, side.epoch, side.owner.is_some()));
        if self.watched != watched {
            let timeout = if side.owner.is_some() { limits::HOST_TIMEOUT } else { HOST_CLAIM_TIMEOUT };
            (self.watched, self.deadline_us) = (watched, after(now_us, timeout));
        }
        now_us >= self.deadline_us.max(self.grace_until_us)
    }
}

impl Coordinator {
    pub(super) fn handle_host(&mut self, FromHost { run: id, host, request }: FromHost, at: At<'_>) -> Vec<Output> {
        if !is_printable(&host) {
            return Vec::new();
        }
        let Some((run, side)) = hosted(id, at) else {
            // The next run may have started before the host has learned that its last action was applied.
            let archived = at.state.find_run(id).and_then(|run| Some((run, run.master_side()?)));
            return vec![match archived.filter(|(_, side)| side.finished.is_some()) {
                Some((run, side)) => self.status_for(host, run, side, at),
                None => Output::SendToHost(host, ToHost::NoSuchRun(id)),
            }];
        };
        let is_owner = side.is_owned_by(&host);
        if is_owner {
            self.control(id, at).host.extend_deadline(id, side.epoch, at.now.mono_us);
        }
        match request {
            HostRequest::Claim { after_epoch } if side.grants(run, &host, after_epoch) => {
                self.propose(Command::ClaimHost { run: id, host, after_epoch, at_us: self.lower_bound_us(run, at) })
            }
            HostRequest::Heartbeat | HostRequest::Claim { .. } => vec![self.status_for(host, run, side, at)],
            HostRequest::Act { epoch, seq, action } if is_owner && epoch == side.epoch => {
                self.propose_action(run, side, seq, action, at)
            }
            HostRequest::Relay { epoch, position, segment } if is_owner && epoch == side.epoch => {
                let participant = run.participants().get(position).filter(|known| known.is_held());
                let message = ToWorker::MasterSide { run: id, epoch, segment };
                participant.map(|to| Output::SendTo(to.worker.clone(), to.incarnation, message)).into_iter().collect()
            }
            // The response to the host's next heartbeat names the owner.
            HostRequest::Act { .. } | HostRequest::Relay { .. } => Vec::new(),
        }
    }

    fn propose_action(
        &mut self,
        run: &Run,
        side: &MasterSide,
        seq: u64,
        action: HostAction,
        at: At<'_>,
    ) -> Vec<Output> {
        let (id, epoch) = (run.id(), side.epoch);
        let is_next = match seq.saturating_sub(side.applied) {
            1 => true,
            2..=limits::HOST_ACTIONS_IN_FLIGHT_MAX => self.under_way.contains(&Intent::HostAct(id, epoch, seq - 1)),
            _ => false,
        };
        if !is_next {
            return Vec::new();
        }
        let (at_us, action) = match action {
            HostAction::Edit { .. } => (self.edit_instant_us(run, at), action),
            HostAction::Warn(text) => (Some(0), HostAction::Warn(one_line(&text))),
            HostAction::Notice(notice) => (Some(0), HostAction::Notice(notice.to_bounded())),
            HostAction::Reset => (self.instant_us(run, at), action),
            HostAction::Stop(_) | HostAction::Finish { .. } => (self.stop_instant_us(run, at), action),
            HostAction::BeginSetup | HostAction::Launch { .. } => (Some(self.lower_bound_us(run, at)), action),
        };
        // The host repeats the action with each heartbeat.
        let Some(at_us) = at_us else { return Vec::new() };
        self.propose(Command::HostAct { run: id, epoch, seq, at_us, action })
    }

    /// Declares the host lost, or stops a run that has no host, once the timeout has passed.
    pub(super) fn watch_host(&mut self, run: &Run, at: At<'_>) -> Vec<Output> {
        let Some(side) = run.master_side().filter(|side| side.finished.is_none()) else { return Vec::new() };
        let (id, epoch) = (run.id(), side.epoch);
        let watch = &mut self.control(id, at).host;
        watch.tick(at.now.mono_us);
        if !watch.is_overdue(id, side, at.now.mono_us) {
            Vec::new()
        } else if side.owner.is_some() {
            let Some(at_us) = self.edit_instant_us(run, at) else { return Vec::new() };
            self.propose(Command::LoseHost { run: id, epoch, at_us })
        } else if side.blocks_launch_without_host(run) || side.blocks_verdict_without_host(run) {
            self.propose(Command::TimeOutHostClaim { run: id, epoch })
        } else {
            Vec::new()
        }
    }

    /// Sends the owner a status if the run has advanced since the last one.
    pub(super) fn push_status(&mut self, run: &Run, at: At<'_>) -> Option<Output> {
        let side = run.master_side()?;
        let owner = side.owner.as_ref()?;
        let progress = Some(Progress {
            run: run.id(),
            epoch: side.epoch,
            applied: side.applied,
            phase: run.phase(),
            segment: run.stats().segment,
            operator_edits: side.operator_edits,
            workers: taking_part(run).map(|(position, known)| (position, self.has_prepared(run, known))).collect(),
        });
        let pushed = &mut self.control(run.id(), at).host.pushed;
        if *pushed == progress {
            return None;
        }
        *pushed = progress;
        Some(self.status_for(owner.clone(), run, side, at))
    }

    fn status_for(&self, host: HostId, run: &Run, side: &MasterSide, at: At<'_>) -> Output {
        let plan_us = self.plan_us(run.id(), at.now.mono_us);
        let stage_us = self.lower_bound_us(run, at).max(run.edited_at_us());
        let worker = |(position, participant): (usize, &Participant)| HostedWorker {
            position,
            name: participant.worker.clone(),
            is_ready: self.has_prepared(run, participant),
            version: at
                .state
                .worker(&participant.worker)
                .map(|known| Arc::clone(&known.profile.version))
                .unwrap_or_default(),
        };
        let status = HostStatus {
            run: run.id(),
            index: at.state.applied().0,
            epoch: side.epoch,
            owner: side.owner.clone(),
            applied: side.applied,
            keeps_notices: run.keeps_notices(),
            has_begun_setup: side.has_begun_setup,
            finished: side.finished,
            phase: run.phase(),
            plan_us,
            users: run.plan().target_at(stage_us),
            rate: run.plan().rate_at(stage_us),
            operator_edits: side.operator_edits,
            segment: run.stats().segment,
            workers: taking_part(run).map(worker).collect(),
        };
        Output::SendToHost(host, ToHost::Status(Box::new(status)))
    }

    /// Under load this is read from the state, so that a leader change does not make workers appear unready.
    fn has_prepared(&self, run: &Run, participant: &Participant) -> bool {
        (run.was_launched() && participant.is_live())
            || self.sessions.get(&participant.worker).is_some_and(|session| session.is_ready(run.id()))
    }
}

/// Passes a worker's segment on to the host of the epoch that it addresses.
pub(super) fn relay_to_host(
    (worker, incarnation): (&WorkerId, Incarnation),
    (id, epoch): (RunId, u64),
    segment: Segment,
    at: At<'_>,
) -> Option<Output> {
    let (run, side) = hosted(id, at).filter(|(_, side)| side.epoch == epoch)?;
    let (position, _) = run.participant(worker, incarnation).filter(|(_, known)| known.is_held())?;
    Some(Output::SendToHost(side.owner.clone()?, ToHost::Relay { run: id, epoch, position, segment }))
}

/// An open run, ended or not, if it is hosted.
fn hosted(id: RunId, at: At<'_>) -> Option<(&Run, &MasterSide)> {
    let run = at.state.open_run(id)?;
    Some((run, run.master_side()?))
}

fn taking_part(run: &Run) -> impl Iterator<Item = (usize, &Participant)> {
    run.participants().iter().enumerate().filter(|(_, participant)| participant.is_in())
}

/// The name goes into the state, logs and terminals.
fn is_printable(host: &HostId) -> bool {
    host.name.len() <= limits::HOST_NAME_BYTES_MAX && !host.name.chars().any(char::is_control)
}

fn after(instant_us: u64, wait: Duration) -> u64 {
    instant_us.saturating_add(wait.as_micros() as u64)
}

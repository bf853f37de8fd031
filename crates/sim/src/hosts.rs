//! The hosts of master-side code: one client and two masters. They claim runs and act on them, stall and restart.
//!
//! Each sends to all masters, so that a deposed leader receives its messages too.

use std::collections::VecDeque;

use akrida_model::ids::{Incarnation, RunId};
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stop_reason::StopReason;
use akrida_state::master_side::{HostAction, HostId, HostKind};
use akrida_state::run::RunPhase;
use akrida_wire::master_side::{FromHost, HostRequest, HostStatus, ToHost};
use fastrand::Rng;

use crate::bugs::Bug;
use crate::clock::{MS, SECOND};
use crate::event::{Event, MasterEvent};
use crate::world::World;

/// In a shared cluster, this many sets of hosts each serve some of the runs.
const TEAMS: usize = 2;

const TICK_US: u64 = 250 * MS;

/// A process that may host runs.
#[derive(Debug)]
pub(crate) struct Host {
    id: HostId,
    /// It neither sends nor receives before this, and keeps what it believes.
    stalled_until_us: u64,
    /// The latest status of the run that it watches.
    status: Option<HostStatus>,
    /// Its actions that are not known to be applied.
    pending: VecDeque<(u64, HostAction)>,
    /// When its `test_start` returns.
    setup_ends_us: Option<u64>,
}

impl Host {
    fn new(kind: HostKind, name: &str, incarnation: u64) -> Self {
        let id = HostId { kind, name: name.into(), incarnation: Incarnation(incarnation) };
        Self { id, stalled_until_us: 0, status: None, pending: VecDeque::new(), setup_ends_us: None }
    }

    /// The status, if it names this host as the owner.
    fn owned(&self) -> Option<&HostStatus> {
        self.status.as_ref().filter(|status| status.owner.as_ref() == Some(&self.id))
    }

    fn receive(&mut self, status: HostStatus) {
        match &self.status {
            // A late answer about an earlier run can have a later index.
            Some(known) if status.run != known.run || status.index < known.index => return,
            Some(known) if (known.epoch, &known.owner) == (status.epoch, &status.owner) => {}
            _ => (self.pending, self.setup_ends_us) = (VecDeque::new(), None),
        }
        self.pending.retain(|(seq, _)| *seq > status.applied);
        self.status = Some(status);
    }

    /// What its code does next, as the owner.
    fn next_action(
        &mut self,
        now_us: u64,
        is_restless: bool,
        bug: Option<Bug>,
        random: &mut Rng,
    ) -> Option<HostAction> {
        let status = self.owned().filter(|status| status.finished.is_none())?;
        let (is_idle, is_new) = (self.pending.is_empty(), self.pending.is_empty() && status.applied == 0);
        let (users, rate) = (random.u64(..20), SpawnRate::per_second(f64::from(random.u32(2..60)))?);
        if is_new && (!status.has_begun_setup || bug == Some(Bug::SecondSetup)) {
            self.setup_ends_us = Some(now_us + random.u64(..6 * SECOND));
            return Some(HostAction::BeginSetup);
        }
        match status.phase {
            RunPhase::Preparing => self.setup_ends_us.take_if(|ends_us| now_us >= *ends_us).map(|_| {
                let run_time_ms = random.bool().then(|| random.u64(5_000..60_000));
                HostAction::Launch { users, rate, run_time_ms, has_fallback: random.bool() }
            }),
            RunPhase::Active | RunPhase::Stopping if is_restless => match random.u32(..200) {
                0 => Some(HostAction::Stop(StopReason::Quit)),
                1..5 => Some(HostAction::Reset),
                5..40 => Some(HostAction::Edit { users, rate }),
                _ => None,
            },
            RunPhase::Active | RunPhase::Stopping => None,
            RunPhase::Ended => is_idle.then_some(HostAction::Finish { exit_code: None }),
        }
    }

    fn requests(&self) -> Vec<HostRequest> {
        let mut requests = vec![HostRequest::Heartbeat];
        if let Some(HostStatus { epoch, owner, .. }) = &self.status {
            requests.extend(owner.is_none().then_some(HostRequest::Claim { after_epoch: *epoch }));
            let act = |(seq, action): &(u64, HostAction)| HostRequest::Act {
                epoch: *epoch,
                seq: *seq,
                action: action.clone(),
            };
            requests.extend(self.pending.iter().map(act));
        }
        requests
    }
}

impl World {
    pub(crate) fn start_hosts(&mut self) {
        let hosts = [(HostKind::Client, "client"), (HostKind::Master, "host-a"), (HostKind::Master, "host-b")];
        let teams = if self.features.is_shared { TEAMS } else { 1 };
        for (at, (kind, name)) in hosts.repeat(teams).into_iter().enumerate() {
            self.hosts.push(Host::new(kind, &format!("{name}-{at}"), 0));
            self.schedule.after(self.random.u64(1..TICK_US), Event::HostTick(at));
        }
    }

    pub(crate) fn tick_host(&mut self, at: usize) {
        self.schedule.after(TICK_US, Event::HostTick(at));
        let (now_us, is_chaos) = (self.schedule.now_us(), !self.faults.are_over);
        let is_of_team = |run: &&RunId| run.0 as usize % TEAMS == at * TEAMS / self.hosts.len();
        let of_team = self.oracle.sharing.hosted().iter().find(is_of_team).copied().filter(|_| self.features.is_shared);
        let run = of_team.or(self.oracle.log.run.map(|(run, _)| run)).unwrap_or(RunId(0));
        let host = &mut self.hosts[at];
        if now_us < host.stalled_until_us {
            return;
        }
        // One process hosts one run. Otherwise it could return to a run as its owner, having forgotten its setup.
        if host.status.take_if(|status| status.run != run).is_some() && self.features.is_shared {
            *host = Host::new(host.id.kind, &host.id.name, host.id.incarnation.0 + 1);
        }
        if let Some(action) = host.next_action(now_us, is_chaos, self.bug, &mut self.random)
            && let Some(status) = &host.status
        {
            let seq = host.pending.back().map_or(status.applied, |(seq, _)| *seq) + 1;
            self.oracle.hosts.issue(run, &host.id, (status.epoch, seq), action.clone());
            host.pending.push_back((seq, action));
        }
        // Between a decision and its request, so that a stale owner has something to send.
        match self.random.u32(..200) {
            0..3 if is_chaos => return host.stalled_until_us = now_us + self.random.u64(SECOND..12 * SECOND),
            3 if is_chaos => return *host = Host::new(host.id.kind, &host.id.name, host.id.incarnation.0 + 1),
            _ => {}
        }
        let id = host.id.clone();
        for request in host.requests() {
            for master in 0..self.masters.len() {
                for _ in 0..self.network.copies(&mut self.random) {
                    let message = FromHost { run, host: id.clone(), request: request.clone() };
                    let delay_us = self.network.delay(&mut self.random);
                    self.plan_at_master(master, delay_us, MasterEvent::FromHost(message));
                }
            }
        }
    }

    /// A request has reached a master.
    pub(crate) fn deliver_from_host(&mut self, at: usize, mut message: FromHost) {
        let bug = self.bug;
        self.raise_version(at);
        self.with_master(at, |master, now| {
            if let Some(side) = master.state().open_run(message.run).and_then(|run| run.master_side())
                && let (Some(Bug::StaleHost), Some(owner)) = (bug, &side.owner)
                && let HostRequest::Act { epoch, seq, .. } = &mut message.request
                && *epoch < side.epoch
            {
                (message.host, *epoch, *seq) = (owner.clone(), side.epoch, side.applied + 1);
            }
            master.handle_host(message, now);
        });
    }

    pub(crate) fn send_to_host(&mut self, to: &HostId, message: ToHost) {
        let ToHost::Status(status) = message else { return };
        for _ in 0..self.network.copies(&mut self.random) {
            let delay_us = self.network.delay(&mut self.random);
            self.schedule.after(delay_us, Event::HostStatus(to.clone(), status.clone()));
        }
    }

    pub(crate) fn receive_host_status(&mut self, to: &HostId, status: HostStatus) {
        self.oracle.check(self.oracle.hosts.acknowledged(&status));
        let now_us = self.schedule.now_us();
        if let Some(host) = self.hosts.iter_mut().find(|host| host.id == *to && now_us >= host.stalled_until_us) {
            host.receive(status);
        }
    }
}

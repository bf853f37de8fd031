//! Polls autostart (`akrida_cluster::autostart`) on a master, and performs its steps.

use std::sync::Arc;
use std::time::Duration;

use akrida_cluster::autostart::{
    ABSENT_MAX, IntentKeeper, IntentStep, Observation, StartOutcome, StartStep, Starter, may_retry,
};
use akrida_cluster::coordinator::OperatorCommand;
use akrida_cluster::master::{CommandError, CommandResult};
use akrida_model::ids::{Incarnation, RunId};
use akrida_replica::status::ReplicaStatus;
use akrida_state::cluster_version;
use akrida_state::command::{Command, RunSpec};
use akrida_wire::handshake::PeerHello;

use super::Master;
use crate::bugs::Bug;
use crate::clock::{MS, SECOND};
use crate::event::MasterEvent;
use crate::features::AutostartOptions;
use crate::invariants::autostart::SCENARIO;
use crate::message::Asker;
use crate::workload::spec;
use crate::world::World;

/// The hash of the run that all masters are configured to autostart.
const COMMAND: u64 = 1;
pub(super) const POLL_EVERY_US: u64 = 200 * MS;

/// Autostart in one process. Each half waits for the answer to its proposal before it polls again.
#[derive(Debug)]
pub(crate) struct Autostart {
    keeper: IntentKeeper,
    is_recording: bool,
    /// `None` once it has finished.
    starter: Option<Starter>,
    is_starting: bool,
    /// In true time, for the oracle.
    leads_since_us: Option<u64>,
}

impl Autostart {
    pub(super) fn new(master: &Master, options: AutostartOptions) -> Self {
        let (name, incarnation) = (|| Arc::clone(&master.name), Incarnation(master.life));
        Self {
            keeper: IntentKeeper::new(COMMAND, name(), incarnation),
            is_recording: false,
            starter: Some(Starter::new(COMMAND, name(), incarnation, options.expect_workers, options.max_wait)),
            is_starting: false,
            leads_since_us: None,
        }
    }

    /// Whether this master knows that the run was started, or has given it up.
    pub(crate) fn has_outcome(&self) -> bool {
        self.starter.is_none()
    }
}

impl World {
    pub(super) fn poll_autostart(&mut self, at: usize) {
        self.plan_at_master(at, POLL_EVERY_US, MasterEvent::AutostartTick);
        let Some(process) = &self.masters[at].process else { return };
        let master = process.wiring.master();
        let observation = Observation::new(master.state(), master.coordinator());
        let status = master.coordinator().map(|_| process.replica.status());
        self.poll_keeper(at, &observation, status.as_ref());
        self.poll_starter(at, &observation);
    }

    /// `status` is given while this master leads.
    fn poll_keeper(&mut self, at: usize, observation: &Observation, status: Option<&ReplicaStatus>) {
        let now_us = self.schedule.now_us();
        let mono_us = self.masters[at].now(now_us).mono_us;
        let is_lone = |other: usize| {
            self.bug == Some(Bug::LoneAutostart) && self.masters[other].life > 1 && !self.faults.are_over
        };
        let is_connected =
            |other: &usize| *other == at || (self.reaches(*other, at) && !is_lone(*other) && !is_lone(at));
        let places = if status.is_some() { 0..self.masters.len() } else { 0..0 };
        let connected: Vec<_> = places.filter(is_connected).map(|other| hello(&self.masters[other])).collect();
        let group = status.filter(|_| !is_lone(at));
        let Some(autostart) = self.autostart(at) else { return };
        autostart.leads_since_us = status.map(|_| autostart.leads_since_us.unwrap_or(now_us));
        if autostart.is_recording {
            return;
        }
        let IntentStep::Record(present) = autostart.keeper.poll(observation, &connected, group, mono_us) else {
            return;
        };
        autostart.is_recording = true;
        // A second less, for the drift of its clock.
        let is_tired = autostart.leads_since_us.is_some_and(|us| now_us - us + SECOND >= ABSENT_MAX.as_micros() as u64);
        let mut absent = (0..self.masters.len()).filter(|other| *other != at && !self.reaches(*other, at));
        let is_overlooked = |other: usize| {
            let Master { id, process, .. } = &self.masters[other];
            let is_voter =
                status.iter().flat_map(|status| &status.members).any(|member| member.id == *id && member.is_voter);
            process.is_some() && (is_tired || !is_voter)
        };
        if absent.any(is_overlooked) {
            self.oracle.autostart.allow_another_run();
        }
        let command = Command::IntendRun { run: RunId(self.random.u64(1..)), command: COMMAND, present };
        self.note(format_args!("master {at} proposes {command:?}"));
        self.with_master(at, |master, now| master.command(command, None, Asker::Intent, now));
    }

    fn poll_starter(&mut self, at: usize, observation: &Observation) {
        let waited = Duration::from_micros(self.masters[at].now(self.schedule.now_us()).mono_us);
        let Some(autostart) = self.autostart(at).filter(|autostart| !autostart.is_starting) else { return };
        let Some(starter) = &mut autostart.starter else { return };
        let outcome = match starter.poll(observation, waited) {
            StartStep::Start(run) => {
                autostart.is_starting = true;
                let spec = RunSpec { scenario: SCENARIO.into(), ..spec(10, 20, Some(5 * SECOND)) };
                let start = OperatorCommand::Start(run, Box::new(self.load_kind.shape(spec)));
                return self.with_master(at, |master, now| master.order(start, None, Asker::Start(run), now));
            }
            StartStep::AwaitWorkers { cancel: Some(run), .. } => {
                return self.cancel_autostart(at, run, "too few workers");
            }
            StartStep::Finish(outcome) => Some(outcome),
            StartStep::Idle | StartStep::AwaitWorkers { .. } => starter.check_timeout(waited),
        };
        let Some(outcome) = outcome else { return };
        autostart.starter = None;
        self.note(format_args!("master {at} autostart: {outcome:?}"));
        if let StartOutcome::Run(run) = outcome {
            let checked = self.oracle.autostart.follow(at, run);
            self.oracle.check(checked);
        }
    }

    fn cancel_autostart(&mut self, at: usize, run: RunId, reason: &str) {
        let Some(autostart) = self.autostart(at) else { return };
        autostart.is_starting = true;
        let command = Command::CancelIntended { run, reason: reason.into() };
        self.with_master(at, |master, now| master.command(command, None, Asker::Cancel, now));
    }

    pub(super) fn answer_autostart(&mut self, at: usize, asker: Asker, outcome: CommandResult) {
        let Some(autostart) = self.autostart(at) else { return };
        match (asker, outcome) {
            (Asker::Intent, _) => autostart.is_recording = false,
            (Asker::Start(run), Err(CommandError::Refused(refusal))) if !may_retry(&refusal) => {
                self.cancel_autostart(at, run, &refusal.to_string());
            }
            _ => autostart.is_starting = false,
        }
    }

    fn autostart(&mut self, at: usize) -> Option<&mut Autostart> {
        self.masters[at].process.as_mut()?.autostart.as_mut()
    }
}

fn hello(master: &Master) -> PeerHello {
    PeerHello {
        name: Arc::clone(&master.name),
        raft_id: master.id,
        host: Arc::clone(&master.name),
        port: 1,
        cluster: None,
        incarnation: Incarnation(master.life),
        newest_version: cluster_version::NEWEST,
        command: Some(COMMAND),
    }
}

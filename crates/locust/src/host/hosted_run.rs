//! One run from a host's point of view: turns its status into commands for the controller, and the controller's events into
//! actions. No clock, no socket.

use std::sync::Arc;
use std::time::Duration;

use akrida_cluster::master_side::host::{HostEvent, HostSession};
use akrida_kind::host::Load;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stop_reason::StopReason;
use akrida_notice::{Code, LATE_RESET, Notice};
use akrida_state::master_side::HostAction;
use akrida_state::run::RunPhase;
use akrida_wire::master_side::{HostStatus, HostedWorker, ToHost};

use super::protocol::{Command, Settings, StopCause, Worker};
use crate::python::controller::Role;

/// A reset that takes longer to apply is warned of.
const RESET_LATE_AFTER: Duration = Duration::from_secs(1);

/// What a run is to its controller.
#[derive(Clone, Debug, PartialEq)]
pub struct RunSetup {
    /// The environment of the locustfile.
    pub settings: Settings,
    /// The run time that was asked for.
    pub run_time: Option<Duration>,
    /// Whether the run has an arrival rate.
    pub is_open: bool,
    /// Whether the run follows a load shape.
    pub follows_shape: bool,
    /// Whether its plan is that shape, evaluated in advance.
    pub has_fallback: bool,
}

/// What the host has to do.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Step {
    Command(Command),
    /// Pass on a message of the worker at this position.
    Message(usize, Vec<u8>),
    /// A reset by the controller has taken effect: measurements from now on belong to this segment.
    ResetApplied(u32),
}

/// Where a host stands with a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Standing {
    /// It waits to claim the run.
    Standby,
    Owner,
    /// Another host has taken over.
    Deposed,
}

/// What has been forwarded to the controller.
#[derive(Debug, Default)]
struct Forwarded {
    workers: Vec<Worker>,
    operator_edits: u64,
    segment: u32,
    is_launched: bool,
    is_stopping: bool,
}

#[derive(Debug)]
pub(super) struct HostedRun {
    pub(super) session: HostSession,
    pub(super) standing: Standing,
    /// Whether the leader has reported that it has no such hosted run.
    pub(super) is_unknown: bool,
    role: Role,
    setup: RunSetup,
    forwarded: Forwarded,
    has_begun_setup: bool,
    /// Waits until workers have the messages of `test_start`.
    launch: Option<HostAction>,
    /// The load of the plan, as far as this host knows.
    load: Option<(u64, SpawnRate)>,
    /// When the locustfile asked for the oldest reset that has yet to take effect.
    reset_asked_at: Option<Duration>,
}

impl HostedRun {
    pub(super) fn new(session: HostSession, role: Role, setup: RunSetup) -> Self {
        let (standing, forwarded) = (Standing::Standby, Forwarded::default());
        Self {
            session,
            standing,
            is_unknown: false,
            role,
            setup,
            forwarded,
            has_begun_setup: false,
            launch: None,
            load: None,
            reset_asked_at: None,
        }
    }

    pub(super) fn settings(&self) -> &Settings {
        &self.setup.settings
    }

    /// Whether `test_start` fires before the run has its clock. A `LocalRunner` fires it when it starts its first users, but
    /// arrivals would pile up meanwhile.
    pub(super) fn starts_before_launch(&self) -> bool {
        self.role == Role::Master || self.setup.is_open
    }

    pub(super) fn reset(&mut self, asked_at: Duration) {
        self.reset_asked_at.get_or_insert(asked_at);
        self.session.act(HostAction::Reset);
    }

    /// Takes in a message of the leader.
    pub(super) fn receive(&mut self, message: ToHost, now: Duration) -> Vec<Step> {
        let is_status = matches!(message, ToHost::Status(_));
        let mut steps = Vec::new();
        for event in self.session.receive(message, now) {
            self.take_event(event, now, &mut steps);
        }
        if is_status && self.standing == Standing::Owner {
            steps.extend(self.follow_status().into_iter().map(Step::Command));
        }
        self.launch_if_flushed();
        steps
    }

    fn take_event(&mut self, event: HostEvent, now: Duration, steps: &mut Vec<Step>) {
        match event {
            HostEvent::Acquired => steps.extend(self.acquire().into_iter().map(Step::Command)),
            // The plan has followed its fallback meanwhile.
            HostEvent::Reacquired => {
                if let Some((users, rate)) = self.load.filter(|_| self.setup.has_fallback) {
                    self.session.act(HostAction::Edit { users, rate });
                }
            }
            HostEvent::Deposed => self.standing = Standing::Deposed,
            HostEvent::NoSuchRun => self.is_unknown = true,
            HostEvent::Message(position, message) => steps.push(Step::Message(position, message)),
            HostEvent::Applied(HostAction::BeginSetup) if self.starts_before_launch() => {
                steps.push(Step::Command(Command::Start));
            }
            HostEvent::Applied(HostAction::Reset) => {
                self.forwarded.segment = self.session.status().map_or(0, |status| status.segment);
                steps.push(Step::ResetApplied(self.forwarded.segment));
                let delay = self.reset_asked_at.take().map(|asked_at| now.saturating_sub(asked_at));
                if let Some(delay_s) = delay.filter(|delay| *delay > RESET_LATE_AFTER).map(|delay| delay.as_secs_f64())
                {
                    let effect = if self.role == Role::Master {
                        "requests and failures of that time are not counted"
                    } else {
                        "the requests of that time count, but the time does not, so rates are too high"
                    };
                    let text = format!("{LATE_RESET} {delay_s:.1} s late: {effect}");
                    self.session.act(HostAction::Notice(Notice::new(Code::ResetLate, text)));
                }
            }
            HostEvent::Applied(_) => {}
        }
    }

    fn acquire(&mut self) -> Vec<Command> {
        let Some(status) = self.session.status().cloned() else { return Vec::new() };
        self.standing = Standing::Owner;
        self.has_begun_setup = status.has_begun_setup;
        (self.forwarded.operator_edits, self.forwarded.segment) = (status.operator_edits, status.segment);
        let mut commands = vec![Command::Begin { settings: self.setup.settings.clone(), is_open: self.setup.is_open }];
        if !self.starts_before_launch() {
            let users = if self.setup.follows_shape { 0 } else { status.users };
            self.has_begun_setup = true;
            self.session.act(HostAction::BeginSetup);
            self.launch = Some(self.launch_of((users, status.rate), self.setup.run_time));
        } else if self.role == Role::Master && status.has_begun_setup {
            let elapsed_s = status.plan_us.unwrap_or(0).max(0) as f64 / 1e6;
            commands.extend(self.follow_workers(&status));
            commands.push(Command::Resume { load: load_of(&status), elapsed_s, figures: None });
        }
        commands
    }

    fn follow_status(&mut self) -> Vec<Command> {
        let Some(status) = self.session.status().cloned() else { return Vec::new() };
        let mut commands: Vec<_> = self.follow_workers(&status).into_iter().collect();
        let are_ready = !status.workers.is_empty() && status.workers.iter().all(|worker| worker.is_ready);
        if status.phase == RunPhase::Preparing && are_ready && !std::mem::replace(&mut self.has_begun_setup, true) {
            self.session.act(HostAction::BeginSetup);
        }
        let forwarded = &mut self.forwarded;
        if self.role == Role::Master && status.plan_us.is_some() && !std::mem::replace(&mut forwarded.is_launched, true)
        {
            commands.push(Command::Launched);
        }
        if std::mem::replace(&mut forwarded.operator_edits, status.operator_edits) != status.operator_edits {
            self.load = Some((status.users, status.rate));
            commands.push(Command::Edit(load_of(&status)));
        }
        if std::mem::replace(&mut forwarded.segment, status.segment) != status.segment {
            commands.push(Command::Reset);
        }
        let is_stopping = matches!(status.phase, RunPhase::Stopping | RunPhase::Ended);
        if is_stopping && !std::mem::replace(&mut forwarded.is_stopping, true) {
            commands.push(Command::Stop);
        }
        commands
    }

    fn follow_workers(&mut self, status: &HostStatus) -> Option<Command> {
        let worker = |worker: &HostedWorker| Worker { position: worker.position, name: Arc::clone(&worker.name.0) };
        let workers: Vec<_> = status.workers.iter().map(worker).collect();
        (self.role == Role::Master && workers != self.forwarded.workers).then(|| {
            self.forwarded.workers.clone_from(&workers);
            Command::Workers(workers)
        })
    }

    /// The master side has fired `test_start`.
    pub(super) fn launch(&mut self, load: Load, run_time_s: Option<f64>) {
        // Locust has whole seconds; where the code has not changed them, our own run time is more precise.
        let is_ours = self.setup.run_time.map(|time| time.as_secs_f64().ceil()) == run_time_s;
        let theirs = run_time_s.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
        self.launch = Some(self.launch_of(load.planned(), if is_ours { self.setup.run_time } else { theirs }));
        self.launch_if_flushed();
    }

    fn launch_of(&mut self, (users, rate): (u64, SpawnRate), run_time: Option<Duration>) -> HostAction {
        self.load = Some((users, rate));
        let run_time_ms = run_time.map(|time| time.as_millis() as u64);
        HostAction::Launch { users, rate, run_time_ms, has_fallback: self.setup.has_fallback }
    }

    fn launch_if_flushed(&mut self) {
        if self.session.is_flushed()
            && let Some(launch) = self.launch.take()
        {
            self.session.act(launch);
        }
    }

    /// The code has changed the load, or has followed a change of the plan.
    pub(super) fn edit(&mut self, load: Load) {
        let (users, rate) = load.planned();
        if self.load.replace((users, rate)) != Some((users, rate)) {
            self.session.act(HostAction::Edit { users, rate });
        }
    }

    /// The code ends the run.
    pub(super) fn stop(&mut self, cause: StopCause) {
        self.launch = None;
        self.session.act(HostAction::Stop(match cause {
            StopCause::Quit => StopReason::Quit,
            StopCause::RunTime => StopReason::RunTime,
        }));
    }
}

fn load_of(status: &HostStatus) -> Load {
    Load { users: status.users, rate_per_s: status.rate.as_per_second() }
}

#[cfg(test)]
mod tests;

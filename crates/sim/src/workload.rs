//! The clients of the cluster: they start, edit, reset and stop runs through any master, and retry with the same key
//! until they receive the outcome.

use akrida_cluster::coordinator::OperatorCommand;
use akrida_cluster::master::{CommandError, CommandResult};
use akrida_model::hooks::HookPlan;
use akrida_model::ids::RunId;
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::settings::{RunSettings, SEED};
use akrida_state::cluster_version;
use akrida_state::command::{Command, LossPolicy, RunSpec, Strategy};
use akrida_state::gate::Gate;
use akrida_state::master_side::HostKind;
use akrida_state::request::RequestKey;
use akrida_state::run::RunPhase;

use crate::bugs::Bug;
use crate::clock::{MS, SECOND};
use crate::event::{Event, MasterEvent};
use crate::message::{ActionId, Asker};
use crate::uploads::Upload;
use crate::world::World;

/// What is wanted.
#[derive(Clone, Debug)]
pub(crate) enum OperatorRequest {
    Start(Box<RunSpec>),
    Edit { users: u64, per_s: u32 },
    Reset,
    Stop,
    Cancel(RunId),
    To(RunId, Box<OperatorRequest>),
}

/// An action and what came of it.
#[derive(Debug)]
struct Action {
    request: OperatorRequest,
    /// The large data file of the run that it starts.
    upload: Option<Upload>,
    /// How often it was tried.
    attempts: u64,
    /// The answer that counts.
    outcome: Option<CommandResult>,
}

/// All actions so far.
#[derive(Debug, Default)]
pub(crate) struct Clients {
    actions: Vec<Action>,
    /// Whether new ones are begun by themselves.
    pub(crate) is_busy: bool,
}

impl Clients {
    /// What came of an action, once its client knows.
    pub(crate) fn outcome(&self, action: ActionId) -> Option<&CommandResult> {
        self.actions[action.0].outcome.as_ref()
    }

    pub(crate) fn upload_mut(&mut self, action: ActionId) -> Option<&mut Upload> {
        self.actions[action.0].upload.as_mut()
    }

    /// Whether every client knows what came of its action.
    pub(crate) fn are_done(&self) -> bool {
        self.actions.iter().all(|action| action.outcome.is_some())
    }
}

impl World {
    /// A client wants something.
    pub(crate) fn want(&mut self, mut request: OperatorRequest) -> ActionId {
        let id = ActionId(self.clients.actions.len());
        self.note(format_args!("{id:?} is to {request:?}"));
        let mut upload = None;
        if let (OperatorRequest::Start(spec), true) = (&mut request, self.features.has_files) {
            spec.bundle = Some(upload.insert(Upload::some(&mut self.random)).bundle());
        }
        self.clients.actions.push(Action { request, upload, attempts: 0, outcome: None });
        self.schedule.after(1, Event::Attempt(id, 0));
        id
    }

    /// Something that fits where the run stands, and sometimes something that does not.
    pub(crate) fn next_action(&mut self) {
        if !self.clients.is_busy {
            return;
        }
        let wait_us = self.random.u64(500 * MS..8 * SECOND);
        self.schedule.after(wait_us, Event::NextAction);
        let runs = self.oracle.log.run.is_some_and(|(_, phase)| phase != RunPhase::Ended);
        let request = match self.random.u32(..100) {
            chance if chance < 5 || (!runs && chance < 70) => self.some_run(),
            0..70 => {
                OperatorRequest::Edit { users: self.random.u64(1..self.pace.users_max), per_s: self.random.u32(2..60) }
            }
            70..85 => OperatorRequest::Reset,
            _ => OperatorRequest::Stop,
        };
        let request = if self.features.is_shared { self.next_shared_action(request) } else { request };
        self.want(request);
    }

    /// A run of any kind.
    pub(crate) fn some_run(&mut self) -> OperatorRequest {
        let users = self.random.u64(1..self.pace.users_max);
        let run_time_s = self.random.bool().then(|| self.random.u64(5..60));
        let mut spec = spec(users, self.random.u32(2..60), run_time_s.map(|s| s * SECOND));
        spec.stop_timeout_ms = self.random.u64(0..3) * 700;
        spec.reset_when_spawned = self.random.u32(..4) == 0;
        spec.warm_up_ms = if self.random.u32(..5) == 0 { 4_000 } else { 0 };
        spec.distribution.on_loss = match self.random.u32(..10) {
            0 => LossPolicy::Fail,
            1 => LossPolicy::Continue,
            _ => LossPolicy::Replace,
        };
        spec.distribution.strategy = match self.random.u32(..4) {
            0 => Strategy::Weighted,
            1 => Strategy::LeastLoaded,
            _ => Strategy::RoundRobin,
        };
        let mut spec = self.load_kind.shape(spec);
        if self.features.has_hosts && spec.plan.distribution().is_none() {
            spec.distribution.master_side = Some(if self.random.bool() { HostKind::Client } else { HostKind::Master });
        }
        if self.features.has_hooks && spec.distribution.master_side.is_none() {
            let timeout_ms = Some(10_000);
            spec.hooks = HookPlan {
                setup_timeout_ms: timeout_ms,
                refresh_every_ms: Some(8_000),
                teardown_timeout_ms: timeout_ms,
            };
        }
        if self.features.is_shared {
            self.share_workers(&mut spec.distribution);
        }
        self.add_requirements(&mut spec.distribution);
        OperatorRequest::Start(Box::new(spec))
    }

    /// A client tries, with any master, and will try again; unless it has tried since this was planned.
    pub(crate) fn attempt(&mut self, id: ActionId, attempts: u64) {
        let action = &mut self.clients.actions[id.0];
        if action.outcome.is_some() || action.attempts != attempts {
            return;
        }
        action.attempts += 1;
        let attempts = action.attempts;
        let at = self.some_master();
        let delay_us = self.random.u64(MS..10 * MS);
        self.plan_at_master(at, delay_us, MasterEvent::Order(id));
        let again_us = self.random.u64(SECOND..3 * SECOND);
        self.schedule.after(again_us, Event::Attempt(id, attempts));
    }

    /// An attempt has reached a master.
    pub(crate) fn master_takes_order(&mut self, at: usize, action: ActionId) {
        self.raise_version(at);
        if self.clients.actions[action.0].upload.is_some() {
            self.start_with_file(at, action);
        } else {
            self.submit(at, action);
        }
    }

    /// Raises the cluster version, as the leader's reconciler does in the program. Here a run may have begun before.
    pub(crate) fn raise_version(&mut self, at: usize) {
        self.with_master(at, |master, now| {
            if master.state().cluster_version() < cluster_version::NEWEST && master.pending() == 0 {
                master.command(Command::RaiseVersion(cluster_version::NEWEST), None, Asker::Nobody, now);
            }
        });
    }

    /// A master hands an attempt to its coordinator.
    pub(crate) fn submit(&mut self, at: usize, action: ActionId) {
        let request =
            RequestKey { key: format!("key-{}", action.0).into(), fingerprint: action.0 as u64, author: None };
        let order = self.clients.actions[action.0].request.to_order(&mut self.random);
        if let OperatorCommand::Start(run, spec) = &order {
            self.oracle.sharing.request(*run, &spec.distribution);
        }
        let request = (self.bug != Some(Bug::NoKey)).then_some(request);
        self.with_master(at, |master, now| master.order(order, request, Asker::Client(action), now));
    }

    /// A master answers a client; the answer may get lost.
    pub(crate) fn answer_client(&mut self, at: usize, action: ActionId, outcome: CommandResult) {
        self.note(format_args!("master {at} says of {action:?}: {outcome:?}"));
        if self.random.u32(..100) >= self.pace.answers_lost_percent {
            let delay_us = self.random.u64(MS..10 * MS);
            self.schedule.after(delay_us, Event::Answered { action, outcome });
        }
    }

    /// Handles a response to a client.
    pub(crate) fn receive_answer(&mut self, id: ActionId, outcome: CommandResult) {
        if outcome.is_ok() {
            self.oracle.at_us(self.schedule.now_us());
            let checked = self.oracle.actions.acknowledged(id);
            self.oracle.check(checked);
        }
        let action = &mut self.clients.actions[id.0];
        if action.outcome.is_some() {
            return;
        }
        match outcome {
            Err(CommandError::NotLeading | CommandError::Unknown) => {
                let (wait_us, attempts) = (self.random.u64(50 * MS..500 * MS), action.attempts);
                self.schedule.after(wait_us, Event::Attempt(id, attempts));
            }
            Ok(_) | Err(CommandError::Refused(_)) => {
                self.oracle.counts.actions += u64::from(outcome.is_ok());
                action.outcome = Some(outcome);
            }
        }
    }
}

impl OperatorRequest {
    fn to_order(&self, random: &mut fastrand::Rng) -> OperatorCommand {
        match self {
            Self::Start(spec) => OperatorCommand::Start(RunId(random.u64(1..)), spec.clone()),
            Self::Edit { users, per_s } => OperatorCommand::Edit { users: *users, rate: rate(*per_s) },
            Self::Reset => OperatorCommand::Reset,
            Self::Stop => OperatorCommand::Stop,
            Self::Cancel(run) => OperatorCommand::Cancel(*run),
            Self::To(run, request) => OperatorCommand::To(*run, Box::new(request.to_order(random))),
        }
    }
}

/// A run of one class.
pub(crate) fn spec(users: u64, per_s: u32, run_time_us: Option<u64>) -> RunSpec {
    let run_time_ms = run_time_us.map(|us| us / MS);
    let gate = Some(Gate { exit_code_on_error: 7, fail_on_invalid: true, may_be_stopped: false, ..Gate::default() });
    RunSpec {
        run_time_ms,
        gate,
        settings: RunSettings::default().with(SEED, users.is_multiple_of(2).then_some(users)),
        ..RunSpec::of_one_class("simulated", "User", Plan::new(users, rate(per_s), run_time_us))
    }
}

fn rate(per_s: u32) -> SpawnRate {
    SpawnRate::per_second(f64::from(per_s)).expect("a rate of whole users")
}

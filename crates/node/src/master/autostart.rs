//! Starts the run that masters were told to start by themselves: once, however many masters were told so, and whichever
//! of them leads.
//!
//! Once it is written down that the run is to be started ([`super::intent`]), whoever leads when the workers are there starts
//! it. The others wait until it is started or given up.

use std::sync::Arc;
use std::time::Duration;

use akrida_actors::coordinator::messages::CoordinatorSnapshot;
use akrida_cluster::coordinator::{Now, OperatorCommand};
use akrida_model::ids::RunId;
use akrida_run::awaited_workers;
use akrida_state::command::{Command, Refusal, RunSpec};
use akrida_state::intended::{IntendedRun, IntentStatus};
use akrida_state::view::workers::WorkerView;
use akrida_web::{ControlError, MasterControl};
use tokio::time::{Instant, sleep};

use super::control::Control;

/// How often it is looked what has become of it.
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// How much longer than the leader the others wait for workers: it is the leader who gives up for all.
const FOLLOWERS_WAIT_LONGER: Duration = Duration::from_secs(30);

/// What a master was told to start.
#[derive(Debug)]
pub(super) struct AutostartRequest {
    pub(super) spec: RunSpec,
    /// A hash of it.
    pub(super) command: u64,
    pub(super) expect_workers: usize,
    /// How long to wait for them; without end if `None`.
    pub(super) max_wait: Option<Duration>,
}

/// What came of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Begun {
    /// It was started, by this master or another one.
    Run(RunId),
    /// It will not be started, for this reason.
    GivenUp(String),
}

/// Waits until the run is started or given up, and does its part for that.
pub(super) async fn begun(wish: &AutostartRequest, control: &Arc<Control>) -> Begun {
    let mut start = Start::new(wish, control);
    loop {
        // A coordinator that does not answer is asked again.
        if let Ok(seen) = control.look(Observation::of).await
            && let Some(begun) = start.step(seen).await
        {
            return begun;
        }
        if let Some(begun) = start.followed_too_long() {
            return begun;
        }
        sleep(LOOK_EVERY).await;
    }
}

struct Start<'a> {
    wish: &'a AutostartRequest,
    control: &'a Arc<Control>,
    since: Instant,
    /// Whether this master led at the last look.
    leads: bool,
    /// Whether it was written down that this master takes part.
    took_part: bool,
    /// How many workers were there when that was said last.
    told: Option<usize>,
}

/// What a look at the state gives.
struct Observation {
    leads: bool,
    intended: Option<IntendedRun>,
    /// Workers that this leader has heard.
    heard: usize,
}

impl Observation {
    fn of(sight: CoordinatorSnapshot<'_>) -> Self {
        let now = Now { mono_us: sight.now_us, unix_ms: 0 };
        let workers = sight.core.map(|core| core.workers_view(now, sight.state)).unwrap_or_default();
        let is_heard = |worker: &&WorkerView| worker.is_present() && worker.heard_ms_ago.is_some();
        Self {
            leads: sight.core.is_some(),
            intended: sight.state.intended().cloned(),
            heard: workers.iter().filter(is_heard).count(),
        }
    }
}

impl<'a> Start<'a> {
    fn new(wish: &'a AutostartRequest, control: &'a Arc<Control>) -> Self {
        let since = Instant::now();
        Self { wish, control, since, leads: false, took_part: false, told: None }
    }

    async fn step(&mut self, seen: Observation) -> Option<Begun> {
        self.leads = seen.leads;
        let (master, life) = self.control.life();
        let takes_part = |intended: &&IntendedRun| intended.is_of(&master, life);
        let is_own = |intended: &&IntendedRun| intended.command == self.wish.command;
        if seen.intended.as_ref().is_some_and(|intended| !is_own(&intended)) && self.took_part {
            return Some(Begun::GivenUp("masters that were told to start another run lead now".to_owned()));
        }
        let IntendedRun { run, fate, .. } = seen.intended.as_ref().filter(is_own).filter(takes_part)?;
        self.took_part = true;
        match fate {
            IntentStatus::Started => return Some(Begun::Run(*run)),
            IntentStatus::Cancelled { reason } => return Some(Begun::GivenUp(reason.to_string())),
            IntentStatus::Waiting if seen.leads => self.start_or_wait(*run, &seen).await,
            IntentStatus::Waiting => {}
        }
        None
    }

    async fn start_or_wait(&mut self, run: RunId, seen: &Observation) {
        let (heard, expected) = (seen.heard as u64, self.wish.expect_workers as u64);
        if heard < expected {
            if self.told != Some(seen.heard) {
                self.told = Some(seen.heard);
                tracing::info!("{}", awaited_workers::waiting(heard, expected, &[]));
            }
            if self.wish.max_wait.is_some_and(|most| self.since.elapsed() >= most) {
                self.cancel(run, awaited_workers::given_up(heard, expected, &[])).await;
            }
            return;
        }
        match self.control.order(OperatorCommand::Start(run, Box::new(self.wish.spec.clone())), None).await {
            Ok(_) => tracing::info!(%run, "the run starts"),
            // Workers with the right tags may still come.
            Err(ControlError::Refused(
                Refusal::NoWorkers | Refusal::NoWorkerHasTags { .. } | Refusal::RunWasStarted | Refusal::RunIsCancelled,
            )) => {}
            Err(error) if error.may_pass() => {}
            Err(error) => self.cancel(run, error.to_string()).await,
        }
    }

    async fn cancel(&self, run: RunId, reason: String) {
        // What has become of it is seen at the next look.
        if let Err(error) = self.control.propose(Command::CancelIntended { run, reason: reason.into() }).await {
            tracing::debug!(%error, "it is tried again");
        }
    }

    /// Whether this master has waited in vain for a leader that starts the run or gives it up.
    fn followed_too_long(&self) -> Option<Begun> {
        let most = self.wish.max_wait?.saturating_add(FOLLOWERS_WAIT_LONGER);
        let is_over = !self.leads && self.since.elapsed() >= most;
        is_over.then(|| Begun::GivenUp("no leader has started the run or given it up in time".to_owned()))
    }
}

//! Drills: the faults that this master does to itself, or has a worker do, when it is ordered to.

use std::process::{Command as Process, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use actix::Addr;
use akrida_api::{Fault, FaultBegins, FaultKind};
use akrida_config::MasterConfig;
use akrida_coordinator::CoordinatorActor;
use akrida_coordinator::messages::{KillRefusal, KillWorker};
use akrida_model::ids::WorkerId;
use akrida_os::supervisor;
use akrida_transport::partition_switch::PartitionSwitch;
use akrida_web::ControlError;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use super::coordinator_client::answered;
use crate::limits;

/// Stops and resumes a process from outside, since a stopped process cannot resume itself. The arguments are the delay
/// in seconds, the process id, and the length of the stall in seconds.
const FREEZE: &str = "sleep \"$0\"; kill -STOP \"$1\"; sleep \"$2\"; kill -CONT \"$1\"";

/// What a master may be ordered to suffer.
pub(crate) struct Drills {
    name: String,
    is_supervised: bool,
    is_to_start_again: Arc<AtomicBool>,
    coordinator: Addr<CoordinatorActor>,
    partition_switch: PartitionSwitch,
}

impl Drills {
    pub(crate) fn new(
        config: &MasterConfig,
        coordinator: Addr<CoordinatorActor>,
        partition_switch: PartitionSwitch,
    ) -> Self {
        Self {
            name: config.node.name.clone(),
            is_supervised: supervisor::is_there(config.drills.is_supervised),
            is_to_start_again: Arc::default(),
            coordinator,
            partition_switch,
        }
    }

    /// What everything goes through that reaches or leaves this master.
    pub(crate) fn partition_switch(&self) -> &PartitionSwitch {
        &self.partition_switch
    }

    /// Whether this master is shutting down only to be restarted.
    pub(crate) fn is_to_start_again(&self) -> bool {
        self.is_to_start_again.load(Ordering::Relaxed)
    }

    /// Begins with a fault shortly after the answer.
    pub(crate) async fn suffer(&self, fault: Fault, is_enabled: bool) -> Result<FaultBegins, ControlError> {
        if !is_enabled {
            let reason =
                format!("{} does not allow drills: its configuration needs master.drills.enabled: true", self.name);
            return Err(ControlError::Impossible(reason));
        }
        let ahead =
            if fault.node == self.name { self.suffer_itself(&fault)? } else { self.kill_worker(&fault).await? };
        let at = SystemTime::now() + ahead;
        let at_unix_ms = at.duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as u64);
        Ok(FaultBegins { in_ms: ahead.as_millis() as u64, at_unix_ms })
    }

    async fn kill_worker(&self, fault: &Fault) -> Result<Duration, ControlError> {
        let Fault { node, kind, is_question, .. } = fault;
        if *kind != FaultKind::Die {
            return Err(ControlError::Impossible(format!("{node} is not a master, and a worker can only be killed")));
        }
        let order = KillWorker { worker: WorkerId(node.as_str().into()), is_question: *is_question };
        match answered(self.coordinator.send(order)).await? {
            Ok(()) => Ok(Duration::ZERO),
            Err(KillRefusal::Unknown) => {
                Err(ControlError::Impossible(format!("no master and no worker is named {node}")))
            }
            Err(KillRefusal::Unsupervised) => Err(unsupervised(node, "worker")),
        }
    }

    /// Gives when the fault begins, from now.
    fn suffer_itself(&self, fault: &Fault) -> Result<Duration, ControlError> {
        let ends_process = matches!(fault.kind, FaultKind::Die | FaultKind::Restart);
        if ends_process && !self.is_supervised {
            return Err(unsupervised(&self.name, "master"));
        }
        if fault.kind == FaultKind::Freeze && std::process::id() == 1 {
            return Err(ControlError::Impossible(format!(
                "{} is process 1, which nothing in its container can stop: start it under an init process, as \
                 `docker run --init` does",
                self.name
            )));
        }
        if fault.is_question { Ok(Duration::ZERO) } else { self.begin(fault) }
    }

    fn begin(&self, fault: &Fault) -> Result<Duration, ControlError> {
        tracing::warn!(kind = ?fault.kind, "starting a requested drill");
        let ahead = limits::FAULT_AHEAD;
        let lasts = Duration::from_millis(fault.lasts_ms).min(limits::FAULT_MAX);
        match fault.kind {
            FaultKind::Die => later(ahead, || akrida_os::die("a drill")),
            FaultKind::Restart => {
                let is_to_start_again = Arc::clone(&self.is_to_start_again);
                later(ahead, move || {
                    is_to_start_again.store(true, Ordering::Relaxed);
                    // A process that may not signal itself does not exist.
                    let _ = kill(Pid::this(), Signal::SIGTERM);
                });
            }
            FaultKind::CutOff => {
                let partition_switch = self.partition_switch.clone();
                later(ahead, move || {
                    partition_switch.pull();
                    thread::sleep(lasts);
                    partition_switch.plug();
                    tracing::warn!("the drill is over: this master is connected again");
                });
            }
            FaultKind::Freeze => freeze(ahead, lasts)?,
        }
        Ok(ahead)
    }
}

fn unsupervised(node: &str, role: &str) -> ControlError {
    ControlError::Impossible(format!(
        "no supervisor is known to restart {node}: if there is one, set {role}.drills.supervised: true"
    ))
}

fn later(ahead: Duration, act: impl FnOnce() + Send + 'static) {
    thread::spawn(move || {
        thread::sleep(ahead);
        act();
    });
}

fn freeze(ahead: Duration, lasts: Duration) -> Result<(), ControlError> {
    let own = std::process::id();
    let seconds = |span: Duration| format!("{:.3}", span.as_secs_f64());
    let mut helper = Process::new("sh");
    helper.args(["-c", FREEZE, &seconds(ahead), &own.to_string(), &seconds(lasts)]);
    let helper = helper.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
    let mut helper =
        helper.map_err(|error| ControlError::Impossible(format!("cannot start sh to pause the process: {error}")))?;
    thread::spawn(move || helper.wait());
    Ok(())
}

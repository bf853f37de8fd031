//! The actor between a worker and its Locust processes: gives the session its time and its messages, and executes what
//! it decides.
//!
//! - [`messages`]: the worker's commands to the bridge
//! - `master_side`: exchanges messages with the master-side code of the run; `relay`: its decisions
//! - `processes`: Locust processes of its own, started again when they die in the middle of a run

mod master_side;
pub mod messages;
mod processes;
mod relay;

use std::collections::{BTreeMap, BTreeSet};
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant, SystemTime};

use actix::{Actor, Addr, AsyncContext, Context, Handler, SpawnHandle};
use akrida_actors::worker::NoticeSender;
use akrida_model::stop_reason::StopReason;
use akrida_notice::{Code, Notice, Notices};
use akrida_samples::capture::RunCapture;
use akrida_text::one_line::one_line;
use akrida_users::clock::PlanClock;
use akrida_users::shared::exhausted::ExhaustedNotice;
use futures_util::FutureExt;
use master_side::MasterSide;
use messages::Spawned;
use processes::Processes;
use tokio::sync::{mpsc, oneshot};

use crate::limits;
use crate::message::from_worker::{self, FromWorker};
use crate::message::to_worker::{File, ToWorker};
use crate::python_time::PythonTime;
use crate::session::assignment::Counts;
use crate::session::{Send, Session, SessionOptions};
use crate::zmtp::router::{ConnectionId, Event, Router};

const NOT_EXITED: &str = "a Locust process did not exit after the run, and is killed; \
    a listener, a thread or a child process of the locustfile may keep it alive";

/// Serves Locust processes for a worker.
#[derive(Debug)]
pub struct Bridge {
    session: Session,
    /// When the session began.
    began: Instant,
    clock: PlanClock,
    router: Option<Router>,
    senders: BTreeMap<ConnectionId, mpsc::Sender<Vec<u8>>>,
    processes: Processes,
    /// The class of each user that is wanted, by its index in the plan.
    users: BTreeMap<u64, usize>,
    /// The classes of the run.
    classes: Vec<Arc<str>>,
    master_side: Option<MasterSide>,
    /// With those that it has sent.
    notices: Option<(NoticeSender, Notices)>,
    python_time: PythonTime,
    /// Of the run, if the processes are our own.
    capture: Arc<RunCapture>,
    /// The number of statistics resets that were sent to the processes.
    resets: u32,
    /// The processes that have not reported since the last reset was sent.
    unreported: BTreeSet<ConnectionId>,
    spawned: Spawned,
    /// Notified once the locustfile's code has ended the run.
    exhausted: Option<ExhaustedNotice>,
    waiting: Vec<Waiter>,
    timer: Option<SpawnHandle>,
}

/// Which Locust processes a bridge serves.
#[derive(Clone, Debug)]
pub enum BridgeMode {
    /// Its own, on this machine, for one run.
    Owning,
    /// Any worker that connects, for run after run. Gives these files to those that ask for a locustfile.
    Serving { files: Vec<File> },
}

/// A caller that waits for something.
#[derive(Debug)]
struct Waiter {
    what: Awaited,
    /// When waiting ends in any case.
    until: Duration,
    done: oneshot::Sender<Result<(), Arc<str>>>,
}

/// What is waited for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Awaited {
    /// So many processes can have users.
    Ready(usize),
    /// No more users are left than are wanted.
    Stopped,
    /// Each process has reported what it measured before a reset.
    Reported,
    /// The last reports are here, and no process of our own is left, whose code may have something to do at its end.
    Over,
}

impl Bridge {
    /// Starts a bridge to which no process has connected. If it panics, the process ends: actix would drop the bridge
    /// alone, and the worker without it would take runs that it cannot serve.
    #[must_use]
    pub fn open(mode: BridgeMode) -> Addr<Self> {
        let acting = Context::new().into_future(Self::new(mode));
        let address = acting.address();
        actix::spawn(async move {
            if AssertUnwindSafe(acting).catch_unwind().await.is_err() {
                akrida_os::die("the bridge to Locust has panicked");
            }
        });
        address
    }

    fn new(mode: BridgeMode) -> Self {
        let began_s = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).map_or(0.0, |since| since.as_secs_f64());
        let began = Instant::now();
        Self {
            session: Session::new(match mode {
                BridgeMode::Owning => {
                    SessionOptions { end_with_run: true, absence_max: Duration::ZERO, began_s, files: Vec::new() }
                }
                BridgeMode::Serving { files } => {
                    SessionOptions { end_with_run: false, absence_max: limits::ABSENCE_MAX, began_s, files }
                }
            }),
            began,
            clock: PlanClock::anchored_at(began),
            router: None,
            senders: BTreeMap::new(),
            processes: Processes::default(),
            users: BTreeMap::new(),
            classes: Vec::new(),
            master_side: None,
            notices: None,
            python_time: PythonTime::default(),
            capture: Arc::default(),
            resets: 0,
            unreported: BTreeSet::new(),
            spawned: Spawned::default(),
            exhausted: None,
            waiting: Vec::new(),
            timer: None,
        }
    }

    fn now(&self) -> Duration {
        self.began.elapsed()
    }

    /// Executes what is due, and comes back when more is.
    fn go_on(&mut self, context: &mut Context<Self>) {
        let due = self.session.tick(self.now());
        self.deliver(due);
        // Nothing else is read along with it.
        self.processes.memory_bytes.store(self.session.memory_bytes(), Ordering::Relaxed);
        self.announce_processes();
        self.resolve_waiters();
        self.notify_if_all_have_quit();
        self.flush(context);
    }

    /// Sends what waits for the master side, and comes back when anything is due.
    fn flush(&mut self, context: &mut Context<Self>) {
        let now = self.now();
        let relay = self.master_side.as_mut().and_then(|master_side| master_side.flush(now));
        if let Some(timer) = self.timer.take() {
            context.cancel_future(timer);
        }
        let next = self.waiting.iter().map(|waiting| waiting.until).chain(self.session.next_tick()).chain(relay).min();
        self.timer = next.map(|next| {
            let delay = next.saturating_sub(self.now()).max(Duration::from_millis(1));
            context.run_later(delay, |bridge, context| {
                bridge.timer = None;
                bridge.go_on(context);
            })
        });
    }

    /// Ends the run if the code of the locustfile has done so in each of our processes. Those that connect by themselves
    /// come and go: they quit when their machine is shut down, too.
    fn notify_if_all_have_quit(&mut self) {
        if self.session.has_been_left_by(self.processes.count())
            && let Some(exhausted) = self.exhausted.take()
        {
            tracing::info!("the code of the locustfile has ended the run");
            exhausted.report(StopReason::Quit);
        }
    }

    fn deliver(&mut self, sends: impl IntoIterator<Item = Send>) {
        for Send { to, node, message } in sends {
            self.write(to, &node, crate::zmtp::frame::message(&message.to_bytes(&node)));
        }
    }

    fn write(&mut self, to: ConnectionId, node: &str, frames: Vec<u8>) {
        if self.senders.get(&to).is_some_and(|sender| sender.try_send(frames).is_err()) {
            tracing::warn!(%node, "a Locust process does not accept messages; its connection is closed");
            self.senders.remove(&to);
        }
    }

    /// If the statistics are being reset, has the processes report now and select their samples again. Their next regular
    /// report would carry up to a second of earlier requests past the reset.
    fn pass_on_reset(&mut self, context: &mut Context<Self>) -> Option<oneshot::Receiver<Result<(), Arc<str>>>> {
        let resets = self.capture.resets();
        if std::mem::replace(&mut self.resets, resets) == resets {
            return None;
        }
        let send = |to: &ConnectionId| {
            Some(Send { to: *to, node: Arc::clone(self.session.node_at(*to)?), message: ToWorker::ResetSamples })
        };
        let sends: Vec<_> = self.senders.keys().filter_map(send).collect();
        self.unreported = sends.iter().map(|send| send.to).collect();
        self.deliver(sends);
        let reported = self.wait_for(Awaited::Reported, limits::RESET_REPORT_WAIT);
        self.go_on(context);
        Some(reported)
    }

    fn raise(&mut self, code: Code, text: impl AsRef<str>) {
        self.forward(Notice::new(code, text));
    }

    /// Adds a notice to the run. Code may cause the same one thousands of times a second.
    fn forward(&mut self, notice: Notice) {
        let Some((sender, known)) = &mut self.notices else { return };
        if known.count(&notice).is_some_and(|(_, is_new)| is_new) {
            sender.raise(notice)
        } else {
            sender.repeat(notice)
        }
    }

    /// The users of each class that are wanted.
    fn want(&mut self, stop_timeout: Option<Duration>) {
        let mut wanted: Counts = vec![0; self.classes.len()];
        self.users.values().for_each(|class| wanted[*class] += 1);
        self.session.want(wanted, stop_timeout, self.now());
    }

    fn wait_for(&mut self, what: Awaited, within: Duration) -> oneshot::Receiver<Result<(), Arc<str>>> {
        let (done, told) = oneshot::channel();
        self.waiting.push(Waiter { what, until: self.now() + within, done });
        told
    }

    fn resolve_waiters(&mut self) {
        let now = self.now();
        for waiting in std::mem::take(&mut self.waiting) {
            match self.outcome(&waiting, now) {
                // The caller may have stopped waiting.
                Some(outcome) => {
                    if waiting.what == Awaited::Over {
                        if self.processes.are_running() {
                            self.raise(Code::LocustProcessFault, NOT_EXITED);
                        }
                        if let Some(notice) = self.python_time.finish() {
                            self.forward(notice);
                        }
                        (self.master_side, self.notices) = (None, None);
                    }
                    _ = waiting.done.send(outcome);
                }
                None => self.waiting.push(waiting),
            }
        }
    }

    /// What comes of waiting; `None` as long as it goes on.
    fn outcome(&self, waiting: &Waiter, now: Duration) -> Option<Result<(), Arc<str>>> {
        let is_late = now >= waiting.until;
        match waiting.what {
            Awaited::Ready(count) => {
                let missing: Vec<_> = self.session.missing_classes().into_iter().collect();
                if !missing.is_empty() {
                    return Some(Err(format!("the locustfile has no user class {}", missing.join(", ")).into()));
                }
                if let Some(reason) = self.processes.failure() {
                    return Some(Err(reason));
                }
                let worn_out = self.session.worn_out();
                if !worn_out.is_empty() {
                    let why = "Locust chooses tasks by tags only once, and an earlier run had other tags";
                    let workers = worn_out.join(", ");
                    return Some(Err(format!("{why}: restart these Locust workers: {workers}").into()));
                }
                let ready = self.session.ready(now);
                let late = || match self.session.is_deserted() {
                    true => Err("no Locust worker is connected to this bridge".into()),
                    false => Err(format!("{ready} of {count} Locust processes were ready in time").into()),
                };
                let is_synced = self.master_side.as_ref().is_none_or(|master_side| master_side.relay.is_synced(now));
                // A worker that is still paused would join late, and take users from the others.
                let are_all_back = is_late || self.session.remaining_pause(now).is_zero();
                if ready >= count { (is_synced && are_all_back).then_some(Ok(())) } else { is_late.then(late) }
            }
            Awaited::Stopped => (is_late || self.session.has_stopped_enough()).then_some(Ok(())),
            Awaited::Reported => (is_late || self.unreported.is_empty()).then_some(Ok(())),
            Awaited::Over => {
                let is_drained = self.master_side.as_ref().is_none_or(|master_side| master_side.relay.is_drained(now));
                (is_late || (self.session.is_over() && !self.processes.are_running() && is_drained)).then_some(Ok(()))
            }
        }
    }
}

impl Actor for Bridge {
    type Context = Context<Self>;

    fn started(&mut self, context: &mut Self::Context) {
        context.set_mailbox_capacity(limits::MAILBOX);
    }
}

impl Handler<Event> for Bridge {
    type Result = ();

    fn handle(&mut self, event: Event, context: &mut Context<Self>) {
        let now = self.now();
        match event {
            Event::Joined { connection, identity, sender } => {
                tracing::debug!(%identity, "a Locust process has connected");
                self.senders.insert(connection, sender);
                self.session.join(&identity, connection, now);
            }
            Event::Says { connection, body } => match from_worker::read(&body) {
                Ok(FromWorker::Notice(notice)) => self.forward(notice.to_bounded()),
                Ok(FromWorker::Captured(captured)) => {
                    self.capture.submit(&captured.log_and_convert(&self.capture, self.clock.now_us()));
                }
                Ok(FromWorker::Other(kind)) => {
                    // These may arrive by the thousand, and change nothing that `go_on` checks.
                    self.relay_custom_message(&kind, body.to_vec());
                    return self.flush(context);
                }
                Ok(said) => {
                    if let FromWorker::Stats(report) = &said {
                        self.unreported.remove(&connection);
                        if let Some(notice) = self.python_time.add(report) {
                            self.forward(notice);
                        }
                    }
                    self.relay_stock_message(connection, &said, &body);
                    let answer = self.session.receive(connection, said, now, self.clock.now_us());
                    self.deliver(answer);
                }
                Err(error) => {
                    let error = one_line(&error.to_string());
                    tracing::warn!(%error, "invalid message from a Locust process");
                }
            },
            Event::Left { connection } => {
                self.senders.remove(&connection);
                self.unreported.remove(&connection);
                self.session.leave(connection, now);
            }
        }
        self.go_on(context);
    }
}

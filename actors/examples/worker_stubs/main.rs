//! Workers without users, to measure what many of them cost their masters:
//! `worker_stubs WORKERS ENDPOINTS SAMPLES MASTER,... SECRET [FIRST]`.
//!
//! Each has the links and the decisions of a real worker, and reports so many samples of each endpoint each second. They
//! are numbered from `FIRST`, and run until they are interrupted. Then the time from sealing a delta to its
//! acknowledgement is printed as JSON: counts by the Unix second of the acknowledgement, and by milliseconds.

mod measured;

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use std::time::{Duration, Instant, UNIX_EPOCH};

use actix::{Actor, AsyncContext, Context, Handler, Recipient, SpawnHandle};
use akrida_cluster::worker::{Input, Output, RunEvent, Sealed, WorkerCore};
use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_state::worker::{WorkerHealth, WorkerProfile};
use akrida_transport::addresses::MasterAddress;
use akrida_transport::masters::{MasterLinks, MasterLinksOptions};
use akrida_transport::{Downlink, LinkEvent, LinkId, LinkMessage, SendToMaster};
use akrida_wire::handshake::secret::Secret;
use akrida_wire::packed_delta::{PackedDelta, PackedEndpoints};
use akrida_wire::{FromWorker, ToWorker};
use measured::Pool;

/// Started so far apart, as workers of several machines are.
const APART: Duration = Duration::from_millis(2);

/// What all stubs of the process share.
struct Shared {
    pool: Pool,
    /// The deltas of each stub that are not acknowledged.
    pending: Vec<VecDeque<Pending>>,
    /// By Unix second and milliseconds.
    waits: BTreeMap<u64, BTreeMap<u64, u64>>,
}

struct Pending {
    seq: Seq,
    /// They bypass the worker's outbox, and are added when the delta is sent.
    endpoints: PackedEndpoints,
    sealed: Instant,
}

impl Shared {
    /// Records how long a stub's deltas up to this one have waited.
    fn settle(&mut self, stub: usize, seq: Seq) {
        let unix_s = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
        while let Some(done) = self.pending[stub].pop_front_if(|pending| pending.seq <= seq) {
            let waited_ms = done.sealed.elapsed().as_millis() as u64;
            *self.waits.entry(unix_s).or_default().entry(waited_ms).or_default() += 1;
        }
    }
}

struct Stub {
    core: WorkerCore,
    origin: Instant,
    /// Up links, and since which term their masters lead.
    links: BTreeMap<LinkId, (Recipient<SendToMaster>, Option<u64>)>,
    leader: Option<(u64, LinkId)>,
    /// With the time at which it is due.
    timer: Option<(SpawnHandle, u64)>,
    run: Option<RunId>,
    /// The last delta that was sealed in the run, and when.
    sealed: Option<(Seq, Instant)>,
    number: usize,
    shared: Rc<RefCell<Shared>>,
}

impl Actor for Stub {
    type Context = Context<Self>;
}

impl Handler<LinkMessage> for Stub {
    type Result = ();

    fn handle(&mut self, LinkMessage { link, event }: LinkMessage, context: &mut Self::Context) {
        match event {
            LinkEvent::Up { uplink, .. } => _ = self.links.insert(link, (uplink, None)),
            LinkEvent::Down | LinkEvent::GivenUp { .. } => _ = self.links.remove(&link),
            LinkEvent::Says(Downlink::Leads { term }) => self.set_term(link, Some(term)),
            LinkEvent::Says(Downlink::Follows { .. }) => self.set_term(link, None),
            LinkEvent::Says(Downlink::Masters(_)) => {}
            LinkEvent::Says(Downlink::Message(message)) => {
                if self.leader.is_some_and(|(_, leader)| leader == link) {
                    self.note(&message);
                    self.step(Input::Message(message), context);
                }
            }
        }
        let leader = self.links.iter().filter_map(|(id, (_, term))| Some(((*term)?, *id))).max();
        if leader != self.leader {
            self.leader = leader;
            self.step(if leader.is_some() { Input::LeaderFound } else { Input::LeaderLost }, context);
        }
    }
}

impl Stub {
    fn set_term(&mut self, link: LinkId, term: Option<u64>) {
        if let Some((_, leads)) = self.links.get_mut(&link) {
            *leads = term;
        }
    }

    /// Takes note of how long the deltas have waited that are safe now.
    fn note(&mut self, message: &ToWorker) {
        if let ToWorker::Acknowledge { seq, .. } | ToWorker::Welcome { last_seq: seq, .. } = message {
            self.shared.borrow_mut().settle(self.number, *seq);
        }
    }

    fn step(&mut self, input: Input, context: &mut Context<Self>) {
        let now_us = self.origin.elapsed().as_micros() as u64;
        for output in self.core.step(input, now_us) {
            self.execute(output, context);
        }
        // A timer that fires too early does no harm, and is cheaper than a new one for each message.
        let is_earlier = |due_us: &u64| self.timer.is_none_or(|(_, armed_us)| *due_us < armed_us);
        let Some(due_us) = self.core.next_tick_us().filter(is_earlier) else { return };
        let timer = context.run_later(Duration::from_micros(due_us.saturating_sub(now_us)), |stub, context| {
            stub.timer = None;
            stub.step(Input::Tick, context);
        });
        if let Some((earlier, _)) = self.timer.replace((timer, due_us)) {
            context.cancel_future(earlier);
        }
    }

    fn seal(&mut self) -> RunEvent {
        let seconds = self.sealed.map_or(1, |(_, at)| at.elapsed().as_secs_f64().round() as u64);
        let (seq, sealed) = (self.sealed.map_or(Seq(1), |(seq, _)| seq.next()), Instant::now());
        self.sealed = Some((seq, sealed));
        let mut shared = self.shared.borrow_mut();
        let (endpoints, measurements) = shared.pool.next(seconds);
        shared.pending[self.number].push_back(Pending { seq, endpoints, sealed });
        RunEvent::Sealed(Box::new(Sealed { users: vec![1], cpu_permille: 10, measurements, ..Sealed::default() }))
    }

    fn execute(&mut self, output: Output, context: &mut Context<Self>) {
        let run = self.run;
        let mut happens = |event| {
            if let Some(run) = run {
                context.notify(Happens(run, event));
            }
        };
        match output {
            Output::Send(message) => self.send(message),
            Output::Heartbeat { sent_us, running } => {
                self.send(FromWorker::Heartbeat { sent_us, running, vitals: WorkerHealth::default() });
            }
            Output::Prepare(assignment) => {
                (self.run, self.sealed) = (Some(assignment.run), None);
                self.shared.borrow_mut().settle(self.number, Seq(u64::MAX));
                context.notify(Happens(assignment.run, RunEvent::Prepared(Ok(()))));
            }
            Output::Seal => happens(self.seal()),
            Output::EndLoad { .. } => happens(RunEvent::UsersStopped),
            Output::MoveSlots { epoch, .. } => happens(RunEvent::SlotsLeft { epoch }),
            Output::Drain { .. } => happens(RunEvent::Drained),
            _ => {}
        }
    }

    fn send(&mut self, message: FromWorker) {
        let message = match message {
            FromWorker::Delta(delta) => {
                let shared = self.shared.borrow();
                let Some(pending) = shared.pending[self.number].iter().find(|pending| pending.seq == delta.seq) else {
                    return;
                };
                FromWorker::PackedDelta(PackedDelta { delta, endpoints: pending.endpoints.clone() })
            }
            other => other,
        };
        if let Some((uplink, _)) = self.leader.and_then(|(_, link)| self.links.get(&link)) {
            // The worker resends what a full link drops.
            let _ = uplink.try_send(SendToMaster(message));
        }
    }
}

/// What the users of a worker would have done.
#[derive(actix::Message)]
#[rtype(result = "()")]
struct Happens(RunId, RunEvent);

impl Handler<Happens> for Stub {
    type Result = ();

    fn handle(&mut self, Happens(run, event): Happens, context: &mut Self::Context) {
        self.step(Input::OfRun { run, event }, context);
    }
}

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [workers, endpoints, samples, masters, secret, first @ ..] = &arguments[..] else {
        eprintln!("usage: worker_stubs WORKERS ENDPOINTS SAMPLES MASTER,... SECRET [FIRST]");
        std::process::exit(2);
    };
    let number = |text: &String| text.parse::<usize>().expect("a number");
    let (workers, first) = (number(workers), first.first().map_or(0, number));
    let masters: Vec<MasterAddress> = masters.split(',').map(address).collect();
    let pool = Pool::new(workers, number(endpoints), number(samples) as u64);
    let pending = std::iter::repeat_with(VecDeque::new).take(workers).collect();
    let shared = Rc::new(RefCell::new(Shared { pool, pending, waits: BTreeMap::new() }));
    actix_rt::System::new().block_on(async {
        let mut links = Vec::new();
        for number in 0..workers {
            let (id, life) = (WorkerId(format!("stub-{}", first + number).into()), Incarnation(fastrand::u64(1..)));
            let stub = Stub {
                core: WorkerCore::new(id.clone(), life, WorkerProfile::default()),
                origin: Instant::now(),
                links: BTreeMap::new(),
                leader: None,
                timer: None,
                run: None,
                sealed: None,
                number,
                shared: Rc::clone(&shared),
            };
            let secret = Some(Secret::new(secret).expect("a secret"));
            let options = MasterLinksOptions { secret, ..MasterLinksOptions::new(masters.clone(), id, life) };
            links.push(MasterLinks::start(options, stub.start().recipient()).await);
            actix_rt::time::sleep(APART).await;
        }
        actix_rt::signal::ctrl_c().await.expect("a signal");
        // Those without an acknowledgement count with what they have waited so far.
        let mut shared = shared.borrow_mut();
        (0..workers).for_each(|stub| shared.settle(stub, Seq(u64::MAX)));
        println!("{}", serde_json::to_string(&shared.waits).expect("numbers"));
    });
}

fn address(text: &str) -> MasterAddress {
    let (host, port) = text.rsplit_once(':').expect("HOST:PORT");
    MasterAddress { host: host.into(), port: port.parse().expect("a port") }
}

//! Workers without users, to measure what many of them cost their masters:
//! `worker_stubs WORKERS ENDPOINTS SAMPLES MASTER,... SECRET`.
//!
//! Each has the links and the decisions of a real worker, and reports so many samples of each endpoint each second. They
//! live until they are interrupted. Then it is printed, as JSON, how long their deltas waited for their acknowledgement.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use std::time::{Duration, Instant};

use actix::{Actor, AsyncContext, Context, Handler, Recipient, SpawnHandle};
use akrida_cluster::wire::handshake::secret::Secret;
use akrida_cluster::wire::{FromWorker, ToWorker};
use akrida_cluster::worker::{Input, Output, RunEvent, Sealed, WorkerCore};
use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::measurements::Measurements;
use akrida_state::worker::{Vitals, WorkerProfile};
use akrida_transport::addresses::MasterAddress;
use akrida_transport::masters::{MasterLinks, MasterLinksOptions};
use akrida_transport::{Downlink, LinkEvent, LinkId, LinkMessage, SendToMaster};

/// How long deltas waited, of all workers.
type Waits = Rc<RefCell<Histogram>>;

/// Started so far apart, as workers of several machines are.
const APART: Duration = Duration::from_millis(5);

struct Stub {
    core: WorkerCore,
    origin: Instant,
    /// Up links, and since which term their masters lead.
    links: BTreeMap<LinkId, (Recipient<SendToMaster>, Option<u64>)>,
    leader: Option<(u64, LinkId)>,
    timer: Option<SpawnHandle>,
    run: Option<RunId>,
    measured: Rc<Measurements>,
    sent: VecDeque<(RunId, Seq, Instant)>,
    waits: Waits,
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
        let ToWorker::Acknowledge { run, seq } = message else { return };
        while let Some((_, _, since)) = self.sent.pop_front_if(|(of, sent, _)| *of == *run && *sent <= *seq) {
            self.waits.borrow_mut().record(since.elapsed().as_micros() as u64);
        }
    }

    fn step(&mut self, input: Input, context: &mut Context<Self>) {
        let now_us = self.origin.elapsed().as_micros() as u64;
        for output in self.core.step(input, now_us) {
            self.carry_out(output, context);
        }
        if let Some(timer) = self.timer.take() {
            context.cancel_future(timer);
        }
        let delay = self.core.next_tick_us().map(|at_us| Duration::from_micros(at_us.saturating_sub(now_us)));
        self.timer = delay.map(|delay| {
            context.run_later(delay, |stub, context| {
                stub.timer = None;
                stub.step(Input::Tick, context);
            })
        });
    }

    fn carry_out(&mut self, output: Output, context: &mut Context<Self>) {
        let mut happens = |event| {
            if let Some(run) = self.run {
                context.notify(Happens(run, event));
            }
        };
        match output {
            Output::Send(message) => self.say(message),
            Output::Heartbeat { sent_us, running } => {
                self.say(FromWorker::Heartbeat { sent_us, running, vitals: Vitals::default() });
            }
            Output::Prepare(assignment) => {
                self.run = Some(assignment.run);
                context.notify(Happens(assignment.run, RunEvent::Prepared(Ok(()))));
            }
            Output::Seal => happens(RunEvent::Sealed(Box::new(Sealed {
                users: vec![1],
                cpu_permille: 10,
                measurements: (*self.measured).clone(),
                ..Sealed::default()
            }))),
            Output::EndLoad { .. } => happens(RunEvent::UsersStopped),
            Output::MoveSlots { epoch, .. } => happens(RunEvent::SlotsLeft { epoch }),
            Output::Drain { .. } => happens(RunEvent::Drained),
            _ => {}
        }
    }

    fn say(&mut self, message: FromWorker) {
        if let FromWorker::Delta(delta) = &message {
            self.sent.push_back((delta.run, delta.seq, Instant::now()));
        }
        if let Some((uplink, _)) = self.leader.and_then(|(_, link)| self.links.get(&link)) {
            // What a full link does not take is said again.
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

/// What a worker measures in a second.
fn measured(endpoints: u64, samples: u64) -> Measurements {
    let mut measured = Measurements { http_exchanges: endpoints * samples, ..Measurements::default() };
    for number in 0..endpoints {
        let endpoint =
            measured.endpoints.entry(EndpointKey::request("GET", &format!("/endpoint/{number}"))).or_default();
        (0..samples).for_each(|_| endpoint.ok_latency.record(fastrand::u64(2_000..80_000)));
    }
    measured
}

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [workers, endpoints, samples, masters, secret] = &arguments[..] else {
        eprintln!("usage: worker_stubs WORKERS ENDPOINTS SAMPLES MASTER,... SECRET");
        std::process::exit(2);
    };
    let number = |text: &String| text.parse::<u64>().expect("a number");
    let masters: Vec<MasterAddress> = masters.split(',').map(address).collect();
    let waits = Waits::new(RefCell::new(Histogram::new(3)));
    actix_rt::System::new().block_on(async {
        let mut links = Vec::new();
        for worker in 0..number(workers) {
            let (id, life) = (WorkerId(format!("stub-{worker}").into()), Incarnation(fastrand::u64(1..)));
            let stub = Stub {
                core: WorkerCore::new(id.clone(), life, WorkerProfile::default()),
                origin: Instant::now(),
                links: BTreeMap::new(),
                leader: None,
                timer: None,
                run: None,
                measured: Rc::new(measured(number(endpoints), number(samples))),
                sent: VecDeque::new(),
                waits: Rc::clone(&waits),
            };
            let secret = Some(Secret::new(secret).expect("a secret"));
            let options = MasterLinksOptions { secret, ..MasterLinksOptions::new(masters.clone(), id, life) };
            links.push(MasterLinks::start(options, stub.start().recipient()).await);
            actix_rt::time::sleep(APART).await;
        }
        actix_rt::signal::ctrl_c().await.expect("a signal");
    });
    let waits = waits.borrow();
    let ms = |quantile| waits.quantile_us(quantile).unwrap_or(0) as f64 / 1e3;
    println!(
        "{{\"deltas\": {}, \"p50_ms\": {}, \"p99_ms\": {}, \"max_ms\": {}}}",
        waits.count(),
        ms(0.5),
        ms(0.99),
        ms(1.0)
    );
}

fn address(text: &str) -> MasterAddress {
    let (host, port) = text.rsplit_once(':').expect("HOST:PORT");
    MasterAddress { host: host.into(), port: port.parse().expect("a port") }
}

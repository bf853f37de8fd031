//! A worker in the process of the test. It runs no users, and sends each segment of the master side back.

use std::future::{pending, ready};
use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, Arbiter, Context, Handler};
use akrida_actors::engine::user_pool::{Acknowledgement, ExternalRunner, UserPool};
use akrida_actors::engine::{EngineOptions, EngineServices, RowOrigin, RunLinks};
use akrida_actors::observer::ObserverOptions;
use akrida_actors::worker::{MasterSideLink, MasterSideSegment, WorkerActor};
use akrida_cluster::worker::Sealed;
use akrida_http::HttpOptions;
use akrida_model::assignment::Assignment;
use akrida_model::ids::{Incarnation, UserIndex, WorkerId};
use akrida_model::plan::slots::SlotSet;
use akrida_model::rows::ranges::RowRange;
use akrida_run::kinds::scenario_file::ScenarioText;
use akrida_scenario::model::Scenario;
use akrida_text::file_format::Format;
use akrida_transport::addresses::MasterAddress;
use akrida_transport::masters::{MasterLinks, MasterLinksOptions};
use akrida_users::clock::PlanClock;
use akrida_users::shared::user_spec::{StopMode, UserSpec};
use akrida_wire::handshake::secret::Secret;
use futures_util::future::LocalBoxFuture;

use super::cluster::{Cluster, SECRET};

/// An engine needs one, although nothing runs it.
const SCENARIO: &str = "host: http://127.0.0.1:9\nusers: { Idle: { tasks: { only: [ GET / ] } } }\n";

/// The worker, on a thread of its own. It stops when it is dropped.
#[derive(Debug)]
pub struct EchoWorker(Arbiter);

impl EchoWorker {
    /// Returns once a cluster of three masters has registered it. Needs a running actix system.
    pub fn join(cluster: &Cluster) -> Self {
        let address = |master| {
            let port = cluster.link_address(master).rsplit(':').next().and_then(|port| port.parse().ok());
            MasterAddress { host: "127.0.0.1".into(), port: port.expect("a port") }
        };
        let (id, incarnation) = (WorkerId("echo".into()), Incarnation(1));
        let links = MasterLinksOptions {
            secret: Secret::new(SECRET).ok(),
            reconnect_interval: Duration::from_millis(200),
            ..MasterLinksOptions::new([0, 1, 2].map(address).into(), id.clone(), incarnation)
        };
        let text = ScenarioText { name: "idle.yml".to_owned(), format: Format::Yaml, text: SCENARIO.to_owned() };
        let engine = EngineOptions {
            old_side: None,
            scenario: Some(text.compile(&|_| Ok(Vec::new())).expect("a scenario")),
            observer: ObserverOptions::default(),
            natives: Arc::default(),
            http: HttpOptions::default(),
            external_runner: Some(Arc::new(NoUsers)),
            arbiters: 1,
            compile: None,
            row_origin: RowOrigin::Leader,
            capture: Default::default(),
        };
        let arbiter = Arbiter::new();
        arbiter.spawn_fn(move || {
            actix::spawn(async move {
                let worker = WorkerActor::new(id, incarnation, engine).with_masters(3).start();
                let _links = MasterLinks::start(links, worker.recipient()).await;
                pending::<()>().await;
            });
        });
        cluster.await_workers(1);
        Self(arbiter)
    }
}

impl Drop for EchoWorker {
    fn drop(&mut self) {
        self.0.stop();
    }
}

struct Echo(MasterSideLink);

impl Actor for Echo {
    type Context = Context<Self>;
}

impl Handler<MasterSideSegment> for Echo {
    type Result = ();

    fn handle(&mut self, MasterSideSegment { epoch, segment }: MasterSideSegment, _: &mut Self::Context) {
        self.0.send(epoch, segment);
    }
}

#[derive(Debug)]
struct NoUsers;

impl ExternalRunner for NoUsers {
    fn prepare(
        &self,
        _: &Scenario,
        _: &Assignment,
        links: &RunLinks,
        _: EngineServices,
    ) -> LocalBoxFuture<'static, Result<Box<dyn UserPool>, Arc<str>>> {
        links.master_side.subscribe(Echo(links.master_side.clone()).start().recipient());
        Box::pin(ready(Ok(Box::new(Self) as Box<dyn UserPool>)))
    }
}

impl UserPool for NoUsers {
    fn launch(&mut self, _: PlanClock, _: SlotSet, _: u64) -> Acknowledgement {
        Box::pin(ready(()))
    }

    fn start(&self, _: Vec<UserSpec>) -> Acknowledgement {
        Box::pin(ready(()))
    }

    fn stop(&self, _: Vec<UserIndex>, _: StopMode) -> Acknowledgement {
        Box::pin(ready(()))
    }

    fn move_slots(&mut self, _: SlotSet, _: u64, _: StopMode) -> Acknowledgement {
        Box::pin(ready(()))
    }

    fn suspend(&self, _: StopMode) -> Acknowledgement {
        Box::pin(ready(()))
    }

    fn resume(&self, _: u64) -> Acknowledgement {
        Box::pin(ready(()))
    }

    fn stop_all(&self, _: StopMode) -> Acknowledgement {
        Box::pin(ready(()))
    }

    fn give_rows(&self, _: u32, _: &[RowRange]) {}

    fn drain(&self, _: u32) -> LocalBoxFuture<'static, Sealed> {
        Box::pin(ready(Sealed { users: vec![0], ..Sealed::default() }))
    }
}

//! A host, a coordinator and a worker in one process.

use std::sync::Arc;

use actix::{Actor, Context, Handler};
use akrida_actors::engine::user_pool::{ExternalRunner, UserPool};
use akrida_actors::engine::{EngineOptions, EngineServices, RunLinks};
use akrida_actors::worker::{Connect, MasterSideLink, MasterSideSegment, WorkerActor};
use akrida_cluster::coordinator::{OperatorCommand, Settings};
use akrida_coordinator::master_side::{FromHost, HostLink, ToHost};
use akrida_coordinator::messages::{Propose, Submit};
use akrida_coordinator::{CoordinatorActor, LocalLog, OpenLog};
use akrida_model::assignment::Assignment;
use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_notice::{Code, Notice};
use akrida_scenario::model::Scenario;
use akrida_state::cluster_version;
use akrida_state::command::{Command, RunSpec};
use akrida_state::master_side::{HostId, HostKind};
use akrida_transport::Attach;
use akrida_wire::master_side::{HostRequest, Segment};
use futures_util::future::LocalBoxFuture;

use crate::support::in_time;
use crate::worker::options;

const RUN: RunId = RunId(1);

/// Never gets ready. Meanwhile it warns, and sends every segment back.
#[derive(Debug)]
struct Preparing;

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

impl ExternalRunner for Preparing {
    fn prepare(
        &self,
        _: &Scenario,
        _: &Assignment,
        links: &RunLinks,
        _: EngineServices,
    ) -> LocalBoxFuture<'static, Result<Box<dyn UserPool>, Arc<str>>> {
        links.master_side.subscribe(Echo(links.master_side.clone()).start().recipient());
        links.notices.raise(Notice::new(Code::MasterSideMissing, format!("hosted: {}", links.is_hosted)));
        Box::pin(std::future::pending())
    }
}

#[actix_rt::test]
async fn segments_and_warnings_flow_while_the_run_is_prepared() {
    let open_log: OpenLog = Box::new(|events| Box::new(LocalLog::new(events)));
    let (coordinator, mut published) = CoordinatorActor::new(Settings::default(), 1, open_log);
    let coordinator = coordinator.start();
    let (id, incarnation) = (WorkerId("w".into()), Incarnation(1));
    let options = EngineOptions { external_runner: Some(Arc::new(Preparing)), ..options("http://127.0.0.1:9") };
    let worker = WorkerActor::new(id.clone(), incarnation, options).start();
    in_time(published.leads.wait_for(Option::is_some)).await.unwrap();
    let raise = Propose { command: Command::RaiseVersion(cluster_version::NEWEST), request: None };
    coordinator.send(raise).await.unwrap().unwrap();
    coordinator.send(Attach { worker: id, incarnation, downlink: worker.clone().recipient() }).await.unwrap();
    worker.send(Connect(coordinator.clone().recipient())).await.unwrap();
    in_time(published.workers.wait_for(|count| *count == 1)).await.unwrap();
    let mut spec = RunSpec::of_one_class("test", "User", Plan::new(1, SpawnRate::ONE_PER_SECOND, None));
    spec.distribution.master_side = Some(HostKind::Client);
    let start = Submit { order: OperatorCommand::Start(RUN, Box::new(spec)), request: None };
    coordinator.send(start).await.unwrap().unwrap();
    let has_reasons = |view: &Option<Arc<akrida_results::view::RunView>>| {
        view.as_ref().is_some_and(|view| !view.validity.reasons.is_empty())
    };
    let view = in_time(published.views.wait_for(has_reasons)).await.unwrap().clone().unwrap();
    assert_eq!(view.validity.reasons[0].1, "worker w: hosted: true");

    let HostLink { sender, mut receiver } = HostLink::to_coordinator(coordinator.recipient());
    let host = HostId { kind: HostKind::Client, name: "test".into(), incarnation };
    let send = |request| sender.try_send(FromHost { run: RUN, host: host.clone(), request }).unwrap();
    send(HostRequest::Claim { after_epoch: 0 });
    assert!(matches!(in_time(receiver.recv()).await, Some(ToHost::Status(status)) if status.epoch == 1));
    for first in 0..100 {
        let segment = Segment { first, messages: vec![vec![7; 100].into()], received: 0 };
        send(HostRequest::Relay { epoch: 1, position: 0, segment: segment.clone() });
        let echo = loop {
            match in_time(receiver.recv()).await.unwrap() {
                ToHost::Status(_) => {}
                other => break other,
            }
        };
        assert_eq!(echo, ToHost::Relay { run: RUN, epoch: 1, position: 0, segment });
    }
}

//! A client hosts the master side of a run on three masters.
#![allow(clippy::unwrap_used, reason = "tests")]

use akrida_api::masters::Authorization;
use akrida_api::{MasterUrl, paths};
use akrida_model::ids::{Incarnation, RunId};
use akrida_model::stop_reason::StopReason;
use akrida_state::master_side::{HostAction, HostId, HostKind};
use akrida_state::run::RunPhase;
use akrida_wire::body::pack;
use akrida_wire::master_side::{Finished, FromHost, HostRequest};
use tungstenite::Message;
use tungstenite::protocol::frame::coding::CloseCode;

use crate::support::cluster::{Cluster, Options};
use crate::support::echo_worker::EchoWorker;
use crate::support::host::Host;

const LOGIN: &str = "ann:a-password-of-the-tests";

/// The masters, the followers first.
fn followers_first(cluster: &Cluster) -> ([usize; 3], Vec<MasterUrl>) {
    let leader = cluster.leader();
    let order = [1, 2, 0].map(|offset| (leader + offset) % 3);
    let login = Authorization::of_login(LOGIN).unwrap();
    let url = |master| cluster.url(master).parse::<MasterUrl>().unwrap().or_with(Some(&login));
    (order, order.map(url).into())
}

#[actix_rt::test]
async fn the_first_run_of_a_cluster_is_hosted_and_outlives_its_leader_and_the_master_of_its_link() {
    let mut cluster = Cluster::start(&Options { login: Some(LOGIN.to_owned()), ..Options::default() }, &[]);
    let _worker = EchoWorker::join(&cluster);
    let ([attached, _, leader], masters) = followers_first(&cluster);
    let mut host = Host::launch(masters).await;
    host.echo(1, 8 * 1024 * 1024).await;
    cluster.kill_master(leader);
    cluster.start_master(leader);
    assert_eq!(host.act(HostAction::Reset).await.segment, 1);
    host.echo(2, 100).await;
    // Its socket stays open, and falls silent.
    cluster.pause_master(attached);
    assert_eq!(host.act(HostAction::Reset).await.segment, 2);
    cluster.resume_master(attached);
    host.act(HostAction::Stop(StopReason::Quit)).await;
    host.repeat(HostRequest::Heartbeat, |status| status.phase == RunPhase::Ended).await;
    host.echo(3, 100).await;
    host.act(HostAction::Finish { exit_code: Some(7) }).await;
    let view = host.client.view(host.run, akrida::client::Detail::Full).await.unwrap();
    let side = view.master_side.unwrap();
    assert_eq!((side.epoch, side.finished), (1, Some(Finished { exit_code: Some(7) })));
    assert_eq!(view.incidents.lost_hosts, []);
}

#[test]
fn a_client_cannot_pass_for_a_master() {
    let cluster = Cluster::start(&Options { masters: 1, ..Options::default() }, &[]);
    let url = cluster.url(0).replace("http", "ws") + &paths::of_run(paths::RUN_HOST, &RunId(1).to_string());
    let (mut socket, _) = tungstenite::connect(url).unwrap();
    let mut ask = |kind| {
        let host = HostId { kind, name: "a".into(), incarnation: Incarnation(1) };
        socket.send(Message::Binary(pack(&FromHost { run: RunId(1), host, request: HostRequest::Heartbeat }))).unwrap();
        socket.read().unwrap()
    };
    assert!(ask(HostKind::Client).is_binary());
    assert!(matches!(ask(HostKind::Master), Message::Close(Some(frame)) if frame.code == CloseCode::Policy));
}

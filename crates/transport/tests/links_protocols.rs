//! A peer of protocol 1 is sent only what it knows, and one of protocol 2 everything.

use akrida_model::ids::{Incarnation, RunId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::plan::slots::SlotSet;
use akrida_state::master_side::{HostId, HostKind};
use akrida_transport::peers::{PeerAddress, PeerFrameKind, PeerOptions, Peers};
use akrida_transport::runtime::LinkRuntime;
use akrida_transport::{Downlink, SendToMaster};
use akrida_wire::body::unpack;
use akrida_wire::frame::FrameKind;
use akrida_wire::handshake::{Hello, ProtocolRange};
use akrida_wire::master_side::{Forwarded, Segment, ToHost};
use akrida_wire::{Assignment, FromWorker, ToWorker};
use bytes::Bytes;
use serde::de::DeserializeOwned;
use tokio::net::TcpListener;

use crate::link_support::{Inbox, Master, Raw, Worker, local, own, within, worker_hello, worker_options};

const RUN: RunId = RunId(1);

fn begin(is_hosted: bool) -> ToWorker {
    ToWorker::Begin(Box::new(Assignment {
        run: RUN,
        bundle: None,
        plan: Plan::new(1, SpawnRate::ONE_PER_SECOND, None),
        shares: Vec::new(),
        slots: SlotSet::all(),
        epoch: 0,
        position: 0,
        workers: 1,
        segment: 0,
        stop_timeout_ms: 0,
        shares_rows: false,
        has_hooks: false,
        max_names: None,
        settings: Default::default(),
        capture: Default::default(),
        is_hosted,
    }))
}

async fn accept(listener: &TcpListener, protocol: u8, peers: &[&str]) -> Raw {
    let mut raw = Raw::new(within(listener.accept()).await.unwrap().0);
    raw.protocol = protocol;
    raw.answer("old", peers).await;
    raw
}

/// The messages up to this last one.
async fn read_until<T: DeserializeOwned + PartialEq>(raw: &mut Raw, last: &T) -> Vec<T> {
    let mut messages = Vec::new();
    while messages.last() != Some(last) {
        let frame = raw.read_message().await.expect("the link stays up");
        assert_eq!(frame.version, raw.protocol);
        messages.push(unpack(&frame.body).unwrap());
    }
    messages
}

#[actix::test]
async fn a_worker_is_sent_what_its_protocol_has() {
    let segment = ToWorker::MasterSide { run: RUN, epoch: 1, segment: Segment::default() };
    let all = vec![begin(true), segment, ToWorker::Quit];
    for (protocol, expected) in [(1, vec![begin(false), ToWorker::Quit]), (2, all.clone())] {
        let mut master = Master::start(local("a"));
        let mut worker = Raw::connect(master.address()).await;
        worker.protocol = protocol;
        let hello = Hello { protocol: ProtocolRange { min: 1, max: protocol }, ..worker_hello("w") };
        worker.call(hello, None).await.unwrap();
        let downlink = master.attached().await.downlink;
        all.iter().for_each(|message| downlink.try_send(Downlink::Message(message.clone())).unwrap());
        assert_eq!(read_until(&mut worker, &ToWorker::Quit).await, expected);
    }
}

#[actix::test]
async fn a_master_is_sent_what_its_protocol_has() {
    let segment = FromWorker::MasterSide { run: RUN, epoch: 1, segment: Segment::default() };
    let all = vec![segment, FromWorker::Warning { run: RUN, text: "text".into() }, FromWorker::Goodbye];
    for (protocol, expected) in [(1, vec![FromWorker::Goodbye]), (2, all.clone())] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut worker = Worker::start(worker_options(&[listener.local_addr().unwrap()])).await;
        let mut master = accept(&listener, protocol, &[]).await;
        let (_, uplink) = worker.up().await;
        for message in &all {
            uplink.send(SendToMaster(message.clone())).await.unwrap();
        }
        assert_eq!(read_until(&mut master, &FromWorker::Goodbye).await, expected);
    }
}

#[actix::test]
async fn only_a_master_of_protocol_2_is_forwarded_messages_of_hosts() {
    for protocol in [1, 2] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let other = PeerAddress { name: "old".into(), host: "127.0.0.1".into(), port };
        let runtime = LinkRuntime::start().unwrap();
        let peers = Peers::start(PeerOptions::new(own("a"), vec![other]), &runtime, Inbox::new().0);
        let (mut one, mut two) = (accept(&listener, protocol, &["a"]).await, accept(&listener, protocol, &["a"]).await);
        within(async {
            while !peers.send("old", PeerFrameKind::Raft, Bytes::new()) {
                tokio::task::yield_now().await;
            }
        })
        .await;
        let host = HostId { kind: HostKind::Client, name: "c".into(), incarnation: Incarnation(1) };
        assert_eq!(peers.forward("old", &Forwarded::ToHost(host, ToHost::NoSuchRun(RUN))), protocol == 2);
        assert!(peers.send("old", PeerFrameKind::Chunks, Bytes::new()));
        let mut kinds = Vec::new();
        while kinds.last() != Some(&FrameKind::Chunks) {
            let frame = tokio::select! { frame = one.read_message() => frame, frame = two.read_message() => frame };
            kinds.push(frame.unwrap().kind);
        }
        assert_eq!(kinds.contains(&FrameKind::MasterSide), protocol == 2, "{kinds:?}");
    }
}

//! A peer of protocol 5 is sent only what it knows, and one of protocol 6 everything.

use akrida_model::ids::RunId;
use akrida_model::rows::exchange::{RowAction, RowExchange, RowReply};
use akrida_transport::{Downlink, SendToMaster};
use akrida_wire::body::unpack;
use akrida_wire::handshake::{Hello, ProtocolRange};
use akrida_wire::{FromWorker, ToWorker};
use serde::de::DeserializeOwned;
use tokio::net::TcpListener;

use crate::link_support::{Master, Raw, Worker, local, within, worker_hello, worker_options};

const RUN: RunId = RunId(1);

async fn accept(listener: &TcpListener, protocol: u8) -> Raw {
    let mut raw = Raw::new(within(listener.accept()).await.unwrap().0);
    raw.protocol = protocol;
    raw.answer("old", &[]).await;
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
    let reply = RowReply { id: RowExchange::default().id, is_exhausted: false, action: RowAction::Wait };
    let all = vec![ToWorker::RowReply { run: RUN, reply }, ToWorker::Quit];
    for (protocol, expected) in [(5, vec![ToWorker::Quit]), (6, all.clone())] {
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
    let all = vec![FromWorker::ExchangeRows { run: RUN, request: Box::default() }, FromWorker::Goodbye];
    for (protocol, expected) in [(5, vec![FromWorker::Goodbye]), (6, all.clone())] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut worker = Worker::start(worker_options(&[listener.local_addr().unwrap()])).await;
        let mut master = accept(&listener, protocol).await;
        let (_, uplink) = worker.up().await;
        for message in &all {
            uplink.send(SendToMaster(message.clone())).await.unwrap();
        }
        assert_eq!(read_until(&mut master, &FromWorker::Goodbye).await, expected);
    }
}

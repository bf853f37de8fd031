//! Workers that get chunks of files from their masters.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use akrida_model::chunks::ChunkHash;
use akrida_model::limits::CHUNK_BYTES;
use akrida_transport::chunks::store::ChunkStore;
use akrida_transport::server::ServerOptions;
use akrida_wire::body::{pack, unpack};
use akrida_wire::chunks::{ChunkContent, ChunkMessage};
use akrida_wire::frame::FrameKind;
use serde_bytes::ByteBuf;
use tokio::net::TcpListener;

use crate::link_support::{Master, Raw, Worker, local, within, worker_options};

#[actix::test]
async fn a_worker_believes_no_master_that_gives_another_chunk() {
    let directory = tempfile::tempdir().unwrap();
    let store = ChunkStore::open(directory.path()).unwrap();
    let content = vec![7; CHUNK_BYTES];
    let chunk = ChunkHash::compute(&content);
    store.keep(chunk, &content).unwrap();
    let honest = Master::start(ServerOptions { chunks: Some(Arc::new(store)), ..local("a") });
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let options = worker_options(&[honest.address(), listener.local_addr().unwrap()]);
    let chunks = options.chunks.clone();
    let mut worker = Worker::start(options).await;
    let mut liar = Raw::new(within(listener.accept()).await.unwrap().0);
    liar.answer("b", &[]).await;
    worker.up().await;
    worker.up().await;
    let lies = Arc::new(AtomicUsize::new(0));
    let told = Arc::clone(&lies);
    actix::spawn(async move {
        while let Some(frame) = liar.read_message().await {
            let ChunkMessage { question, .. } = unpack(&frame.body).unwrap();
            let lie = ChunkMessage { question, content: ChunkContent::Found(ByteBuf::from(vec![8; CHUNK_BYTES])) };
            liar.say(FrameKind::Chunks, pack(&lie)).await;
            told.fetch_add(1, Ordering::Relaxed);
        }
    });
    // Which of them is asked first is chance.
    while lies.load(Ordering::Relaxed) < 3 {
        assert_eq!(within(chunks.fetch(chunk)).await, Ok(content.clone()));
    }
}

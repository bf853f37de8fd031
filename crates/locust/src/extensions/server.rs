//! The socket of a run, and its connections.

use std::collections::HashMap;
use std::io;
use std::os::unix::net as blocking;
use std::sync::Arc;

use actix::ArbiterHandle;
use akrida_feeders::{CallSite, NoRow, RowHolder, RunFeeders};
use akrida_os::LocalAddress;
use akrida_users::shared::remote::RemoteStatus;
use bytes::BytesMut;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{mpsc, oneshot};
use tokio::task::{AbortHandle, JoinSet};

use super::outbox::Outbox;
use super::processes::Processes;
use super::protocol::{FromProcess, ToProcess};
use crate::limits;
use crate::python::frames;

const READ_BYTES: usize = 16 * 1_024;

/// An open socket. It is closed, with all connections, when this is dropped.
#[derive(Debug)]
pub(super) struct Server {
    _close: oneshot::Sender<()>,
    _address: LocalAddress,
}

/// What is known of one process.
struct Connection {
    id: u64,
    processes: Processes,
    feeders: Arc<RunFeeders>,
    outbox: Outbox,
    /// A task for each user that has asked for rows, since it may have to wait for one.
    holders: HashMap<u64, (mpsc::Sender<Draw>, AbortHandle)>,
}

impl Server {
    /// Serves on an arbiter. Returns the name of the socket, too.
    pub(super) fn open(
        arbiter: &ArbiterHandle,
        processes: Processes,
        feeders: Arc<RunFeeders>,
    ) -> io::Result<(Self, String)> {
        let (listener, address) = LocalAddress::bind()?;
        let name = address.as_str().to_owned();
        listener.set_nonblocking(true)?;
        let (close, closed) = oneshot::channel();
        arbiter.spawn(async move {
            tokio::select! {
                _ = closed => {}
                Err(error) = accept(listener, processes, feeders) => {
                    tracing::error!(%error, "the socket for Locust processes has failed");
                }
            }
        });
        Ok((Self { _close: close, _address: address }, name))
    }
}

async fn accept(listener: blocking::UnixListener, processes: Processes, feeders: Arc<RunFeeders>) -> io::Result<()> {
    let (listener, own_uid) = (UnixListener::from_std(listener)?, UnixStream::pair()?.0.peer_cred()?.uid());
    let mut connections = JoinSet::new();
    loop {
        while connections.try_join_next().is_some() {}
        match listener.accept().await {
            // An abstract socket has no permissions, and rows may hold passwords.
            Ok((stream, _)) if stream.peer_cred().is_ok_and(|peer| peer.uid() == own_uid) => {
                connections.spawn(serve(stream, processes.clone(), Arc::clone(&feeders)));
            }
            Ok(_) => {}
            Err(error) => {
                tracing::warn!(%error, "cannot accept the connection of a Locust process");
                tokio::time::sleep(limits::RESTART_AFTER).await;
            }
        }
    }
}

async fn serve(stream: UnixStream, processes: Processes, feeders: Arc<RunFeeders>) {
    let ((reader, writer), (outbox, queued)) = (stream.into_split(), Outbox::new(limits::EXTENSION_QUEUE_MAX));
    let id = processes.add(outbox.clone());
    let mut connection = Connection { id, processes, feeders, outbox: outbox.clone(), holders: HashMap::new() };
    let ended = tokio::select! {
        ended = connection.read(reader) => ended,
        ended = write(writer, queued) => ended,
        () = outbox.await_overflow() => return tracing::error!("a Locust process is too far behind, and is disconnected"),
    };
    // The caller that has started the process reports its death.
    if let Err(error) = ended {
        tracing::debug!(%error, "the connection of a Locust process has ended");
    }
}

async fn write(mut writer: OwnedWriteHalf, mut queued: mpsc::Receiver<ToProcess>) -> io::Result<()> {
    let (mut batch, mut bytes) = (Vec::new(), BytesMut::new());
    while queued.recv_many(&mut batch, limits::QUEUE_MAX).await > 0 {
        batch.drain(..).for_each(|message| frames::put_control(&mut bytes, &message));
        writer.write_all_buf(&mut bytes).await?;
    }
    Ok(())
}

impl Connection {
    async fn read(&mut self, mut reader: OwnedReadHalf) -> io::Result<()> {
        let mut unread = BytesMut::new();
        loop {
            while let Some((_, body)) = frames::take(&mut unread)? {
                self.handle(serde_json::from_slice(&body)?);
            }
            unread.reserve(READ_BYTES);
            if reader.read_buf(&mut unread).await? == 0 {
                return Ok(());
            }
        }
    }

    fn handle(&mut self, message: FromProcess) {
        let report = |user, status| self.processes.report(self.id, user, status);
        match message {
            FromProcess::Available(is_available) => self.processes.set_available(self.id, is_available),
            FromProcess::Idle(user) => report(user, RemoteStatus::Idle),
            FromProcess::Ended(user) => report(user, RemoteStatus::Ended),
            FromProcess::OutOfRows(user) => report(user, RemoteStatus::OutOfRows),
            FromProcess::Refused(user) => report(user, RemoteStatus::Lost),
            FromProcess::Draw { id, holder, feeder, site } => {
                let (draws, _) = self.holders.entry(holder).or_insert_with(|| {
                    let (draws, queued) = mpsc::channel(limits::EXTENSION_QUEUE_MAX);
                    let holder = RowHolder::new(Arc::clone(&self.feeders));
                    (draws, tokio::spawn(draw_rows(holder, queued, self.outbox.clone())).abort_handle())
                });
                if draws.try_send(Draw { id, feeder, site }).is_err() {
                    self.outbox.send(ToProcess::NoRow { id, reason: NoRow::UnknownFeeder });
                }
            }
            FromProcess::Release(holder) => self.holders.remove(&holder).iter().for_each(|(_, task)| task.abort()),
        }
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.holders.values().for_each(|(_, task)| task.abort());
        self.processes.remove(self.id);
    }
}

/// A user's request for a row.
struct Draw {
    id: u64,
    feeder: String,
    site: CallSite,
}

async fn draw_rows(mut holder: RowHolder, mut draws: mpsc::Receiver<Draw>, outbox: Outbox) {
    while let Some(Draw { id, feeder, site }) = draws.recv().await {
        let answer = match holder.next(&feeder, site).await {
            Ok(row) => ToProcess::Row { id, row },
            Err(reason) => ToProcess::NoRow { id, reason },
        };
        outbox.send(answer);
    }
}

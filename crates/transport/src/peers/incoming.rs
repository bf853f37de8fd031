//! Connections that another master has made: it speaks on them, this one only answers its pings.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Instant;

use akrida_wire::frame::FrameKind;
use akrida_wire::handshake::PeerHello;
use tokio::runtime::Handle;
use tokio::sync::Notify;
use tokio::task::AbortHandle;

use super::{PeerContext, PeerFrameKind, PeerInbox, await_removal};
use crate::connection::{FrameReader, FrameWriter};
use crate::error::LinkError;
use crate::queue::queue;
use crate::tls::Revocation;
use crate::{counters, limits};

/// Connections of one other master, the oldest first. They end when this is dropped.
#[derive(Debug, Default)]
pub(super) struct Incoming(VecDeque<Accepted>);

#[derive(Debug)]
struct Accepted {
    hello: PeerHello,
    at: Instant,
    task: AbortHandle,
}

impl Incoming {
    /// Accepts a connection. Above the limit it closes the oldest, so a restarted master's messages are received
    /// immediately, even before its previous connections are known to be dead.
    pub(super) fn take(
        &mut self,
        runtime: &Handle,
        site: &PeerContext,
        peer: PeerHello,
        (reader, writer): (FrameReader, FrameWriter),
        revocation: Revocation,
    ) {
        self.0.retain(|connection| !connection.task.is_finished());
        if self.0.len() >= limits::PEER_CONNECTIONS_MAX
            && let Some(oldest) = self.0.pop_front()
        {
            oldest.task.abort();
        }
        let (inbox, hello) = (Arc::clone(&site.inbox), peer.clone());
        let task = runtime.spawn(async move {
            // Nothing is sent this way; the queue is open so that the writer goes on with pings and pongs.
            let (open, waiting) = queue();
            let never = Notify::new();
            let ended = tokio::select! {
                error = writer.run(waiting, &never) => error,
                error = receive(reader, &peer, &*inbox) => error,
                error = await_removal(revocation) => error,
            };
            drop(open);
            counters::ended(&ended);
            tracing::debug!(master = %peer.name, error = %ended, "connection of another master has ended");
            inbox.gone(&peer.name);
        });
        self.0.push_back(Accepted { hello, at: Instant::now(), task: task.abort_handle() });
    }

    /// The other master's hello on the newest open connection.
    pub(super) fn hello(&self) -> Option<&PeerHello> {
        self.list_open().next_back().map(|connection| &connection.hello)
    }

    /// Whether two incarnations have both been connected for longer than a dead one's connection lasts.
    pub(super) fn is_duplicated(&self) -> bool {
        let mut lasting = self.list_open().filter(|connection| connection.at.elapsed() > 2 * limits::LINK_IDLE);
        lasting.next().is_some_and(|first| lasting.any(|other| other.hello.incarnation != first.hello.incarnation))
    }

    fn list_open(&self) -> impl DoubleEndedIterator<Item = &Accepted> {
        self.0.iter().filter(|connection| !connection.task.is_finished())
    }
}

impl Drop for Incoming {
    fn drop(&mut self) {
        self.0.iter().for_each(|connection| connection.task.abort());
    }
}

async fn receive(mut reader: FrameReader, peer: &PeerHello, inbox: &dyn PeerInbox) -> LinkError {
    loop {
        let frame = match reader.next().await {
            Ok(frame) => frame,
            Err(error) => return error,
        };
        let kind = match frame.kind {
            FrameKind::Raft => PeerFrameKind::Raft,
            FrameKind::Bootstrap => PeerFrameKind::Bootstrap,
            FrameKind::Chunks => PeerFrameKind::Chunks,
            FrameKind::MasterSide => PeerFrameKind::MasterSide,
            FrameKind::Clock => PeerFrameKind::Clock,
            FrameKind::Readiness => PeerFrameKind::Readiness,
            other => return LinkError::NotAllowed(other),
        };
        inbox.receive(peer, kind, frame.body);
    }
}

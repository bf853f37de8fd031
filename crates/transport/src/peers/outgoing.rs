//! Connections to another master: made, kept up and written to.

use std::net::SocketAddr;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use akrida_cluster::limits::PEER_MESSAGE_BYTES_MAX;
use akrida_wire::frame::FrameKind;
use akrida_wire::handshake::refusal::Refusal;
use akrida_wire::handshake::secret::RoleKind;
use akrida_wire::handshake::{HandshakeError, Role};
use bytes::Bytes;
use tokio::runtime::Handle;
use tokio::sync::Notify;
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep, timeout};

use super::{PeerAddress, PeerContext, await_removal};
use crate::addresses::resolve;
use crate::connection::{Connection, FrameReader, FrameWriter};
use crate::error::LinkError;
use crate::queue::{FrameSender, queue};
use crate::tls::{self, Revocation};
use crate::{counters, handshake, limits, stream};

/// The connections to one other master. They end when this is dropped.
pub(super) struct Outgoing {
    /// For small messages.
    urgent: Lane,
    /// For large ones.
    bulk: Lane,
}

/// One connection, as long as it is up, and the task that keeps it.
struct Lane {
    up: Slot,
    trouble: LastError,
    wake: Arc<Notify>,
    task: AbortHandle,
}

/// Why there is no connection, once one was tried in vain.
type LastError = Arc<Mutex<Option<String>>>;

/// The last logged state of the connections to a master. They usually open and close together, so only one logs it.
#[derive(Clone, Default)]
struct ReportedState(Arc<Mutex<String>>);

impl ReportedState {
    /// Records the state, and returns whether it differs from the previous one.
    fn is_news(&self, what: String) -> bool {
        let mut last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let is_news = *last != what;
        *last = what;
        is_news
    }
}

/// Where messages go while a connection is up.
type Slot = Arc<Mutex<Option<FrameSender>>>;

impl Outgoing {
    pub(super) fn start(runtime: &Handle, site: &Arc<PeerContext>, address: &PeerAddress) -> Self {
        let told = ReportedState::default();
        let lane = || Lane::start(runtime, site, address, told.clone());
        Self { urgent: lane(), bulk: lane() }
    }

    /// Queues a message, if there is a connection and place.
    pub(super) fn send(&self, kind: FrameKind, body: Bytes) -> bool {
        let lane = if body.len() > limits::PEER_URGENT_BYTES_MAX { &self.bulk } else { &self.urgent };
        body.len() <= PEER_MESSAGE_BYTES_MAX && lane.queue(|queue| queue.try_push(kind, body).is_ok())
    }

    /// Queues a message that may be lost. Segments of all sizes take the bulk lane: there they stay in order, and no
    /// heartbeat waits behind them.
    pub(super) fn offer(&self, kind: FrameKind, body: Bytes, is_segment: bool) -> bool {
        let lane = if is_segment || body.len() > limits::PEER_URGENT_BYTES_MAX { &self.bulk } else { &self.urgent };
        lane.queue(|queue| queue.offer(kind, body))
    }

    pub(super) fn is_up(&self) -> bool {
        lock_slot(&self.urgent.up).is_some()
    }

    /// Whether a large message is on its way.
    pub(super) fn is_busy(&self) -> bool {
        lock_slot(&self.bulk.up).as_ref().is_some_and(FrameSender::is_busy)
    }

    /// Why it cannot be reached, if it was tried in vain.
    pub(super) fn trouble(&self) -> Option<String> {
        self.urgent.trouble.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The other master is there: do not wait with the next attempt.
    pub(super) fn wake(&self) {
        self.urgent.wake.notify_one();
        self.bulk.wake.notify_one();
    }
}

impl Lane {
    fn start(runtime: &Handle, site: &Arc<PeerContext>, address: &PeerAddress, told: ReportedState) -> Self {
        let (up, trouble, wake) = (Slot::default(), LastError::default(), Arc::new(Notify::new()));
        let (slot, why) = (Arc::clone(&up), Arc::clone(&trouble));
        let keeping = keep(Arc::clone(site), address.clone(), slot, why, Arc::clone(&wake), told);
        let task = runtime.spawn(keeping).abort_handle();
        Self { up, trouble, wake, task }
    }

    /// Has `push` queue a frame, if the connection is up.
    fn queue(&self, push: impl FnOnce(&FrameSender) -> bool) -> bool {
        lock_slot(&self.up).as_ref().is_some_and(push)
    }
}

impl Drop for Lane {
    fn drop(&mut self) {
        self.task.abort();
    }
}

fn lock_slot(slot: &Slot) -> std::sync::MutexGuard<'_, Option<FrameSender>> {
    slot.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Connects again and again.
async fn keep(
    site: Arc<PeerContext>,
    address: PeerAddress,
    slot: Slot,
    trouble: LastError,
    wake: Arc<Notify>,
    told: ReportedState,
) {
    let name = &address.name;
    let mut attempt = 0;
    // Report the peer's exit once per established connection: connects may be refused although the peer is alive.
    let mut has_told_end = false;
    // Masters start in any order.
    let mut quiet_until = Some(Instant::now() + limits::STARTUP_GRACE);
    let set =
        |now: Option<String>| std::mem::replace(&mut *trouble.lock().unwrap_or_else(PoisonError::into_inner), now);
    let is_expected = || site.expects_shutdown.load(Ordering::Relaxed);
    loop {
        match call(&site, &address).await {
            Ok(line) => {
                if told.is_news("connected".to_owned()) {
                    tracing::info!(master = %name, "connected to another master");
                }
                (attempt, has_told_end, quiet_until) = (0, false, None);
                set(None);
                let since = Instant::now();
                let error = carry(line, &slot).await;
                counters::ended(&error);
                if !is_expected() && told.is_news(format!("ended: {error}")) {
                    tracing::warn!(master = %name, %error, "connection to another master has ended");
                }
                site.inbox.gone(name);
                // Reconnect immediately to check whether the peer is alive, but not in a tight loop.
                if since.elapsed() >= limits::PEER_RECONNECT_MAX {
                    continue;
                }
            }
            Err(ConnectError { error, nobody_listens }) => {
                counters::ended(&error);
                if matches!(error, LinkError::Handshake(HandshakeError::Refused(Refusal::Removed { .. }))) {
                    site.is_removed.send_replace(true);
                }
                if nobody_listens && !std::mem::replace(&mut has_told_end, true) {
                    site.inbox.ended(name);
                }
                let error = error.to_string();
                // Warn only once about a repeated reason.
                let is_other = set(Some(error.clone())).as_ref() != Some(&error);
                let is_starting = nobody_listens && quiet_until.is_some_and(|until| Instant::now() < until);
                if !is_starting
                    && !is_expected()
                    && (quiet_until.take().is_some() || is_other)
                    && told.is_news(error.clone())
                {
                    tracing::warn!(master = %name, %error, "cannot connect to another master");
                } else {
                    tracing::debug!(master = %name, %error, "cannot connect to another master");
                }
            }
        }
        let pause = pause(attempt, fastrand::u32(..1_000));
        attempt += 1;
        tokio::select! {
            () = sleep(pause) => {}
            () = wake.notified() => {}
        }
    }
}

/// The pause after an attempt: doubled each time, with a part of it left to chance.
fn pause(attempt: u32, chance_permille: u32) -> Duration {
    let doubled = limits::PEER_RECONNECT_MIN.saturating_mul(1 << attempt.min(16));
    doubled.min(limits::PEER_RECONNECT_MAX) * (500 + chance_permille / 2) / 1_000
}

/// A connection that is up.
struct Line {
    reader: FrameReader,
    writer: FrameWriter,
    revocation: Revocation,
}

/// Why there is no connection.
#[derive(Debug)]
struct ConnectError {
    /// What was wrong at the last address.
    error: LinkError,
    /// Whether every address of the name refused the connection.
    nobody_listens: bool,
}

impl From<LinkError> for ConnectError {
    fn from(error: LinkError) -> Self {
        Self { error, nobody_listens: false }
    }
}

async fn call(site: &PeerContext, address: &PeerAddress) -> Result<Line, ConnectError> {
    let overdue = || LinkError::HandshakeTimeout(limits::HANDSHAKE_DEADLINE);
    let resolved = timeout(limits::HANDSHAKE_DEADLINE, resolve(&address.host, address.port)).await;
    call_one_of(site, address, resolved.map_err(|_| overdue())??).await
}

/// Tries one address after the other.
async fn call_one_of(
    site: &PeerContext,
    address: &PeerAddress,
    candidates: Vec<SocketAddr>,
) -> Result<Line, ConnectError> {
    let overdue = || LinkError::HandshakeTimeout(limits::HANDSHAKE_DEADLINE);
    let mut uncalled = ConnectError { error: LinkError::NoAddressLeft, nobody_listens: !candidates.is_empty() };
    for candidate in candidates {
        let called = timeout(limits::HANDSHAKE_DEADLINE, call_at(site, address, candidate)).await;
        match called.unwrap_or_else(|_| Err(overdue())) {
            Ok(connected) => return Ok(connected),
            Err(error) => {
                uncalled.nobody_listens &= error.is_refused();
                uncalled.error = error;
            }
        }
    }
    Err(uncalled)
}

async fn call_at(site: &PeerContext, address: &PeerAddress, candidate: SocketAddr) -> Result<Line, LinkError> {
    let options = &site.options;
    let (tls, connect_timeout) = (options.tls.as_ref(), options.connect_timeout);
    let stream = stream::connect(candidate, &address.host, tls, connect_timeout, &options.partition_switch).await?;
    let own = options.own.borrow().clone();
    let revocation = tls::admit(tls, &stream.chain, RoleKind::Peer, &address.name).map_err(HandshakeError::Refuse)?;
    let check = |grant: &akrida_wire::handshake::Grant| {
        if grant.master.name != address.name {
            let answered = Arc::clone(&grant.master.name);
            return Err(Refusal::OtherMaster { called: Arc::clone(&address.name), answered });
        }
        site.inbox.hello(&grant.master).map_err(|reason| Refusal::Other(reason.into()))
    };
    let connection = Connection::new(stream.io);
    let (connection, grant) = handshake::call(connection, Role::Peer(own), options.secrets.cluster(), check).await?;
    let (reader, writer) = connection.open_to_master(grant.protocol, options.idle);
    Ok(Line { reader, writer, revocation })
}

/// Writes what is sent, until the connection ends.
async fn carry(Line { mut reader, writer, revocation }: Line, slot: &Slot) -> LinkError {
    let (sender, waiting) = queue();
    *lock_slot(slot) = Some(sender);
    let never = Notify::new();
    let ended = tokio::select! {
        error = writer.run(waiting, &never) => error,
        error = await_removal(revocation) => error,
        // The other side sends nothing but pongs here.
        received = reader.next() => received.map_or_else(|error| error, |frame| LinkError::NotAllowed(frame.kind)),
    };
    *lock_slot(slot) = None;
    ended
}

#[cfg(test)]
mod tests {
    use akrida_model::ids::{Incarnation, RaftId};
    use akrida_wire::handshake::PeerHello;
    use tokio::net::TcpListener;
    use tokio::sync::watch;

    use super::super::{PeerFrameKind, PeerInbox, PeerOptions};
    use super::*;

    struct Deaf;

    impl PeerInbox for Deaf {
        fn hello(&self, _: &PeerHello) -> Result<(), String> {
            Ok(())
        }
        fn receive(&self, _: &PeerHello, _: PeerFrameKind, _: Bytes) {}
        fn gone(&self, _: &str) {}
        fn ended(&self, _: &str) {}
    }

    #[tokio::test]
    async fn a_master_has_ended_only_if_nobody_listens_at_any_of_its_addresses() {
        let own = PeerHello {
            name: "a".into(),
            raft_id: RaftId(1),
            host: "127.0.0.1".into(),
            port: 1,
            newest_version: 1,
            cluster: None,
            incarnation: Incarnation(1),
            command: None,
        };
        let options = PeerOptions::new(watch::channel(own).1, Vec::new());
        let site = PeerContext {
            options,
            inbox: Arc::new(Deaf),
            is_removed: watch::Sender::default(),
            expects_shutdown: false.into(),
        };
        let bind = async || TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let (listener, closed) = (bind().await, bind().await);
        let (listens, is_closed) = (listener.local_addr().expect("it"), closed.local_addr().expect("it"));
        drop(closed);
        // The process that listens there is busy and hangs up.
        tokio::spawn(async move { while listener.accept().await.is_ok() {} });
        let b = PeerAddress { name: "b".into(), host: "127.0.0.1".into(), port: 1 };
        let nobody_listens = async |addresses: &[SocketAddr]| {
            let called = call_one_of(&site, &b, addresses.to_vec()).await;
            called.err().expect("nobody lets it in").nobody_listens
        };
        assert!(nobody_listens(&[is_closed]).await);
        assert!(!nobody_listens(&[listens, is_closed]).await);
        assert!(!nobody_listens(&[is_closed, listens]).await);
        assert!(!nobody_listens(&[]).await, "the name has no address");
    }

    #[test]
    fn what_both_connections_have_to_say_is_said_once() {
        let told = ReportedState::default();
        let said =
            ["refused", "refused", "connected", "connected", "refused"].map(|what| told.is_news(what.to_owned()));
        assert_eq!(said, [true, false, true, false, true]);
    }

    #[test]
    fn pauses_grow_to_a_bound_and_are_never_nothing() {
        for (attempt, least, most) in [(0, 50, 100), (1, 100, 200), (3, 400, 800), (4, 500, 1_000), (900, 500, 1_000)] {
            assert_eq!(pause(attempt, 0), Duration::from_millis(least));
            assert!(pause(attempt, 999) <= Duration::from_millis(most));
        }
    }
}

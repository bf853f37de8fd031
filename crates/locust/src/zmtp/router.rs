//! The ROUTER socket: accepts connections, sends messages, and reports connects, disconnects and received messages.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use actix::{Message, Recipient};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, mpsc};
use tokio::task::JoinHandle;
use tokio::time::timeout;

use super::frame::{self, Flags, GREETING_BYTES, Malformed};
use crate::limits;

/// The number of a connection: a peer that connects again has another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConnectionId(u64);

impl ConnectionId {
    #[must_use]
    pub fn new(number: u64) -> Self {
        Self(number)
    }
}

/// What happens on the socket.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub enum Event {
    /// A peer has identified itself.
    Joined {
        connection: ConnectionId,
        identity: String,
        /// Takes messages to it. The connection ends when it is dropped.
        sender: mpsc::Sender<Vec<u8>>,
    },
    /// A peer has sent a message.
    Says {
        /// On which connection.
        connection: ConnectionId,
        body: Vec<u8>,
    },
    /// A connection has ended.
    Left { connection: ConnectionId },
}

/// An open socket; it closes when it is dropped.
#[derive(Debug)]
pub struct Router {
    address: SocketAddr,
    accepting: JoinHandle<()>,
}

/// Why a connection ended.
#[derive(Debug, thiserror::Error)]
enum Disconnection {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Malformed(#[from] Malformed),
    #[error("it sent no identity in time")]
    TooSlow,
    #[error("the bridge has ended")]
    NobodyListens,
}

impl Router {
    /// Opens the socket and reports its events to `events`.
    ///
    /// # Errors
    /// When the address cannot be had.
    pub async fn open(address: &str, events: Recipient<Event>) -> io::Result<Self> {
        let listener = TcpListener::bind(address).await?;
        let address = listener.local_addr()?;
        Ok(Self { address, accepting: tokio::spawn(accept(listener, events)) })
    }

    /// Where it listens.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for Router {
    fn drop(&mut self) {
        self.accepting.abort();
    }
}

async fn accept(listener: TcpListener, events: Recipient<Event>) {
    let (places, numbers) = (Arc::new(Semaphore::new(limits::CONNECTIONS_MAX)), AtomicU64::new(0));
    loop {
        // A peer that comes while all are taken waits in the queue of the system.
        let Ok(place) = Arc::clone(&places).acquire_owned().await else { return };
        let (stream, peer) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!(%error, "cannot accept the connection of a Locust process");
                tokio::time::sleep(limits::SPAWN_EVERY).await;
                continue;
            }
        };
        let connection = ConnectionId(numbers.fetch_add(1, Ordering::Relaxed));
        let events = events.clone();
        tokio::spawn(async move {
            match serve(stream, connection, &events).await {
                Err(error @ (Disconnection::Malformed(_) | Disconnection::TooSlow)) => {
                    tracing::warn!(%peer, "a connection is refused: {error}");
                }
                Err(error) => tracing::debug!(%peer, %error, "a connection has ended"),
                Ok(()) => {}
            }
            // The recipient may be gone.
            let _ = events.send(Event::Left { connection }).await;
            drop(place);
        });
    }
}

/// Serves a connection until it ends.
async fn serve(stream: TcpStream, connection: ConnectionId, events: &Recipient<Event>) -> Result<(), Disconnection> {
    stream.set_nodelay(true)?;
    let (mut reader, mut writer) = stream.into_split();
    let greeted = timeout(limits::HANDSHAKE_WAIT, greet(&mut reader, &mut writer)).await;
    let identity = match greeted.unwrap_or(Err(Disconnection::TooSlow)) {
        Ok(identity) => identity,
        Err(error) => {
            // It may have gone already.
            let _ = writer.write_all(&frame::error(&error.to_string())).await;
            return Err(error);
        }
    };
    let (sender, queue) = mpsc::channel(limits::QUEUE_MAX);
    let answers = sender.downgrade();
    emit(events, Event::Joined { connection, identity, sender }).await?;
    let reading = async {
        loop {
            let (flags, body) = read(&mut reader, limits::MESSAGE_BYTES_MAX).await?;
            match frame::answer(&body).filter(|_| flags.is_command()) {
                Some(pong) => _ = answers.upgrade().map(|sender| sender.try_send(pong)),
                None if flags.is_command() => {}
                None => emit(events, Event::Says { connection, body }).await?,
            }
        }
    };
    tokio::select! {
        ended = reading => ended,
        // After a failed write, reading goes on: a peer that has exited may have left its last report.
        Ok(()) = write(writer, queue) => Ok(()),
    }
}

async fn emit(events: &Recipient<Event>, event: Event) -> Result<(), Disconnection> {
    events.send(event).await.map_err(|_| Disconnection::NobodyListens)
}

/// The handshake. A worker sends the rest of its greeting only after it got ours.
async fn greet(reader: &mut OwnedReadHalf, writer: &mut OwnedWriteHalf) -> Result<String, Disconnection> {
    writer.write_all(&frame::greeting()).await?;
    let mut greeting = [0; GREETING_BYTES];
    // Who speaks another protocol may never send so much.
    reader.read_exact(&mut greeting[..10]).await?;
    if greeting[0] != 0xff {
        return Err(Malformed::NotZeromq.into());
    }
    reader.read_exact(&mut greeting[10..]).await?;
    frame::check_greeting(&greeting)?;
    let (flags, command) = read(reader, limits::HANDSHAKE_BYTES_MAX).await?;
    let identity = if flags.is_command() { frame::identity(&command) } else { Err(Malformed::NoIdentity) }?;
    writer.write_all(&frame::ready()).await?;
    Ok(identity)
}

async fn read(reader: &mut OwnedReadHalf, max: usize) -> Result<(Flags, Vec<u8>), Disconnection> {
    let flags = Flags::from_byte(reader.read_u8().await?)?;
    let mut length = [0; 8];
    let length = &mut length[..flags.length_bytes()];
    reader.read_exact(length).await?;
    let length = frame::length(length, max)?;
    // Memory is taken for what comes, not for what is announced.
    let mut body = Vec::new();
    reader.take(length as u64).read_to_end(&mut body).await?;
    if body.len() < length {
        return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
    }
    if flags.has_more() && !flags.is_command() {
        return Err(Malformed::SeveralParts.into());
    }
    Ok((flags, body))
}

/// Writes queued frames until all senders are dropped. The queue holds whole frames.
async fn write(mut writer: OwnedWriteHalf, mut queue: mpsc::Receiver<Vec<u8>>) -> io::Result<()> {
    while let Some(frame) = queue.recv().await {
        writer.write_all(&frame).await?;
    }
    writer.shutdown().await
}

#[cfg(test)]
mod tests {
    use actix::{Actor, Context, Handler};

    use super::*;

    const READY: &[u8] = b"\x04\x2a\x05READY\x0bSocket-Type\x00\x00\x00\x06DEALER\x08Identity\x00\x00\x00\x01a";

    /// Passes on what happens on a socket.
    struct Listener(mpsc::Sender<Event>);

    impl Actor for Listener {
        type Context = Context<Self>;
    }

    impl Handler<Event> for Listener {
        type Result = ();

        fn handle(&mut self, event: Event, _: &mut Self::Context) {
            self.0.try_send(event).expect("the test listens");
        }
    }

    async fn opened() -> (Router, mpsc::Receiver<Event>) {
        let (sender, events) = mpsc::channel(1_000);
        let router = Router::open("127.0.0.1:0", Listener(sender).start().recipient()).await;
        (router.expect("a free port"), events)
    }

    /// What a client gets that sends these bytes, until the connection ends.
    async fn answer_to(router: &Router, bytes: &[u8]) -> String {
        let mut stream = TcpStream::connect(router.address()).await.expect("it listens");
        stream.write_all(bytes).await.expect("it reads");
        let mut answer = Vec::new();
        // Unread bytes end a connection with an error, after the answer.
        let _ = stream.read_to_end(&mut answer).await;
        String::from_utf8_lossy(answer.get(GREETING_BYTES..).unwrap_or_default()).into_owned()
    }

    #[actix::test]
    async fn strangers_are_told_why_they_are_refused() {
        let (router, _events) = opened().await;
        let with = |mechanism: &[u8], rest: &[u8]| {
            let mut greeting = frame::greeting();
            greeting[12..12 + mechanism.len()].copy_from_slice(mechanism);
            [&greeting[..], rest].concat()
        };
        for (bytes, reason) in [
            (b"GET / HTTP/1.1\r\n\r\n".to_vec(), "does not speak ZeroMQ"),
            (with(b"CURVE", b""), "mechanism CURVE"),
            (with(b"NULL", b"\x04\x06\x05READY"), "sent no identity"),
            (with(b"NULL", b"\x06\xff\xff\xff\xff\xff\xff\xff\xff"), "too long"),
            (with(b"NULL", b"\x70"), "flags"),
        ] {
            let answer = answer_to(&router, &bytes).await;
            assert!(answer.contains("ERROR") && answer.contains(reason), "{reason}: {answer:?}");
        }
    }

    #[actix::test]
    async fn the_last_messages_of_a_worker_are_read_although_answers_to_it_fail() {
        const MESSAGES: usize = 100;
        let (router, mut events) = opened().await;
        let mut stream = TcpStream::connect(router.address()).await.expect("it listens");
        stream.write_all(&[&frame::greeting()[..], READY].concat()).await.expect("it reads");
        let Some(Event::Joined { sender, .. }) = events.recv().await else { panic!("nobody joined") };
        stream.set_nodelay(true).expect("a socket");
        stream.write_all(&frame::message(b"report").repeat(MESSAGES)).await.expect("it reads");
        // With the handshake unread, this resets the connection.
        drop(stream);
        sender.try_send(frame::message(b"answer")).expect("there is room");

        let mut received = 0;
        while let Some(Event::Says { .. }) = events.recv().await {
            received += 1;
        }
        assert_eq!(received, MESSAGES);
    }

    #[actix::test]
    async fn a_worker_is_heard_answered_and_missed_once_it_says_too_much() {
        let (router, mut events) = opened().await;
        let mut stream = TcpStream::connect(router.address()).await.expect("it listens");
        stream.write_all(&[&frame::greeting()[..], READY, &frame::message(b"hello")].concat()).await.expect("it reads");
        let Some(Event::Joined { identity, sender, .. }) = events.recv().await else { panic!("nobody joined") };
        assert_eq!(identity, "a");
        let Some(Event::Says { body, .. }) = events.recv().await else { panic!("nobody spoke") };
        assert_eq!(body, b"hello");
        sender.try_send(frame::message(b"welcome")).expect("there is room");
        let expected = [&frame::greeting()[..], &frame::ready(), &frame::message(b"welcome")].concat();
        let mut answer = vec![0; expected.len()];
        stream.read_exact(&mut answer).await.expect("it answers");
        assert_eq!(answer, expected);
        // More than is taken.
        stream.write_all(b"\x02\x7f\0\0\0\0\0\0\0").await.expect("it reads");
        assert!(matches!(events.recv().await, Some(Event::Left { .. })));
    }
}

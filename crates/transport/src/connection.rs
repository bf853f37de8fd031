//! A connection that carries frames: first a handshake in turns, then both directions at once.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::time::Duration;

use akrida_cluster::limits::{HANDSHAKE_FRAME_BYTES_MAX, PEER_MESSAGE_BYTES_MAX};
use akrida_state::limits::FRAME_BYTES_MAX;
use akrida_wire::frame::{Checksum, Decoder, Frame, FrameError, FrameKind};
use bytes::{Buf, Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::{Notify, mpsc};
use tokio::time::{Instant, sleep, timeout};

use crate::error::LinkError;
use crate::limits;
use crate::queue::{FrameQueue, Queued};
use crate::stream::Io;

/// How long a link may be quiet in one direction before a ping is sent: about a third of its idle timeout. It differs
/// between the two sides, so that one pings and the other only answers. A link with traffic has no pings.
fn ping_after(idle: Duration) -> Duration {
    idle.mul_f64((0.85 + 0.15 * fastrand::f64()) / 3.0)
}

/// A connection whose sides take turns. Its frames are small until [`Connection::open`].
pub(super) struct Connection {
    io: Box<dyn Io>,
    decoder: Decoder,
}

impl Connection {
    pub(super) fn new(io: Box<dyn Io>) -> Self {
        Self { io, decoder: Decoder::new(HANDSHAKE_FRAME_BYTES_MAX) }
    }

    pub(super) async fn read(&mut self) -> Result<Frame, LinkError> {
        loop {
            if let Some(frame) = self.decoder.take()? {
                return Ok(frame);
            }
            fill(&mut self.io, &mut self.decoder).await?;
        }
    }

    pub(super) async fn write(&mut self, frame: &Frame) -> Result<(), LinkError> {
        let mut bytes = BytesMut::new();
        frame.encode(&mut bytes)?;
        self.io.write_all(&bytes).await?;
        Ok(self.io.flush().await?)
    }

    /// Sends a final frame and waits for the peer to receive it, because closing a connection with unread bytes
    /// discards data that was sent.
    pub(super) async fn close_with(mut self, last: &Frame) {
        let closing = async {
            self.write(last).await?;
            self.io.shutdown().await?;
            let mut rest = [0; 1_024];
            while self.io.read(&mut rest).await? > 0 {}
            Ok::<_, LinkError>(())
        };
        // A failure to notify the peer is harmless: the reason is logged on this side.
        let _ = timeout(limits::REFUSED_LINGER, closing).await;
    }

    /// Ends the turns: from now on frames of all sizes go both ways, of the version that was agreed on.
    pub(super) fn open(mut self, version: u8, idle: Duration) -> (FrameReader, FrameWriter) {
        self.decoder.allow(FRAME_BYTES_MAX);
        let (read, write) = tokio::io::split(self.io);
        // One queued keepalive is enough: either kind shows the peer that this side is alive.
        let ((keepalives, due), ping_after) = (mpsc::channel(1), ping_after(idle));
        let (decoder, out) = (self.decoder, BytesMut::new());
        let reader = FrameReader { io: read, decoder, version, idle, ping_after, keepalives, parts: None };
        (reader, FrameWriter { io: write, version, idle, ping_after, keepalives: due, out, in_parts: false })
    }

    /// The same between masters: long messages go in parts, so that they may be longer than a frame.
    pub(super) fn open_to_master(self, version: u8, idle: Duration) -> (FrameReader, FrameWriter) {
        let (mut reader, mut writer) = self.open(version, idle);
        reader.parts = Some(BytesMut::new());
        writer.in_parts = true;
        (reader, writer)
    }
}

async fn fill(io: &mut (impl AsyncRead + Unpin), decoder: &mut Decoder) -> Result<(), LinkError> {
    decoder.buffer().reserve(limits::LINK_CHUNK_BYTES);
    if io.read_buf(decoder.buffer()).await? == 0 {
        decoder.end()?;
        return Err(LinkError::Closed);
    }
    Ok(())
}

/// The incoming direction.
pub(super) struct FrameReader {
    io: ReadHalf<Box<dyn Io>>,
    decoder: Decoder,
    version: u8,
    idle: Duration,
    ping_after: Duration,
    /// Pings and pongs for the writer.
    keepalives: mpsc::Sender<FrameKind>,
    /// What has come so far of a message in parts; `None` where none may come.
    parts: Option<BytesMut>,
}

impl FrameReader {
    /// The next message: a frame that is no ping or pong, together with the parts before it. Fails when nothing at all
    /// comes for the idle time; the time between two calls does not count.
    pub(super) async fn next(&mut self) -> Result<Frame, LinkError> {
        loop {
            let Some(frame) = self.decoder.take()? else {
                self.fill().await?;
                continue;
            };
            if frame.version != self.version {
                return Err(LinkError::OtherVersion { agreed: self.version, version: frame.version });
            }
            match frame.kind {
                FrameKind::Ping => drop(self.keepalives.try_send(FrameKind::Pong)),
                FrameKind::Pong => {}
                FrameKind::Part => self.keep(&frame.body)?,
                _ => return self.whole(frame),
            }
        }
    }

    /// Reads what comes, and has pings sent while nothing does: the other side's idle timeout may be longer.
    async fn fill(&mut self) -> Result<(), LinkError> {
        let mut left = self.idle;
        while !left.is_zero() {
            let wait = left.min(self.ping_after);
            if let Ok(filled) = timeout(wait, fill(&mut self.io, &mut self.decoder)).await {
                return filled;
            }
            left -= wait;
            let _ = self.keepalives.try_send(FrameKind::Ping);
        }
        Err(LinkError::Silent(self.idle))
    }

    fn keep(&mut self, part: &[u8]) -> Result<(), LinkError> {
        let parts = self.parts.as_mut().ok_or(LinkError::NotAllowed(FrameKind::Part))?;
        let (bytes, bytes_max) = (parts.len() + part.len(), PEER_MESSAGE_BYTES_MAX);
        if bytes > bytes_max {
            return Err(FrameError::TooLong { bytes: bytes as u64, bytes_max }.into());
        }
        parts.extend_from_slice(part);
        Ok(())
    }

    fn whole(&mut self, frame: Frame) -> Result<Frame, LinkError> {
        if self.parts.as_ref().is_none_or(BytesMut::is_empty) {
            return Ok(frame);
        }
        self.keep(&frame.body)?;
        let body = self.parts.replace(BytesMut::new()).unwrap_or_default().freeze();
        Ok(Frame { body, ..frame })
    }
}

/// The outgoing direction.
pub(super) struct FrameWriter {
    io: WriteHalf<Box<dyn Io>>,
    version: u8,
    idle: Duration,
    ping_after: Duration,
    keepalives: mpsc::Receiver<FrameKind>,
    out: BytesMut,
    /// Whether long messages go in parts.
    in_parts: bool,
}

impl FrameWriter {
    /// The protocol version that was agreed on.
    pub(super) fn protocol(&self) -> u8 {
        self.version
    }

    /// Writes what is queued, and pings, until the connection breaks, or until all senders of the queue are gone and
    /// everything is written. `finish` closes the queue for new frames.
    pub(super) async fn run(mut self, mut queue: FrameQueue, finish: &Notify) -> LinkError {
        match self.write_all_of(&mut queue, finish).await {
            Ok(()) => LinkError::Finished,
            Err(error) => error,
        }
    }

    async fn write_all_of(&mut self, queue: &mut FrameQueue, finish: &Notify) -> Result<(), LinkError> {
        // For a reader that is busy, and answers no ping. Otherwise the reader's own ping comes first.
        let quiet_max = self.ping_after + self.ping_after / 4;
        let mut quiet = pin!(sleep(quiet_max));
        loop {
            tokio::select! {
                biased;
                Some(kind) = self.keepalives.recv() => self.put(kind, Bytes::new()).await?,
                () = &mut quiet => self.put(FrameKind::Ping, Bytes::new()).await?,
                () = finish.notified() => queue.close(),
                queued = queue.next() => match queued {
                    Some(Queued { kind, body, .. }) => self.put(kind, body).await?,
                    None => return Ok(self.io.shutdown().await?),
                },
            }
            while self.out.len() < limits::LINK_CHUNK_BYTES
                && let Some(Queued { kind, body, .. }) = queue.try_next()
            {
                self.put(kind, body).await?;
            }
            self.flush().await?;
            quiet.as_mut().reset(Instant::now() + quiet_max);
        }
    }

    /// Writes a message, in parts if it is long and the other side takes them.
    async fn put(&mut self, kind: FrameKind, mut body: Bytes) -> Result<(), LinkError> {
        while self.in_parts && body.len() > limits::PEER_PART_BYTES {
            let part = body.split_to(limits::PEER_PART_BYTES);
            self.put_frame(FrameKind::Part, part).await?;
        }
        self.put_frame(kind, body).await
    }

    /// Puts a frame into the buffer; a large one goes out piece by piece instead.
    async fn put_frame(&mut self, kind: FrameKind, body: Bytes) -> Result<(), LinkError> {
        let frame = Frame { kind, version: self.version, body };
        if frame.body.len() <= limits::LINK_CHUNK_BYTES {
            return Ok(frame.encode(&mut self.out)?);
        }
        let mut checksum = Checksum::new(kind as u8, self.version);
        for piece in frame.body.chunks(limits::LINK_CHUNK_BYTES) {
            checksum.update(piece);
            // Others of this thread have their turn: a sum over all of it takes as long as many small messages.
            tokio::task::yield_now().await;
        }
        self.out.extend_from_slice(&frame.header_with(checksum)?);
        self.flush().await?;
        for piece in frame.body.chunks(limits::LINK_CHUNK_BYTES) {
            write(&mut self.io, &mut &piece[..], self.idle).await?;
        }
        Ok(())
    }

    async fn flush(&mut self) -> Result<(), LinkError> {
        write(&mut self.io, &mut self.out, self.idle).await?;
        timeout(self.idle, self.io.flush()).await.map_err(|_| LinkError::Stalled(self.idle))??;
        Ok(())
    }
}

/// Writes all bytes, if each write gets on within the idle time.
async fn write(io: &mut (impl AsyncWrite + Unpin), bytes: &mut impl Buf, idle: Duration) -> Result<(), LinkError> {
    while bytes.has_remaining() {
        let writing = poll_fn(|context| Pin::new(&mut *io).poll_write(context, bytes.chunk()));
        let written = timeout(idle, writing).await.map_err(|_| LinkError::Stalled(idle))??;
        if written == 0 {
            return Err(LinkError::Closed);
        }
        bytes.advance(written);
    }
    Ok(())
}

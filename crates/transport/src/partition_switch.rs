//! A cable between a master and all others: a drill pulls it, and nothing more goes through until it is plugged in
//! again.
//!
//! Connections and their buffered data stay intact, as in a network that drops every packet: neither side is notified.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::Notify;

/// A cable; plugged at first. All clones are one.
#[derive(Clone, Debug, Default)]
pub struct PartitionSwitch(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    is_pulled: AtomicBool,
    plugged: Notify,
}

impl PartitionSwitch {
    /// Lets nothing through from now on.
    pub fn pull(&self) {
        self.0.is_pulled.store(true, Ordering::SeqCst);
    }

    /// Lets everything through again.
    pub fn plug(&self) {
        self.0.is_pulled.store(false, Ordering::SeqCst);
        self.0.plugged.notify_waiters();
    }

    /// Whether nothing goes through.
    #[must_use]
    pub fn is_pulled(&self) -> bool {
        self.0.is_pulled.load(Ordering::SeqCst)
    }

    /// Waits until it is plugged; not at all if it is.
    pub async fn plugged(&self) {
        loop {
            let plugged = self.0.plugged.notified();
            if !self.is_pulled() {
                return;
            }
            plugged.await;
        }
    }
}

/// A wait for the cable in one direction; none under way most of the time.
type PartitionWait = Option<Pin<Box<dyn Future<Output = ()> + Send>>>;

/// A stream that goes through a cable.
pub(super) struct SwitchedStream<T> {
    io: T,
    partition_switch: PartitionSwitch,
    /// Both directions wait by themselves: they may belong to different tasks.
    reading: PartitionWait,
    writing: PartitionWait,
}

impl<T> SwitchedStream<T> {
    pub(super) fn new(io: T, partition_switch: &PartitionSwitch) -> Self {
        Self { io, partition_switch: partition_switch.clone(), reading: None, writing: None }
    }
}

fn poll_plugged(
    partition_switch: &PartitionSwitch,
    waiting: &mut PartitionWait,
    context: &mut Context<'_>,
) -> Poll<()> {
    if waiting.is_none() && !partition_switch.is_pulled() {
        return Poll::Ready(());
    }
    let partition_switch = partition_switch.clone();
    let wait = waiting.get_or_insert_with(|| Box::pin(async move { partition_switch.plugged().await }));
    ready!(wait.as_mut().poll(context));
    *waiting = None;
    Poll::Ready(())
}

impl<T: AsyncRead + Unpin> AsyncRead for SwitchedStream<T> {
    fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        ready!(poll_plugged(&this.partition_switch, &mut this.reading, context));
        Pin::new(&mut this.io).poll_read(context, buffer)
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for SwitchedStream<T> {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        ready!(poll_plugged(&this.partition_switch, &mut this.writing, context));
        Pin::new(&mut this.io).poll_write(context, bytes)
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        ready!(poll_plugged(&this.partition_switch, &mut this.writing, context));
        Pin::new(&mut this.io).poll_flush(context)
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        ready!(poll_plugged(&this.partition_switch, &mut this.writing, context));
        Pin::new(&mut this.io).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};

    use super::*;

    /// Whether something has to wait now.
    async fn is_pending<F: Future>(mut waits: Pin<&mut F>) -> bool {
        std::future::poll_fn(|context| Poll::Ready(waits.as_mut().poll(context).is_pending())).await
    }

    #[actix_rt::test]
    async fn what_is_sent_while_it_is_pulled_comes_once_it_is_plugged() {
        let partition_switch = PartitionSwitch::default();
        let (near, mut far) = duplex(64);
        let mut near = SwitchedStream::new(near, &partition_switch);
        near.write_all(b"a").await.expect("plugged");
        assert_eq!(far.read_u8().await.expect("a byte"), b'a');
        partition_switch.pull();
        far.write_all(b"b").await.expect("the other side notices nothing");
        {
            let mut reading = std::pin::pin!(near.read_u8());
            assert!(is_pending(reading.as_mut()).await);
            partition_switch.plug();
            assert_eq!(reading.await.expect("a byte"), b'b');
        }
        partition_switch.pull();
        let mut writing = std::pin::pin!(near.write_all(b"c"));
        assert!(is_pending(writing.as_mut()).await);
        partition_switch.plug();
        writing.await.expect("plugged");
        assert_eq!(far.read_u8().await.expect("a byte"), b'c');
    }
}

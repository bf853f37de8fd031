//! The messages that wait to be written to a process.

use std::sync::Arc;

use tokio::sync::{Notify, mpsc};

use super::protocol::ToProcess;

/// A bounded queue. No message may be skipped, so an overflow ends the connection.
#[derive(Clone, Debug)]
pub(super) struct Outbox {
    sender: mpsc::Sender<ToProcess>,
    overflow: Arc<Notify>,
}

impl Outbox {
    pub(super) fn new(capacity: usize) -> (Self, mpsc::Receiver<ToProcess>) {
        let (sender, receiver) = mpsc::channel(capacity);
        (Self { sender, overflow: Arc::default() }, receiver)
    }

    pub(super) fn send(&self, message: ToProcess) {
        if self.sender.try_send(message).is_err() {
            self.overflow.notify_one();
        }
    }

    pub(super) async fn await_overflow(&self) {
        self.overflow.notified().await;
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn a_message_without_room_is_reported() {
        let (outbox, _receiver) = Outbox::new(1);
        let overflows = [(); 2].map(|()| {
            outbox.send(ToProcess::Finish {});
            outbox.await_overflow().now_or_never().is_some()
        });
        assert_eq!(overflows, [false, true]);
    }
}

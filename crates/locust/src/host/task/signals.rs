//! The signals for which a locustfile has handlers. They are sent to this process, and not to that of the file.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::future::poll_fn;
use std::io;
use std::task::Poll;

use tokio::signal::unix::{Signal, SignalKind, signal};

#[derive(Default)]
pub(super) struct HandledSignals(BTreeMap<i32, Signal>);

impl HandledSignals {
    pub(super) fn listen(&mut self, number: i32) -> io::Result<()> {
        if let Entry::Vacant(entry) = self.0.entry(number) {
            entry.insert(signal(SignalKind::from_raw(number))?);
        }
        Ok(())
    }

    /// The number of the next signal. May be cancelled.
    pub(super) async fn next(&mut self) -> i32 {
        poll_fn(|context| {
            let mut signals = self.0.iter_mut();
            let received =
                signals.find_map(|(number, one)| (one.poll_recv(context) == Poll::Ready(Some(()))).then_some(*number));
            received.map_or(Poll::Pending, Poll::Ready)
        })
        .await
    }
}

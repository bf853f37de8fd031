//! The signals that ask the program to end.

use std::sync::atomic::Ordering;

use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;

use crate::interrupts;
use crate::transient_error::TransientError;

/// SIGINT and SIGTERM. Several in quick succession count as one.
#[derive(Debug, Default)]
pub struct Signals {
    interrupts: Option<watch::Receiver<&'static str>>,
    /// That the terminal is gone, if it counts as one of them.
    hangup: Option<Signal>,
    /// Whether the next one has come already.
    has_come: bool,
    /// The name of the one that came last.
    last: Option<&'static str>,
}

impl Signals {
    /// Listens from now on; the default action of the signals is off.
    pub fn listen() -> std::io::Result<Self> {
        Ok(Self { interrupts: Some(interrupts::subscribe()?), ..Self::default() })
    }

    /// Never reports a signal.
    pub fn ignored() -> Self {
        Self::default()
    }

    /// The same, when the operator has asked for the end by other means: reports that as the first one.
    pub fn after_first_signal() -> std::io::Result<Self> {
        Ok(Self { has_come: true, ..Self::listen()? })
    }

    /// Another listener for SIGINT and SIGTERM. Unlike a new one, it also reports a signal that is pending here.
    #[must_use]
    pub fn duplicate(&self) -> Self {
        Self { interrupts: self.interrupts.clone(), has_come: self.has_come, ..Self::default() }
    }

    /// From now on reports SIGHUP, too. Its default action is off.
    pub fn heed_hangup(&mut self) -> std::io::Result<()> {
        self.hangup = Some(signal(SignalKind::hangup())?);
        Ok(())
    }

    pub async fn next(&mut self) {
        if std::mem::take(&mut self.has_come) {
            return;
        }
        let Some(interrupts) = &mut self.interrupts else { return std::future::pending().await };
        let name = tokio::select! {
            Ok(()) = interrupts.changed() => *interrupts.borrow_and_update(),
            () = received(&mut self.hangup) => "SIGHUP",
        };
        self.last = Some(name);
    }

    /// Waits for a signal that cuts a graceful shutdown short. The first one of the process only asks for that shutdown.
    pub async fn next_repeated(&mut self) {
        self.next().await;
        if interrupts::COUNT.load(Ordering::Relaxed) < 2 {
            tracing::info!("already shutting down; a second signal exits immediately");
            self.next().await;
        }
    }

    /// The name of the signal that came last, if one has come.
    pub fn last(&self) -> Option<&'static str> {
        self.last
    }
}

/// The operator has asked for the end, perhaps with a key, which raises no signal. The next signal repeats that.
pub fn note_first_request() {
    interrupts::COUNT.fetch_max(1, Ordering::Relaxed);
}

/// Does something unless a signal comes, which cuts it off. What it holds is dropped then: without that, processes that it
/// has started would go on.
///
/// # Errors
/// Those of the work, and that it was cut off.
pub async fn unless_interrupted<T>(work: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
    let mut signals = Signals::listen()?;
    // Under `nohup`, the work is meant to outlast its terminal.
    if !crate::is_hangup_ignored() {
        signals.heed_hangup()?;
    }
    tokio::select! {
        done = work => done,
        () = signals.next() => {
            Err(anyhow::Error::msg(TransientError::new(format!("cut off by {}", signals.last().unwrap_or("a signal")))))
        }
    }
}

async fn received(signal: &mut Option<Signal>) {
    match signal {
        Some(signal) => _ = signal.recv().await,
        None => std::future::pending().await,
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::task::{Context, Waker};

    use super::*;

    fn take_pending(signals: &mut Signals) -> bool {
        pin!(signals.next()).poll(&mut Context::from_waker(Waker::noop())).is_ready()
    }

    #[test]
    fn a_duplicate_reports_a_pending_signal_and_no_handled_one() {
        let (sender, receiver) = watch::channel("");
        let mut signals = Signals { interrupts: Some(receiver), ..Signals::default() };
        sender.send_replace("SIGTERM");
        assert!(take_pending(&mut signals.duplicate()));
        assert!(take_pending(&mut signals));
        assert!(!take_pending(&mut signals.duplicate()));
    }
}

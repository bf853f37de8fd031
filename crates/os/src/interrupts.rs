//! Receives SIGINT and SIGTERM for the whole process, and drops duplicates.
//!
//! Under a wrapper that forwards signals, one Ctrl-C arrives twice. A dedicated thread timestamps the signals, so it
//! does not matter when a listener was created or is polled.

use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError, mpsc};
use std::time::{Duration, Instant};

use tokio::runtime::{Builder, Runtime};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;

/// Signals so soon after one that counted are duplicates of it.
const DUPLICATE_WINDOW: Duration = Duration::from_millis(500);

/// How often this process was asked to end.
pub(crate) static COUNT: AtomicUsize = AtomicUsize::new(0);

/// The names of the signals from now on.
pub(crate) fn subscribe() -> io::Result<watch::Receiver<&'static str>> {
    static NAMES: Mutex<Option<watch::Sender<&'static str>>> = Mutex::new(None);
    let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(names) = &*names {
        return Ok(names.subscribe());
    }
    let (sender, receiver) = watch::channel("");
    start_thread(sender.clone())?;
    *names = Some(sender);
    Ok(receiver)
}

/// Returns once the handlers are installed.
fn start_thread(names: watch::Sender<&'static str>) -> io::Result<()> {
    let (report, installed) = mpsc::sync_channel(1);
    std::thread::Builder::new().name("signals".to_owned()).spawn(move || match install_handlers() {
        Ok((runtime, signals)) => {
            let _ = report.send(Ok(()));
            runtime.block_on(publish(signals, names));
        }
        Err(error) => _ = report.send(Err(error)),
    })?;
    installed.recv().map_err(io::Error::other)?
}

fn install_handlers() -> io::Result<(Runtime, [Signal; 2])> {
    let runtime = Builder::new_current_thread().enable_io().build()?;
    let _context = runtime.enter();
    Ok((runtime, [signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?]))
}

async fn publish([mut interrupt, mut terminate]: [Signal; 2], names: watch::Sender<&'static str>) {
    let mut filter = DuplicateFilter::default();
    loop {
        let name = tokio::select! {
            _ = interrupt.recv() => "SIGINT",
            _ = terminate.recv() => "SIGTERM",
        };
        if filter.admit(Instant::now()) {
            COUNT.fetch_add(1, Ordering::Relaxed);
            names.send_replace(name);
        }
    }
}

#[derive(Default)]
struct DuplicateFilter {
    last_admitted: Option<Instant>,
}

impl DuplicateFilter {
    fn admit(&mut self, now: Instant) -> bool {
        let is_new = self.last_admitted.is_none_or(|last| now - last >= DUPLICATE_WINDOW);
        if is_new {
            self.last_admitted = Some(now);
        }
        is_new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duplicates_are_dropped_and_do_not_extend_the_window() {
        let (mut filter, start) = (DuplicateFilter::default(), Instant::now());
        let admitted = [0, 10, 499, 500, 510].map(|ms| filter.admit(start + Duration::from_millis(ms)));
        assert_eq!(admitted, [true, false, false, true, false]);
    }
}

//! Wakes a host when an arrival is due: to some microseconds, where the timers of tokio are late by one or two
//! milliseconds, which would be part of every latency.

use std::cell::OnceCell;
use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::time::{Duration, Instant};

use nix::sys::time::TimeSpec;
use nix::sys::timerfd::{ClockId, Expiration, TimerFd, TimerFlags, TimerSetTimeFlags};
use tokio::net::unix::pipe;

/// A timer of the system, opened when it is first set. It has one time: only one may wait for it.
#[derive(Debug, Default)]
pub(super) struct Alarm(OnceCell<Option<SystemTimer>>);

impl Alarm {
    /// Resolves at this instant.
    pub(super) async fn wait_until(&self, due: Instant) {
        let timer = self.0.get_or_init(|| {
            let opened = SystemTimer::open();
            opened.inspect_err(|error| tracing::warn!(%error, "no precise timer: arrivals may be up to 2 ms late")).ok()
        });
        let is_over = match timer {
            Some(timer) => timer.wait_until(due).await.is_ok(),
            None => false,
        };
        if !is_over {
            tokio::time::sleep_until(due.into()).await;
        }
    }
}

#[derive(Debug)]
struct SystemTimer {
    timer: TimerFd,
    /// The same timer, as the event loop watches it. Like a pipe, it has something to read when it went off.
    rings: pipe::Receiver,
}

impl SystemTimer {
    fn open() -> io::Result<Self> {
        let timer = TimerFd::new(ClockId::CLOCK_MONOTONIC, TimerFlags::TFD_NONBLOCK | TimerFlags::TFD_CLOEXEC)?;
        let rings = pipe::Receiver::from_file_unchecked(File::from(timer.as_fd().try_clone_to_owned()?))?;
        Ok(Self { timer, rings })
    }

    async fn wait_until(&self, due: Instant) -> io::Result<()> {
        loop {
            let left = due.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return Ok(());
            }
            self.set(left)?;
            self.rings.readable().await?;
            // It may have gone off for an earlier time that nobody waited for any more. Until nothing is left to read, it
            // counts as if it had gone off.
            while matches!(self.rings.try_read(&mut [0; size_of::<u64>()]), Ok(1..)) {}
        }
    }

    fn set(&self, left: Duration) -> io::Result<()> {
        Ok(self.timer.set(Expiration::OneShot(TimeSpec::from_duration(left)), TimerSetTimeFlags::empty())?)
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[actix_rt::test]
    async fn it_never_wakes_early_although_an_earlier_time_was_given_up() {
        let alarm = Alarm::default();
        for _ in 0..20 {
            let given_up = Instant::now() + Duration::from_micros(200);
            let _ = alarm.wait_until(given_up).now_or_never();
            tokio::time::sleep_until(given_up.into()).await;
            let due = Instant::now() + Duration::from_micros(700);
            alarm.wait_until(due).await;
            assert!(Instant::now() >= due);
        }
    }

    #[actix_rt::test]
    async fn what_is_due_already_is_not_waited_for() {
        assert!(Alarm::default().wait_until(Instant::now()).now_or_never().is_some());
    }
}

//! Wakes a host when an arrival is due: to some microseconds, where the timers of tokio are late by one or two
//! milliseconds, which would be part of every latency.

use std::cell::OnceCell;
use std::time::Instant;

use akrida_os::PreciseTimer;

/// A timer of the system, opened when it is first set. It has one time: only one may wait for it.
#[derive(Debug, Default)]
pub(super) struct LazyTimer(OnceCell<Option<PreciseTimer>>);

impl LazyTimer {
    /// Resolves at this instant.
    pub(super) async fn wait_until(&self, due: Instant) {
        let timer = self.0.get_or_init(|| {
            let opened = PreciseTimer::open();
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

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures_util::FutureExt;

    use super::*;

    #[actix_rt::test]
    async fn it_never_wakes_early_although_an_earlier_time_was_given_up() {
        let timer = LazyTimer::default();
        for _ in 0..20 {
            let given_up = Instant::now() + Duration::from_micros(200);
            let _ = timer.wait_until(given_up).now_or_never();
            tokio::time::sleep_until(given_up.into()).await;
            let due = Instant::now() + Duration::from_micros(700);
            timer.wait_until(due).await;
            assert!(Instant::now() >= due);
        }
    }

    #[actix_rt::test]
    async fn what_is_due_already_is_not_waited_for() {
        assert!(LazyTimer::default().wait_until(Instant::now()).now_or_never().is_some());
    }
}

//! The timeouts of a user's requests: one timer for all of them.
//!
//! Arming and disarming a timer for each request costs about a tenth of the request, so this timer stays armed. It is
//! moved only to an earlier time, and is re-armed when it fires before the current request's deadline. While it is
//! armed and holds the right waker, it is not polled.

use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::task::{Context, Poll, Waker};

use tokio::task::coop;
use tokio::time::{Instant, Sleep};

/// The deadline passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Elapsed;

/// A timer that is armed at most once for many deadlines.
#[derive(Debug, Default)]
pub(super) struct Watchdog(Option<Timer>);

#[derive(Debug)]
struct Timer {
    sleep: Pin<Box<Sleep>>,
    /// The waker that the timer holds; `None` if none was registered since the timer was last set.
    wakes: Option<Waker>,
}

impl Watchdog {
    /// Runs a future until it ends or the deadline passes. It is borrowed, because a future that is passed on takes its
    /// room twice.
    pub(super) async fn watch<F: Future>(
        &mut self,
        deadline: Instant,
        mut future: Pin<&mut F>,
    ) -> Result<F::Output, Elapsed> {
        let sleep = || Box::pin(tokio::time::sleep_until(deadline));
        let timer = self.0.get_or_insert_with(|| Timer { sleep: sleep(), wakes: None });
        if timer.sleep.is_elapsed() || timer.sleep.deadline() > deadline {
            timer.set(deadline);
        }
        poll_fn(|cx| match future.as_mut().poll(cx) {
            Poll::Ready(output) => Poll::Ready(Ok(output)),
            Poll::Pending if timer.will_wake(cx) => Poll::Pending,
            Poll::Pending => timer.poll(cx, deadline).map(Err),
        })
        .await
    }
}

impl Timer {
    fn set(&mut self, deadline: Instant) {
        self.sleep.as_mut().reset(deadline);
        self.wakes = None;
    }

    /// Whether it is armed and will wake this task.
    #[inline]
    fn will_wake(&self, cx: &Context<'_>) -> bool {
        !self.sleep.is_elapsed() && self.wakes.as_ref().is_some_and(|known| known.will_wake(cx.waker()))
    }

    /// Ready once the deadline has passed. Until then the task is woken when it needs to poll again.
    fn poll(&mut self, cx: &mut Context<'_>, deadline: Instant) -> Poll<Elapsed> {
        while self.sleep.as_mut().poll(cx).is_ready() {
            if Instant::now() >= deadline {
                return Poll::Ready(Elapsed);
            }
            self.set(deadline);
        }
        // A task without cooperative budget gets `Pending` before the timer registers its waker.
        self.wakes = coop::has_budget_remaining().then(|| cx.waker().clone());
        Poll::Pending
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};
    use std::pin::pin;
    use std::time::Duration;

    use super::*;

    #[actix_rt::test]
    async fn each_deadline_holds_whatever_the_one_before_was() {
        let mut watchdog = Watchdog::default();
        let far = Instant::now() + Duration::from_secs(3_600);
        assert_eq!(watchdog.watch(far, pin!(ready(1))).await, Ok(1));
        let near = Instant::now() + Duration::from_millis(5);
        assert_eq!(watchdog.watch(near, pin!(pending::<()>())).await, Err(Elapsed));
        assert!(Instant::now() >= near);
        // The timer is spent now, and then armed for a deadline that is moved back.
        assert_eq!(watchdog.watch(far, pin!(ready(2))).await, Ok(2));
        let soon = Instant::now() + Duration::from_millis(5);
        assert_eq!(watchdog.watch(soon, pin!(ready(3))).await, Ok(3));
        let later = soon + Duration::from_millis(10);
        assert_eq!(watchdog.watch(later, pin!(pending::<()>())).await, Err(Elapsed));
        assert!(Instant::now() >= later, "an early alarm is not a timeout");
    }

    #[actix_rt::test]
    async fn a_deadline_holds_when_the_first_turn_was_used_up() {
        let mut used_up = false;
        let greedy = poll_fn(|cx| {
            while !used_up && coop::has_budget_remaining() {
                let _ = pin!(coop::consume_budget()).poll(cx);
            }
            used_up = true;
            Poll::<()>::Pending
        });
        let near = Instant::now() + Duration::from_millis(5);
        assert_eq!(Watchdog::default().watch(near, pin!(greedy)).await, Err(Elapsed));
    }
}

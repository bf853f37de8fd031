//! Decides when live feeds send something.

use tokio::time::Instant;

use crate::limits;

/// Decides when all feeds send an event: updates as they arrive, and a heartbeat after a period without any.
///
/// Statistics arrive once a second, but occasionally sooner. A feed that enforced a second between two events would
/// deliver those late, and all that follow. So this is a token bucket: it gains a token every
/// `limits::WEB_FEED_NEWS_EVERY`, and holds up to `limits::WEB_FEED_NEWS_AT_ONCE_MAX`.
#[derive(Debug)]
pub(super) struct FeedThrottle {
    said: Instant,
    /// When the allowance is whole again.
    whole: Instant,
    has_news: bool,
}

impl FeedThrottle {
    /// Starts with a full bucket and no pending update.
    pub(super) fn new(now: Instant) -> Self {
        Self { said: now, whole: now, has_news: false }
    }

    /// Records that an update is pending.
    pub(super) fn record_change(&mut self) {
        self.has_news = true;
    }

    /// Whether to send an event now; if so, it is recorded as sent. An urgent event does not wait for a token.
    pub(super) fn take_due(&mut self, is_urgent: bool, now: Instant) -> bool {
        let (every, most) = (limits::WEB_FEED_NEWS_EVERY, limits::WEB_FEED_NEWS_AT_ONCE_MAX);
        let tells = is_urgent || self.has_news && now + every * (most - 1) >= self.whole;
        if tells {
            self.has_news = false;
            self.whole = self.whole.clamp(now, now + every * (most - 1)) + every;
        }
        let speaks = tells || now - self.said >= limits::WEB_FEED_EVERY * 3 / 2;
        if speaks {
            self.said = now;
        }
        speaks
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// The delay of each of these updates in milliseconds, for a feed that polls every 10 ms, and the number of events.
    fn told(news_ms: impl IntoIterator<Item = u64>) -> (Vec<u64>, usize) {
        let (began, mut news) = (Instant::now(), news_ms.into_iter().peekable());
        let (mut pace, mut waiting, mut late_ms, mut events) = (FeedThrottle::new(began), Vec::new(), Vec::new(), 0);
        for now_ms in (0..).step_by(10) {
            while let Some(came_ms) = news.next_if(|came_ms| *came_ms <= now_ms) {
                waiting.push(came_ms);
                pace.record_change();
            }
            if pace.take_due(false, began + Duration::from_millis(now_ms)) {
                events += 1;
                late_ms.extend(waiting.drain(..).map(|came_ms| now_ms - came_ms));
            }
            if news.peek().is_none() && waiting.is_empty() {
                return (late_ms, events);
            }
        }
        unreachable!("time does not end")
    }

    #[test]
    fn what_comes_once_a_second_or_now_and_then_sooner_is_told_at_once() {
        let uneven = (1..100).map(|second| second * 1_000 + second % 7 * 50);
        assert_eq!(told(uneven), (vec![0; 99], 99));
        let with_others = (1..100).flat_map(|second| {
            let other = (second % 10 == 0).then_some(second * 1_000 + 300);
            std::iter::once(second * 1_000).chain(other)
        });
        let (late_ms, events) = told(with_others);
        assert_eq!((late_ms.iter().max(), events), (Some(&0), 108));
    }

    #[test]
    fn what_comes_all_the_time_is_told_about_once_a_second() {
        let (late_ms, events) = told((0..1_000).map(|tenth| tenth * 100));
        assert!((100..=130).contains(&events), "{events}");
        assert!(late_ms.iter().all(|late| *late < 1_000), "{late_ms:?}");
    }

    #[test]
    fn silence_is_told_and_costs_no_news() {
        let (late_ms, events) = told([60_000, 60_010, 60_020]);
        assert_eq!((late_ms, events), (vec![0; 3], 42));
    }

    #[test]
    fn what_is_urgent_waits_for_nothing_and_does_not_silence_what_follows_for_long() {
        let began = Instant::now();
        let mut pace = FeedThrottle::new(began);
        assert!((0..100).all(|_| pace.take_due(true, began)));
        pace.record_change();
        assert!(!pace.take_due(false, began));
        assert!(pace.take_due(false, began + limits::WEB_FEED_NEWS_EVERY));
    }
}

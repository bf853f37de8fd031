//! Computes how many ticks are due.

/// Counts the ticks that are due. Missed ticks are caught up, so that a stalled thread does not keep following a leader
/// that is gone; but at most two election timeouts of them, since more would change nothing. Times are microseconds on
/// any one monotonic clock.
#[derive(Debug)]
pub struct TickClock {
    tick_us: u64,
    next_us: u64,
    most: u32,
}

impl TickClock {
    /// A clock whose first tick is due one tick from now.
    #[must_use]
    pub fn new(tick_us: u64, election_ticks: usize, now_us: u64) -> Self {
        Self { tick_us, next_us: now_us + tick_us, most: 2 * election_ticks as u32 }
    }

    /// Ticks that are due, and are taken to be made now.
    pub fn due(&mut self, now_us: u64) -> u32 {
        let mut due = 0;
        while self.next_us <= now_us {
            if due == self.most {
                self.next_us = now_us + self.tick_us;
                break;
            }
            self.next_us += self.tick_us;
            due += 1;
        }
        due
    }

    /// When the next tick is due.
    #[must_use]
    pub fn next_us(&self) -> u64 {
        self.next_us
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ticks_are_caught_up_but_not_without_end() {
        let (start, tick) = (7, 20_000);
        let mut clock = TickClock::new(tick, 25, start);
        assert_eq!(clock.due(start), 0);
        assert_eq!(clock.next_us(), start + tick);
        assert_eq!(clock.due(start + tick), 1);
        assert_eq!(clock.due(start + tick), 0);
        assert_eq!(clock.due(start + tick * 11), 10, "late ticks come all at once");
        let after_a_stop = start + 600_000_000;
        assert_eq!(clock.due(after_a_stop), 50);
        assert_eq!(clock.due(after_a_stop), 0);
        assert_eq!(clock.due(after_a_stop + tick), 1);
    }
}

//! Delays each arrival of a paired run on one of the sides, by half a mean gap.
//!
//! If the sides coincided on a shared machine, the one that always came second would be slower. They take turns, or the
//! same one would always find a shared cache warm, or meet another periodic load. The turns have no period, and differ
//! between runs, because that other load may be a paired run too.

use akrida_model::ids::RunId;
use akrida_model::plan::arrivals::{Arrival, ArrivalPlan};
use akrida_model::plan::mixed::{mixed, place_of};
use akrida_model::side::Side;

const DELAY_MAX_US: u64 = 1_000_000;

const ARRIVALS_PER_TURN: u64 = 4;

/// One side's turns on one arbiter. The other side decides the opposite from the same arrivals.
#[derive(Debug)]
pub(super) struct Stagger {
    side: Side,
    /// Where this run begins in the sequence of turns. The same on both sides and on all workers.
    first_turn: u64,
    /// Whether the current arrival is delayed on this side.
    is_later: bool,
    /// When the current arrival is due on the later side.
    delayed_us: u64,
    /// How many more arrivals were delayed on this side than its turns had.
    excess: i64,
    ends_at_us: u64,
}

impl Stagger {
    pub(super) fn new(side: Side, run: RunId) -> Self {
        Self { side, first_turn: mixed(run.0) << 1, is_later: false, delayed_us: 0, excess: 0, ends_at_us: u64::MAX }
    }

    /// Makes this arrival the current one.
    pub(super) fn advance(&mut self, arrival: Arrival, plan: &ArrivalPlan) {
        let turn = self.first_turn.wrapping_add(arrival.index / ARRIVALS_PER_TURN);
        let has_turn = (place_of(turn, 2) == 1) == (self.side == Side::New);
        // Within a burst the sides cannot swap: a delayed arrival would hold up the next one. They make up for it afterwards.
        if arrival.due_us >= self.delayed_us {
            self.is_later = if self.excess == 0 { has_turn } else { self.excess < 0 };
        }
        self.excess += i64::from(self.is_later) - i64::from(has_turn);
        self.delayed_us = find_delayed_us(arrival.due_us, plan);
    }

    /// Delays nothing past this instant.
    pub(super) fn end(&mut self, at_us: u64) {
        self.ends_at_us = at_us;
    }

    /// The current arrival as this side serves it, delayed until `latest_us` at most.
    pub(super) fn delay(&self, arrival: Arrival, latest_us: u64) -> Arrival {
        if !self.is_later {
            return arrival;
        }
        let due_us = self.delayed_us.min(latest_us).min(self.ends_at_us).max(arrival.due_us);
        Arrival { due_us, stagger_us: due_us - arrival.due_us, ..arrival }
    }
}

fn find_delayed_us(due_us: u64, plan: &ArrivalPlan) -> u64 {
    let half_gap_us = |at_us| ((500_000.0 / plan.rate_at(at_us).as_per_second()) as u64).min(DELAY_MAX_US);
    // Before a step to a higher rate, a long delay would hold up the arrivals behind it.
    let delay_us = half_gap_us(due_us);
    due_us.saturating_add(delay_us.min(half_gap_us(due_us.saturating_add(delay_us))))
}

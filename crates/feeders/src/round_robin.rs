//! How workers divide the draws of a `round_robin` feeder. Draw `n` of the run gets row `n mod rows`.
//!
//! In a closed load the target decides how much each worker draws, so the numbers are leased. In an open one the slots
//! decide, and a wait for the leader would count as latency, so each worker computes its numbers.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use akrida_model::assignment::Assignment;
use akrida_model::plan::loads::ClassLoad;
use akrida_model::plan::slots::{SLOTS_U64, SlotSet};
use akrida_scenario::data::{Feeder, Per, Pick, pick};
use akrida_scenario::model::{Scenario, TaskOrder, UserClass};
use fastrand::Rng;

use crate::limits::{COUNTED_REPEAT_AFTER, REPEAT_AFTER};

/// Where a worker's draws come from.
#[derive(Debug)]
pub(crate) struct DrawPlan {
    /// How many of the run's first draws are leased.
    pub(crate) leased_draws: Option<u64>,
    /// The others.
    pub(crate) rotation: Rotation,
    /// How long users wait for the leader if their rows may repeat.
    pub(crate) repeat_after: Duration,
}

impl DrawPlan {
    pub(crate) fn alone(feeder: &Feeder) -> Self {
        Self { leased_draws: None, rotation: Rotation::even(feeder.table.rows(), 0, 1), repeat_after: REPEAT_AFTER }
    }

    pub(crate) fn new(scenario: &Scenario, number: usize, assignment: &Assignment) -> Self {
        let feeder = &scenario.feeders[number];
        let (rows, position, workers) = (feeder.table.rows(), assignment.position as u64, assignment.workers as u64);
        let rotation = Rotation::even(rows, position, workers);
        // Of each class of a load.
        let draws = |load: &ClassLoad| -> Vec<Option<u64>> {
            load.classes.iter().map(|class| draws_per_iteration(scenario.classes.get(*class)?, number)).collect()
        };
        let loads = || assignment.plan.loads().iter().filter(|load| draws(load).iter().any(|draws| *draws != Some(0)));
        let is_counted = loads().next().is_some() && loads().all(|load| load.iterations.is_some());
        let repeat_after = if is_counted { COUNTED_REPEAT_AFTER } else { REPEAT_AFTER };
        let plan = Self { leased_draws: None, rotation, repeat_after };
        if feeder.pick != Pick::RoundRobin || !assignment.shares_rows || workers <= 1 {
            return plan;
        }
        let arrival_slots = match loads().find(|load| load.template().arrivals().is_some()) {
            Some(open) => Some(open.own_slots(&assignment.slots)),
            None => assignment.plan.arrivals().map(|_| assignment.slots.clone()),
        };
        if let Some(slots) = arrival_slots {
            return Self { rotation: Rotation::by_slots(rows, position, workers, &slots), ..plan };
        }
        let planned = loads().try_fold(0_u64, |sum, load| sum.checked_add(planned_draws(load, &draws(load))?));
        let leased_draws = match feeder.per {
            // Leased on demand, so without gaps.
            Per::User => u64::MAX,
            // Else one pass: agreeing on the end of every pass would take round trips without end.
            Per::Iteration => planned.filter(|draws| *draws > 0).unwrap_or(rows),
        };
        Self { leased_draws: Some(leased_draws), ..plan }
    }
}

/// `None` for code, which draws when it likes.
fn draws_per_iteration(class: &UserClass, feeder: usize) -> Option<u64> {
    match class.tasks.order {
        _ if class.is_native() => None,
        _ if !class.feeders.contains(&feeder) => Some(0),
        TaskOrder::Random => Some(1),
        TaskOrder::Sequential => Some(class.tasks.tasks.iter().map(|task| u64::from(task.weight)).sum()),
    }
}

/// Known if the load counts iterations, and all its classes draw equally often in one.
fn planned_draws(load: &ClassLoad, of_classes: &[Option<u64>]) -> Option<u64> {
    let each = (*of_classes.first()?)?;
    let is_known = load.iterations.is_some() && of_classes.iter().all(|draws| *draws == Some(each));
    load.planned_iterations().checked_mul(each).filter(|_| is_known)
}

/// The rows of a worker that needs no coordination. Workers that draw in proportion to their shares take each row once
/// per pass. Each worker also covers all rows by itself, so no row is skipped when another worker is slow or lost.
#[derive(Debug)]
pub(crate) struct Rotation {
    rows: u64,
    draws: AtomicU64,
    share: Share,
}

#[derive(Debug)]
enum Share {
    /// Every `step`th number. If that returns to its first row early, all workers shift by one after each `round` draws.
    Even { first: u64, step: u64, round: Option<u64> },
    /// The numbers of the arrivals in these slots. Each pass but the first begins at a row that its number determines.
    Slots(Box<[u16]>),
}

impl Rotation {
    fn even(rows: u64, position: u64, workers: u64) -> Self {
        let (rows, step) = (rows.max(1), workers.max(1));
        let divisor = greatest_common_divisor(rows, step);
        let share = Share::Even { first: position, step, round: (divisor > 1).then_some(rows / divisor) };
        Self { rows, draws: AtomicU64::new(0), share }
    }

    /// A worker that joins later has no slots yet.
    fn by_slots(rows: u64, position: u64, workers: u64, slots: &SlotSet) -> Self {
        let even = Self::even(rows, position, workers);
        if slots.is_empty() || *slots == SlotSet::from_fn(|slot| u64::from(slot) % workers == position) {
            return even;
        }
        Self { share: Share::Slots((0..=u16::MAX).filter(|slot| slots.owns_user((*slot).into())).collect()), ..even }
    }

    pub(crate) fn next_row(&self) -> u64 {
        let draw = self.draws.fetch_add(1, Ordering::Relaxed);
        let (number, shift) = match &self.share {
            Share::Even { first, step, round } => (first + draw * step, round.map_or(0, |round| draw / round)),
            Share::Slots(slots) => {
                let count = slots.len() as u64;
                let number = draw / count * SLOTS_U64 + u64::from(slots[(draw % count) as usize]);
                let pass = number / self.rows;
                (number, if pass == 0 { 0 } else { Rng::with_seed(pass).u64(..self.rows) })
            }
        };
        pick::round_robin(self.rows, number + shift)
    }
}

fn greatest_common_divisor(a: u64, b: u64) -> u64 {
    if b == 0 { a } else { greatest_common_divisor(b, a % b) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// How often each row is drawn, if each of these draws once.
    fn counts<'a>(rows: u64, draws: impl Iterator<Item = &'a Rotation>) -> Vec<u64> {
        let mut counts = vec![0; rows as usize];
        draws.for_each(|rotation| counts[rotation.next_row() as usize] += 1);
        counts
    }

    #[test]
    fn even_workers_take_every_row_equally_often_together_and_each_alone() {
        for (workers, rows) in [(1, 5), (2, 4), (3, 4), (4, 4), (4, 6), (6, 4)] {
            let new = |position| Rotation::even(rows, position, workers);
            let (all, once): (Vec<_>, _) = ((0..workers).map(new).collect(), vec![1; rows as usize]);
            let mut turns = all.iter().cycle();
            for position in 0..workers {
                assert_eq!(counts(rows, turns.by_ref().take(rows as usize)), once);
                assert_eq!(counts(rows, std::iter::repeat_n(&new(position), rows as usize)), once);
            }
        }
    }

    #[test]
    fn unequal_workers_take_every_row_once_in_each_pass_of_their_arrivals() {
        let owner = |arrival: u64| [0, 1, 0, 2, 0, 1][(arrival % SLOTS_U64 % 6) as usize];
        let new =
            |position| Rotation::by_slots(12, position, 3, &SlotSet::from_fn(|slot| owner(slot.into()) == position));
        let all = [0, 1, 2].map(new);
        let mut arrivals = (0..).map(|arrival| &all[owner(arrival) as usize]);
        for pass in 0..6_000 {
            assert_eq!(counts(12, arrivals.by_ref().take(12)), [1; 12], "pass {pass}");
        }
        let alone = counts(12, std::iter::repeat_n(&new(2), 12_000));
        assert!(alone.iter().all(|count| (900..1_100).contains(count)), "{alone:?}");
    }
}

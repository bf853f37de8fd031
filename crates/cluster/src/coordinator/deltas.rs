//! Deltas that have arrived and are not yet in the log.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use akrida_model::ids::{Incarnation, Seq, WorkerId};
use akrida_model::stats::delta::Delta;
use akrida_model::stats::run::MergedIntervals;
use akrida_state::command::{DeltaBatch, DeltaPart};
use akrida_state::packed_size::packed_size;

use super::throttle::MergeThrottle;
use crate::limits;

/// Deltas of one run that came and are not applied. They are proposed one batch at a time: the next one gathers while one
/// is under way. A batch takes whole deltas, in the order in which they came, up to `limits::BATCH_BYTES_MAX`; how soon
/// the next one follows is a matter of its [`MergeThrottle`].
#[derive(Debug, Default)]
pub(super) struct Deltas {
    open: VecDeque<Sized>,
    open_bytes: usize,
    /// Deltas among the open ones that are their worker's last.
    open_ends: usize,
    pace: MergeThrottle,
    /// What is under way; nothing if empty.
    proposed: Vec<DeltaPart>,
    /// Workers whose deltas were not taken for want of room.
    turned_away: BTreeSet<WorkerId>,
}

#[derive(Debug)]
struct Sized {
    delta: Delta,
    bytes: usize,
    came_us: u64,
}

/// What became of a delta that arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Receipt {
    /// It is kept until it is applied.
    Kept,
    /// It came before and is on its way.
    UnderWay,
    /// It is applied already.
    Safe,
    /// One before it is missing.
    Gap,
    /// There is no room, or there was none for one before it.
    TurnedAway,
}

impl Deltas {
    /// Takes a delta of a worker of which everything up to `applied` is safe.
    pub(super) fn receive(&mut self, delta: Delta, applied: Seq, now_us: u64) -> Receipt {
        let last = self.last_of(&delta.worker, delta.incarnation).unwrap_or(applied).max(applied);
        if delta.seq <= applied {
            return Receipt::Safe;
        }
        if delta.seq <= last {
            return Receipt::UnderWay;
        }
        if delta.seq != last.next() {
            // Who was turned away is asked for what is missing once there is room. Before that it would send it in vain.
            return if self.turned_away.contains(&delta.worker) { Receipt::TurnedAway } else { Receipt::Gap };
        }
        let bytes = size_of_delta(&delta);
        if self.open_bytes + bytes > limits::DELTAS_BUFFERED_BYTES_MAX && !self.open.is_empty() {
            self.turned_away.insert(delta.worker);
            return Receipt::TurnedAway;
        }
        self.open_bytes += bytes;
        self.open_ends += usize::from(delta.last);
        self.open.push_back(Sized { delta, bytes, came_us: now_us });
        Receipt::Kept
    }

    /// The next batch to propose, if none is under way and it is time for one.
    pub(super) fn next_batch(&mut self, now_us: u64, sync_interval: Duration) -> Option<DeltaBatch> {
        if !self.proposed.is_empty() || !self.is_due(now_us, sync_interval) {
            return None;
        }
        let run = self.open.front()?.delta.run;
        let mut parts: BTreeMap<WorkerId, DeltaPart> = BTreeMap::new();
        let mut intervals = MergedIntervals::default();
        let mut size = 0_u64;
        // Deltas add less than their size to what they are merged with, so that there may be room for more of them.
        while self.fill(&mut parts, &mut intervals, limits::BATCH_BYTES_MAX.saturating_sub(size as usize)) {
            size = packed_size(&intervals) + parts.values().map(packed_size).sum::<u64>();
        }
        self.pace.propose(size, now_us);
        self.proposed = parts.into_values().collect();
        Some(DeltaBatch { run, parts: self.proposed.clone(), intervals })
    }

    /// Whether what there is should be proposed: by the pace, or because it has waited long enough, fills half the room,
    /// or ends the part of a worker in the run.
    fn is_due(&self, now_us: u64, sync_interval: Duration) -> bool {
        let has_waited_us = self.open.front().map_or(0, |oldest| now_us.saturating_sub(oldest.came_us));
        self.pace.allows(now_us)
            || has_waited_us >= sync_interval.as_micros() as u64
            || self.open_bytes > limits::DELTAS_BUFFERED_BYTES_MAX / 2
            || self.open_ends > 0
    }

    /// Moves open deltas into a batch, as many as certainly fit, and at least one into an empty batch. False if there was
    /// none to move.
    fn fill(
        &mut self,
        parts: &mut BTreeMap<WorkerId, DeltaPart>,
        intervals: &mut MergedIntervals,
        room: usize,
    ) -> bool {
        let mut bytes = 0;
        let fits = |next: &mut Sized, bytes, is_first| is_first || bytes + next.bytes <= room;
        while let Some(next) = self.open.pop_front_if(|next| fits(next, bytes, parts.is_empty())) {
            bytes += next.bytes;
            self.open_bytes -= next.bytes;
            self.open_ends -= usize::from(next.delta.last);
            let delta = next.delta;
            intervals.add(&delta.worker, &delta.interval);
            intervals.count_worker(&delta.worker, &delta.interval);
            let part = parts.entry(delta.worker.clone()).or_insert_with(|| DeltaPart {
                worker: delta.worker,
                incarnation: delta.incarnation,
                first: delta.seq,
                last: delta.seq,
                finished: delta.last,
                exchanges_so_far: delta.exchanges_so_far,
            });
            (part.last, part.finished) = (delta.seq, delta.last);
            part.exchanges_so_far = delta.exchanges_so_far;
        }
        bytes > 0
    }

    /// The batch that was under way is applied.
    pub(super) fn settle(&mut self) {
        self.proposed.clear();
    }

    /// Forgets everything: workers send again what is not safe.
    pub(super) fn forget(&mut self) {
        *self = Self { pace: self.pace, ..Self::default() };
    }

    /// Forgets what is not under way of a worker.
    pub(super) fn forget_worker(&mut self, worker: &WorkerId) {
        self.open.retain(|sized| sized.delta.worker != *worker);
        self.open_bytes = self.open.iter().map(|sized| sized.bytes).sum();
        self.open_ends = self.open.iter().filter(|sized| sized.delta.last).count();
    }

    /// Workers whose deltas were turned away, when there is room again.
    pub(super) fn take_turned_away(&mut self) -> BTreeSet<WorkerId> {
        let has_room = self.open_bytes < limits::DELTAS_BUFFERED_BYTES_MAX / 2;
        if has_room { std::mem::take(&mut self.turned_away) } else { BTreeSet::new() }
    }

    fn last_of(&self, worker: &WorkerId, incarnation: Incarnation) -> Option<Seq> {
        let open = self.open.iter().rev().map(|sized| &sized.delta);
        let open = open.filter(|delta| delta.incarnation == incarnation && delta.worker == *worker);
        let proposed = self.proposed.iter().filter(|part| part.incarnation == incarnation && part.worker == *worker);
        open.map(|delta| delta.seq).next().max(proposed.map(|part| part.last).next())
    }
}

/// The size of what a delta adds to an entry; merged with others it adds less.
fn size_of_delta(delta: &Delta) -> usize {
    packed_size(&delta.interval) as usize + delta.worker.0.len() + 64
}

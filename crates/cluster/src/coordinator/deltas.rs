//! Deltas that have arrived and are not yet in the log.

use std::collections::BTreeMap;
use std::time::Duration;

use akrida_model::ids::{Incarnation, Seq, WorkerId};
use akrida_state::command::DeltaBatch;
use akrida_state::packed_size::packed_size;
use akrida_state::run::Run;
use akrida_wire::packed_delta::PackedDelta;

use super::overload::Overload;
use super::throttle::MergeThrottle;
use super::{At, Settings, batch};
use crate::limits;

/// A statistics segment, and a second of plan time.
type Second = (u32, u64);

/// Size of the deltas that one entry merges. The coordinator does nothing else meanwhile.
fn batch_input_bytes_max(settings: &Settings) -> usize {
    settings.buffered_bytes_max / 4
}

/// What a delta counts as beyond its serialized size.
const DELTA_OVERHEAD_BYTES: usize = 256;

/// Deltas of one run that came and are not applied. They are proposed one batch at a time: the next one gathers while one
/// is under way. A batch takes whole deltas, the oldest seconds first, since deltas of one second merge best.
#[derive(Debug, Default)]
pub(super) struct Deltas {
    /// By second, then by arrival.
    open: BTreeMap<(Second, u64), OpenDelta>,
    arrivals: u64,
    open_bytes: usize,
    /// Deltas among the open ones that are their worker's last.
    open_ends: usize,
    /// When the first of the open ones came.
    open_since_us: Option<u64>,
    /// The last open delta of each worker, and the second that it is queued under.
    last_open: BTreeMap<WorkerId, (Incarnation, Seq, Second)>,
    /// The last delta of each worker in the batch under way; empty if there is none.
    last_proposed: BTreeMap<WorkerId, (Incarnation, Seq)>,
    /// The newest second, and how many deltas of it came.
    newest: (Second, usize),
    /// Workers whose deltas were not taken for want of room: since when, and the size of what they will send again.
    turned_away: BTreeMap<WorkerId, (u64, usize)>,
    /// The size of the entries.
    proposed_bytes: MergeThrottle,
    /// The size that they would have had without rounding.
    unrounded_bytes: MergeThrottle,
    pub(super) overload: Overload,
}

#[derive(Debug)]
struct OpenDelta {
    packed: PackedDelta,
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
    pub(super) fn receive(&mut self, packed: PackedDelta, applied: Seq, settings: &Settings, now_us: u64) -> Receipt {
        let delta = &packed.delta;
        let open = self.last_open.get(&delta.worker).copied().filter(|last| last.0 == delta.incarnation);
        let proposed = self.last_proposed.get(&delta.worker).filter(|last| last.0 == delta.incarnation);
        let last = open.map(|last| last.1).or(proposed.map(|last| last.1)).map_or(applied, |last| last.max(applied));
        if delta.seq <= last {
            return if delta.seq <= applied { Receipt::Safe } else { Receipt::UnderWay };
        }
        // Who was turned away is asked for what is missing once there is room. Before that it would send it in vain.
        if delta.seq != last.next() && !self.turned_away.contains_key(&delta.worker) {
            return Receipt::Gap;
        }
        let bytes = packed.endpoints.bytes().len() + packed_size(&delta.interval) as usize + DELTA_OVERHEAD_BYTES;
        self.overload.count(bytes, packed.endpoints.name_count(), delta.interval.measurements.resolution.interval_s);
        let is_full = self.open_bytes + bytes > settings.buffered_bytes_max && !self.open.is_empty();
        if is_full || delta.seq != last.next() {
            let missing = (delta.seq.0 - last.0).min(limits::DELTAS_IN_FLIGHT_MAX as u64) as usize;
            self.turned_away.entry(delta.worker.clone()).or_insert((now_us, 0)).1 = bytes * missing;
            return Receipt::TurnedAway;
        }
        self.turned_away.remove(&delta.worker);
        // A worker's deltas stay in order, whatever times it reports.
        let second = delta.interval.key().max(open.map(|last| last.2).unwrap_or_default());
        self.last_open.insert(delta.worker.clone(), (delta.incarnation, delta.seq, second));
        self.newest = self.newest.max((second, 0));
        self.newest.1 += usize::from(second == self.newest.0);
        self.open_bytes += bytes;
        self.open_ends += usize::from(delta.last);
        self.open_since_us.get_or_insert(now_us);
        self.arrivals += 1;
        self.open.insert((second, self.arrivals), OpenDelta { packed, bytes, came_us: now_us });
        Receipt::Kept
    }

    /// The next batch to propose, if none is under way and it is time for one.
    pub(super) fn next_batch(&mut self, run: &Run, settings: &Settings, at: At<'_>) -> Option<DeltaBatch> {
        let (rate, now_us) = (settings.statistics_bytes_per_s, at.now.mono_us);
        if !self.last_proposed.is_empty() || !self.is_due(run, settings, now_us) {
            return None;
        }
        let version = at.state.cluster_version();
        let mut deltas = self.oldest(settings);
        let (batch, bytes, unrounded_bytes) = loop {
            let mut batch = batch::merge(&deltas, run, version, settings);
            let (mut bytes, mut unrounded_bytes) = (packed_size(&batch), self.unrounded_bytes);
            unrounded_bytes.propose(bytes, rate, now_us);
            if unrounded_bytes.exceeds(limits::ROUND_BEYOND_S, rate, now_us) {
                batch::round(&mut batch);
                bytes = packed_size(&batch);
            }
            if bytes <= rate.saturating_mul(limits::DELAY_BEYOND_S) || deltas.len() == 1 {
                break (batch, bytes, unrounded_bytes);
            }
            deltas.truncate(deltas.len() / 2);
        };
        for _ in 0..deltas.len() {
            self.open.pop_first();
        }
        self.proposed_bytes.propose(bytes, rate, now_us);
        self.unrounded_bytes = unrounded_bytes;
        let parts = batch.parts.iter();
        self.last_proposed = parts.map(|part| (part.worker.clone(), (part.incarnation, part.last))).collect();
        self.recount();
        Some(batch)
    }

    /// Whether the open deltas should be proposed: they are gathered and the log has room, or they have waited long enough,
    /// fill a batch, or end the part of a worker in the run.
    fn is_due(&self, run: &Run, settings: &Settings, now_us: u64) -> bool {
        let Some(since_us) = self.open_since_us else { return false };
        let waited = Duration::from_micros(now_us.saturating_sub(since_us));
        if waited >= settings.sync_interval || self.open_bytes > batch_input_bytes_max(settings) || self.open_ends > 0 {
            return true;
        }
        // Counted once a second: this runs for every delta.
        let workers = self.overload.live_workers().unwrap_or(run.participants().len());
        let is_gathered =
            workers <= limits::UNGATHERED_WORKERS_MAX || self.newest.1 >= workers || waited >= limits::GATHER_WAIT;
        is_gathered && !self.proposed_bytes.exceeds(limits::DELAY_BEYOND_S, settings.statistics_bytes_per_s, now_us)
    }

    /// The deltas of the next batch: at least one.
    fn oldest(&self, settings: &Settings) -> Vec<&PackedDelta> {
        let (mut bytes, mut largest_bytes) = (0, BTreeMap::<Second, usize>::new());
        let fits = |((second, _), open): &(&(Second, u64), &OpenDelta)| {
            let has_room = bytes <= batch_input_bytes_max(settings)
                && (largest_bytes.contains_key(second)
                    || largest_bytes.values().sum::<usize>() <= limits::BATCH_SECONDS_BYTES_MAX);
            bytes += open.bytes;
            let largest = largest_bytes.entry(*second).or_default();
            *largest = open.bytes.max(*largest);
            has_room
        };
        self.open.iter().take_while(fits).map(|(_, open)| &open.packed).collect()
    }

    /// Updates what is derived from the open deltas, after some were removed.
    fn recount(&mut self) {
        self.open_bytes = self.open.values().map(|open| open.bytes).sum();
        self.open_ends = self.open.values().filter(|open| open.packed.delta.last).count();
        self.open_since_us = self.open.values().map(|open| open.came_us).min();
        self.last_open.clear();
        for (&(second, _), OpenDelta { packed: PackedDelta { delta, .. }, .. }) in &self.open {
            self.last_open.insert(delta.worker.clone(), (delta.incarnation, delta.seq, second));
        }
    }

    /// The batch that was under way is applied.
    pub(super) fn settle(&mut self) {
        self.last_proposed.clear();
    }

    /// Forgets all deltas: workers send again what is not safe.
    pub(super) fn forget(&mut self) {
        let Self { proposed_bytes, unrounded_bytes, overload, .. } = std::mem::take(self);
        *self = Self { proposed_bytes, unrounded_bytes, overload, ..Self::default() };
    }

    /// Forgets what is not under way of a worker.
    pub(super) fn forget_worker(&mut self, worker: &WorkerId) {
        self.turned_away.remove(worker);
        if self.last_open.contains_key(worker) {
            self.open.retain(|_, open| open.packed.delta.worker != *worker);
            self.recount();
        }
    }

    /// Workers whose deltas were turned away, longest waiting first, as far as there is room again. If all were asked at
    /// once, most would send in vain again.
    pub(super) fn take_turned_away(&mut self, settings: &Settings) -> Vec<WorkerId> {
        let mut waiting: Vec<_> = self.turned_away.iter().collect();
        waiting.sort_by_key(|(_, (since_us, _))| *since_us);
        let mut bytes = self.open_bytes;
        let fits = |(_, (_, missing_bytes)): &(&WorkerId, &(u64, usize))| {
            let has_room = bytes < batch_input_bytes_max(settings);
            bytes += missing_bytes;
            has_room
        };
        let asked: Vec<WorkerId> = waiting.into_iter().take_while(fits).map(|(worker, _)| worker.clone()).collect();
        asked.iter().for_each(|worker| _ = self.turned_away.remove(worker));
        asked
    }
}

//! Merges deltas into the batch of one log entry, in the form that the cluster's version allows.

use std::collections::BTreeMap;

use akrida_model::ids::WorkerId;
use akrida_model::layout::Versioned;
use akrida_model::limits::{ENDPOINTS_DEFAULT, ROUNDED_LATENCY_DIGITS};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::resolution::{NameQuota, Resolution};
use akrida_model::stats::run::{MergedInterval, MergedIntervals};
use akrida_state::command::{DeltaBatch, DeltaPart};
use akrida_state::run::Run;
use akrida_wire::packed_delta::{PackedDelta, sort_into_rows};

use super::{Settings, resets};

/// Merges deltas of a run. Those of each worker are consecutive.
pub(super) fn merge(deltas: &[&PackedDelta], run: &Run, cluster_version: u32, settings: &Settings) -> DeltaBatch {
    let max_names = run.spec().max_names.unwrap_or(ENDPOINTS_DEFAULT as u32);

    let mut intervals = add_up_endpoints(deltas, run, Resolution { max_names, ..Resolution::default() }, settings);
    let mut parts: BTreeMap<&WorkerId, DeltaPart> = BTreeMap::new();
    for PackedDelta { delta, endpoints } in deltas {
        // After the endpoints: a failure is listed under its endpoint only if that has a row.
        intervals.add(&delta.worker, &delta.interval);
        intervals.credit_worker(&delta.worker, &delta.interval, endpoints.counts());
        let part = parts.entry(&delta.worker).or_insert_with(|| DeltaPart {
            worker: delta.worker.clone(),
            incarnation: delta.incarnation,
            first: delta.seq,
            last: delta.seq,
            finished: false,
            exchanges_so_far: 0,
        });
        (part.last, part.finished, part.exchanges_so_far) = (delta.seq, delta.last, delta.exchanges_so_far);
    }
    resets::align_with_reset(&mut intervals, run);
    for second in intervals.seconds.values_mut() {
        for Measurements { resolution, .. } in second.sides_mut() {
            *resolution = Resolution { max_names, rounded_requests: 0, interval_s: resolution.interval_s };
        }
        second.measurements.downgrade(cluster_version);
        second.load.iter_mut().for_each(|load| load.downgrade(cluster_version));
    }
    DeltaBatch { run: run.id(), parts: parts.into_values().collect(), intervals }
}

/// Rounds the latencies of a batch, and records that.
pub(super) fn round(batch: &mut DeltaBatch) {
    for measurements in batch.intervals.seconds.values_mut().flat_map(MergedInterval::sides_mut) {
        measurements.resolution.rounded_requests = measurements.requests();
        measurements.round_latencies(ROUNDED_LATENCY_DIGITS);
    }
}

/// The endpoints of each second. A name that the run's totals have keeps its row, however many new ones come with it.
fn add_up_endpoints(deltas: &[&PackedDelta], run: &Run, limit: Resolution, settings: &Settings) -> MergedIntervals {
    let mut seconds: BTreeMap<_, Vec<&PackedDelta>> = BTreeMap::new();
    deltas.iter().for_each(|packed| seconds.entry(packed.delta.interval.key()).or_default().push(packed));
    let (mut intervals, known) = (MergedIntervals::default(), &run.stats().total.endpoints);
    let (mut quota, mut new_rows) = (None, BTreeMap::new());
    let mut row_of = |key: EndpointKey| {
        if known.contains_key(&key) {
            return key;
        }
        let quota = quota.get_or_insert_with(|| NameQuota::new(limit, known));
        new_rows.entry(key).or_insert_with_key(|key| quota.admit(key)).clone()
    };
    for of_second in seconds.values() {
        let rows = sort_into_rows(of_second.iter().map(|packed| &packed.endpoints), &mut row_of);
        intervals.second_of(&of_second[0].delta.interval).measurements.endpoints = (settings.add_up)(&rows);
    }
    intervals
}

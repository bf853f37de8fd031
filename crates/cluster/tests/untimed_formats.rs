//! Requests without a response time keep their bytes.

use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::stats::delta::{Delta, Interval};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::{EndpointMeasurements, Untimed};
use akrida_model::stats::run::{MergedIntervals, RunStats};
use akrida_wire::FromWorker;
use akrida_wire::body::unpack;

use crate::golden::variants::sample_of;
use crate::golden::{assert_same, compare};

fn delta(fill: impl Fn(&mut EndpointMeasurements)) -> Delta {
    let mut interval = Interval { to_us: 1_000_000, users: vec![1], ..Interval::default() };
    let endpoint = interval.measurements.endpoints.entry(EndpointKey::request("WS", "push")).or_default();
    endpoint.ok_latency.record(400_000);
    fill(endpoint);
    let worker = WorkerId("w1".into());
    Delta {
        run: RunId(7),
        worker,
        incarnation: Incarnation(1),
        seq: Seq(1),
        interval,
        last: false,
        exchanges_so_far: 4,
    }
}

fn untimed() -> Delta {
    delta(|endpoint| endpoint.untimed = Untimed { ok: 2, failed: 1 })
}

#[test]
fn untimed_requests_keep_their_bytes_on_the_wire_in_the_log_and_in_snapshots() {
    let (delta, mut intervals, mut stats) = (untimed(), MergedIntervals::default(), RunStats::default());
    intervals.add(&delta.worker, &delta.interval);
    stats.merge(&intervals);
    let message = FromWorker::Delta(Box::new(delta));
    let samples = [sample_of("delta", &message), sample_of("intervals", &intervals), sample_of("run-stats", &stats)];
    let known = compare("untimed", &samples);
    assert_same("run-stats", &unpack::<RunStats>(&known[2].1).unwrap(), &stats);
}

//! The paths of a locustfile's requests keep their bytes.

use akrida_model::stats::client_paths::{ClientPath, ClientPaths};
use akrida_model::stats::delta::Delta;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::run::{MergedIntervals, RunStats};
use akrida_wire::FromWorker;
use akrida_wire::body::unpack;

use crate::fixtures::{first_delta, first_second};
use crate::golden::variants::sample_of;
use crate::golden::{assert_same, compare};

fn paths() -> ClientPaths {
    let mut paths = ClientPaths::default();
    paths.add(ClientPath::Fast, "", 7);
    paths.add(ClientPath::Transport, "redirect", 2);
    paths.add(ClientPath::Stock, "stream=True", 1);
    paths
}

/// Without rounded latencies, whose field comes before the paths and is otherwise left out.
fn delta(paths: ClientPaths) -> Delta {
    first_delta(first_second(Measurements { client_paths: paths, ..Measurements::default() }))
}

#[test]
fn client_paths_keep_their_bytes_on_the_wire_in_the_log_in_snapshots_and_in_views() {
    let (delta, mut intervals, mut stats) = (delta(paths()), MergedIntervals::default(), RunStats::default());
    intervals.add(&delta.worker, &delta.interval);
    stats.merge(&intervals);
    assert_eq!(stats.total.client_paths, paths());
    let message = FromWorker::Delta(Box::new(delta));
    let samples = [
        sample_of("delta", &message),
        sample_of("intervals", &intervals),
        sample_of("run-stats", &stats),
        ("named".to_owned(), rmp_serde::to_vec_named(&paths()).unwrap()),
    ];
    let known = compare("client-paths", &samples);
    assert_same("delta", &unpack::<FromWorker>(&known[0].1).unwrap(), &message);
    assert_same("run-stats", &unpack::<RunStats>(&known[2].1).unwrap(), &stats);
}

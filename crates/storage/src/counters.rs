//! The metrics of the raft threads.

use std::sync::LazyLock;
use std::time::Instant;

use prometheus::{Histogram, IntCounterVec, exponential_buckets, register_histogram, register_int_counter_vec};

/// Why a metric cannot fail to be registered.
const ONCE: &str = "a valid name that is taken once";

static FSYNC: LazyLock<Histogram> = LazyLock::new(|| {
    // 0.1 ms to 3.3 s.
    let buckets = exponential_buckets(0.000_1, 2.0, 16).expect("they grow");
    let help = "Time until new log entries were durable on disk.";
    register_histogram!("locust_raft_wal_fsync_duration_seconds", help, buckets).expect(ONCE)
});

static PROPOSALS: LazyLock<IntCounterVec> = LazyLock::new(|| {
    let help = "Entries that this master proposed as the leader, and those that were rejected.";
    register_int_counter_vec!("locust_raft_proposals_total", help, &["result"]).expect(ONCE)
});

static SNAPSHOTS: LazyLock<IntCounterVec> = LazyLock::new(|| {
    let help = "Snapshots that were written: those that this master made, and those that a leader sent.";
    register_int_counter_vec!("locust_raft_snapshots_total", help, &["kind"]).expect(ONCE)
});

static MESSAGES: LazyLock<IntCounterVec> = LazyLock::new(|| {
    let help = "Messages with other masters; dropped ones met a full queue or no connection.";
    register_int_counter_vec!("locust_raft_messages_total", help, &["peer", "direction"]).expect(ONCE)
});

/// Makes all of them known, so that they are there before anything has happened.
pub(super) fn register() {
    LazyLock::force(&FSYNC);
    ["proposed", "dropped"].into_iter().for_each(|result| drop(PROPOSALS.with_label_values(&[result])));
    ["made", "received"].into_iter().for_each(|kind| drop(SNAPSHOTS.with_label_values(&[kind])));
}

/// New entries are safe on disk, which began then.
pub(super) fn written(began: Instant) {
    FSYNC.observe(began.elapsed().as_secs_f64());
}

/// An entry was proposed.
pub(super) fn proposed() {
    PROPOSALS.with_label_values(&["proposed"]).inc();
}

/// An entry that was proposed was not taken.
pub(super) fn dropped() {
    PROPOSALS.with_label_values(&["dropped"]).inc();
}

/// A snapshot that this master made was written.
pub(super) fn snapshot_made() {
    SNAPSHOTS.with_label_values(&["made"]).inc();
}

/// A snapshot that a leader sent was written.
pub(super) fn snapshot_received() {
    SNAPSHOTS.with_label_values(&["received"]).inc();
}

/// A message came from another master.
pub(super) fn count_received(peer: &str) {
    MESSAGES.with_label_values(&[peer, "received"]).inc();
}

/// A message went to another master, or could not.
pub(super) fn count_sent(peer: &str, is_sent: bool) {
    MESSAGES.with_label_values(&[peer, if is_sent { "sent" } else { "dropped" }]).inc();
}

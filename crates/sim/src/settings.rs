//! Leases and heartbeats that differ between masters, and change while they run.

use std::time::Duration;

use akrida_cluster::coordinator::Settings;
use akrida_cluster::limits;
use fastrand::Rng;

/// The longest lasts beyond the timeout of the shortest.
const LEASES_S: [u64; 4] = [2, 4, 20, 30];

/// As the program reckons it from the lease and the election timeout.
pub(crate) fn lost_after(lease: Duration) -> Duration {
    lease + limits::DRAIN_MAX + Duration::from_secs(1)
}

/// `base` with another lease and heartbeat.
pub(crate) fn draw_settings(base: Settings, random: &mut Rng) -> Settings {
    with_lease(base, LEASES_S[random.usize(..LEASES_S.len())], random)
}

/// `base` with the shortest lease.
pub(crate) fn draw_shortest(base: Settings, random: &mut Rng) -> Settings {
    with_lease(base, LEASES_S[0], random)
}

fn with_lease(base: Settings, lease_s: u64, random: &mut Rng) -> Settings {
    let heartbeat = Duration::from_millis(random.u64(300..=(250 * lease_s).min(5_000)));
    let lease = Duration::from_secs(lease_s);
    Settings { heartbeat, lease: Some(lease), lost_after: lost_after(lease), ..base }
}

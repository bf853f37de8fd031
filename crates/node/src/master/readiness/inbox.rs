//! The latest report of each other master.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use akrida_model::ids::Incarnation;
use akrida_os::wall_clock::read_machine_unix_ms;
use akrida_wire::body::unpack;
use akrida_wire::handshake::PeerHello;
use akrida_wire::readiness::MasterReport;

use super::lock;

/// An older report says nothing about the present.
const AGE_MAX: Duration = Duration::from_secs(20);

/// A report that was delayed makes its sender's clock look late, so the earliest of so many counts.
const CLOCK_READINGS: usize = 3;

#[derive(Default)]
pub(crate) struct ReportInbox(Mutex<BTreeMap<Arc<str>, Received>>);

struct Received {
    incarnation: Incarnation,
    at: Instant,
    report: Arc<MasterReport>,
    clock_ahead_ms: VecDeque<i64>,
}

impl ReportInbox {
    pub(crate) fn receive(&self, peer: &PeerHello, body: &[u8]) {
        let Ok(report) = unpack::<MasterReport>(body) else { return };
        let mut reports = lock(&self.0);
        let mut clock_ahead_ms = reports.remove(&peer.name).map(|old| old.clock_ahead_ms).unwrap_or_default();
        clock_ahead_ms.push_front(report.clock_unix_ms.wrapping_sub(read_machine_unix_ms()).cast_signed());
        clock_ahead_ms.truncate(CLOCK_READINGS);
        reports.retain(|_, received| received.at.elapsed() < AGE_MAX);
        let received =
            Received { incarnation: peer.incarnation, at: Instant::now(), report: Arc::new(report), clock_ahead_ms };
        reports.insert(Arc::clone(&peer.name), received);
    }

    /// The report of this incarnation of a master, and how far its clock is ahead in milliseconds.
    pub(super) fn find(&self, peer: &PeerHello) -> Option<(Arc<MasterReport>, i64)> {
        let reports = lock(&self.0);
        let received =
            reports.get(&peer.name).filter(|one| one.incarnation == peer.incarnation && one.at.elapsed() < AGE_MAX)?;
        Some((Arc::clone(&received.report), *received.clock_ahead_ms.iter().max()?))
    }
}

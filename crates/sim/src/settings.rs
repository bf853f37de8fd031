//! Leases and heartbeats that differ between masters, and change while they run.

use std::time::Duration;

use akrida_cluster::coordinator::Settings;
use akrida_cluster::limits;

use crate::clock::{MS, SECOND};
use crate::event::{Event, MasterEvent};
use crate::world::World;

/// The longest lasts beyond the timeout of the shortest.
const LEASES_S: [u64; 4] = [2, 4, 12, 20];

/// As the program reckons it from the lease and the election timeout.
pub(crate) fn lost_after(lease: Duration) -> Duration {
    lease + limits::DRAIN_MAX + Duration::from_secs(1)
}

impl World {
    pub(crate) fn change_settings(&mut self) {
        if self.faults.are_over {
            return;
        }
        // Sometimes for so long that a leader lowers the recorded lease.
        let most_us = if self.random.u32(..4) == 0 { 45 * SECOND } else { 8 * SECOND };
        self.schedule.after(self.random.u64(10 * MS..most_us), Event::ChangeSettings);
        // Until the cluster version lets a leader record its lease, all masters must have the same.
        let mut processes = self.masters.iter().filter_map(|master| master.process.as_ref());
        if !processes.any(|process| process.wiring.master().state().leases().longest.is_some()) {
            return;
        }
        if self.random.u32(..4) == 0 {
            let (worker, master) = (self.random.usize(..self.workers.len()), self.master_to_fail());
            self.note(format_args!("worker {worker} is stranded"));
            self.strand_worker(worker, master);
        }
        let shared = self.random.bool().then(|| self.draw_settings());
        for at in 0..self.masters.len() {
            let settings = shared.unwrap_or_else(|| self.draw_settings());
            self.note(format_args!("master {at} gets lease {:?}, heartbeat {:?}", settings.lease, settings.heartbeat));
            self.masters[at].settings = Some(settings);
            let wait_us = self.random.u64(..200 * MS);
            self.plan_at_master(at, wait_us, MasterEvent::ReloadSettings);
        }
        self.oracle.counts.settings_changes += 1;
    }

    fn draw_settings(&mut self) -> Settings {
        let lease_s = LEASES_S[self.random.usize(..LEASES_S.len())];
        let heartbeat = Duration::from_millis(self.random.u64(300..=250 * lease_s));
        let lease = Duration::from_secs(lease_s);
        Settings { heartbeat, lease: Some(lease), lost_after: lost_after(lease), ..self.settings }
    }
}

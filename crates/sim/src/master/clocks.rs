//! The masters' comparison of their wall clocks.

use std::sync::Arc;
use std::time::Duration;

use akrida_cluster::peer_clocks::{Agreement, PeerClocks};

use crate::world::World;

impl World {
    /// Each other master in use that is awake has just sent its clock.
    pub(crate) fn compare_clocks(&self, at: usize) -> Agreement {
        let (now_us, mut clocks) = (self.schedule.now_us(), PeerClocks::default());
        let others = || self.masters.iter().enumerate().filter(|(other, master)| *other != at && master.is_in_use);
        for (_, master) in others().filter(|(_, master)| master.is_awake()) {
            clocks.record(&master.name, master.clock.unix_ms(now_us), Duration::ZERO);
        }
        let names: Vec<_> = others().map(|(_, master)| (Arc::clone(&master.name), true)).collect();
        clocks.compare(&names, Duration::ZERO, self.masters[at].clock.unix_ms(now_us))
    }

    pub(super) fn follow_majority_clock(&mut self, at: usize) {
        let (agreement, mono_us) = (self.compare_clocks(at), self.masters[at].now(self.schedule.now_us()).mono_us);
        let Some(process) = &mut self.masters[at].process else { return };
        match agreement {
            Agreement::Confirmed => process.origin_unix_ms = None,
            Agreement::Outvoted(unix_ms, _) => process.origin_unix_ms = Some(unix_ms - mono_us / 1_000),
            Agreement::Unknown | Agreement::Contradicted(..) => {}
        }
    }
}

//! `akrida cluster restore`: prepares the state of a lost cluster to go on in a new one.

use std::sync::Arc;

use akrida_model::ids::WorkerId;

use crate::ClusterState;
use crate::member::Member;
use crate::queue::DequeueReason;
use crate::run::RunPhase;
use crate::shared_settings::SharedSettings;
use crate::worker::LossReason;

impl ClusterState {
    /// Drops the CA, the nodes that it admits and the shared settings, for a restore without their key.
    pub fn forget_encrypted_setup(&mut self) {
        (self.enrollment, self.settings) = (Arc::default(), SharedSettings::default());
    }

    /// Turns the state into that of a new single-master cluster: all runs are kept, and active ones are ended. Their
    /// workers count as lost: what they have measured since is unknown, and the statistics that they hold do not
    /// continue from this state.
    pub fn restart_with_founder(&mut self, founder: Member, now_unix_ms: u64) {
        self.schedules.values_mut().for_each(|schedule| schedule.restored_unix_ms = Some(now_unix_ms));
        Arc::make_mut(&mut self.enrollment).restart(&founder, now_unix_ms);
        self.members = vec![founder];
        self.superseded.clear();
        // Terms begin again, too.
        self.elections.clear();
        let present = self.workers.iter().filter(|(_, worker)| worker.is_present);
        let present: Vec<_> = present.map(|(id, worker)| (id.clone(), worker.incarnation)).collect();
        for (worker, incarnation) in &present {
            // They are all there, so none of them is refused.
            let _ = self.lose_worker(worker, *incarnation, LossReason::Silence);
        }
        // That they are lost is no fault of theirs.
        self.workers.values_mut().for_each(|worker| worker.losses = 0);
        let time_ms = self.time_ms;
        for run in self.open_runs_mut(|run| run.phase() != RunPhase::Ended) {
            let missing: Vec<WorkerId> = run.live().map(|(_, participant)| participant.worker.clone()).collect();
            // No worker is left to receive the effects.
            let _ = run.end(time_ms, &missing);
        }
        self.abandon_hooks();
        self.clear_queue(DequeueReason::Restored);
    }
}

//! The metrics of a master and its group.

use std::collections::BTreeMap;

use super::metric_set::MetricSet;
use crate::monitoring::metrics::{LeaderMetrics, MasterMetrics, PeerObservation};

impl MetricSet {
    pub(super) fn master(&mut self, master: &MasterMetrics) {
        self.flag("locust_raft_is_leader", "Whether this master is the leader.", master.is_leader);
        self.flag("locust_raft_has_leader", "Whether this master knows of a leader.", master.has_leader);
        self.count("locust_raft_term", "The Raft term that this master knows.", master.term);
        self.count("locust_raft_last_index", "The last entry of this master's log.", master.last_index);
        self.count("locust_raft_commit_index", "The last entry known to be committed.", master.commit_index);
        self.count("locust_raft_applied_index", "The last entry that was applied.", master.applied_index);
        self.counter(
            "locust_raft_leader_changes_total",
            "Changes of leader or term that this master has seen since it started.",
            master.leader_changes,
        );
        self.count("locust_connections", "Connections of workers to this master.", master.connections);
        let help = "The limit of connections from workers and masters.";
        self.count("locust_connections_limit", help, master.connections_max);
        if let Some(disk) = &master.disk {
            self.count("locust_raft_log_bytes", "Size of the log and its snapshots on disk.", disk.data_bytes);
            self.count("locust_data_disk_free_bytes", "Free space on the disk of the data directory.", disk.free_bytes);
            self.count("locust_data_disk_size_bytes", "Capacity of the disk of the data directory.", disk.size_bytes);
        }
        self.process(&master.process);
        if let Some(leader) = &master.leader {
            self.leader(leader);
        }
    }

    fn leader(&mut self, leader: &LeaderMetrics) {
        let peers = |value: fn(&PeerObservation) -> Option<f64>| {
            leader.peers.iter().filter_map(move |peer| Some(([("peer", peer.name.as_str())], value(peer)?)))
        };
        let help = "The last entry that another master is known to have.";
        self.gauges("locust_raft_peer_match_index", help, peers(|peer| Some(peer.match_index? as f64)));
        let help = "Entries by which another master lags.";
        self.gauges("locust_raft_peer_lag_entries", help, peers(|peer| Some(peer.lag? as f64)));
        let help = "Whether another master responded within an election timeout.";
        self.gauges("locust_raft_peer_healthy", help, peers(|peer| Some(peer.is_healthy.into())));
        let help = "How long ago this leader heard from another master.";
        self.gauges(
            "locust_raft_peer_last_contact_seconds",
            help,
            peers(|peer| Some(peer.time_since_contact?.as_secs_f64())),
        );
        self.work(leader);
        self.count("locust_workers_connected", "Workers that are connected.", leader.connected());
        let help = "Workers that a run waits for when it starts by itself.";
        self.count("locust_workers_expected", help, leader.workers_expected);
        let mut states: BTreeMap<&str, u64> = BTreeMap::new();
        leader.workers.iter().for_each(|worker| *states.entry(&worker.state).or_default() += 1);
        let states = states.iter().map(|(state, count)| ([("state", *state)], *count as f64));
        self.gauges("locust_workers", "Workers by state.", states);
        self.webhooks(&leader.webhooks);
        let help = "1 if the cluster would survive the loss of any one master, and a rolling restart.";
        self.flag("locust_cluster_survives_failover", help, leader.survives_failover);
        self.exporter_workers(&leader.workers);
        self.active_runs(leader);
        for exported in &leader.runs {
            let mut of_run = Self::default();
            of_run.run(&exported.run);
            of_run.exporter_run(&exported.run);
            self.merge(of_run, exported);
        }
        if leader.runs.is_empty() {
            self.before_the_first_run();
        }
    }

    /// What the leader has done, and has yet to do.
    fn work(&mut self, leader: &LeaderMetrics) {
        let help = "Entries that this leader has proposed and that are not applied yet.";
        self.count("locust_raft_proposals_pending", help, leader.proposals_pending);
        let help = "How far the merged statistics of the slowest worker are behind the run.";
        self.gauge("locust_stats_merge_lag_seconds", help, leader.merge_lag_us as f64 / 1e6);
        let help = "Seconds of statistics that workers resent; they count once.";
        self.counter("locust_stats_duplicates_dropped_total", help, leader.repeated_deltas);
        let help = "Times that users had to move from one worker to another during a run.";
        self.counter("locust_rebalances_total", help, leader.rebalances);
        self.counter("locust_audit_events_total", "Actions and logins in the audit log.", leader.audited);
    }
}

impl LeaderMetrics {
    /// Workers that can take part in a run.
    pub(super) fn connected(&self) -> u64 {
        self.workers.iter().filter(|worker| worker.is_present).count() as u64
    }
}

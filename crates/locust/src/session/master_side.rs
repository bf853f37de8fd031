//! What the master-side code of a run does to its processes.

use std::sync::Arc;
use std::time::Duration;

use super::assignment::Counts;
use super::{Send, Session, send};
use crate::message::from_worker::Report;
use crate::message::relayed::Job;
use crate::message::to_worker::ToWorker;
use crate::report;
use crate::zmtp::router::ConnectionId;

impl Session {
    /// The processes that take users, each with its number if that counts the processes of all workers.
    pub fn members(&self) -> impl Iterator<Item = (&Arc<str>, Option<u32>)> {
        let ready = self.peers.iter().filter(|(_, peer)| peer.ready_since.is_some());
        ready.map(|(node, peer)| (node, peer.has_own_index.then_some(peer.index)))
    }

    /// The process at the other end of a connection.
    #[must_use]
    pub fn node_at(&self, connection: ConnectionId) -> Option<&Arc<str>> {
        self.connections.get(&connection)
    }

    /// The connection of a process, unless it is away.
    #[must_use]
    pub fn connection_of(&self, node: &str) -> Option<ConnectionId> {
        self.peers.get(node)?.connection
    }

    /// Users that start from now on get the host and the options of a job.
    pub fn take_job(&mut self, job: &Job) {
        self.run.options.extend(job.options.clone());
        self.run.host = job.host.as_deref().map(Arc::from).or(self.run.host.take());
        self.resume();
    }

    /// A ramp has reached `user_count` users. Every process is notified.
    pub fn complete_ramp(&mut self, user_count: u64, now: Duration) {
        self.all_exist = Some((now, user_count));
        self.peers.values_mut().for_each(|peer| peer.order.knows_all = false);
    }

    /// Stops all users. No order follows until the next job: with any order, a process would start the test again.
    pub fn pause(&mut self) -> Vec<Send> {
        self.is_paused = true;
        self.peers.iter().filter_map(|(node, peer)| send(node, peer, ToWorker::Stop)).collect()
    }

    pub(super) fn resume(&mut self) {
        if std::mem::take(&mut self.is_paused) {
            self.peers.values_mut().for_each(|peer| peer.order.told = Counts::new());
        }
    }

    /// Adds requests that no process here has made.
    pub fn add_report(&mut self, report: &Report, plan_us: u64) {
        self.measured.merge(&report::measurements(report, plan_us));
    }
}

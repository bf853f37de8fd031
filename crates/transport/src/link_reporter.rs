//! A worker's reports on one link: its own problems, and whether it could connect to this master again.

use std::future::pending;
use std::net::SocketAddr;

use akrida_wire::body::pack_named;
use akrida_wire::frame::FrameKind;
use akrida_wire::readiness::WorkerReport;
use tokio::sync::{Notify, watch};
use tokio::time::sleep;

use crate::addresses::MasterAddress;
use crate::limits;
use crate::masters::MasterLinksOptions;
use crate::partition_switch::PartitionSwitch;
use crate::probe::Probe;
use crate::queue::FrameSender;
use crate::tls::LinkTls;

pub(super) struct LinkReporter<'a> {
    pub(super) options: &'a MasterLinksOptions,
    pub(super) master: &'a MasterAddress,
    pub(super) address: SocketAddr,
    pub(super) sender: &'a FrameSender,
    /// Notified when the master has loaded other certificates.
    pub(super) master_tls_changed: &'a Notify,
}

impl LinkReporter<'_> {
    /// Reports until it is dropped.
    pub(super) async fn run<T>(self) -> T {
        let (reconnect_error, errors) = watch::channel(None);
        tokio::join!(self.probe(&reconnect_error), self.send_changes(errors));
        pending().await
    }

    async fn send_changes(&self, mut errors: watch::Receiver<Option<String>>) {
        let mut problems = self.options.problems.subscribe();
        loop {
            let report = WorkerReport {
                problems: problems.borrow_and_update().clone(),
                reconnect_error: errors.borrow_and_update().clone(),
            };
            if !self.sender.push(FrameKind::Readiness, pack_named(&report)).await {
                return;
            }
            tokio::select! {
                _ = problems.changed() => {}
                _ = errors.changed() => {}
            }
        }
    }

    /// TLS handshakes of a thousand workers would keep a master busy, so one is made only after certificates have changed.
    async fn probe(&self, reconnect_error: &watch::Sender<Option<String>>) {
        let mut own_tls = self.options.tls.as_ref().map(LinkTls::generations);
        let (mut needs_tls, mut failures) = (false, 0);
        loop {
            let regular = limits::WORKER_PROBE_INTERVAL.mul_f64(0.75 + fastrand::f64() / 2.0);
            let own_tls_changed = async {
                match &mut own_tls {
                    Some(generations) => drop(generations.changed().await),
                    None => pending().await,
                }
            };
            tokio::select! {
                () = sleep(if failures > 0 { limits::PROBE_RETRY } else { regular }) => {}
                () = self.master_tls_changed.notified() => needs_tls = true,
                () = own_tls_changed => needs_tls = true,
            }
            if needs_tls {
                // All workers learn of a master's change at the same moment.
                sleep(limits::PROBE_RETRY.mul_f64(fastrand::f64())).await;
            }
            let probe = Probe {
                host: &self.master.host,
                port: self.master.port,
                preferred: Some(self.address),
                tls: self.options.tls.as_ref().filter(|_| needs_tls),
                partition_switch: &PartitionSwitch::default(),
            };
            let error = probe.run().await.err();
            (needs_tls, failures) = if error.is_some() { (needs_tls, failures + 1) } else { (false, 0) };
            let error = error.filter(|_| failures >= limits::PROBE_FAILURES_REPORTED);
            reconnect_error.send_if_modified(|known| std::mem::replace(known, error.clone()) != error);
        }
    }
}

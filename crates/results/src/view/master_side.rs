//! The master side of a run, as users see it.

use std::sync::Arc;

use akrida_notice::Code;
use akrida_state::limits;
use akrida_state::master_side::{Finished, HostFailure, HostId, HostKind, HostLoss, MasterSide};
use akrida_state::run::Run;
use serde::{Deserialize, Serialize};

use crate::check::{Check, Status};

/// The master side of a hosted run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MasterSideView {
    /// Its host; `None` before the first claim and after the host's loss.
    pub owner: Option<HostId>,
    /// The last epoch; 0 before the first claim.
    pub epoch: u64,
    /// Set once its code is done with the run, which is after the run has ended.
    pub finished: Option<Finished>,
    /// Why the run was never launched, if for lack of a host.
    pub failure: Option<String>,
}

/// A host that was lost in mid-run. Instants are in seconds of plan time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LostHostView {
    /// Its name.
    pub host: Arc<str>,
    /// When it was declared lost.
    pub at_s: f64,
    /// The master that took over, if one did.
    pub successor: Option<Arc<str>>,
    /// When that was.
    pub taken_over_at_s: Option<f64>,
}

impl MasterSideView {
    pub(crate) fn from_side(side: &MasterSide) -> Self {
        let failure = side.failure.as_ref().map(failure_text);
        Self { owner: side.owner.clone(), epoch: side.epoch, finished: side.finished, failure }
    }
}

pub(crate) fn lost_hosts(run: &Run) -> Vec<LostHostView> {
    let view = |loss: &HostLoss| {
        let at_us = loss.at_us?;
        Some(LostHostView {
            host: Arc::clone(&loss.host.name),
            at_s: seconds(at_us),
            successor: loss.successor.as_ref().map(|(host, _)| Arc::clone(&host.name)),
            taken_over_at_s: loss.successor.as_ref().map(|(_, us)| seconds(at_us.max(*us))),
        })
    };
    run.master_side().iter().flat_map(|side| &side.losses).filter_map(view).collect()
}

/// What happened to its hosts, and the notices of the run.
pub(crate) fn check(run: &Run) -> Vec<Check> {
    let mut checks = Vec::new();
    if let Some(side) = run.master_side() {
        checks.extend(
            side.failure.iter().map(|failure| Check::new(Code::HostLost, Status::Invalid, failure_text(failure))),
        );
        checks.extend(side.losses.iter().map(check_loss));
    }
    checks.extend(super::raised::check_as_released(run));
    checks
}

fn failure_text(failure: &HostFailure) -> String {
    match failure {
        HostFailure::NoHost => format!(
            "the run was not started, since no process ran its master-side code within {} s",
            limits::HOST_CLAIM_TIMEOUT.as_secs()
        ),
        HostFailure::LostInSetup(host) => format!(
            "the run was not started, since the host of its master-side code, {}, was lost during test_start",
            describe(host)
        ),
    }
}

fn check_loss(loss: &HostLoss) -> Check {
    let lost = format!("the host of the master-side code, {}, was lost", describe(&loss.host));
    let Some(at_us) = loss.at_us else {
        return Check::new(
            Code::HostLost,
            Status::Note,
            format!("{lost} after the run had ended; its last listeners may not have run"),
        );
    };
    let takeover = loss.successor.as_ref().map_or_else(
        || "no other host took over".to_owned(),
        |(host, us)| format!("{} took over at {:.1} s", describe(host), seconds(at_us.max(*us))),
    );
    let cost = "its state and the messages in flight were lost, so items that it handed out may repeat";
    Check::new(Code::HostLost, Status::Degraded, format!("{lost} at {:.1} s, and {takeover}; {cost}", seconds(at_us)))
}

fn describe(host: &HostId) -> String {
    match host.kind {
        HostKind::Master => format!("master {}", host.name),
        HostKind::Client => host.name.to_string(),
    }
}

fn seconds(us: u64) -> f64 {
    us as f64 / 1e6
}

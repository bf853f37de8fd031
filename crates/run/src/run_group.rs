//! The masters that a followed run belongs to: this process, or a cluster far away.

use akrida_client::FollowedRun;
use akrida_cluster::coordinator::OperatorCommand;
use akrida_coordinator::ViewReceiver;
use akrida_coordinator::master_side::HostLink;
use akrida_model::ids::RunId;

use crate::standalone::Standalone;

/// The masters of a run that is followed.
#[allow(async_fn_in_trait, reason = "it is used on one thread")]
pub trait RunGroup {
    /// Where the views of the run appear.
    fn views(&self) -> ViewReceiver;

    /// Gives an order; the inner error is what the group has against it. An order that travels far may be refused later,
    /// which is then logged.
    async fn order(&self, order: OperatorCommand) -> anyhow::Result<Result<(), String>>;

    /// Opens a link to the leader for a host of this run's master-side code.
    async fn host_link(&self, run: RunId) -> HostLink;

    /// Whether this process exports the run's metrics now. Of several masters that follow one run, only the leader does.
    fn is_exporter(&self) -> bool {
        true
    }
}

impl RunGroup for Standalone {
    fn views(&self) -> ViewReceiver {
        self.views()
    }

    async fn order(&self, order: OperatorCommand) -> anyhow::Result<Result<(), String>> {
        Ok(self.order(order).await?.map(|_| ()).map_err(|refusal| refusal.to_string()))
    }

    async fn host_link(&self, _: RunId) -> HostLink {
        self.host_link()
    }
}

impl RunGroup for FollowedRun {
    fn views(&self) -> ViewReceiver {
        self.views()
    }

    async fn order(&self, order: OperatorCommand) -> anyhow::Result<Result<(), String>> {
        Ok(self.order(order))
    }

    async fn host_link(&self, run: RunId) -> HostLink {
        let (sender, receiver) = akrida_client::host_link(self.client(), run);
        HostLink { sender, receiver }
    }
}

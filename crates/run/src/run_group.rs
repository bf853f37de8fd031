//! The masters that a followed run belongs to: this process, or a cluster far away.

use akrida_actors::coordinator::ViewReceiver;
use akrida_client::FollowedRun;
use akrida_cluster::coordinator::OperatorCommand;

use crate::standalone::Standalone;

/// The masters of a run that is followed.
#[allow(async_fn_in_trait, reason = "it is used on one thread")]
pub trait RunGroup {
    /// Where the views of the run appear.
    fn views(&self) -> ViewReceiver;

    /// Gives an order; the inner error is what the group has against it. An order that travels far may be refused later,
    /// which is then logged.
    async fn order(&self, order: OperatorCommand) -> anyhow::Result<Result<(), String>>;
}

impl RunGroup for Standalone {
    fn views(&self) -> ViewReceiver {
        self.views()
    }

    async fn order(&self, order: OperatorCommand) -> anyhow::Result<Result<(), String>> {
        Ok(self.order(order).await?.map(|_| ()).map_err(|refusal| refusal.to_string()))
    }
}

impl RunGroup for FollowedRun {
    fn views(&self) -> ViewReceiver {
        self.views()
    }

    async fn order(&self, order: OperatorCommand) -> anyhow::Result<Result<(), String>> {
        Ok(self.order(order))
    }
}

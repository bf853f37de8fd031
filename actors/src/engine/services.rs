//! What the engine does for users that another program runs: it deals their rows, and schedules their arrivals.

use std::fmt;
use std::sync::{Arc, OnceLock};

use actix::ArbiterHandle;
use akrida_cluster::worker::open_load::ArbiterPosition;
use akrida_feeders::RunFeeders;
use akrida_model::hooks::HookValues;
use akrida_users::shared::remote::RemoteUsers;

use super::Preparation;
use super::running::RunningUsers;
use super::user_pool::UserPool;

/// The engine's part in one run of an external runner.
pub struct EngineServices {
    pub(super) preparation: Preparation,
    pub(super) arbiter: ArbiterHandle,
}

impl EngineServices {
    /// The setup's values, which arrive before the launch.
    #[must_use]
    pub fn setup_values(&self) -> Arc<OnceLock<HookValues>> {
        self.preparation.hooks.as_ref().map(|hooks| Arc::clone(&hooks.first_values)).unwrap_or_default()
    }

    #[must_use]
    pub fn feeders(&self) -> Arc<RunFeeders> {
        Arc::clone(&self.preparation.feeders)
    }

    /// The arbiter on which [`Self::schedule_arrivals`] calls its users.
    #[must_use]
    pub fn arbiter(&self) -> &ArbiterHandle {
        &self.arbiter
    }

    /// A pool that serves the arrivals of the run's open model by these users. It measures only arrivals and its own lag.
    ///
    /// # Errors
    /// If the arbiter has died.
    pub async fn schedule_arrivals(self, users: Arc<dyn RemoteUsers>) -> Result<Box<dyn UserPool>, Arc<str>> {
        let slots = self.preparation.assignment.slots.clone();
        let preparation = Preparation { remote_users: Some(users), ..self.preparation };
        let actors = preparation.on(&self.arbiter, ArbiterPosition { arbiter: 0, arbiters: 1 }).await;
        // The runner's own pool leases and reports the rows.
        Ok(Box::new(RunningUsers::new(vec![actors.map_err(|_| "no event loop is running")?], Arc::default(), slots)))
    }
}

impl fmt::Debug for EngineServices {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EngineServices").finish_non_exhaustive()
    }
}

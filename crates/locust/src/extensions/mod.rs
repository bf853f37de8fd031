//! What Akrida adds to locustfiles: the open model, and rows of data files.
//!
//! The engine decides both, as it does for scenario files. Each Python process with users connects to a socket of the run, the
//! same for a `LocalRunner` and for a worker behind the bridge. A run that needs neither has no such socket.
//!
//! - `protocol`: the messages; `run_link.py` is the other end
//! - `server`: the socket and its connections
//! - `processes`: which process runs which user of an open model
//! - `pool`: the users of the run, as the worker sees them

mod outbox;
mod pool;
mod processes;
mod protocol;
mod server;

use std::sync::Arc;

use akrida_actors::engine::EngineServices;
use akrida_actors::engine::user_pool::UserPool;
use akrida_model::assignment::Assignment;
use akrida_scenario::model::Scenario;
use pool::ExtendedPool;
use processes::Processes;
pub(crate) use protocol::LinkOptions;
use server::Server;

/// The socket of a run, before its processes exist.
#[derive(Debug)]
pub(crate) struct Extensions {
    server: Server,
    processes: Processes,
    services: EngineServices,
    /// How processes connect.
    pub(crate) link: LinkOptions,
}

/// What a run uses of the extensions, in words for a message; `None` if nothing.
pub(crate) fn used_by(scenario: &Scenario, assignment: &Assignment) -> Option<&'static str> {
    let arrivals = assignment.plan.arrivals().map(|_| "an arrival rate");
    arrivals.or((!scenario.feeders.is_empty()).then_some("akrida.data()"))
}

impl Extensions {
    /// Opens the socket, if the run needs it.
    pub(crate) fn open(
        scenario: &Scenario,
        assignment: &Assignment,
        services: EngineServices,
    ) -> Result<Option<Self>, Arc<str>> {
        if used_by(scenario, assignment).is_none() {
            return Ok(None);
        }
        let processes = Processes::new(scenario.classes.iter().map(|class| Arc::clone(&class.name)).collect());
        let (server, address) = Server::open(services.arbiter(), processes.clone(), services.feeders())
            .map_err(|error| format!("cannot open a socket for Locust processes: {error}"))?;
        let link = LinkOptions { address, is_open: assignment.plan.arrivals().is_some() };
        Ok(Some(Self { server, processes, services, link }))
    }

    /// The pool of a run with these extensions. `locust` stands for the processes.
    pub(crate) async fn extend(
        extensions: Option<Self>,
        locust: Box<dyn UserPool>,
    ) -> Result<Box<dyn UserPool>, Arc<str>> {
        let Some(Self { server, processes, services, link }) = extensions else { return Ok(locust) };
        let feeders = services.feeders();
        let arrivals =
            if link.is_open { Some(services.schedule_arrivals(Arc::new(processes.clone())).await?) } else { None };
        Ok(Box::new(ExtendedPool::new(locust, arrivals, feeders, processes, server)))
    }
}

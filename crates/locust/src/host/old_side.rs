//! The old side of a paired run on a `LocalRunner`: a second process with the same file, which gets the same commands.

use std::sync::Arc;

use akrida_actors::engine::user_pool::{ExternalRunner, UserPool};
use akrida_actors::engine::{EngineServices, RunLinks};
use akrida_model::assignment::Assignment;
use akrida_model::ids::RunId;
use akrida_model::side::Side;
use akrida_scenario::model::Scenario;
use futures_util::future::LocalBoxFuture;
use serde_json::Value;
use tokio::sync::watch;

use super::local_users::{LocalReports, LocalUsers};
use super::{Host, Request};
use crate::extensions::{Extensions, LinkOptions};
use crate::python::controller::{Controller, LoadRequest};
use crate::samples;

#[derive(Debug)]
pub(super) struct OldSideRunner {
    pub(super) host: Host,
    /// The base URL of the old side.
    pub(super) target: Arc<str>,
}

/// A process for the old side that has fired `init`, as the host takes it over.
#[derive(Debug)]
pub(super) struct LoadedOldSide {
    pub(super) controller: Controller,
    pub(super) run: RunId,
    pub(super) target: Arc<str>,
    pub(super) reports: watch::Sender<LocalReports>,
    pub(super) capture: Value,
    pub(super) link: Option<LinkOptions>,
}

impl ExternalRunner for OldSideRunner {
    fn prepare(
        &self,
        scenario: &Scenario,
        assignment: &Assignment,
        links: &RunLinks,
        services: EngineServices,
    ) -> LocalBoxFuture<'static, Result<Box<dyn UserPool>, Arc<str>>> {
        let (host, target, run) = (self.host.clone(), Arc::clone(&self.target), assignment.run);
        let (reports, capture) =
            (watch::Sender::new(LocalReports::new(scenario, links)), samples::settings(&links.capture));
        let users = LocalUsers::new(host.clone(), reports.clone(), assignment, Side::Old);
        let extensions = Extensions::open(scenario, assignment, services);
        let (mut request, settings) = (host.loaded.0.clone(), host.loaded.1.with_host(&target));
        (request.client.side, request.console.shows_progress) = (Some(Side::Old), false);
        let load = move || -> Result<_, String> {
            let mut controller =
                Controller::load(LoadRequest { inits_at_once: true, ..request }).map_err(|error| error.to_string())?;
            controller.release_output();
            controller.init(&settings).map_err(|error| error.message)?;
            Ok(controller)
        };
        Box::pin(async move {
            let extensions = extensions?;
            let controller = tokio::task::spawn_blocking(load).await.map_err(|error| error.to_string())??;
            let link = extensions.as_ref().map(|extensions| extensions.link.clone());
            host.send(Request::OldSide(Box::new(LoadedOldSide { controller, run, target, reports, capture, link })))
                .await;
            Extensions::extend(extensions, Box::new(users)).await
        })
    }
}

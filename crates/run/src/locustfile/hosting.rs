//! Has the loaded locustfile of this process control runs.

use std::sync::Arc;
use std::time::Duration;

use akrida_api::RunParams;
use akrida_locust::host::protocol::{Load, Settings};
use akrida_locust::host::{Attachment, Ending, Host, HostOptions, NOT_JUDGED, RunSetup};
use akrida_locust::python::outline::Outline;
use akrida_model::bundle::Bundle;
use akrida_model::ids::RunId;
use akrida_os::shutdown::Signals;
use akrida_report::exceptions::exceptions;
use akrida_report::worker_report::worker_report;
use akrida_state::master_side::HostKind;
use akrida_state::view::RunView;
use akrida_state::view::master_side::MasterSideView;
use serde_json::json;
use tokio::sync::mpsc;

use super::loading::Loaded;
use super::{outline_in, settings, shapes};
use crate::options::RunOptions;
use crate::run_group::RunGroup;

/// How long a master that has not fired `init` leaves a run to one that has.
const STANDBY_DELAY: Duration = Duration::from_millis(750);

/// A host for the locustfile of this process.
#[derive(Clone, Debug)]
pub struct Hosting {
    /// The host itself.
    pub host: Host,
    kind: HostKind,
    is_local: bool,
    /// The run that the command line asks for.
    own: Arc<RunSetup>,
}

impl Hosting {
    /// Takes the process over. `options` are those that came with it. Needs a running actix system.
    #[must_use]
    pub fn start(
        loaded: Loaded,
        options: &RunOptions,
        (kind, name): (HostKind, &str),
        start_requests: Option<mpsc::Sender<Load>>,
    ) -> Self {
        let is_local = loaded.is_local();
        let Loaded { controller, settings, .. } = loaded;
        let own = Arc::new(setup(&controller.outline, settings.clone(), &options.params));
        let host = Host::start(controller, HostOptions { kind, name: name.into(), settings, start_requests });
        Self { host, kind, is_local, own }
    }

    /// Whether its process has a `LocalRunner`, and so all users.
    #[must_use]
    pub fn is_local(&self) -> bool {
        self.is_local
    }

    /// Offers to host the run that the command line asks for.
    pub async fn attach_own(&self, group: &impl RunGroup, run: RunId) {
        self.attach(group, run, RunSetup::clone(&self.own)).await;
    }

    /// Offers to host a run of this file that somebody else has started.
    pub async fn attach_requested(&self, group: &impl RunGroup, run: RunId, bundle: &Bundle) -> anyhow::Result<()> {
        let outline = outline_in(bundle)?;
        let setup = match params_in(&outline) {
            Some(params) => setup(&outline, settings::of_request(&outline, bundle, &params)?, &params),
            None => RunSetup::clone(&self.own),
        };
        self.attach(group, run, setup).await;
        Ok(())
    }

    async fn attach(&self, group: &impl RunGroup, run: RunId, setup: RunSetup) {
        let views = group.views();
        let figures = Box::new(move || {
            let view = views.borrow().clone()?;
            Some(json!({"report": worker_report(&view), "exceptions": exceptions(&view)["exceptions"]}))
        });
        let link = group.host_link(run).await;
        self.host.attach(Attachment { run, link, setup, standby_delay: STANDBY_DELAY, figures }).await;
    }

    /// The program ends. Returns the exit code that the file chooses, if any.
    pub async fn quit(&self) -> Option<u8> {
        unless_interrupted(self.host.quit()).await
    }
}

/// The attached run has ended, and the process of the file, if there is one, is to quit. Returns the exit code that the file
/// gives the run, if any.
pub async fn judge(hosting: Option<&Hosting>, view: &RunView) -> Option<u8> {
    let Hosting { host, kind, .. } = hosting?;
    // A master that runs the users itself leaves no part to a client.
    let is_foreign =
        |side: &MasterSideView| side.epoch == 1 && side.owner.as_ref().is_some_and(|owner| owner.kind != *kind);
    let ending = if view.master_side.as_ref().is_none_or(is_foreign) { Ending::Replay } else { Ending::Quit };
    unless_interrupted(host.finish(ending)).await
}

/// The parameters of the request that has started a run; `None` for a run that masters start by themselves.
pub fn params_in(outline: &Outline) -> Option<RunParams> {
    serde_json::from_value(outline.run_params.clone()?).ok()
}

fn setup(outline: &Outline, settings: Settings, params: &RunParams) -> RunSetup {
    let (run_time, is_open) = (params.run_time, params.arrival_rate_per_s.is_some());
    let follows_shape = outline.shape().is_some();
    RunSetup {
        settings,
        run_time,
        is_open,
        follows_shape,
        has_fallback: follows_shape && shapes::load(outline).is_ok(),
    }
}

async fn unless_interrupted(verdict: impl Future<Output = Option<u8>>) -> Option<u8> {
    let Ok(mut signals) = Signals::listen() else { return verdict.await };
    tokio::select! {
        code = verdict => code,
        () = signals.next() => {
            tracing::error!("the locustfile did not report an exit code: it was interrupted");
            Some(NOT_JUDGED)
        }
    }
}

//! Runs started from the web UI on a single machine. As in Locust, the requested output files follow each run, and on
//! shutdown the last run is printed, written and evaluated.

use std::sync::Arc;

use akrida_cluster::exit::Exit;
use akrida_coordinator::ViewReceiver;
use akrida_kind::Test;
use akrida_kind::host::Host;
use akrida_kind::logging::log_notices;
use akrida_kind::options::RunOptions;
use akrida_model::bundle::Bundle;
use akrida_model::ids::RunId;
use akrida_os::shutdown::Signals;
use akrida_results::view::RunView;
use akrida_run::conclusion::Conclusion;
use akrida_run::follow::{Display, follow};
use akrida_run::kinds;
use akrida_run::outputs::Outputs;
use akrida_scenario::model::Scenario;
use akrida_web::MasterControl;
use anyhow::Context;

use super::followed::Followed;
use super::{large_files, master_side};
use crate::master::control::Control;

/// What is written of runs that others start.
pub(crate) struct BrowserRuns {
    /// That of the last run, as far as it is known.
    scenario: Arc<Scenario>,
    outputs: Outputs,
}

impl BrowserRuns {
    /// Creates the files that grow with the runs, which are of this scenario unless an operator edits it.
    pub(crate) fn new(test: &Arc<dyn Test>, scenario: &Arc<Scenario>, options: &RunOptions) -> anyhow::Result<Self> {
        Ok(Self { scenario: Arc::clone(scenario), outputs: Outputs::open(test, options)? })
    }

    /// Follows every run except `earlier` until the process is asked to shut down, and then stops the active run. On a
    /// second request, the process does not wait for that run's result.
    pub(crate) async fn follow(
        &mut self,
        control: &Arc<Control>,
        signals: &mut Signals,
        options: &RunOptions,
        earlier: Option<RunId>,
        host: Option<&dyn Host>,
    ) -> anyhow::Result<Exit> {
        log_notices(&self.scenario.notices);
        let mut views = control.views();
        let mut known = earlier;
        let mut last = None;
        let mut bundle = None;
        loop {
            let run = tokio::select! {
                biased;
                () = signals.next() => break,
                run = another_run(&mut views, known) => run?,
            };
            known = Some(run);
            // Once the run is over, what an operator has edited of it is gone.
            bundle = control.scenario_of(run).await.ok().flatten();
            let display = if options.console.print_stats { Display::Tables } else { Display::Nothing };
            let followed = Followed::new(run, control);
            let ended = follow(&followed, signals.duplicate(), &mut self.outputs, display).await?;
            let Some(view) = ended else { return Ok(Exit::Failed { code: 1 }) };
            self.outputs.update(&view);
            last = Some(view);
        }
        if options.outputs.html.is_some() {
            self.take_over(bundle.as_deref(), control);
        }
        let quitting = master_side::quit(host, control);
        let Some(view) = &last else { return Ok(Exit::from_code(quitting.await.unwrap_or(0))) };
        let Self { scenario, outputs } = self;
        Conclusion { view, scenario, is_stopped_from_here: true, host, outputs, options }.conclude(quitting).await
    }

    /// Switches to the scenario of the last run, whose classes and tasks may differ from those of the options'
    /// scenario.
    fn take_over(&mut self, bundle: Option<&Bundle>, control: &Arc<Control>) {
        let scenario = bundle.map(|bundle| kinds::unpack(bundle, &large_files(control)));
        match scenario {
            Some(Ok(scenario)) => self.scenario = scenario,
            Some(Err(error)) => tracing::warn!("the scenario of the last run is no longer valid: {error:#}"),
            None => {}
        }
    }
}

/// Waits for a run that is not the known one.
async fn another_run(views: &mut ViewReceiver, known: Option<RunId>) -> anyhow::Result<RunId> {
    let is_another = |view: &Option<Arc<RunView>>| view.as_ref().is_some_and(|view| Some(view.run.id) != known);
    let view = views.wait_for(is_another).await.context("the coordinator has stopped")?;
    Ok(view.as_ref().context("a run has a view")?.run.id)
}

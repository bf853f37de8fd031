//! A run on this machine without the web UI, from the options to the exit code.

use std::sync::Arc;

use akrida_actors::engine::{EngineOptions, RowOrigin};
use akrida_actors::observer::Observer;
use akrida_api::RunParams;
use akrida_cluster::coordinator::OperatorCommand;
use akrida_cluster::exit::Exit;
use akrida_coordinator::ViewReceiver;
use akrida_http::KeptMax;
use akrida_kind::host::Host;
use akrida_kind::options::RunOptions;
use akrida_kind::{Loaded, Purpose, Test, Users, logging};
use akrida_model::ids::RunId;
use akrida_model::settings::OBSERVE;
use akrida_notice::{Code, Notice, Notices};
use akrida_os::preflight;
use akrida_os::shutdown::Signals;
use akrida_os::stdio::print_to_stderr;
use akrida_report::live::{LiveView, LogLines};
use akrida_scenario::model::Scenario;
use akrida_state::master_side::HostKind;
use anyhow::{bail, ensure};
use tokio::sync::mpsc;

use crate::conclusion::Conclusion;
use crate::follow::{Display, follow};
use crate::outputs::Outputs;
use crate::standalone::Standalone;
use crate::{hangup, hosting, pairing, run_spec, start_notices};

/// Keys that wait to be acted on.
const KEYS_WAITING_MAX: usize = 64;

/// Runs what the options ask for.
pub fn run(test: &Arc<dyn Test>, options: &RunOptions) -> anyhow::Result<Exit> {
    let Loaded { mut options, process } = test.load(options, Purpose::RunHere, &[])?;
    let scenario = test.select(&options)?;
    let (features, advice) = (test.features(&options)?, test.advise(&options, &scenario)?);
    start_notices::add_of_process(&mut options, &scenario, &features, advice);
    logging::start(&options.log, LogLines)?;
    start_notices::log_unoptimised();
    options.introduction.iter().for_each(|line| tracing::info!("{line}"));
    let of_log = scenario.find_replay().into_iter().flat_map(|(_, prepared)| &prepared.index.summary);
    of_log.for_each(|line| tracing::info!("{line}"));
    logging::log_notices(&options.notices);
    start_notices::log_of_test(&scenario, &features, &options.params);
    actix_rt::System::new().block_on(async {
        let host = process.map(|process| process.start(&options, (HostKind::Client, "this machine"), None));
        let exit = run_scenario(test, &scenario.into(), host.as_deref(), &options).await?;
        Ok(exit.unwrap_or_else(|| {
            print_to_stderr("akrida: interrupted before the run ended: there is no result\n");
            Exit::Failed { code: 1 }
        }))
    })
}

/// Runs a scenario to its end, prints, writes and judges the result; `None` if the operator left at once. Needs a running
/// actix system.
async fn run_scenario(
    test: &Arc<dyn Test>,
    scenario: &Arc<Scenario>,
    host: Option<&dyn Host>,
    options: &RunOptions,
) -> anyhow::Result<Option<Exit>> {
    let features = test.features(options)?;
    let mut outputs = Outputs::open(test, options)?;
    let spec = run_spec::create(scenario, &features, &options.params)?;
    let mut spec = pairing::add_old_side(spec, scenario, &features, options.against.as_deref())?;
    ensure!(
        options.params.baseline.as_deref() != Some(RunParams::PINNED),
        "--baseline pinned needs a cluster; name a summary or a directory"
    );
    if let Some(observe) = spec.settings.get(OBSERVE) {
        let observer = Observer::new(observe, scenario.observe.access.as_ref(), &options.network.to_observer());
        observer.map_err(anyhow::Error::msg)?.check().await.map_err(anyhow::Error::msg)?;
    }
    spec.distribution.master_side = host.map(|_| HostKind::Client);
    let local = host.and_then(Host::local_runner);
    // A local runner knows better than the plan when its users have started.
    spec.reset_when_spawned &= local.is_none();
    let external_runner = test.create_runner(options, scenario, local)?;
    let of_limits = check_limits(spec.plan.users_max() * if spec.against.is_some() { 2 } else { 1 }, scenario);
    logging::log_notices(&of_limits);
    spec.notices.extend(options.notices.clone().into_iter().chain(of_limits));
    let users = Users { external_runner, ..Arc::clone(scenario).into() };
    let prepared = users.prepare(options.against.as_deref(), &options.network, KeptMax::default()).await?;
    if let Some(error) = prepared.old_side.as_ref().and_then(|old| old.unreachable.as_ref()) {
        bail!("{error}");
    }
    logging::log_notices(&prepared.notices);
    spec.notices.extend(prepared.notices);
    let engine = EngineOptions {
        http: prepared.http,
        external_runner: prepared.external_runner,
        scenario: Some(prepared.scenario),
        old_side: prepared.old_side,
        natives: test.natives(),
        arbiters: options.processes.get(),
        compile: None,
        row_origin: RowOrigin::Own,
        capture: options.open_capture()?,
        observer: options.network.to_observer(),
    };
    let group = Standalone::start(engine, akrida_locustfile::is_one(&options.scenario)).await?;

    // Before the first request, so that any load that was sent gets its report.
    let signals = Signals::listen()?;
    let display = display(options, group.views(), features.shape)?;
    hangup::listen_in_run(&display)?;
    let run = RunId(fastrand::u64(..));
    group.order(OperatorCommand::Start(run, Box::new(spec))).await??;
    hosting::attach(host, &group, run, None).await?;
    let Some(view) = follow(&group, signals, &mut outputs, display).await? else { return Ok(None) };
    // No other client knows of the run, so only this process can have stopped it.
    let conclusion =
        Conclusion { view: &view, scenario, is_stopped_from_here: true, host, outputs: &mut outputs, options };
    conclusion.conclude(hosting::judge(host, &view)).await.map(Some)
}

/// How a run is shown while it lasts, and which follows this load shape.
pub fn display(options: &RunOptions, views: ViewReceiver, shape: Option<String>) -> anyhow::Result<Display> {
    if has_live_view(options) {
        let (pressed, keys) = mpsc::channel(KEYS_WAITING_MAX);
        return Ok(Display::Live { view: LiveView::start(views, pressed, shape.is_some())?, keys, shape });
    }
    Ok(if options.console.only_summary { Display::Nothing } else { Display::Tables })
}

/// Whether the run is shown in a live view on the terminal.
#[must_use]
pub fn has_live_view(options: &RunOptions) -> bool {
    !options.console.only_summary && LiveView::is_possible() && !options.outputs.json_stdout
}

fn check_limits(users: u64, scenario: &Scenario) -> Notices {
    let sources = scenario.classes.iter().map(|class| class.connection.sources.len().max(1)).min().unwrap_or(1);
    let ports = preflight::local_ports().map(|ports| ports * sources as u64);
    let texts = match preflight::raise_descriptor_limit() {
        Ok(descriptors) => preflight::warnings(users, descriptors, ports),
        Err(error) => vec![format!("cannot read the limit of open files: {error}")],
    };
    texts.into_iter().map(|text| Notice::new(Code::HostLimitLow, text)).collect()
}

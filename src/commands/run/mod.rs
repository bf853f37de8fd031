//! A run on a cluster, followed from here: the same outputs and exit codes as of a run on this machine.

mod save;
mod start;
mod upload;
mod wait_for_idle;

use std::rc::Rc;
use std::sync::Arc;

use akrida_api::{StartRun, WorkerStatus};
use akrida_client::{ClientError, ClusterClient, Detail, RetryPolicy, follow, limits};
use akrida_cluster::coordinator::OperatorCommand;
use akrida_cluster::exit::Exit;
use akrida_kind::bundle_file::{LargeFile, Packed};
use akrida_kind::host::Host;
use akrida_kind::options::{ExpectedWorkers, RunOptions};
use akrida_kind::{Loaded, Purpose, Test, logging};
use akrida_model::bundle::Bundle;
use akrida_os::shutdown::Signals;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_report::live::LogLines;
use akrida_results::view::RunView;
use akrida_run::conclusion::Conclusion;
use akrida_run::follow::follow as follow_to_the_end;
use akrida_run::local_run::{display, has_live_view};
use akrida_run::outputs::Outputs;
use akrida_run::{awaited_workers, hangup, hosting, kinds, start_notices};
use akrida_scenario::model::Scenario;
use akrida_state::master_side::HostKind;
use anyhow::anyhow;
use tokio::time::{Instant, sleep};

use self::start::start_in_turn;
use super::submission::{SubmittedRun, submit};
use crate::cli::ClusterRun;

/// Runs what the options ask for on a cluster.
pub(super) fn run(test: &Arc<dyn Test>, cluster: &ClusterRun, options: &RunOptions) -> anyhow::Result<Exit> {
    let purpose = if cluster.keeps_scenario || cluster.detaches { Purpose::Inspect } else { Purpose::Host };
    let Loaded { mut options, process } = test.load(options, purpose, &[])?;
    let packed = test.pack(&options)?;
    let (kind, mut found) = (kinds::for_bundle(&packed.bundle), packed.notices.clone());
    let features = kind.features(&packed.bundle);
    found.extend(kind.advise_run(&packed.bundle, &packed.scenario)?);
    start_notices::add_of_process(&mut options, &packed.scenario, &features, found);
    let options = &options;
    logging::start(&options.log, LogLines)?;
    options.introduction.iter().for_each(|line| tracing::info!("{line}"));
    packed.listing.log();
    logging::log_notices(&options.notices);
    start_notices::log_of_test(&packed.scenario, &features, &options.params);
    let client = || Rc::new(ClusterClient::new(cluster.masters.clone(), RetryPolicy::default()));
    if options.params.baseline.is_some()
        || options.params.baseline_estimates.is_some()
        || !options.params.observe.is_empty()
    {
        actix_rt::System::new().block_on(async { super::compare::require_analysis(&client()).await })?;
    }
    let protected = actix_rt::System::new().block_on(async {
        let client = client();
        client.check_balancer().await?;
        client.require_paired_runs(options.against.is_some()).await?;
        client.require_0_5(!options.params.fail_on.is_empty(), "--fail-on").await?;
        upload::protect(&client, packed).await
    });
    let Packed { bundle, scenario, large, .. } = match protected {
        Ok(packed) => packed,
        Err(error) => {
            print_to_stderr(&format!("akrida: {} was not sent: {error}\n", options.scenario.display()));
            return Ok(exit_of(&error));
        }
    };
    if let Some(name) = &cluster.save_as {
        return Ok(actix_rt::System::new().block_on(save::save(&client(), name, (bundle, &large), options)));
    }
    if cluster.keeps_scenario {
        return Ok(actix_rt::System::new().block_on(async { keep(&client(), &bundle, &large).await }));
    }
    let start = StartRun {
        select_tags: cluster.select_workers.clone(),
        on_loss: cluster.on_loss.map(Into::into),
        hosts_master_side: process.is_some() && !cluster.detaches,
        workers: cluster.workers,
        wait_for_turn_ms: Some(cluster.wait_for_turn.as_millis() as u64).filter(|ms| *ms > 0),
        detach: cluster.detaches,
        ..start_run(options, bundle)
    };
    if cluster.detaches {
        return actix_rt::System::new().block_on(async { detach(&client(), &start, &large, options).await });
    }
    let ended = actix_rt::System::new().block_on(async {
        let host = process.map(|process| process.start(options, (HostKind::Client, "akrida run"), None));
        run_scenario(client(), &start, &large, (test, &scenario, host.as_deref()), options).await
    })?;
    Ok(ended.exit)
}

/// Starts or queues a run, and prints its id.
async fn detach(
    client: &ClusterClient,
    start: &StartRun,
    files: &[LargeFile],
    options: &RunOptions,
) -> anyhow::Result<Exit> {
    let mut signals = Signals::listen()?;
    if let Some(exit) = without_workers(client, start, options, &mut signals).await {
        return Ok(exit);
    }
    match submit(&mut signals, async |interrupt| start_in_turn(client, start, files, interrupt).await).await {
        Ok(SubmittedRun { run, is_unwanted: true }) => {
            client.stop(run).await?;
            Ok(Exit::Failed { code: 1 })
        }
        Ok(SubmittedRun { run, .. }) => print_all(format!("{run}\n")).map(|()| Exit::Passed),
        Err(exit) => Ok(exit),
    }
}

/// Has the masters keep a scenario for runs that bring none.
async fn keep(client: &ClusterClient, bundle: &Arc<Bundle>, files: &[LargeFile]) -> Exit {
    match upload::keep(client, bundle, files).await {
        Ok(()) => {
            print_to_stderr(&format!("the masters keep {}\n", bundle.name));
            Exit::Passed
        }
        Err(error) => {
            print_to_stderr(&format!("akrida: the masters rejected {}: {error}\n", bundle.name));
            exit_of(&error)
        }
    }
}

/// The run that the options ask for.
pub(super) fn start_run(options: &RunOptions, bundle: Arc<Bundle>) -> StartRun {
    StartRun {
        bundle: Some(bundle),
        params: options.params.clone(),
        user: super::local_user(),
        notices: options.notices.clone(),
        ..StartRun::default()
    }
}

/// How a run on a cluster ended.
#[derive(Debug)]
pub(super) struct RunEnd {
    /// What it means for the exit code.
    pub(super) exit: Exit,
    /// The run's statistics; `None` if it was not followed to its end.
    pub(super) view: Option<Arc<RunView>>,
    /// Whether the operator who followed it has stopped it.
    pub(super) is_stopped_from_here: bool,
}

impl RunEnd {
    fn without_result(exit: Exit) -> Self {
        Self { exit, view: None, is_stopped_from_here: false }
    }
}

/// Starts a run after these data files were sent, when its turn has come, and follows it to its end,
/// prints and writes the result. Needs a running actix system.
pub(super) async fn run_scenario(
    client: Rc<ClusterClient>,
    start: &StartRun,
    files: &[LargeFile],
    (test, scenario, host): (&Arc<dyn Test>, &Scenario, Option<&dyn Host>),
    options: &RunOptions,
) -> anyhow::Result<RunEnd> {
    let mut outputs = Outputs::open(test, options)?;
    let mut signals = Signals::listen()?;
    if let Some(exit) = without_workers(&client, start, options, &mut signals).await {
        return Ok(RunEnd::without_result(exit));
    }
    let started =
        match submit(&mut signals, async |interrupt| start_in_turn(&client, start, files, interrupt).await).await {
            Ok(started) => started,
            Err(exit) => return Ok(RunEnd::without_result(exit)),
        };
    let run = started.run;
    tracing::info!(%run, "started on the cluster");
    let is_brief = host.is_none() && !outputs.follows_figures() && !has_live_view(options);
    let followed = follow(client, run, if is_brief { Detail::Brief } else { Detail::Full });
    hosting::attach(host, &followed, run, None).await?;
    if started.is_unwanted {
        followed.order(OperatorCommand::Interrupt).map_err(|error| anyhow!(error))?;
    }
    let shape = start.bundle.as_deref().and_then(|bundle| kinds::features(bundle).shape);
    let display = display(options, followed.views(), shape)?;
    hangup::listen_in_run(&display)?;
    match follow_to_the_end(&followed, signals, &mut outputs, display).await {
        Ok(Some(view)) => {
            let is_stopped_from_here = followed.is_stopped_from_here();
            let conclusion =
                Conclusion { view: &view, scenario, is_stopped_from_here, host, outputs: &mut outputs, options };
            let exit = conclusion.conclude(hosting::judge(host, &view)).await?;
            Ok(RunEnd { exit, view: Some(view), is_stopped_from_here })
        }
        Ok(None) => {
            print_to_stderr(&format!(
                "akrida: exiting; 'akrida runs stop {run}' stops the run if it is still active\n"
            ));
            Ok(RunEnd::without_result(Exit::Failed { code: 1 }))
        }
        Err(error) => {
            // The run is lost to us, or something is wrong on this side.
            let Some(reason) = followed.lost() else { return Err(error) };
            print_to_stderr(&format!("akrida: run {run} could not be followed to its end: {reason}\n"));
            Ok(RunEnd::without_result(Exit::Failed { code: 1 }))
        }
    }
}

/// Waits for as many workers as the options want; how the program ends if they do not come.
async fn without_workers(
    client: &ClusterClient,
    start: &StartRun,
    options: &RunOptions,
    signals: &mut Signals,
) -> Option<Exit> {
    let left = tokio::select! {
        left = await_workers(client, &start.select_tags, options.workers) => left,
        () = signals.next() => Err("interrupted before the run started".to_owned()),
    };
    let reason = left.err()?;
    print_to_stderr(&format!("akrida: the run was not started: {reason}\n"));
    Some(Exit::Failed { code: 1 })
}

/// Waits until the expected number of workers with these tags is connected. Returns at once if no option asks for that.
async fn await_workers(client: &ClusterClient, tags: &[String], wanted: ExpectedWorkers) -> Result<(), String> {
    if wanted == ExpectedWorkers::default() {
        return Ok(());
    }
    let (since, mut told) = (Instant::now(), None);
    let max_wait = wanted.max_wait.filter(|wait| !wait.is_zero());
    loop {
        let status = client.status().await.map_err(|error| error.to_string())?;
        let expected = wanted.count.unwrap_or(status.expected_workers);
        let is_ready =
            |worker: &&WorkerStatus| worker.is_attached() && tags.iter().all(|tag| worker.tags.contains(tag));
        let there = status.workers.iter().filter(is_ready).count() as u64;
        if there >= expected {
            return Ok(());
        }
        if told.replace(there) != Some(there) {
            tracing::info!("{}{}", awaited_workers::waiting(there, expected, tags), awaited_workers::hint(there));
        }
        if max_wait.is_some_and(|most| since.elapsed() >= most) {
            return Err(awaited_workers::given_up(there, expected, tags) + awaited_workers::hint(there));
        }
        sleep(limits::CLIENT_VIEW_EVERY).await;
    }
}

/// How the program ends when the cluster does not do what it was asked.
pub(super) fn exit_of(error: &ClientError) -> Exit {
    match error {
        ClientError::Refused { status: 400, .. } | ClientError::File(_) => Exit::Usage,
        _ if error.is_no_such_scenario() => Exit::Usage,
        _ => Exit::Failed { code: 1 },
    }
}

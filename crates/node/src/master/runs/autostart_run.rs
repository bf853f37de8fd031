//! The run and the scenario that a master brings: it offers the scenario, starts the run, and follows it to its end.

use std::sync::Arc;
use std::time::Duration;

use akrida_actors::engine::user_pool::ExternalRunner;
use akrida_api::RunParams;
use akrida_cluster::autostart::StartOutcome;
use akrida_cluster::exit::Exit;
use akrida_config::MasterConfig;
use akrida_kind::Features;
use akrida_kind::bundle_file::Packed;
use akrida_kind::host::{Ending, Host, HostProcess, Load};
use akrida_kind::options::{RunOptions, StartMode};
use akrida_kind::{Loaded, Purpose, Test};
use akrida_model::bundle::Bundle;
use akrida_model::ids::RunId;
use akrida_os::shutdown::Signals;
use akrida_os::stdio::print_to_stderr;
use akrida_os::transient_error::TransientError;
use akrida_results::view::RunView;
use akrida_run::conclusion::Conclusion;
use akrida_run::follow::{Display, follow};
use akrida_run::local_run::display;
use akrida_run::outputs::Outputs;
use akrida_run::own_file::OwnFile;
use akrida_run::run_group::RunGroup;
use akrida_run::start_notices;
use akrida_run::{hosting, kinds, locust_log, run_spec, secret_parts};
use akrida_scenario::model::Scenario;
use akrida_state::command::{RunSpec, WorkerPolicy};
use akrida_state::master_side::HostKind;
use akrida_state::provenance::Source;
use akrida_web::{BuildSpec, CustomRoutes, MasterControl};
use anyhow::Context;
use sha2::{Digest, Sha256};
use tokio::sync::mpsc;

use super::autostart::{AutostartRequest, await_start, log_ready_workers};
use super::browser_runs::BrowserRuns;
use super::followed::Followed;
use super::intent::Intent;
use super::master_side::{self, host_requested_runs};
use super::{distribution, offer, ordered_shutdown};
use crate::hangup;
use crate::master::control::Control;
use crate::role::MasterRole;

/// What a master does beside being one.
pub(crate) struct RunMode {
    options: RunOptions,
    is_alone: bool,
    /// Whether the users run in this process.
    runs_users: bool,
    /// The process of its test, until a host takes it over.
    process: Option<Box<dyn HostProcess>>,
    host: Option<Arc<dyn Host>>,
    own_file: OwnFile,
    /// The runs that the code of that file asks for.
    start_requests: Option<mpsc::Receiver<Load>>,
    packed: Option<Packed>,
    /// If the files of `packed` are encrypted: the same with plain ones.
    plain: Option<Packed>,
    own: Option<AutostartRun>,
    /// On one machine, where it starts none.
    of_others: Option<BrowserRuns>,
}

/// A run that the master starts by itself.
struct AutostartRun {
    scenario: Arc<Scenario>,
    autostart: AutostartRequest,
    outputs: Outputs,
    features: Features,
}

impl RunMode {
    /// Derives the mode from the options. The scenario is read here, so that its errors are reported before anything
    /// starts.
    pub(crate) fn new(test: &Arc<dyn Test>, role: &MasterRole) -> anyhow::Result<Self> {
        let node_options = master_side::options_of(&role.config);
        let Loaded { mut options, process } = test.load(&role.options, purpose(role), &node_options)?;
        let mut packed = (!options.scenario.as_os_str().is_empty()).then(|| test.pack(&options)).transpose()?;
        let has_key = role.config.encryption_key.is_some() || role.config.secret.is_some();
        let plain =
            packed.take_if(|one| has_key && secret_parts::find_unprotected(&one.bundle, &one.scenario).is_some());
        let packed = plain.as_ref().map(Packed::encrypt).transpose()?.or(packed);
        if let Some(Packed { bundle, scenario, notices, .. }) = &packed {
            let (kind, mut found) = (kinds::for_bundle(bundle), notices.clone());
            if options.mode != StartMode::WebUi {
                found.extend(kind.advise_run(bundle, scenario)?);
            }
            start_notices::add_of_process(&mut options, scenario, &kind.features(bundle), found);
        }
        let own_file = process.as_ref().zip(packed.as_ref());
        let own_file = own_file.map(|(process, packed)| OwnFile::new(Arc::clone(&packed.bundle), process.is_local()));
        let own = match options.mode {
            StartMode::WebUi => None,
            StartMode::Headless | StartMode::Autostart { .. } => {
                let packed = packed.as_ref().context("no scenario to run: -f/--locustfile names none")?;
                Some(AutostartRun::new(&role.config, test, &options, (packed, plain.as_ref()), process.is_some())?)
            }
        };
        let of_others = match &packed {
            Some(packed) if role.runs_users && own.is_none() => {
                Some(BrowserRuns::new(test, &packed.scenario, &options)?)
            }
            _ => None,
        };
        let (is_alone, runs_users) = (role.config.is_alone(), role.runs_users);
        let (host, mut own_file, start_requests) = (None, own_file.unwrap_or_default(), None);
        own_file.notices = options.notices.clone();
        Ok(Self {
            options,
            is_alone,
            runs_users,
            process,
            host,
            own_file,
            start_requests,
            packed,
            plain,
            own,
            of_others,
        })
    }

    /// Starts the host of its test, if that needs one. Needs a running actix system.
    pub(crate) fn start_host(&mut self, name: &str) {
        let (sender, requests) = mpsc::channel(1);
        let start =
            |process: Box<dyn HostProcess>| process.start(&self.options, (HostKind::Master, name), Some(sender));
        (self.host, self.start_requests) = (self.process.take().map(start), Some(requests));
    }

    /// Whether the master has a worker in its own process, and no others.
    pub(crate) fn runs_users(&self) -> bool {
        self.runs_users
    }

    /// Its options, with what the `init` of its test has changed.
    pub(crate) fn options(&self) -> &RunOptions {
        &self.options
    }

    /// The process of its host, if that runs all users.
    pub(crate) fn local_runner(&self) -> Option<Arc<dyn ExternalRunner>> {
        self.host.as_ref()?.local_runner()
    }

    /// The web routes that its test may add.
    pub(crate) fn custom_routes(&self) -> Option<CustomRoutes> {
        self.host.as_ref().map(|host| master_side::custom_routes(Arc::clone(host)))
    }

    /// A hash of the run that this master starts by itself, if it does.
    pub(crate) fn command(&self) -> Option<u64> {
        self.own.as_ref().map(|own| own.autostart.command)
    }

    /// The load that pages offer for runs.
    pub(crate) fn load(&self) -> RunParams {
        self.options.params.clone()
    }

    /// The scenario that the cluster is offered for runs that name none.
    pub(crate) fn brings(&self) -> Option<&Arc<Bundle>> {
        self.packed.as_ref().map(|packed| &packed.bundle)
    }

    /// The test that this master can host.
    pub(crate) fn own_file(&self) -> OwnFile {
        self.own_file.clone()
    }

    /// Offers the scenario.
    pub(crate) async fn bring(&mut self, control: &Arc<Control>, build_spec: BuildSpec) -> anyhow::Result<()> {
        if let Some((host, requests)) = self.host.as_ref().zip(self.start_requests.take()) {
            actix_rt::spawn(master_side::start_runs(requests, Arc::clone(control), build_spec, self.load()));
            if self.options.mode == StartMode::WebUi {
                actix_rt::spawn(master_side::init_on_first_leader(Arc::clone(host), Arc::clone(control)));
            }
        }
        if let Some(Packed { bundle, large, listing, .. }) = self.packed.take() {
            listing.log();
            let taken = control.files().take_in(large).await;
            taken.context(TransientError::new("the data files of the scenario cannot be kept"))?;
            actix_rt::spawn(offer::offer(bundle, self.plain.take(), self.is_alone, Arc::clone(control)));
        }
        Ok(())
    }

    /// The exit status if the process is asked to shut down before a run can be started.
    pub(crate) fn left(&self) -> Exit {
        if self.own.is_some() { left_early() } else { Exit::Passed }
    }

    /// Hosts and follows runs until the master must shut down. On a single machine, the run of an earlier incarnation
    /// is orphaned.
    pub(crate) async fn play(
        &mut self,
        control: &Arc<Control>,
        signals: &mut Signals,
        earlier_run: Option<RunId>,
    ) -> anyhow::Result<Exit> {
        let (host, file) = (self.host.clone(), self.own_file());
        let logs_workers = self.options.locust.is_drop_in && self.local_runner().is_none();
        tokio::select! {
            never = log_ready_workers(control), if logs_workers => match never {},
            never = host_requested_runs(host.as_deref(), &file, control, self.own.is_some()) => match never {},
            exit = self.follow_runs(control, signals, earlier_run) => exit,
        }
    }

    async fn follow_runs(
        &mut self,
        control: &Arc<Control>,
        signals: &mut Signals,
        earlier_run: Option<RunId>,
    ) -> anyhow::Result<Exit> {
        let (host, options) = (self.host.as_deref(), &self.options);
        if let Some(of_others) = &mut self.of_others {
            return of_others.follow(control, signals, options, earlier_run, host).await;
        }
        let Some(own) = &mut self.own else {
            signals.next().await;
            let code = master_side::quit(host, control).await.unwrap_or(0);
            let has_failed = control.views().borrow().as_ref().is_some_and(|view| view.verdict.exit_code > Some(0));
            if host.is_some() && has_failed && code == 0 {
                tracing::warn!(
                    "the last run has failed, but a master exits with its code only with --autostart or --headless"
                );
            }
            return Ok(Exit::from_code(code));
        };
        let _intent = Intent::keep(own.autostart.command, control);
        start_notices::log_of_test(&own.scenario, &own.features, &options.params);
        let begun = tokio::select! {
            begun = await_start(&own.autostart, control) => begun,
            () = signals.next() => return Ok(left_early()),
        };
        // As in Locust, the file's process lasts as long as the web UI. Other masters need its exit code at once.
        let outlives_run = self.is_alone && options.mode == StartMode::Autostart { autoquit: None };
        let (mut exit, quits_after, result) = match begun {
            StartOutcome::GivenUp(reason) => {
                print_to_stderr(&format!("akrida: the run was not started: {reason}\n"));
                (Exit::Failed { code: 1 }, None, None)
            }
            StartOutcome::Run(run) => {
                let followed = own.followed(run, control, signals, (options, host), self.is_alone).await?;
                let Some((view, is_stopped_from_here)) = followed else { return Ok(Exit::Failed { code: 1 }) };
                if options.mode != (StartMode::Autostart { autoquit: None }) {
                    control.peer_status().peers.expect_shutdown();
                }
                if options.mode == StartMode::Headless {
                    ordered_shutdown::dismiss(control).await;
                }
                let judging = async {
                    match host {
                        Some(host) if outlives_run => host.finish(Ending::Stay).await,
                        _ => hosting::judge(host, &view).await,
                    }
                };
                let exit = own.prepare_conclusion(&view, is_stopped_from_here, host, options).conclude(judging).await?;
                (exit, autoquit(options.mode), Some(view))
            }
        };
        let is_told = options.mode != StartMode::Headless && stays(quits_after, signals).await;
        if let Some(view) = result.filter(|_| outlives_run)
            && let Some(said) = master_side::quit(host, control).await
        {
            // The reports must have this verdict, too.
            exit = own.prepare_conclusion(&view, true, host, options).report(Some(said))?;
        }
        if !is_told {
            locust_log::log_autoquit(options);
            ordered_shutdown::shut_down_in_order(control).await;
        }
        Ok(exit)
    }
}

/// What a master does with its test.
#[must_use]
pub fn purpose(role: &MasterRole) -> Purpose {
    match (role.runs_users, role.config.is_alone()) {
        (true, _) => Purpose::RunHere,
        (false, true) => Purpose::Host,
        (false, false) => Purpose::Standby,
    }
}

fn left_early() -> Exit {
    print_to_stderr("akrida: interrupted before the run started\n");
    Exit::Failed { code: 1 }
}

/// With `--autostart`, the master stays after the run; whether it was a signal that ended that.
async fn stays(quits_after: Option<Duration>, signals: &mut Signals) -> bool {
    let over = async {
        match quits_after {
            Some(delay) => tokio::time::sleep(delay).await,
            None => std::future::pending().await,
        }
    };
    tokio::select! {
        () = over => false,
        () = signals.next() => true,
    }
}

fn autoquit(mode: StartMode) -> Option<Duration> {
    match mode {
        StartMode::Autostart { autoquit } => autoquit,
        StartMode::WebUi | StartMode::Headless => None,
    }
}

impl AutostartRun {
    fn new(
        config: &MasterConfig,
        test: &Arc<dyn Test>,
        options: &RunOptions,
        (packed, plain): (&Packed, Option<&Packed>),
        is_hosted: bool,
    ) -> anyhow::Result<Self> {
        let scenario = Arc::clone(&packed.scenario);
        let policy = WorkerPolicy { master_side: is_hosted.then_some(HostKind::Master), ..distribution(config) };
        let create_spec = |packed: &Packed| -> anyhow::Result<RunSpec> {
            let mut spec =
                run_spec::for_cluster(&scenario, &options.params, Arc::clone(&packed.bundle), policy.clone())?;
            spec.provenance.iter_mut().for_each(|provenance| provenance.source = Source::Masters);
            spec.notices.extend(options.notices.clone());
            Ok(spec)
        };
        let (spec, plain) = (create_spec(packed)?, plain.map(create_spec).transpose()?.zip(plain.cloned()));
        let autostart = AutostartRequest {
            // Masters of earlier versions know only the plain files.
            command: fingerprint(plain.as_ref().map_or(&spec, |(spec, _)| spec)),
            spec,
            plain,
            expect_workers: config.workers.expect_workers,
            is_drop_in: options.locust.is_drop_in,
            max_wait: config.workers.expect_wait,
        };
        let features = kinds::features(&packed.bundle);
        Ok(Self { scenario, autostart, outputs: Outputs::open(test, options)?, features })
    }

    fn prepare_conclusion<'a>(
        &'a mut self,
        view: &'a RunView,
        is_stopped_from_here: bool,
        host: Option<&'a dyn Host>,
        options: &'a RunOptions,
    ) -> Conclusion<'a> {
        Conclusion { view, scenario: &self.scenario, is_stopped_from_here, host, outputs: &mut self.outputs, options }
    }

    /// Follows the run to its end, and returns whether it was stopped from here; `None` if this master left earlier.
    /// When asked to shut down, a single master stops the run, as without a cluster, while one of several leaves the
    /// run to the others. With `--autostart`, an operator who stopped the run from here wants the process to exit too:
    /// `signals` reports that.
    async fn followed(
        &mut self,
        run: RunId,
        control: &Arc<Control>,
        signals: &mut Signals,
        (options, host): (&RunOptions, Option<&dyn Host>),
        is_alone: bool,
    ) -> anyhow::Result<Option<(Arc<RunView>, bool)>> {
        let group = Followed::new(run, control);
        hosting::attach(host, &group, run, None).await?;
        let shape = self.autostart.spec.bundle.as_deref().and_then(|bundle| kinds::features(bundle).shape);
        let display = display(options, group.views(), shape)?;
        let is_live = matches!(display, Display::Live { .. });
        if is_live && hangup::is_loss_of_terminal() {
            // The live view takes the default action away for good.
            signals.heed_hangup()?;
        }
        let ended = if is_alone || is_live {
            let ended = follow(&group, signals.duplicate(), &mut self.outputs, display).await?;
            if options.mode == StartMode::Headless {
                // It ends anyway, and those that stopped the run are no request that it end at once.
                *signals = Signals::listen()?;
            } else if ended.as_ref().is_none_or(|view| group.is_stopped_from_here(view)) {
                // The live view handles key presses, which raise no signal.
                *signals = Signals::after_first_signal()?;
            }
            ended
        } else {
            tokio::select! {
                ended = follow(&group, Signals::ignored(), &mut self.outputs, display) => ended?,
                () = signals.next() => None,
            }
        };
        if ended.is_none() {
            print_to_stderr(&format!(
                "akrida: exiting; 'akrida runs stop {run}' stops the run if it is still active\n"
            ));
        }
        Ok(ended.map(|view| {
            let is_stopped_from_here = group.is_stopped_from_here(&view);
            (view, is_stopped_from_here)
        }))
    }
}

/// A hash that is equal on all masters that were given the same run.
fn fingerprint(spec: &RunSpec) -> u64 {
    // Masters of earlier versions must get the same.
    let mut spec = spec.clone();
    spec.downgrade_notices();
    let gate = spec.gate.filter(|gate| gate.is_strict || !gate.fail_on.is_empty());
    let spec = RunSpec { provenance: None, storage_warning: None, gate, ..spec };
    let bytes = rmp_serde::to_vec(&spec).expect("writing to memory does not fail");
    let digest = Sha256::digest(bytes);
    u64::from_be_bytes(digest.first_chunk().copied().expect("a digest of 32 bytes"))
}

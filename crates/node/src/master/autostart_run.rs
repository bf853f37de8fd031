//! The run and the scenario that a master brings: it offers the scenario, starts the run, and follows it to its end.

use std::sync::Arc;
use std::time::Duration;

use akrida_api::RunParams;
use akrida_cluster::autostart::StartOutcome;
use akrida_cluster::verdict::Exit;
use akrida_locust::python::judgement::Judgement;
use akrida_model::bundle::Bundle;
use akrida_model::ids::RunId;
use akrida_os::shutdown::Signals;
use akrida_os::stdio::print_to_stderr;
use akrida_os::transient_error::TransientError;
use akrida_run::bundle_file::Packed;
use akrida_run::follow::{Display, follow};
use akrida_run::local_run::{conclude, display};
use akrida_run::locustfile::shapes::LocalLocustfile;
use akrida_run::options::{RunOptions, StartMode};
use akrida_run::outputs::Outputs;
use akrida_run::run_group::RunGroup;
use akrida_run::runnable::Origin;
use akrida_run::{locustfile, run_spec};
use akrida_scenario::model::Scenario;
use akrida_state::command::RunSpec;
use akrida_state::view::RunView;
use anyhow::Context;
use sha2::{Digest, Sha256};

use super::autostart::{AutostartRequest, await_start};
use super::browser_runs::BrowserRuns;
use super::control::Control;
use super::followed::Followed;
use super::intent::Intent;
use super::{distribution, offer, ordered_shutdown};
use crate::hangup;
use crate::role::MasterRole;

/// What a master does beside being one.
pub(super) struct RunMode {
    options: RunOptions,
    is_alone: bool,
    /// Whether the users run in this process.
    runs_users: bool,
    /// Hears what the only process of a locustfile says of a run, if the users run here.
    judgement: Option<Judgement>,
    packed: Option<Packed>,
    own: Option<AutostartRun>,
    /// On one machine, where it starts none.
    of_others: Option<BrowserRuns>,
}

/// A run that the master starts by itself.
struct AutostartRun {
    scenario: Arc<Scenario>,
    wish: AutostartRequest,
    outputs: Outputs,
    warnings: Vec<String>,
}

impl RunMode {
    /// What the options ask for. The scenario is read here, so that what is wrong with it is said before anything starts.
    pub(super) fn of(origin: &Origin, role: &MasterRole) -> anyhow::Result<Self> {
        let options = role.options.clone();
        let packed = origin.packed(&options)?;
        let judgement = locustfile::verdict::judgement(&options).filter(|_| role.runs_users);
        let own = match options.mode {
            StartMode::WebUi => None,
            StartMode::Headless | StartMode::Autostart { .. } => {
                let packed = packed.as_ref().context("no scenario to run: -f/--locustfile names none")?;
                Some(AutostartRun::of(role, packed, judgement.is_some())?)
            }
        };
        let of_others = match &packed {
            Some(packed) if role.runs_users && own.is_none() => Some(BrowserRuns::of(&packed.scenario, &options)?),
            _ => None,
        };
        let (is_alone, runs_users) = (role.config.is_alone(), role.runs_users);
        Ok(Self { options, is_alone, runs_users, judgement, packed, own, of_others })
    }

    /// Whether the master has a worker in its own process, and no others.
    pub(super) fn runs_users(&self) -> bool {
        self.runs_users
    }

    /// Who hears what the only process of a locustfile says of a run.
    pub(super) fn judgement(&self) -> Option<&Judgement> {
        self.judgement.as_ref()
    }

    /// A hash of the run that this master starts by itself, if it does.
    pub(super) fn command(&self) -> Option<u64> {
        self.own.as_ref().map(|own| own.wish.command)
    }

    /// The load that pages offer for runs.
    pub(super) fn load(&self) -> RunParams {
        self.options.params.clone()
    }

    /// The scenario that the cluster is offered for runs that name none.
    pub(super) fn brings(&self) -> Option<&Arc<Bundle>> {
        self.packed.as_ref().map(|packed| &packed.bundle)
    }

    /// The locustfile that this master was given.
    pub(super) fn own_file(&self) -> LocalLocustfile {
        LocalLocustfile::of(&self.options, self.brings())
    }

    /// Offers the scenario.
    pub(super) async fn bring(&mut self, control: &Arc<Control>) -> anyhow::Result<()> {
        if let Some(Packed { bundle, large, .. }) = self.packed.take() {
            let taken = control.files().take_in(large).await;
            taken.context(TransientError::new("the data files of the scenario cannot be kept"))?;
            actix_rt::spawn(offer::offer(bundle, self.is_alone, Arc::clone(control)));
        }
        Ok(())
    }

    /// How the process ends if it is told to before a run can be started.
    pub(super) fn left(&self) -> Exit {
        if self.own.is_some() { left_early() } else { Exit::Passed }
    }

    /// Does the rest, until the master is to end. On one machine, the run of an earlier life is nobody's any more.
    pub(super) async fn play(
        &mut self,
        control: &Arc<Control>,
        signals: &mut Signals,
        earlier_run: Option<RunId>,
    ) -> anyhow::Result<Exit> {
        if let Some(of_others) = &mut self.of_others {
            return of_others.follow(control, signals, &self.options, earlier_run).await;
        }
        let Some(own) = &mut self.own else {
            signals.next().await;
            return Ok(Exit::Passed);
        };
        let _intent = Intent::keep(own.wish.command, control);
        own.warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
        let begun = tokio::select! {
            begun = await_start(&own.wish, control) => begun,
            () = signals.next() => return Ok(left_early()),
        };
        let (exit, quits_after) = match begun {
            StartOutcome::GivenUp(reason) => {
                print_to_stderr(&format!("akrida: the run was not started: {reason}\n"));
                (Exit::Failed { code: 1 }, None)
            }
            StartOutcome::Run(run) => {
                let followed = own.followed(run, control, signals, &self.options, self.is_alone).await?;
                let Some((view, is_stopped_from_here)) = followed else { return Ok(Exit::Failed { code: 1 }) };
                if self.options.mode == StartMode::Headless {
                    ordered_shutdown::dismiss(control).await;
                }
                let bundle = own.wish.spec.bundle.as_ref();
                let judgement = self.judgement.as_ref();
                let said = locustfile::verdict::of_sent(judgement, bundle, &self.options, &view).await;
                let exit = conclude(&view, &own.scenario, said, is_stopped_from_here, &mut own.outputs, &self.options)?;
                (exit, autoquit(self.options.mode))
            }
        };
        let is_told = self.options.mode != StartMode::Headless && stays(quits_after, signals).await;
        if !is_told {
            ordered_shutdown::farewell(control).await;
        }
        Ok(exit)
    }
}

fn left_early() -> Exit {
    print_to_stderr("akrida: left before the run was started\n");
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
    fn of(role: &MasterRole, packed: &Packed, has_one_process: bool) -> anyhow::Result<Self> {
        let (config, options) = (&role.config, &role.options);
        let scenario = Arc::clone(&packed.scenario);
        let bundle = Arc::clone(&packed.bundle);
        let spec = run_spec::for_cluster(&scenario, &options.params, bundle, distribution(config))?;
        let wish = AutostartRequest {
            command: fingerprint(&spec),
            spec,
            expect_workers: config.workers.expect_workers,
            max_wait: config.workers.expect_wait,
        };
        let mut warnings = locustfile::advice::of_sent(&packed.bundle, &scenario, has_one_process)?;
        warnings.extend(run_spec::warnings(&scenario, options, locustfile::shapes::heeds_load(&packed.bundle)));
        Ok(Self { scenario, wish, outputs: Outputs::open(options)?, warnings })
    }

    /// Follows the run to its end, and says whether it was stopped from here; `None` if this master left before. The only
    /// master stops the run when it is told to end, as without a cluster; of several, one that is told to end leaves the
    /// run to the others. With `--autostart`, whoever ended the run from here wants the end of the process, too: `signals`
    /// reports that.
    async fn followed(
        &mut self,
        run: RunId,
        control: &Arc<Control>,
        signals: &mut Signals,
        options: &RunOptions,
        is_alone: bool,
    ) -> anyhow::Result<Option<(Arc<RunView>, bool)>> {
        let group = Followed::of(run, control);
        let shape = self.wish.spec.bundle.as_deref().and_then(locustfile::shapes::followed);
        let display = display(options, group.views(), shape)?;
        let is_live = matches!(display, Display::Live { .. });
        if is_live && hangup::is_loss_of_terminal() {
            // The live view takes the default action away for good.
            signals.heed_hangup()?;
        }
        let ended = if is_alone || is_live {
            let ended = follow(&group, Signals::listen()?, &mut self.outputs, display).await?;
            if options.mode == StartMode::Headless {
                // It ends anyway, and those that stopped the run are no wish that it end at once.
                *signals = Signals::listen()?;
            } else if ended.as_ref().is_none_or(|view| group.is_stopped_from_here(view)) {
                // A live view hears keys, which are no signals.
                *signals = Signals::after_wish()?;
            }
            ended
        } else {
            tokio::select! {
                ended = follow(&group, Signals::ignored(), &mut self.outputs, display) => ended?,
                () = signals.next() => None,
            }
        };
        if ended.is_none() {
            print_to_stderr(&format!("akrida: left; 'akrida runs stop {run}' stops the run if it still goes on\n"));
        }
        Ok(ended.map(|view| {
            let is_stopped_from_here = group.is_stopped_from_here(&view);
            (view, is_stopped_from_here)
        }))
    }
}

/// The same for all masters that were told the same.
fn fingerprint(spec: &RunSpec) -> u64 {
    let bytes = rmp_serde::to_vec(spec).expect("writing to memory does not fail");
    let digest = Sha256::digest(bytes);
    u64::from_be_bytes(digest.first_chunk().copied().expect("a digest of 32 bytes"))
}

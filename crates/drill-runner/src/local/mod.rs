//! Drills on a cluster of its own: masters, workers and a target that counts, as processes and threads of this machine.

mod balancer;
pub mod cluster;
pub mod shipped_balancer;

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use akrida_api::{Drill, StartRun};
use akrida_client::{ClusterClient, Detail, RetryPolicy};
use akrida_drill::restore::RestoreOutcome;
use akrida_drill::{DrillOutcome, Goals, RequestCounts};
use akrida_model::ids::RunId;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_results::view::{RunView, Status};
use akrida_target_server::{Target, TargetOptions, start};
use anyhow::{Context, bail};
use tokio::time::{Instant, sleep};

use self::balancer::{LocalBalancer, find_program};
use self::cluster::{Layout, LocalCluster, scenario_for};
use self::shipped_balancer::BalancerKind;
use crate::command::DrillCommand;
use crate::report::{DrillReport, Outcome, table};
use crate::restore;
use crate::runner::DrillRunner;

/// An even load, so that every request that is missing shows.
const SCENARIO: &str = include_str!("scenario.yml");

/// Time that the target takes to answer.
const LATENCY: &str = "normal 10ms 2ms";

/// Workers fail here again and again, and none of them is to be left out for it.
const LAYOUT: Layout = Layout {
    masters: 3,
    workers: 4,
    has_login: false,
    master: "  drills: { enabled: true, supervised: true }\n  fault_tolerance: { max_retries: 1000000 }\n  workers: { \
             heartbeat_interval: 500ms, heartbeat_liveness: 4 }\n",
    worker: "  drills: { supervised: true }\n",
};

/// How long a run may take to begin or to end.
const RUN_WAIT: Duration = Duration::from_secs(60);

/// The interval between polls.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Does the drills, each with a run of its own, whose result is held against the count of the target.
pub(crate) async fn drill(
    command: &DrillCommand,
    balancer: Option<BalancerKind>,
    report: &mut DrillReport,
) -> anyhow::Result<()> {
    // A given backup is not that of the local cluster, and needs none.
    let site = if command.has_faults() || command.backup.is_none() {
        Some(LocalSetup::start(command, balancer).await?)
    } else {
        None
    };
    if command.has_faults() {
        print_all(table::head())?;
    }
    for (round, drill) in command.turns() {
        let outcome = match &site {
            Some(site) if drill != Drill::Restore => {
                site.drill(drill, round, &report.goals).await.map(Box::new).map(Outcome::Fault)
            }
            Some(site) if command.backup.is_none() => site.drill_restore(round).await.map(Outcome::Restore),
            _ => restore::drill(command.backup.as_deref(), None, round).await.map(Outcome::Restore),
        };
        let logs = || site.as_ref().map(|site| site.cluster.read_log_tails()).unwrap_or_default();
        report.record(outcome.with_context(|| format!("{drill}, round {round}\n{}", logs()))?)?;
    }
    Ok(())
}

struct LocalSetup {
    client: Rc<ClusterClient>,
    runner: DrillRunner,
    target: Target,
    _balancer: Option<LocalBalancer>,
    cluster: Rc<LocalCluster>,
}

impl LocalSetup {
    async fn start(command: &DrillCommand, balancer: Option<BalancerKind>) -> anyhow::Result<Self> {
        balancer.map(find_program).transpose()?;
        let target = start(TargetOptions { latency: LATENCY.parse()?, workers: 1, ..TargetOptions::default() })?;
        print_to_stderr("starting three masters, four workers and a target on this machine\n\n");
        let cluster = Rc::new(LocalCluster::start(Layout { has_login: balancer.is_some(), ..LAYOUT }).await?);
        cluster.supervise();
        let balancer = match balancer {
            Some(kind) => Some(LocalBalancer::start(kind, &cluster).await?),
            None => None,
        };
        let client = Rc::new(ClusterClient::new(cluster.masters(), RetryPolicy::default()));
        let url = balancer.as_ref().map(|balancer| balancer.url.clone());
        let runner = DrillRunner::prepare(Rc::clone(&client), cluster.masters(), url, command.faults(), None).await?;
        Ok(Self { client, runner, target, _balancer: balancer, cluster })
    }

    /// Gives the cluster a run to lose, and restores a backup of it.
    async fn drill_restore(&self, round: u32) -> anyhow::Result<RestoreOutcome> {
        self.stop_run(self.start_run().await?).await?;
        restore::drill(None, Some(&self.client), round).await
    }

    async fn drill(&self, drill: Drill, round: u32, goals: &Goals) -> anyhow::Result<DrillOutcome> {
        let received_before = (self.target.counter())();
        let run = self.start_run().await?;
        let mut outcome = self.runner.drill(drill, round, Some(run)).await?;
        self.client.note_drill(run, &outcome.note(goals)).await?;
        let view = self.stop_run(run).await?;
        outcome.counted = counted(&view, (self.target.counter())() - received_before);
        Ok(outcome)
    }

    async fn start_run(&self) -> anyhow::Result<RunId> {
        let bundle = scenario_for("drill.yml", SCENARIO, &self.target.url());
        let start = StartRun { bundle: Some(Arc::new(bundle)), ..StartRun::default() };
        let run = self.client.start(&start).await?;
        self.await_view(run, |view| view.status == Status::Running && view.total.requests > 0).await?;
        Ok(run)
    }

    async fn stop_run(&self, run: RunId) -> anyhow::Result<RunView> {
        self.client.stop(run).await?;
        self.await_view(run, |view| view.status == Status::Stopped).await
    }

    async fn await_view(&self, run: RunId, is_so: impl Fn(&RunView) -> bool) -> anyhow::Result<RunView> {
        let since = Instant::now();
        while since.elapsed() < RUN_WAIT {
            let view = self.client.view(run, Detail::Full).await?;
            if is_so(&view) {
                return Ok(view);
            }
            sleep(POLL_INTERVAL).await;
        }
        bail!("run {run} made no progress within {} s", RUN_WAIT.as_secs())
    }
}

/// The result against what the target has received. Requests that were cut off at the end may or may not have come.
fn counted(view: &RunView, received: u64) -> RequestCounts {
    let audit = view.incidents.audit;
    let (least, most) = (view.http_exchanges, view.http_exchanges + view.interrupted);
    RequestCounts {
        lost: received.saturating_sub(most).max(audit.lost()),
        doubled: least.saturating_sub(received).max(audit.doubled()),
        received: Some(received),
    }
}

//! Drills on a cluster of its own: masters, workers and a target that counts, as processes and threads of this machine.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use akrida_api::StartRun;
use akrida_client::{ClusterClient, Detail, RetryPolicy};
use akrida_model::ids::RunId;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_results::view::{RunView, Status};
use akrida_target_server::{Target, TargetOptions, start};
use anyhow::{Context, bail};
use tokio::time::{Instant, sleep};

use super::runner::DrillRunner;
use super::{record, turns};
use crate::cli::DrillCommand;
use crate::drill::{DrillOutcome, Goals, RequestCounts, table};
use crate::local_cluster::{Layout, LocalCluster, scenario_for};

/// An even load, so that every request that is missing shows.
const SCENARIO: &str = include_str!("scenario.yml");

/// Time that the target takes to answer.
const LATENCY: &str = "normal 10ms 2ms";

/// Workers fail here again and again, and none of them is to be left out for it.
const LAYOUT: Layout = Layout {
    workers: 4,
    master: "  drills: { enabled: true, supervised: true }\n  fault_tolerance: { max_retries: 1000000 }\n  workers: { \
             heartbeat_interval: 500ms, heartbeat_liveness: 4 }\n",
    worker: "  drills: { supervised: true }\n",
};

/// How long a run may take to begin or to end.
const RUN_WAIT: Duration = Duration::from_secs(60);

/// The interval between polls.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Does the drills, each with a run of its own, whose result is held against the count of the target.
pub(super) async fn drill(
    command: &DrillCommand,
    goals: &Goals,
    outcomes: &mut Vec<DrillOutcome>,
) -> anyhow::Result<()> {
    let target = start(TargetOptions { latency: LATENCY.parse()?, workers: 1, ..TargetOptions::default() })?;
    print_to_stderr("starting three masters, four workers and a target on this machine\n\n");
    let cluster = Rc::new(LocalCluster::start(LAYOUT).await?);
    cluster.supervise();
    let client = Rc::new(ClusterClient::new(cluster.masters(), RetryPolicy::default()));
    let drills = turns(command).map(|(_, drill)| drill);
    let runner = DrillRunner::prepare(Rc::clone(&client), cluster.masters(), drills, None).await?;
    let site = LocalSetup { client, runner, target };
    print_all(table::head())?;
    for (round, drill) in turns(command) {
        let done = site.drill(drill, round, goals).await;
        let outcome = done.with_context(|| format!("{drill}, round {round}\n{}", cluster.read_log_tails()))?;
        record(outcome, goals, outcomes)?;
    }
    Ok(())
}

struct LocalSetup {
    client: Rc<ClusterClient>,
    runner: DrillRunner,
    target: Target,
}

impl LocalSetup {
    async fn drill(&self, drill: akrida_api::Drill, round: u32, goals: &Goals) -> anyhow::Result<DrillOutcome> {
        let received_before = (self.target.counter())();
        let bundle = scenario_for("drill.yml", SCENARIO, &self.target.url());
        let start = StartRun { bundle: Some(Arc::new(bundle)), ..StartRun::default() };
        let run = self.client.start(&start).await?;
        self.await_view(run, |view| view.status == Status::Running && view.total.requests > 0).await?;
        let mut outcome = self.runner.drill(drill, round, Some(run)).await?;
        self.client.note_drill(run, &outcome.note(goals.missed_by(&outcome).is_empty())).await?;
        self.client.stop(run).await?;
        let view = self.await_view(run, |view| view.status == Status::Stopped).await?;
        let received = (self.target.counter())() - received_before;
        outcome.counted = counted(&view, received);
        Ok(outcome)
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

//! One drill: a control window, the fault, and the time until the cluster is whole again.

use std::rc::Rc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use akrida_api::{ClusterStatus, Drill, Fault, FaultKind, MasterRole, MasterUrl, MemberStatus, WorkerStatus};
use akrida_client::{ClusterClient, Detail, RetryPolicy};
use akrida_model::ids::RunId;
use akrida_model::stop_reason::StopReason;
use akrida_os::stdio::print_to_stderr;
use akrida_results::view::RunView;
use anyhow::{Context, bail};
use tokio::time::{Instant, sleep};

use super::leader_probe::{LeaderProbe, Workers};
use super::listener::Listener;
use super::plan::{Plan, deposes};
use super::roster::Roster;
use crate::drill::verdict::ATTACHED_WITHIN;
use crate::drill::{DrillOutcome, Load, RequestCounts};

/// How long the cluster is observed before the fault.
const CONTROL: Duration = Duration::from_secs(5);

/// The minimum time for which the cluster is observed from the start of a fault.
const WINDOW: Duration = Duration::from_secs(6);

/// How long a leader is stalled or is cut off: longer than it takes to elect another one.
const ABSENCE: Duration = Duration::from_secs(4);

/// How long the cluster may take to be whole, before and after.
const WHOLE_WAIT: Duration = Duration::from_secs(60);

/// What workers have measured is in the run after so long.
const SETTLED: Duration = Duration::from_millis(2_500);

/// The interval between polls of the whole cluster.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Entries that a master may lack and count as caught up.
const BEHIND_MAX: u64 = 50;

/// Fault requests are not retried: a node that does not respond may still have executed the request.
const ONCE: RetryPolicy = RetryPolicy { total: Duration::ZERO, pause_min: Duration::ZERO, pause_max: Duration::ZERO };

/// Where drills are done.
pub(super) struct DrillRunner {
    client: Rc<ClusterClient>,
    orders: ClusterClient,
    masters: Vec<MasterUrl>,
    roster: Roster,
}

/// When the faults of a drill began.
struct Began {
    first: Instant,
    /// The same instant on the affected node's clock.
    first_unix_ms: u64,
    /// Workers are waited for from then on: masters that start again one after the other may take minutes.
    last: Instant,
}

impl DrillRunner {
    /// Identifies the masters, and checks these drills in their order as far as that takes no fault.
    pub(super) async fn prepare(
        client: Rc<ClusterClient>,
        masters: Vec<MasterUrl>,
        drills: impl Iterator<Item = Drill>,
        run: Option<RunId>,
    ) -> anyhow::Result<Self> {
        let status = await_whole(&client).await?;
        let roster = Roster::identify(&client, &masters, &status).await?;
        let runner = Self { client, orders: ClusterClient::new(masters.clone(), ONCE), masters, roster };
        let mut leader = status.name.clone();
        let mut checked = Vec::new();
        for drill in drills {
            let context = || format!("no drill was run, because {drill} is not possible");
            let plan = Plan::new(drill, &status, &leader, run).with_context(context)?;
            leader.clone_from(&plan.next_leader);
            if !checked.contains(&plan) {
                runner.check(&plan).await.with_context(context)?;
                checked.push(plan);
            }
        }
        if let Err(error) = runner.roster.require(status.members.iter().map(|member| &member.name)) {
            tracing::warn!("a drill fails if a master that it cannot observe becomes leader; {error}");
        }
        Ok(runner)
    }

    /// Does a drill and measures it; `run` is what goes on meanwhile.
    pub(super) async fn drill(&self, drill: Drill, round: u32, run: Option<RunId>) -> anyhow::Result<DrillOutcome> {
        let status = await_whole(&self.client).await?;
        let leader = status.leader.as_ref().map(|leader| leader.name.clone()).context("there is no leader")?;
        let plan = Plan::new(drill, &status, &leader, run)?;
        self.check(&plan).await?;
        let measured =
            run.map_or_else(|| "no run is active, so no load is measured".to_owned(), |run| format!("run {run}"));
        print_to_stderr(&format!("{drill}: {}; {measured}\n", plan.nodes.join(", ")));
        if drill != Drill::KillWorker {
            return self.measure(drill, round, run, &plan).await;
        }
        // Before, so that this loss does not put it in quarantine; and after, so that it counts towards none.
        self.client.readmit(&plan.nodes[0]).await?;
        let outcome = self.measure(drill, round, run, &plan).await;
        let readmitted = self.client.readmit(&plan.nodes[0]).await;
        outcome.and_then(|outcome| Ok(readmitted.map(|()| outcome)?))
    }

    async fn measure(&self, drill: Drill, round: u32, run: Option<RunId>, plan: &Plan) -> anyhow::Result<DrillOutcome> {
        let status = await_whole(&self.client).await?;
        let leader_probe = LeaderProbe::start(&self.masters);
        let listener = Listener::start(&self.masters, self.roster.place_of(&plan.nodes[0]).unwrap_or(0), run.is_some());
        let start = self.view(run).await?;
        let control = Instant::now();
        sleep(CONTROL).await;
        let begin = self.view(run).await?;
        let began = self.execute(plan, &leader_probe).await?;
        let since = began.first;
        sleep((since + WINDOW).saturating_duration_since(Instant::now())).await;
        let mut workers = Workers::from_status(&status);
        workers.losses += u32::from(drill == Drill::KillWorker && run.is_some());
        let attached =
            || leader_probe.attached_since(began.last, workers, status.term.saturating_add(deposes(drill).into()));
        // A cluster is whole without a worker that it knows to be dead.
        while attached().is_none() && began.last.elapsed() < ATTACHED_WITHIN {
            sleep(POLL_INTERVAL).await;
        }
        await_whole(&self.client).await?;
        // The last poll that counts precedes this one.
        sleep(SETTLED).await;
        let end = self.view(run).await?;
        let load = match (&start, &begin, &end) {
            (Some(start), Some(begin), Some(end)) => Load::from_views([start, begin, end]),
            _ => None,
        };
        let has_ended_run = end.as_ref().is_some_and(|end| end.run.stop_reason == Some(StopReason::WorkerLost));
        let audit = end.map(|end| end.incidents.audit).unwrap_or_default();
        Ok(DrillOutcome {
            drill,
            round,
            node: if let [node] = &plan.nodes[..] { node.clone() } else { "all masters".to_owned() },
            began_unix_ms: began.first_unix_ms,
            run,
            has_ended_run,
            leaders: [status.name.clone(), leader_probe.leader().unwrap_or_default()],
            leaderless: leader_probe.leaderless_since(since),
            attached: attached(),
            load,
            feed_gap: [listener.longest_gap(control, since), listener.longest_gap(since, Instant::now())],
            counted: RequestCounts { lost: audit.lost(), doubled: audit.doubled(), received: None },
        })
    }

    async fn view(&self, run: Option<RunId>) -> anyhow::Result<Option<RunView>> {
        let Some(run) = run else { return Ok(None) };
        Ok(Some(self.client.view(run, Detail::Full).await?))
    }

    /// Fails if the drill could not be measured, or if a node would refuse its fault.
    async fn check(&self, plan: &Plan) -> anyhow::Result<()> {
        self.roster.require(plan.watched())?;
        let Some(kind) = plan.kind else { return Ok(()) };
        for node in &plan.nodes {
            self.orders.order_fault(&Fault { node: node.clone(), kind, lasts_ms: 0, is_question: true }).await?;
        }
        Ok(())
    }

    /// Does to each node what is planned.
    async fn execute(&self, plan: &Plan, leader_probe: &LeaderProbe) -> anyhow::Result<Began> {
        let Some(kind) = plan.kind else {
            let (since, unix) = (Instant::now(), SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default());
            self.client.transfer(&plan.nodes[0]).await?;
            return Ok(Began { first: since, first_unix_ms: unix.as_millis() as u64, last: since });
        };
        let mut began = None;
        for node in &plan.nodes {
            let fault = Fault { node: node.clone(), kind, lasts_ms: ABSENCE.as_millis() as u64, is_question: false };
            let begins = self.orders.order_fault(&fault).await?;
            let since = Instant::now() + Duration::from_millis(begins.in_ms);
            began.get_or_insert(Began { first: since, first_unix_ms: begins.at_unix_ms, last: since }).last = since;
            sleep(since.saturating_duration_since(Instant::now())).await;
            let lasts = if matches!(kind, FaultKind::Freeze | FaultKind::CutOff) { ABSENCE } else { Duration::ZERO };
            sleep(lasts).await;
            if kind == FaultKind::Restart {
                self.await_back(node, since, leader_probe).await?;
            }
        }
        began.context("no node is eligible for the drill")
    }

    /// Waits until a master has ended, is there again and has caught up.
    async fn await_back(&self, node: &str, since: Instant, leader_probe: &LeaderProbe) -> anyhow::Result<()> {
        let place = self.roster.place_of(node).with_context(|| format!("--masters does not name {node}"))?;
        while !leader_probe.is_back_since(since, place) {
            if since.elapsed() > WHOLE_WAIT {
                bail!("{node} did not restart within {} s", WHOLE_WAIT.as_secs());
            }
            sleep(POLL_INTERVAL).await;
        }
        await_whole(&self.client).await.map(drop)
    }
}

/// Waits until a leader has all masters and workers: a drill on a cluster that is not whole shows nothing.
async fn await_whole(client: &ClusterClient) -> anyhow::Result<ClusterStatus> {
    let since = Instant::now();
    loop {
        let status = client.status().await?;
        let missing = missing(&status);
        if missing.is_empty() {
            return Ok(status);
        }
        if since.elapsed() > WHOLE_WAIT {
            bail!("the cluster is degraded, so a drill is not safe: {}", missing.join(", "));
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// What a cluster lacks.
fn missing(status: &ClusterStatus) -> Vec<String> {
    if status.role != MasterRole::Leader {
        return vec!["no leader answers".to_owned()];
    }
    let is_there = |member: &MemberStatus| {
        member.role == MasterRole::Leader
            || member.is_reachable == Some(true) && member.lag.is_some_and(|lag| lag <= BEHIND_MAX)
    };
    let masters = status.members.iter().filter(|member| !is_there(member)).map(|member| member.name.clone());
    let is_silent = |worker: &&WorkerStatus| worker.is_present() && worker.heard_ms_ago.is_none();
    let workers = status.workers.iter().filter(is_silent).map(|worker| worker.name.clone());
    masters.chain(workers).collect()
}

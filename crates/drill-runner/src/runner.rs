//! One drill: a control window, the fault, and the time until the cluster is whole again.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use akrida_api::{ClusterStatus, Drill, Fault, FaultKind, MasterRole, MasterUrl, MemberStatus, WorkerStatus};
use akrida_client::{ClusterClient, Detail, RetryPolicy};
use akrida_drill::verdict::{ATTACHED_WITHIN, format_seconds};
use akrida_drill::{Checkpoint, DrillOutcome};
use akrida_model::ids::RunId;
use akrida_os::stdio::print_to_stderr;
use akrida_os::wall_clock::now_unix_ms;
use anyhow::{Context, anyhow, bail};
use tokio::time::{Instant, sleep, sleep_until};

use crate::plan::{Plan, check_active, deposes, find_fixed_share};
use crate::probe::balancer::{Balancer, BalancerProbe};
use crate::probe::feed::Listener;
use crate::probe::leader::{LeaderProbe, Workers};
use crate::roster::Roster;

/// How long the cluster is observed before the fault.
const CONTROL: Duration = Duration::from_secs(5);

/// The minimum time for which the cluster is observed from the start of a fault.
const WINDOW: Duration = Duration::from_secs(6);

/// How long a leader is stalled or is cut off: longer than it takes to elect another one.
const ABSENCE: Duration = Duration::from_secs(4);

/// How long a majority is cut off: longer than masters hold a request that finds no leader.
const OUTAGE: Duration = Duration::from_secs(6);

/// How much later than the first master of that majority the last one may be cut off.
const OUTAGE_SPREAD_MAX: Duration = Duration::from_millis(1_500);

/// How long the cluster is observed after its faults have ended, at least.
const RECOVERY: Duration = Duration::from_secs(2);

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
pub(crate) struct DrillRunner {
    client: Rc<ClusterClient>,
    masters: Vec<MasterUrl>,
    roster: Roster,
    balancer: Option<Rc<Balancer>>,
    /// A worker whose loss is still to be forgotten.
    killed_worker: RefCell<Option<String>>,
}

/// When the faults of a drill began.
struct Began {
    first: Instant,
    /// The same instant on the affected node's clock.
    first_unix_ms: u64,
    /// Workers are waited for from then on: masters that start again one after the other may take minutes.
    last: Instant,
    ended: Instant,
}

impl DrillRunner {
    /// Identifies the masters, and checks these drills in their order as far as that takes no fault.
    pub(crate) async fn prepare(
        client: Rc<ClusterClient>,
        masters: Vec<MasterUrl>,
        balancer: Option<MasterUrl>,
        drills: impl Iterator<Item = Drill>,
        run: Option<RunId>,
    ) -> anyhow::Result<Self> {
        let status = await_whole(&client).await?;
        let roster = Roster::identify(&client, &masters, &status).await?;
        let mut runner = Self { client, masters, roster, balancer: None, killed_worker: RefCell::default() };
        let mut leader = status.name.clone();
        let mut checked = Vec::new();
        let fixed_share = match run {
            Some(run) => find_fixed_share(&runner.client.view(run, Detail::Full).await?),
            None => None,
        };
        for drill in drills {
            let context = || format!("no drill was run, because {drill} is not possible");
            if let Some(share) = fixed_share.filter(|_| drill == Drill::KillWorker) {
                return Err(anyhow!("no worker takes over {share}")).with_context(context);
            }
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
        if let Some(url) = balancer {
            runner.balancer = Some(Rc::new(Balancer::connect(url, &status.cluster_id).await.context("--balancer")?));
        }
        Ok(runner)
    }

    /// Leaves the cluster as it was, also after an interrupt. Pauses and partitions end by themselves.
    pub(crate) async fn clean_up(&self) -> anyhow::Result<()> {
        if let Some(balancer) = &self.balancer {
            balancer.sign_out().await;
        }
        let Some(worker) = self.killed_worker.take() else { return Ok(()) };
        print_to_stderr(&format!("waiting for the loss of {worker}, so that it does not count towards a quarantine\n"));
        let since = Instant::now();
        let is_counted = |status: ClusterStatus| status.workers.iter().any(|one| one.name == worker && one.losses > 0);
        while since.elapsed() < ATTACHED_WITHIN && !is_counted(self.client.status().await?) {
            sleep(POLL_INTERVAL).await;
        }
        Ok(self.client.readmit(&worker).await?)
    }

    /// Does a drill and measures it; `run` is what goes on meanwhile.
    pub(crate) async fn drill(&self, drill: Drill, round: u32, run: Option<RunId>) -> anyhow::Result<DrillOutcome> {
        // Leadership may return to a preferred master at any time, but not twice in a row.
        for _ in 0..2 {
            if let Some(outcome) = self.attempt(drill, round, run).await? {
                return Ok(outcome);
            }
            print_to_stderr("the cluster has changed before the fault, so there was none\n");
        }
        bail!("the cluster is not stable, so a drill is not safe")
    }

    /// `None` if the plan was out of date before its fault.
    async fn attempt(&self, drill: Drill, round: u32, run: Option<RunId>) -> anyhow::Result<Option<DrillOutcome>> {
        if let Some(run) = run {
            self.await_load(run).await?;
        }
        let status = await_whole(&self.client).await?;
        let leader = status.leader.as_ref().map(|leader| leader.name.clone()).context("there is no leader")?;
        let plan = Plan::new(drill, &status, &leader, run)?;
        self.check(&plan).await?;
        let measured =
            run.map_or_else(|| "no run is active, so no load is measured".to_owned(), |run| format!("run {run}"));
        print_to_stderr(&format!("{drill}: {}; {measured}\n", plan.nodes.join(", ")));
        if drill != Drill::KillWorker {
            return self.measure(drill, round, run, &plan, &status).await;
        }
        // Before, so that this loss does not put it in quarantine; and after, so that it counts towards none.
        self.client.readmit(&plan.nodes[0]).await?;
        let outcome = self.measure(drill, round, run, &plan, &status).await?;
        self.client.readmit(&plan.nodes[0]).await?;
        self.killed_worker.take();
        Ok(outcome)
    }

    async fn measure(
        &self,
        drill: Drill,
        round: u32,
        run: Option<RunId>,
        plan: &Plan,
        status: &ClusterStatus,
    ) -> anyhow::Result<Option<DrillOutcome>> {
        let leader_probe = LeaderProbe::start(&self.masters);
        let mut listened = self.masters.clone();
        listened.rotate_left(self.roster.place_of(&plan.nodes[0]).unwrap_or(0));
        let listener = Listener::start(listened, None, run.is_some());
        let balancer_probe = self.balancer.as_ref().map(|balancer| balancer.start_probe(run.is_some()));
        let start = self.take_checkpoint(run).await?;
        let control = Instant::now();
        sleep(CONTROL).await;
        balancer_probe.iter().try_for_each(BalancerProbe::check_control)?;
        let before = self.client.status().await?;
        if before.term != status.term || !missing(&before).is_empty() {
            return Ok(None);
        }
        let begin = self.take_checkpoint(run).await?;
        if drill == Drill::KillWorker && run.is_some() {
            self.killed_worker.replace(plan.nodes.first().cloned());
        }
        let began = self.execute(drill, plan, &leader_probe).await?;
        let since = began.first;
        sleep_until((since + WINDOW).max(began.ended + RECOVERY)).await;
        let mut workers = Workers::from_status(status);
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
        let node = if drill == Drill::RollingRestart { "all masters".to_owned() } else { plan.nodes.join(",") };
        let mut outcome = DrillOutcome {
            round,
            fault: began.ended - since,
            last_fault_at: began.last - since,
            observed: since.elapsed(),
            leaders: [status.name.clone(), leader_probe.leader().unwrap_or_default()],
            leaderless: leader_probe.leaderless_since(since),
            attached: attached(),
            feed_gap: [listener.longest_gap(control, since), listener.longest_gap(since, Instant::now())],
            ..DrillOutcome::new(drill, node, began.first_unix_ms)
        };
        if let (Some(run), Some(start), Some(begin)) = (run, start, begin) {
            outcome.measure_run(&[start, begin], &self.client.view(run, Detail::Full).await?);
        }
        if let Some(probe) = balancer_probe {
            outcome.balancer = Some(probe.finish(since).await);
        }
        Ok(Some(outcome))
    }

    /// Waits until the run has statistics, and no worker is still joining it, as after an earlier drill.
    async fn await_load(&self, run: RunId) -> anyhow::Result<()> {
        let (since, id) = (Instant::now(), Some(run.to_string()));
        loop {
            let status = self.client.status().await?;
            // An earlier drill may have outlasted the run.
            check_active(&status, run)?;
            let joining = status.workers.iter().find(|worker| worker.run == id && worker.state == "preparing");
            let has_settled = self.take_checkpoint(Some(run)).await?.is_some_and(|at| at.has_settled());
            match joining {
                None if has_settled => return Ok(()),
                _ if since.elapsed() <= WHOLE_WAIT => sleep(POLL_INTERVAL).await,
                Some(worker) => bail!("worker {} is still preparing run {run}", worker.name),
                None => bail!("run {run} has no statistics yet"),
            }
        }
    }

    async fn take_checkpoint(&self, run: Option<RunId>) -> anyhow::Result<Option<Checkpoint>> {
        let Some(run) = run else { return Ok(None) };
        Ok(Some(Checkpoint::from_view(&self.client.view(run, Detail::Full).await?)))
    }

    /// Fails if the drill could not be measured, or if a node would refuse its fault.
    async fn check(&self, plan: &Plan) -> anyhow::Result<()> {
        self.roster.require(&plan.watched)?;
        let Some(kind) = plan.kind else { return Ok(()) };
        let orders = ClusterClient::new(self.masters.clone(), ONCE);
        for node in &plan.nodes {
            orders.order_fault(&Fault { node: node.clone(), kind, lasts_ms: 0, is_question: true }).await?;
        }
        Ok(())
    }

    /// Does to each node what is planned, and returns when the faults have ended.
    async fn execute(&self, drill: Drill, plan: &Plan, leader_probe: &LeaderProbe) -> anyhow::Result<Began> {
        let Some(kind) = plan.kind else {
            let (since, first_unix_ms) = (Instant::now(), now_unix_ms());
            self.client.transfer(&plan.nodes[0]).await?;
            return Ok(Began { first: since, first_unix_ms, last: since, ended: since });
        };
        let lasts = match kind {
            _ if drill == Drill::QuorumLoss => OUTAGE,
            FaultKind::Freeze | FaultKind::CutOff => ABSENCE,
            FaultKind::Die | FaultKind::Restart => Duration::ZERO,
        };
        // An order to a master that is already cut off would wait until that returns.
        let leader =
            plan.nodes.last().and_then(|node| self.roster.place_of(node)).filter(|_| drill == Drill::QuorumLoss);
        let masters = leader.map_or_else(|| self.masters.clone(), |place| vec![self.masters[place].clone()]);
        let (orders, mut began) = (ClusterClient::new(masters, ONCE), None);
        for node in &plan.nodes {
            let fault = Fault { node: node.clone(), kind, lasts_ms: lasts.as_millis() as u64, is_question: false };
            let begins = orders.order_fault(&fault).await?;
            let since = Instant::now() + Duration::from_millis(begins.in_ms);
            let first = Began { first: since, first_unix_ms: begins.at_unix_ms, last: since, ended: since };
            let began = began.get_or_insert(first);
            (began.last, began.ended) = (since, since + lasts);
            if kind == FaultKind::Restart {
                self.await_back(node, since, leader_probe).await?;
                began.ended = Instant::now();
            }
        }
        let began = began.context("no node is eligible for the drill")?;
        sleep_until(began.ended).await;
        let spread = began.last - began.first;
        if drill == Drill::QuorumLoss && spread > OUTAGE_SPREAD_MAX {
            bail!("the masters were cut off {} apart, too far for a loss of the quorum", format_seconds(spread));
        }
        Ok(began)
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

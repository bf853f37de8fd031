//! Answers what the web port asks about named scenarios, owners and baselines.

use std::sync::Arc;
use std::time::Instant;

use akrida_api::StartRun;
use akrida_api::scenarios::ScenarioListed;
use akrida_api::schedules::ScheduleListed;
use akrida_api::trend::Trend;
use akrida_cluster::peer_clocks::Agreement;
use akrida_cluster::schedules::find_next;
use akrida_model::chunks::ChunkHash;
use akrida_model::ids::RunId;
use akrida_results::baseline::attach_baseline;
use akrida_results::view::trend::TrendPoint;
use akrida_run::recipe::Repeat;
use akrida_state::ClusterState;
use akrida_state::audit::Author;
use akrida_state::cluster_version::{RELEASE_0_2, RELEASE_0_3};
use akrida_state::command::{Command, Refusal, RunSpec};
use akrida_state::library::{LibraryChange, NamedScenario};
use akrida_state::owner::Owner;
use akrida_state::request::RequestKey;
use akrida_state::schedules::ScheduleChange;
use akrida_web::{Answering, ControlError, LibraryControl};
use bytes::Bytes;
use tokio::time::sleep;

use super::Control;
use super::answers::apart;
use super::membership::{PEER_VERSION_POLL, PEER_VERSION_WAIT};

impl Control {
    async fn inspect_run<T: Send + 'static>(
        &self,
        run: RunId,
        look: impl FnOnce(&RunSpec, &ClusterState) -> T + Send + 'static,
    ) -> Result<T, ControlError> {
        let found =
            self.inspect(move |snapshot| snapshot.state.spec_of(run).map(|spec| look(spec, snapshot.state))).await?;
        found.ok_or(ControlError::Refused(Refusal::NoSuchRun))
    }
}

impl LibraryControl for Control {
    fn is_shared(&self) -> Answering<'_, bool> {
        Box::pin(async {
            let deadline = Instant::now() + PEER_VERSION_WAIT;
            while self.inspect(|snapshot| snapshot.state.cluster_version() < RELEASE_0_2).await? {
                if Instant::now() >= deadline {
                    return Ok(false);
                }
                let led = self.raft.status().borrow().group.clone().filter(|group| group.leads);
                if let Some(group) = led {
                    self.raise_version(&group.members).await;
                }
                sleep(PEER_VERSION_POLL).await;
            }
            Ok(true)
        })
    }

    fn named_scenarios(&self) -> Answering<'_, Vec<ScenarioListed>> {
        Box::pin(self.inspect(|snapshot| {
            let scenarios = snapshot.state.library().scenarios();
            scenarios.map(|(name, named)| ScenarioListed::new(name, named, snapshot.state.baseline_of(name))).collect()
        }))
    }

    fn named_scenario(&self, name: Arc<str>) -> Answering<'_, (NamedScenario, Option<RunId>)> {
        Box::pin(async move {
            let found = self.inspect(move |snapshot| match snapshot.state.library().scenario(&name) {
                Some(named) => Ok((named.clone(), snapshot.state.baseline_of(&name))),
                None => Err(Refusal::NoSuchScenario { name: name.to_string() }),
            });
            let (mut named, baseline) = found.await??;
            named.saved.bundle = self.keys.decrypt_bundle(&named.saved.bundle);
            Ok((named, baseline))
        })
    }

    fn change_library(&self, mut change: LibraryChange, key: Option<RequestKey>) -> Answering<'_, ()> {
        Box::pin(async move {
            if let LibraryChange::Save { scenario, .. } = &mut change {
                let chunks: Vec<_> = scenario.bundle.chunks().collect();
                self.files.secure(&chunks).await?;
                scenario.bundle = self.encrypt(Arc::clone(&scenario.bundle)).await?;
            }
            self.propose_once(Command::Library(change), key).await
        })
    }

    fn owner_of(&self, run: RunId) -> Answering<'_, Option<Owner>> {
        Box::pin(self.inspect_run(run, |spec, _| spec.owner().cloned()))
    }

    fn baseline_for(&self, run: RunId) -> Answering<'_, (Arc<str>, Option<RunId>)> {
        Box::pin(self.inspect_run(run, |spec, state| (Arc::clone(&spec.scenario), state.baseline_for(spec))))
    }

    fn repeat_of(&self, run: RunId) -> Answering<'_, Result<StartRun, String>> {
        Box::pin(async move {
            let repeat = self.inspect_run(run, Repeat::new).await?;
            let keys = self.keys.clone();
            apart(move || repeat.into_start(&keys).map_err(|error| format!("{error:#}"))).await
        })
    }

    fn schedules(&self) -> Answering<'_, Vec<ScheduleListed>> {
        Box::pin(async {
            let all = self.inspect(|snapshot| snapshot.state.schedules().clone()).await?;
            apart(move || all.iter().map(|(name, one)| ScheduleListed::new(name, one, find_next(one))).collect()).await
        })
    }

    fn change_schedule(&self, name: Arc<str>, change: ScheduleChange, key: Option<RequestKey>) -> Answering<'_, ()> {
        Box::pin(async move {
            // A schedule counts its occurrences from the time at which it is added.
            if matches!(change, ScheduleChange::Add(_)) {
                match self.follow_majority_clock() {
                    Agreement::Confirmed | Agreement::Outvoted(..) => {}
                    Agreement::Unknown => return Err(ControlError::Unavailable),
                    Agreement::Contradicted(other, _) => {
                        let text = format!(
                            "the clocks of {} and {other} disagree; correct the wrong one first",
                            self.node.name
                        );
                        return Err(ControlError::Impossible(text));
                    }
                }
            }
            self.propose_once(Command::Schedule { name, change }, key).await
        })
    }

    fn trend(&self, scenario: String, run: Option<RunId>, caller: Author) -> Answering<'_, Trend> {
        Box::pin(async move {
            let wanted = scenario.clone();
            let runs = self.inspect(move |snapshot| {
                let namesakes = || snapshot.state.runs().filter(|one| *one.spec().scenario == *wanted);
                let is_own = |spec: &RunSpec| spec.owner().is_some_and(|owner| owner.is(&caller));
                let chosen = namesakes()
                    .max_by_key(|one| (Some(one.id()) == run, is_own(one.spec()), one.started_unix_ms()))
                    .map(|one| one.spec());
                let runs = namesakes()
                    .filter(|one| one.is_over() && chosen.is_some_and(|spec| one.spec().is_comparable_to(spec)));
                (runs.cloned().collect::<Vec<_>>(), snapshot.state.trends().get(&wanted).cloned())
            });
            let (runs, records) = runs.await?;
            apart(move || {
                let points: Vec<_> = runs.iter().rev().map(|run| TrendPoint::from_run(run)).collect();
                let records = Vec::from_iter(records.iter().flat_map(|records| records.iter()));
                Trend::new(scenario, &points, &records)
            })
            .await
        })
    }

    fn read_chunk(&self, chunk: ChunkHash) -> Answering<'_, Option<Bytes>> {
        Box::pin(self.files.read_chunk(chunk))
    }
}

impl Control {
    /// Attaches the statistics of the scenario's pinned baseline to a run.
    pub(in crate::master) async fn with_pinned_baseline(
        &self,
        spec: Box<RunSpec>,
    ) -> Result<Box<RunSpec>, ControlError> {
        let (pinned, mut spec) = self
            .inspect(|snapshot| {
                let pinned =
                    snapshot.state.baseline_for(&spec).filter(|_| snapshot.state.cluster_version() >= RELEASE_0_3);
                (pinned.and_then(|id| snapshot.state.find_run(id).cloned()), spec)
            })
            .await?;
        let Some(pinned) = pinned else { return Ok(spec) };
        apart(move || {
            attach_baseline(&mut spec, &pinned);
            spec
        })
        .await
    }
}

//! The interface between the web port and the named scenarios, owners and baselines of its master.

use std::sync::Arc;

use akrida_api::StartRun;
use akrida_api::scenarios::ScenarioListed;
use akrida_api::schedules::ScheduleListed;
use akrida_api::trend::Trend;
use akrida_model::chunks::ChunkHash;
use akrida_model::ids::RunId;
use akrida_state::audit::Author;
use akrida_state::library::{LibraryChange, NamedScenario};
use akrida_state::owner::Owner;
use akrida_state::request::RequestKey;
use akrida_state::schedules::ScheduleChange;
use bytes::Bytes;

use crate::cluster_handle::Answering;

/// Reads are of the state as this master has applied it. One about a run that is unknown is refused with `NoSuchRun`.
pub trait LibraryControl: Send + Sync {
    /// Whether the cluster has reached the version of these features. A new cluster gets a moment to do so.
    fn is_shared(&self) -> Answering<'_, bool>;

    /// The named scenarios, sorted by name.
    fn named_scenarios(&self) -> Answering<'_, Vec<ScenarioListed>>;

    /// One of them, with its baseline; refused with `NoSuchScenario` if there is none.
    fn named_scenario(&self, name: Arc<str>) -> Answering<'_, (NamedScenario, Option<RunId>)>;

    /// Makes a change as the leader, once a majority has the files that it names; answered when it is applied.
    fn change_library(&self, change: LibraryChange, key: Option<RequestKey>) -> Answering<'_, ()>;

    /// The owner of a kept or queued run.
    fn owner_of(&self, run: RunId) -> Answering<'_, Option<Owner>>;

    /// The scenario of a run, and the baseline of that.
    fn baseline_for(&self, run: RunId) -> Answering<'_, (Arc<str>, Option<RunId>)>;

    /// The start that repeats a run, or why there is none.
    fn repeat_of(&self, run: RunId) -> Answering<'_, Result<StartRun, String>>;

    /// The ended runs of a scenario.
    /// Of several with that file name, it is that of `run`, or else of the caller's last run, or else of the last one.
    fn trend(&self, scenario: String, run: Option<RunId>, caller: Author) -> Answering<'_, Trend>;

    /// The schedules, sorted by name.
    fn schedules(&self) -> Answering<'_, Vec<ScheduleListed>>;

    fn change_schedule(&self, name: Arc<str>, change: ScheduleChange, key: Option<RequestKey>) -> Answering<'_, ()>;

    /// A chunk, from this master's disk or another's; `None` if no master that answers has it.
    fn read_chunk(&self, chunk: ChunkHash) -> Answering<'_, Option<Bytes>>;
}

//! The scenarios that a cluster stores: named ones, and the content of past runs, by version.
//!
//! A named scenario is a whole bundle, secrets included, and stays until it is deleted. The content of a past run has no
//! secrets, and is evicted when space is short or its runs are gone.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use akrida_model::bundle::Bundle;
use akrida_model::chunks::ChunkHash;
use akrida_model::ids::RunId;
use serde::{Deserialize, Serialize};

use crate::command::Refusal;
use crate::owner::Owner;
use crate::packed_size::packed_size;
use crate::provenance::{Content, Version};
use crate::retention::Retention;
use crate::trends::TrendRecord;
use crate::{ClusterState, cluster_version, limits};

/// The stored scenarios.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Library {
    scenarios: BTreeMap<Arc<str>, NamedScenario>,
    /// The most recently started first.
    contents: VecDeque<(Version, Content)>,
}

/// A scenario that is started by its name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NamedScenario {
    /// Its current version.
    pub saved: SavedScenario,
    /// Who created it.
    pub owner: Owner,
    /// When the current version was saved, in milliseconds since the Unix epoch.
    pub saved_ms: u64,
}

/// A version of a named scenario.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedScenario {
    /// The scenario with its files and secrets.
    pub bundle: Arc<Bundle>,
    /// The hash of its content.
    pub version: Version,
    /// Its default load, as the JSON of a start.
    pub params: Arc<str>,
    pub saved_by: Owner,
}

/// A change of the named scenarios or the past runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LibraryChange {
    /// Creates or replaces a named scenario.
    Save {
        name: Arc<str>,
        /// Its new version.
        scenario: SavedScenario,
    },
    /// Deletes a named scenario with the records of its trend, and unpins its baseline. Its runs stay.
    Delete { name: Arc<str> },
    /// Pins a run as the baseline of its scenario, or unpins it.
    SetBaseline {
        run: RunId,
        /// Whether it is pinned.
        is_baseline: bool,
    },
    /// Deletes a run that has ended, with its samples.
    DeleteRun { run: RunId },
    /// Stores a scenario under another key, unless it has changed meanwhile.
    Reencrypt {
        /// `None` for the masters' scenario.
        name: Option<Arc<str>>,
        /// The [`hash_bundle`] of what is replaced.
        seen: ChunkHash,
        /// The same content.
        bundle: Arc<Bundle>,
    },
    /// Adds a run to the trend of its named scenario.
    RecordRun(Box<TrendRecord>),
    /// Changes the limits of the history, and evicts what exceeds them.
    SetRetention(Retention),
}

impl Library {
    /// The named scenarios, sorted by name.
    pub fn scenarios(&self) -> impl Iterator<Item = (&Arc<str>, &NamedScenario)> {
        self.scenarios.iter()
    }

    #[must_use]
    pub fn scenario(&self, name: &str) -> Option<&NamedScenario> {
        self.scenarios.get(name)
    }

    /// The content of a version, if it is still stored.
    #[must_use]
    pub fn content(&self, version: Version) -> Option<Content> {
        let of_run = self.contents.iter().find(|(known, _)| *known == version).map(|(_, content)| content.clone());
        let named = self.scenarios.values().find(|named| named.saved.version == version);
        // That of a named scenario is under the newest key.
        named.map(|named| Content::from_bundle(&named.saved.bundle)).or(of_run)
    }

    pub(super) fn bundles(&self) -> impl Iterator<Item = &Arc<Bundle>> {
        self.scenarios.values().map(|named| &named.saved.bundle)
    }

    fn save(&mut self, name: &Arc<str>, saved: &SavedScenario, time_ms: u64) -> Result<(), Refusal> {
        let others = self.scenarios.iter().filter(|(other, _)| *other != name).map(|(_, other)| &other.saved);
        let all: Vec<_> = others.chain([saved]).collect();
        let bytes: u64 = all.iter().map(packed_size).sum();
        let large_bytes = all.iter().map(|saved| saved.bundle.large_bytes()).fold(0, u64::saturating_add);
        if all.len() > limits::NAMED_SCENARIOS_MAX
            || bytes > limits::NAMED_SCENARIOS_BYTES_MAX
            || large_bytes > limits::NAMED_SCENARIOS_LARGE_BYTES_MAX
        {
            return Err(Refusal::TooManyScenarios);
        }
        let owner = self.scenarios.get(name).map_or(&saved.saved_by, |known| &known.owner).clone();
        self.scenarios.insert(Arc::clone(name), NamedScenario { saved: saved.clone(), owner, saved_ms: time_ms });
        Ok(())
    }
}

impl ClusterState {
    /// The stored scenarios.
    #[must_use]
    pub fn library(&self) -> &Library {
        &self.library
    }

    /// The named scenarios, and the masters' one.
    pub fn stored_scenarios(&self) -> impl Iterator<Item = (Option<Arc<str>>, Arc<Bundle>)> {
        let named =
            self.library.scenarios().map(|(name, named)| (Some(Arc::clone(name)), Arc::clone(&named.saved.bundle)));
        named.chain(self.scenario.clone().map(|bundle| (None, bundle)))
    }

    /// The chunks that a backup holds. One that a build before cluster version 5 may restore holds none.
    #[must_use]
    pub fn backup_chunks(&self) -> BTreeSet<ChunkHash> {
        let stored = self.library.bundles().chain(&self.scenario);
        let stored = stored.filter(|_| self.cluster_version >= cluster_version::RELEASE_0_2);
        stored.flat_map(|bundle| bundle.chunks()).collect()
    }

    /// The chunks of recent runs, which a master does not delete, so that these can be repeated. Unlike
    /// [`Self::chunks`] they are not fetched: after a restore no master has them.
    #[must_use]
    pub fn repeatable_chunks(&self) -> BTreeSet<ChunkHash> {
        let (mut chunks, mut left_bytes) = (BTreeSet::new(), limits::PAST_CONTENTS_LARGE_BYTES_MAX);
        for file in self.contents_by_priority().flat_map(|(_, content)| content.large_files()) {
            if file.bytes <= left_bytes && !file.chunks.iter().all(|chunk| chunks.contains(chunk)) {
                left_bytes -= file.bytes;
                chunks.extend(&file.chunks);
            }
        }
        chunks
    }

    pub(super) fn change_library(&mut self, change: &LibraryChange) -> Result<(), Refusal> {
        match change {
            LibraryChange::Save { name, scenario } => self.library.save(name, scenario, self.clock_ms),
            LibraryChange::DeleteRun { run } => {
                self.delete_run(*run)?;
                self.evict_unused_contents();
                Ok(())
            }
            LibraryChange::Delete { name } => {
                if let Some((schedule, _)) = self.schedules.iter().find(|(_, schedule)| schedule.spec.scenario == *name)
                {
                    return Err(Refusal::ScenarioIsScheduled { schedule: schedule.to_string() });
                }
                if let Some(entry) = self.queue().find(|entry| entry.spec.scenario_name() == Some(name)) {
                    return Err(Refusal::ScenarioIsQueued { name: name.to_string(), run: entry.id });
                }
                self.library
                    .scenarios
                    .remove(name)
                    .ok_or_else(|| Refusal::NoSuchScenario { name: name.to_string() })?;
                self.trends.remove_scenario(name);
                self.baseline_of(name).map_or(Ok(()), |run| self.set_baseline(run, false))
            }
            LibraryChange::Reencrypt { name, seen, bundle } => {
                let stored = match name {
                    Some(name) => self.library.scenarios.get_mut(name).map(|named| &mut named.saved.bundle),
                    None => self.scenario.as_mut(),
                };
                if let Some(stored) = stored.filter(|stored| hash_bundle(stored) == *seen) {
                    *stored = Arc::clone(bundle);
                }
                Ok(())
            }
            LibraryChange::SetBaseline { run, is_baseline } => self.set_baseline(*run, *is_baseline),
            LibraryChange::RecordRun(record) => {
                self.add_trend_record(record);
                Ok(())
            }
            LibraryChange::SetRetention(retention) => {
                self.set_retention(*retention);
                Ok(())
            }
        }
    }

    /// Stores the content of a run that has just started, and evicts what is unused or beyond the limit.
    pub(super) fn store_content(&mut self, run: RunId) {
        let content =
            self.spec_of(run).and_then(|spec| Some((spec.version()?, Content::from_bundle(spec.bundle.as_ref()?))));
        let Some((version, content)) = content else { return };
        self.evict_unused_contents();
        self.library.contents.retain(|(known, _)| *known != version);
        self.library.contents.push_front((version, content));
        let (mut kept, mut left_bytes) = (BTreeSet::new(), limits::PAST_CONTENTS_BYTES_MAX);
        for (version, content) in self.contents_by_priority() {
            if let Some(rest) = left_bytes.checked_sub(packed_size(content)) {
                left_bytes = rest;
                kept.insert(*version);
            }
        }
        self.library.contents.retain(|(known, _)| kept.contains(known));
    }

    fn evict_unused_contents(&mut self) {
        let used: BTreeSet<_> = self.runs().filter_map(|run| run.spec().version()).collect();
        self.library.contents.retain(|(known, _)| used.contains(known));
    }

    /// The contents of baselines, then the others; of each the most recently started first.
    fn contents_by_priority(&self) -> impl Iterator<Item = &(Version, Content)> {
        let pinned: BTreeSet<_> = self.baselines().filter_map(|run| run.spec().version()).collect();
        let (first, rest): (Vec<_>, Vec<_>) =
            self.library.contents.iter().partition(|(version, _)| pinned.contains(version));
        first.into_iter().chain(rest)
    }
}

/// Identifies a bundle as it is stored.
#[must_use]
pub fn hash_bundle(bundle: &Bundle) -> ChunkHash {
    ChunkHash::compute(&rmp_serde::to_vec(bundle).expect("writing to memory does not fail"))
}

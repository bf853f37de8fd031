//! The fields of a run that versions after the first have added.

use std::sync::Arc;

use akrida_criteria::search::Search;
use akrida_model::layout;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stats::breakdown::Breakdown;
use serde::Deserialize;

use crate::delivery::Delivery;
use crate::earlier_names::EarlierNames;
use crate::hooks::HookState;
use crate::loads::LoadState;
use crate::master_side::MasterSide;
use crate::old_side::OldSide;
use crate::raised_notice::{RaisedNotice, Warning};
use crate::rows::sharing::RowSharing;

/// What later versions add to a run, as one field: only the last one can be left out, to keep the bytes of version 1.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Extension {
    pub(super) master_side: Option<MasterSide>,
    pub(super) warnings: Vec<Warning>,
    /// From version 3 on.
    #[serde(default)]
    pub(super) delivery: Option<Delivery>,
    /// From version 4 on.
    #[serde(default)]
    pub(super) search: Option<Search>,
    /// From version 4 on.
    #[serde(default)]
    pub(super) hooks: Option<Box<HookState>>,
    /// One for each load of the plan. From version 4 on.
    #[serde(default)]
    pub(super) loads: Vec<LoadState>,
    /// Higher for a run that was archived later. From version 5 on.
    #[serde(default)]
    pub(super) archive_number: u64,
    /// From version 5 on.
    #[serde(default)]
    pub(super) breakdown: Option<Arc<Breakdown>>,
    /// From version 5 on.
    #[serde(default)]
    pub(super) is_baseline: bool,
    /// From version 6 on, in a run with feeders.
    #[serde(default)]
    pub(super) row_sharing: Option<RowSharing>,
    /// From version 6 on.
    #[serde(default)]
    pub(super) is_concurrent: bool,
    /// How many workers it started with, if it has requirements.
    #[serde(default)]
    pub(super) placed_workers: u64,
    /// From version 7 on: [`Run::keeps_evidence`], under its released name.
    #[serde(default)]
    pub(super) keeps_accounts: bool,
    /// Whether it keeps evidence, and a worker of a release without that has reported.
    #[serde(default)]
    pub(super) has_older_worker: bool,
    /// If it keeps evidence.
    #[serde(default)]
    pub(super) earlier_names: EarlierNames,
    /// Whether it was added to the trend of its named scenario.
    #[serde(default)]
    pub(super) has_trend_record: bool,
    /// In a paired run.
    #[serde(default)]
    pub(super) old_side: Option<Box<OldSide>>,
    /// The cluster version at its start, from version 8 on.
    #[serde(default)]
    pub(super) rules_version: u32,
    /// From version 8 on, in place of `warnings`.
    #[serde(default)]
    pub(super) notices: Vec<RaisedNotice>,
    /// The first segment whose exceptions count, from version 8 on.
    #[serde(default)]
    pub(super) exceptions_since_segment: u32,
    /// Whether a worker has reported that cannot tell what its users did with their time. From version 8 on.
    #[serde(default)]
    pub(super) has_unknown_user_time: bool,
    /// When people changed its load, in microseconds of plan time, and to which users and rate. From version 8 on.
    #[serde(default)]
    pub(super) edits: Vec<(u64, u64, SpawnRate)>,
}

layout!(Extension {
    master_side, warnings
} optional {
    delivery, search, hooks, loads, archive_number, breakdown, is_baseline
} since 6 {
    row_sharing, is_concurrent, placed_workers
} since 7 {
    keeps_accounts, has_older_worker, earlier_names, has_trend_record, old_side
} since 8 {
    rules_version, notices, exceptions_since_segment, has_unknown_user_time, edits
});

impl Extension {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

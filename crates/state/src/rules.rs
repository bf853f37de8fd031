//! The rules that count and judge a run, and what it keeps for them.

use akrida_criteria::threshold::result::ThresholdResult;
use akrida_criteria::threshold::without_samples;

use crate::cluster_version::{RELEASE_0_3, RELEASE_0_4, RELEASE_0_5};
use crate::earlier_names::EarlierNames;
use crate::run::Run;

impl Run {
    /// The cluster version whose rules count and judge it, for as long as it is stored. All before 0.4.0 had the same.
    #[must_use]
    pub fn rules_version(&self) -> u32 {
        self.extension.rules_version.max(if self.extension.keeps_accounts { RELEASE_0_4 } else { RELEASE_0_3 })
    }

    /// Whether its verdict needs all five kinds of evidence, for which it records more than an earlier run.
    #[must_use]
    pub fn keeps_evidence(&self) -> bool {
        self.rules_version() >= RELEASE_0_4
    }

    /// Whether a worker took part that cannot give all of that evidence.
    #[must_use]
    pub fn has_older_worker(&self) -> bool {
        self.extension.has_older_worker
    }

    /// Whether a worker took part that reports neither the time of its users nor the shapes of responses.
    #[must_use]
    pub fn has_unknown_user_time(&self) -> bool {
        self.extension.has_unknown_user_time
    }

    /// Passes the thresholds that had nothing to count, if its rules do.
    pub(super) fn excuse_missing_samples(&self, results: &mut [ThresholdResult]) {
        if self.rules_version() >= RELEASE_0_5 {
            without_samples::excuse(&self.spec.thresholds, results, &self.stats.total);
        }
    }

    #[must_use]
    pub fn earlier_names(&self) -> &EarlierNames {
        &self.extension.earlier_names
    }
}

//! The notices that workers, the master side and the masters raise during a run.
//!
//! A process reports how often it has raised a notice so far, so a repeated report changes nothing.

use akrida_model::ids::WorkerId;
use akrida_notice::{Code, Notice};

use crate::cluster_version::RELEASE_0_5;
use crate::limits::NOTICE_SOURCES_MAX;
use crate::raised_notice::RaisedNotice;
use crate::run::Run;

impl Run {
    /// Whether its notices have codes. An earlier run has only their texts.
    #[must_use]
    pub fn keeps_notices(&self) -> bool {
        self.rules_version() >= RELEASE_0_5
    }

    /// Those that were raised during the run, oldest first. [`RunSpec::notices`](crate::command::RunSpec::notices) has
    /// those from before it.
    pub fn list_notices(&self) -> impl Iterator<Item = RaisedNotice> {
        let released = self.warnings().iter().map(|one| RaisedNotice::new(one.worker.as_ref(), one.to_notice()));
        released.chain(self.extension.notices.iter().cloned())
    }

    /// Whether any process has raised this notice.
    #[must_use]
    pub fn has_notice(&self, notice: &Notice) -> bool {
        self.extension.notices.iter().any(|known| known.notice.is_same(notice))
            || self.warnings().iter().any(|warning| warning.text == notice.text)
    }

    pub(crate) fn has_unchecked_part(&self) -> bool {
        let mut notices = self.spec.notices.iter().chain(self.extension.notices.iter().map(|known| &known.notice));
        notices.any(|notice| notice.code() == Code::PartUnchecked)
            || self.spec.gate.as_ref().is_some_and(|gate| !gate.scenario_gaps.is_empty())
    }

    /// Whether raising a notice would change the run.
    #[must_use]
    pub fn accepts_notice(&self, worker: Option<&WorkerId>, notice: &Notice) -> bool {
        if !self.keeps_notices() {
            return notice.code().stands_alone() && self.accepts_warning(worker, &notice.text);
        }
        let all = &self.extension.notices;
        let Some(notice) = notice.fit(all.iter().map(|known| &known.notice)) else { return false };
        let has_room = || all.iter().map(|known| known.counts_by_worker.len()).sum::<usize>() < NOTICE_SOURCES_MAX;
        match all.iter().find(|known| known.notice.is_same(&notice)).map(|known| known.count_of(worker)) {
            None => true,
            Some(0) => worker.is_none() || has_room(),
            Some(count) => count < notice.count,
        }
    }

    /// Adds a notice of a worker, or else of the master side.
    pub(crate) fn raise(&mut self, worker: Option<&WorkerId>, notice: Notice) {
        if !self.keeps_notices() {
            return self.add_warning(worker, notice);
        }
        let is_accepted = self.accepts_notice(worker, &notice);
        let all = &mut self.extension.notices;
        let Some(notice) = notice.fit(all.iter().map(|known| &known.notice)).filter(|_| is_accepted) else { return };
        match (all.iter_mut().find(|known| known.notice.is_same(&notice)), worker) {
            (None, _) => all.push(RaisedNotice::new(worker, notice)),
            (Some(known), None) => known.notice.count = notice.count,
            (Some(known), Some(worker)) => _ = known.counts_by_worker.insert(worker.clone(), notice.count),
        }
    }
}

//! The notices of the master side: logged once, and added to the run with their counts.

use akrida_actors::worker::log_notice;
use akrida_notice::{Code, Notice};
use akrida_state::master_side::HostAction;

use super::Task;

impl Task {
    pub(super) fn raise(&mut self, code: Code, text: impl AsRef<str>) {
        self.count_notice(&Notice::new(code, text));
    }

    pub(super) fn count_notice(&mut self, notice: &Notice) {
        let masked = notice.to_bounded().map_texts(|text| self.masker.mask_notice(text));
        let Some((counted, is_new)) = self.notices.count(&masked) else { return };
        if is_new {
            log_notice(counted.code(), &counted.text);
        }
        let counted = counted.clone();
        self.add_to_run(counted);
    }

    pub(super) fn add_to_run(&mut self, notice: Notice) {
        if let Some(run) = self.owned_run() {
            run.session.act(HostAction::Notice(notice));
        }
        self.track_notices();
    }

    pub(super) fn track_notices(&mut self) {
        let is_pending = self.owned_run().is_some_and(|run| run.session.has_pending_notice());
        self.reports
            .send_if_modified(|reports| std::mem::replace(&mut reports.has_pending_notice, is_pending) != is_pending);
    }
}

//! Users that do not start because the worker has no memory for them.

use akrida_model::stats::measurements::{Measurements, NO_MEMORY_FOR_USERS};

use super::ActiveRun;

impl ActiveRun {
    /// Whether more users may start from now on.
    pub(in crate::worker) fn let_start(&mut self, may_start: bool) {
        self.users.let_start(may_start);
    }

    /// Returns whether users are held back, and records that as a generator error. One per statistics segment is
    /// enough: it marks the statistics as those of fewer users, however many are missing and for however long.
    pub(super) fn report_held_back(&mut self, measured: &mut Measurements) -> bool {
        // In an open model users start when arrivals need them; there it shows in those that found none.
        let has_late_arrivals = !self.users.may_start() && measured.arrivals().late > 0;
        let is_held_back = has_late_arrivals || self.users.are_held_back();
        let segment = Some(self.sealing.segment());
        if is_held_back && self.held_back_in != segment {
            self.held_back_in = segment;
            *measured.generator_errors.entry(NO_MEMORY_FOR_USERS.into()).or_default() += 1;
        }
        is_held_back
    }
}

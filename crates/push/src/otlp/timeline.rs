//! The timestamps of exports. A cumulative series must never fall within one start time, and a new start time must
//! not precede earlier points, whatever the clocks of the masters and of this process do.

use akrida_model::ids::RunId;
use akrida_results::view::{RunView, Status};

/// The time that cumulative values cover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Window {
    pub(super) start_unix_ms: u64,
    pub(super) end_unix_ms: u64,
}

/// The last export.
#[derive(Debug, Default)]
pub(super) struct Timeline(Option<Export>);

#[derive(Clone, Copy, Debug)]
struct Export {
    run: RunId,
    /// Changes with each reset of the statistics.
    since_unix_ms: u64,
    requests: u64,
    is_final: bool,
    window: Window,
}

impl Timeline {
    /// The window for exporting this view now; `None` if the view is older than one that was exported.
    pub(super) fn advance(&mut self, view: &RunView, now_unix_ms: u64) -> Option<Window> {
        let (run, since_unix_ms, requests) = (view.run.id, view.run.statistics_since_unix_ms, view.total.requests);
        let is_final = view.status == Status::Stopped;
        let last = self.0.filter(|last| last.run == run);
        let is_stale = last.is_some_and(|last| {
            // The launch resets the start of the statistics, possibly by another master's clock.
            let is_behind = last.requests > 0 && (since_unix_ms, requests) < (last.since_unix_ms, last.requests);
            last.is_final || (is_behind && !is_final)
        });
        if is_stale {
            return None;
        }
        let earliest = last.map_or(0, |last| last.window.end_unix_ms + 1);
        let start_unix_ms = match last {
            Some(last) if last.since_unix_ms == since_unix_ms => last.window.start_unix_ms,
            _ => since_unix_ms.min(now_unix_ms.saturating_sub(1)).max(earliest),
        };
        let window = Window { start_unix_ms, end_unix_ms: now_unix_ms.max(earliest).max(start_unix_ms + 1) };
        self.0 = Some(Export { run, since_unix_ms, requests, is_final, window });
        Some(window)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn advance(timeline: &mut Timeline, status: Status, since: u64, requests: u64, now: u64) -> Option<(u64, u64)> {
        let mut view = RunView::before_the_first();
        (view.status, view.run.statistics_since_unix_ms, view.total.requests) = (status, since, requests);
        timeline.advance(&view, now).map(|window| (window.start_unix_ms, window.end_unix_ms))
    }

    #[test]
    fn only_a_reset_moves_the_start_and_stale_views_are_dropped() {
        let timeline = &mut Timeline::default();
        assert_eq!(advance(timeline, Status::Running, 100, 5, 200), Some((100, 200)));
        assert_eq!(advance(timeline, Status::Running, 100, 4, 250), None, "from a master that lags");
        assert_eq!(advance(timeline, Status::Running, 100, 9, 300), Some((100, 300)));
        assert_eq!(advance(timeline, Status::Running, 290, 2, 400), Some((301, 400)));
        assert_eq!(advance(timeline, Status::Running, 100, 9, 450), None, "from before the reset");
        assert_eq!(advance(timeline, Status::Stopped, 290, 3, 400), Some((301, 401)));
        assert_eq!(advance(timeline, Status::Running, 290, 3, 500), None, "after the final export");
    }

    #[test]
    fn a_master_whose_clock_is_ahead_puts_nothing_into_the_future() {
        let timeline = &mut Timeline::default();
        assert_eq!(advance(timeline, Status::Running, 9_000, 5, 200), Some((199, 200)));
        assert_eq!(advance(timeline, Status::Running, 9_000, 6, 300), Some((199, 300)));
    }
}

//! The requests that had not ended when their users were stopped.

use std::cmp::Reverse;

use akrida_model::stats::unanswered::RequestState;
use akrida_results::view::RunView;
use schemars::JsonSchema;
use serde::Serialize;

/// Those of one name.
#[derive(Serialize, JsonSchema)]
pub(crate) struct UnansweredRow<'a> {
    method: &'a str,
    name: &'a str,
    /// All of this name.
    count: u64,
    /// Streams among them whose events still came.
    streaming: u64,
    /// Those among them that were meant to wait.
    waiting: u64,
    /// How long ago the youngest was sent.
    min_age_us: u64,
    /// How long ago the oldest was sent.
    max_age_us: u64,
}

/// A row for each name, the oldest first.
pub(crate) fn rows(view: &RunView) -> Vec<UnansweredRow<'_>> {
    let rows = view.unanswered.0.iter().map(|(key, requests)| {
        let ages = requests.select(|_| true);
        UnansweredRow {
            method: &key.method,
            name: &key.name,
            count: ages.count(),
            streaming: requests.select(|state| state == RequestState::Streaming).count(),
            waiting: requests.select(RequestState::may_wait).count(),
            min_age_us: ages.min_us().unwrap_or(0),
            max_age_us: ages.max_us().unwrap_or(0),
        }
    });
    let mut rows: Vec<_> = rows.collect();
    rows.sort_by_key(|row| Reverse(row.max_age_us));
    rows
}

impl UnansweredRow<'_> {
    /// "GET /pay: 12 unanswered for 1.0 to 9.3 s"
    pub(crate) fn to_text(&self) -> String {
        let Self { method, name, count, .. } = self;
        let [min_s, max_s] = [self.min_age_us, self.max_age_us].map(|us| format!("{:.1}", us as f64 / 1e6));
        let ages = if min_s == max_s { max_s } else { format!("{min_s} to {max_s}") };
        let states = [(self.streaming, "still streaming"), (self.waiting, "meant to wait")];
        let states = states.iter().filter(|(count, _)| *count > 0).map(|(count, state)| format!(", {count} {state}"));
        format!("{method} {name}: {count} unanswered for {ages} s{}", states.collect::<String>())
    }
}

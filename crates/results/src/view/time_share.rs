//! Where the time of a run went. A slow request that is sent once matters less than a brisk one that is sent always.

use std::cmp::Reverse;

use super::{EndpointView, RunView};

impl RunView {
    /// An endpoint's share of the latencies of all requests.
    #[must_use]
    pub fn time_share(&self, line: &EndpointView) -> f64 {
        line.latency.sum_us() as f64 / self.total.latency.sum_us().max(1) as f64
    }

    /// The endpoints that took any time, by descending share of it.
    #[must_use]
    pub fn rank_by_time(&self) -> Vec<&EndpointView> {
        let mut lines = Vec::from_iter(self.endpoints.iter().filter(|line| line.latency.sum_us() > 0));
        lines.sort_by_key(|line| Reverse(line.latency.sum_us()));
        lines
    }
}

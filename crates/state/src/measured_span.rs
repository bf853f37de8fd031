//! The time span that a run's statistics cover.

use akrida_model::stats::endpoint::EndpointKind;
use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::metrics::builtin::{INTERRUPTED, LAST_REPORT_DELAY, SCHEDULE_LAG};
use akrida_model::stats::series::Point;
use akrida_model::stop_reason::StopReason;

use crate::cluster_version::RELEASE_0_5;
use crate::run::{Run, RunPhase};

impl Run {
    /// Up to when it was measured, in plan time: rates of the whole run are over the time until then. After the end of its
    /// plan, that is when the last request ended. Users that hang until they are cut off would otherwise make every rate
    /// seem lower: half as high if the stop timeout is as long as the run.
    ///
    /// The setup and the teardown of a script add their time, since they add their samples. The time in which it flushes
    /// its outputs does not count.
    #[must_use]
    pub fn measured_until_us(&self) -> u64 {
        let (script, until_us) = (&self.stats().total.script, self.load_until_us());
        // Before that, other segments may still be running.
        let until_us = if self.phase() == RunPhase::Ended { script.limit_to_load_us(until_us) } else { until_us };
        until_us.saturating_add(script.hooks_us)
    }

    fn load_until_us(&self) -> u64 {
        let stats = self.stats();
        let Some(plan_end_us) = self.plan().ends_at_us().filter(|end_us| *end_us < stats.until_us) else {
            return stats.until_us;
        };
        if self.stop_reason() == Some(StopReason::Iterations) {
            // The plan ends with the last iteration, which the leader learns of up to a second later.
            return plan_end_us.max(stats.since_us);
        }
        let last = stats.series.points().map(|(_, point)| point).rfind(|point| point.requests > 0);
        let last_us = last.map_or(0, |point| self.last_request_us(point, plan_end_us));
        // Runs from before cluster version 6 keep the rates that were reported for them.
        let at_plan_rate_us = self.spec().gate.as_ref().and_then(|_| self.end_at_plan_rate_us(plan_end_us));
        last_us.min(at_plan_rate_us.unwrap_or(u64::MAX)).max(plan_end_us).max(stats.since_us)
    }

    /// When the requests after the plan would have ended at the rate that the run had until then. They add no more time than
    /// that, or one slow response would lower every rate.
    fn end_at_plan_rate_us(&self, plan_end_us: u64) -> Option<u64> {
        let stats = self.stats();
        let points = stats.series.points().map(|(_, point)| point);
        let later = points.filter(|point| point.to_us > plan_end_us.max(stats.since_us));
        let (from_us, late_requests) = later.fold((plan_end_us, 0_u64), |(from_us, requests), point| {
            (from_us.min(point.from_us), requests.saturating_add(point.requests))
        });
        let (requests, before_us) = (stats.total.requests(), from_us.checked_sub(stats.since_us)?);
        let span_us =
            (u128::from(before_us) * u128::from(requests)).checked_div(requests.checked_sub(late_requests)?.into())?;
        stats.since_us.checked_add(span_us.try_into().ok()?)
    }

    /// When the last request of the last point ended. If nothing was cut off, the run was over with it. Otherwise the point
    /// goes on for a part of a second more, and the request was probably sent just before the plan ended, unless it is too
    /// late for that. The last report of Locust's processes takes a while, too, so they say how long their users went on.
    /// Behind a bridge, the point is later than its requests by the wait for the last report.
    fn last_request_us(&self, point: &Point, plan_end_us: u64) -> u64 {
        let measured = &self.stats().total;
        if self.phase() == RunPhase::Ended && measured.count(&INTERRUPTED) == 0 && !self.has_locust_users() {
            return point.to_us;
        }
        let requests = measured.endpoints.iter().filter(|(key, _)| key.kind == EndpointKind::Request);
        let latencies = requests.flat_map(|(_, measured)| [&measured.ok_latency, &measured.failed_latency]);
        let slowest_us = latencies.filter_map(|latency| latency.max_us()).max().unwrap_or(0);
        let after_end_us = measured.user_time.0.values().map(|time| time.after_end_us).fold(slowest_us, u64::max);
        let last_us = plan_end_us.saturating_add(after_end_us);
        if last_us < point.from_us && !self.has_locust_users() && self.rules_version() >= RELEASE_0_5 {
            return point.to_us;
        }
        let delay_us = measured.times(&LAST_REPORT_DELAY).and_then(Histogram::max_us);
        let delay_us = delay_us.filter(|_| self.rules_version() >= RELEASE_0_5).unwrap_or(0);
        last_us.min(point.to_us).max(point.from_us.saturating_sub(delay_us))
    }

    /// Inferred, because a run that has ended no longer has its bundle. Stock Locust workers report no schedule lag.
    fn has_locust_users(&self) -> bool {
        let (spec, measured) = (self.spec(), &self.stats().total);
        std::path::Path::new(&*spec.scenario).extension().is_some_and(|extension| extension == "py")
            || spec.distribution.master_side.is_some()
            || !measured.client_paths.is_empty()
            || measured.times(&SCHEDULE_LAG).is_none()
    }
}

//! Detects that a Locust process stalled: its users sent nothing meanwhile, and no other metric shows that.

use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::metrics::builtin::PROCESS_STALL;

use crate::limits;
use crate::message::from_worker::Report;

/// What the report of a run calls requests that were not sent for that reason.
const STOOD_STILL: &str = "a Locust process stalled";

/// Watches the reports of one process.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct StallDetector {
    /// What it sent in a second, by its last report that came in time.
    pace_per_s: u64,
}

impl StallDetector {
    /// Adds to a report's measurements the requests that the process would have sent during a stall, at its last rate.
    pub(crate) fn add_unsent(&mut self, node: &str, report: &Report, measured: &mut Measurements) {
        let pause_s = report.seconds_since_report.unwrap_or(0.0).min(limits::SILENCE_MAX.as_secs_f64());
        let delay_s = pause_s - limits::REPORT_INTERVAL.as_secs_f64();
        if delay_s >= limits::REPORT_DELAY_NOTED.as_secs_f64() {
            measured.record(&PROCESS_STALL, Fixed((delay_s * 1e6) as i128));
        }
        let requests = measured.requests();
        if pause_s < limits::STANDSTILL_MIN.as_secs_f64() {
            self.pace_per_s = (requests as f64 / pause_s.max(1.0)).round() as u64;
            return;
        }
        // Without a known rate, assume that the report covers one second: the longest that a process runs without one.
        let pace_per_s = if self.pace_per_s == 0 { requests } else { self.pace_per_s };
        let unsent = ((pause_s * pace_per_s as f64) as u64).saturating_sub(requests);
        if unsent == 0 {
            return;
        }
        tracing::warn!(
            node,
            "a Locust process reported nothing for {pause_s:.0} s, and its users stalled: the locustfile may block \
             without yielding to gevent, or the machine was overloaded"
        );
        measured.generator_errors.insert(STOOD_STILL.into(), unsent);
    }
}

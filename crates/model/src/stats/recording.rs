//! The buffers of one interval. An arbiter hands them over as they are, and another thread makes histograms of them.

use super::endpoint::EndpointKey;
use super::measurements::{Arrivals, EndpointMeasurements, Measurements, Untimed};
use super::metrics::builtin::{HTTP_EXCHANGES, SCHEDULE_LAG};
use super::recorder::Sample;
use super::response_history::Responses;
use super::timer::Timer;
use crate::limits::{LATENCY_DIGITS, PHASE_DIGITS};

/// What a [`Recorder`](super::recorder::Recorder) has recorded in an interval.
#[derive(Debug, Default)]
pub struct Recording {
    /// Everything except the fields below, which are recorded too often for a lookup by name.
    pub rest: Measurements,
    pub(super) endpoints: Vec<(EndpointKey, Box<EndpointTimers>)>,
    pub(super) schedule_lag: Timer<PHASE_DIGITS>,
    pub(super) http_exchanges: u64,
    pub(super) arrivals: Arrivals,
}

#[derive(Debug, Default)]
pub(super) struct EndpointTimers {
    ok_latency: Timer<LATENCY_DIGITS>,
    failed_latency: Timer<LATENCY_DIGITS>,
    corrected: Timer<LATENCY_DIGITS>,
    content_bytes: u64,
    pub(super) untimed: Untimed,
    connect: Timer<PHASE_DIGITS>,
    tls: Timer<PHASE_DIGITS>,
    first_byte: Timer<PHASE_DIGITS>,
    pub(super) responses: Responses,
}

impl Recording {
    /// Records how late something started that had been planned.
    pub fn record_schedule_lag(&mut self, lag_us: u64) {
        self.schedule_lag.record(lag_us);
    }

    /// Builds the histograms, which takes milliseconds with many names.
    #[must_use]
    pub fn into_measurements(mut self) -> Measurements {
        self.endpoints.iter().for_each(|(key, timers)| self.rest.response_history.add(key, &timers.responses));
        let endpoints = self.endpoints.into_iter().map(|(key, timers)| (key, timers.into_measurements())).collect();
        let mut measured = Measurements { endpoints, ..self.rest };
        measured.add_times(&SCHEDULE_LAG, &self.schedule_lag.into_histogram());
        measured.with(&HTTP_EXCHANGES, self.http_exchanges).with_arrivals(self.arrivals)
    }
}

impl EndpointTimers {
    pub(super) fn record(&mut self, sample: &Sample<'_>) {
        match sample.failure {
            None => self.ok_latency.record(sample.latency_us),
            Some(_) => self.failed_latency.record(sample.latency_us),
        }
        sample.lag_us.into_iter().for_each(|lag_us| self.corrected.record(sample.latency_us.saturating_add(lag_us)));
        self.content_bytes = self.content_bytes.saturating_add(sample.content_bytes);
        sample.phases.connect_us.into_iter().for_each(|us| self.connect.record(us));
        sample.phases.tls_us.into_iter().for_each(|us| self.tls.record(us));
        sample.phases.first_byte_us.into_iter().for_each(|us| self.first_byte.record(us));
    }

    fn into_measurements(self) -> EndpointMeasurements {
        EndpointMeasurements {
            ok_latency: self.ok_latency.into_histogram(),
            failed_latency: self.failed_latency.into_histogram(),
            corrected: self.corrected.into_histogram(),
            content_bytes: self.content_bytes,
            connect: self.connect.into_histogram(),
            tls: self.tls.into_histogram(),
            first_byte: self.first_byte.into_histogram(),
            untimed: self.untimed,
        }
    }
}

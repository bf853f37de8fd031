//! The users of a `LocalRunner`, as a worker sees them. The runner starts and stops them by itself, and the plan follows it.

use std::future::ready;
use std::sync::Arc;
use std::time::Duration;

use akrida_actors::engine::user_pool::{Acknowledgement, ExternalRunner, UserPool};
use akrida_actors::engine::{EngineServices, RunLinks};
use akrida_actors::worker::NoticeSender;
use akrida_cluster::worker::Sealed;
use akrida_model::assignment::Assignment;
use akrida_model::ids::UserIndex;
use akrida_model::plan::slots::SlotSet;
use akrida_model::rows::ranges::RowRange;
use akrida_model::samples::Samples;
use akrida_model::side::Side;
use akrida_model::stats::measurements::{LOST_WITH_PROCESS, Measurements};
use akrida_notice::Notice;
use akrida_samples::capture::RunCapture;
use akrida_scenario::model::Scenario;
use akrida_users::clock::PlanClock;
use akrida_users::shared::user_spec::{StopMode, UserSpec};
use futures_util::future::LocalBoxFuture;
use tokio::sync::watch;
use tokio::time::{sleep_until, timeout};

use super::old_side::OldSideRunner;
use super::{Host, Request};
use crate::extensions::Extensions;
use crate::message::from_worker::{FromWorker, Vitals};
use crate::missing_load::MissingLoad;
use crate::python_time::PythonTime;
use crate::stall_detector::StallDetector;
use crate::{limits, report, samples};

/// What the process has reported of the current run. The host writes it, and the worker drains it.
#[derive(Debug, Default)]
pub(super) struct LocalReports {
    classes: Vec<Arc<str>>,
    /// `None` before the launch.
    clock: Option<PlanClock>,
    users: Vec<u64>,
    /// `None` before the first report.
    late_users: Option<u64>,
    not_started: MissingLoad,
    vitals: Vitals,
    stalls: StallDetector,
    python_time: PythonTime,
    notices: Option<NoticeSender>,
    measured: Measurements,
    /// Held back like `measured`.
    samples: Samples,
    capture: Arc<RunCapture>,
    /// Resets by the code that the run has not applied yet.
    pending_resets: u32,
    /// The statistics segment that `measured` belongs to, at least.
    segment: u32,
    has_stopped: bool,
    /// The run must not end before it has the notices of the last report.
    pub(super) has_pending_notice: bool,
}

impl LocalReports {
    pub(super) fn new(scenario: &Scenario, links: &RunLinks) -> Self {
        let classes: Vec<_> = scenario.classes.iter().map(|class| Arc::clone(&class.name)).collect();
        let (capture, notices) = (Arc::clone(&links.capture), Some(links.notices.clone()));
        Self { users: vec![0; classes.len()], classes, capture, notices, ..Self::default() }
    }

    pub(super) fn add(&mut self, message: FromWorker) {
        match message {
            FromWorker::Heartbeat(vitals) => self.vitals = vitals,
            FromWorker::Exception(exception) => self.measured.merge(&report::exception(&exception)),
            FromWorker::Stats(report) => {
                let mut measured = report::measurements(&report, self.clock.map_or(0, |clock| clock.now_us()));
                self.stalls.add_unsent("0", &report, &mut measured);
                self.measured.merge(&measured);
                let early = self.python_time.add(&report);
                self.raise(early);
                self.late_users = Some(report.late_users);
                self.users = report::in_order(&self.classes, &report.user_classes_count.unwrap_or_default());
            }
            FromWorker::Captured(captured) => {
                self.samples
                    .merge(&captured.log_and_convert(&self.capture, self.clock.map_or(0, |clock| clock.now_us())));
            }
            _ => {}
        }
    }

    /// The code has reset its statistics. What follows is held back until the run has done so, too, and would not drop it.
    pub(super) fn begin_reset(&mut self) {
        (self.measured, self.samples) = Default::default();
        self.pending_resets += 1;
    }

    pub(super) fn complete_reset(&mut self, segment: u32) {
        (self.pending_resets, self.segment) = (self.pending_resets.saturating_sub(1), segment);
    }

    /// No user is left. `is_complete` unless the process has died with unreported requests.
    pub(super) fn mark_stopped(&mut self, is_complete: bool) {
        if !is_complete && !self.has_stopped && self.clock.is_some() {
            self.measured.generator_errors.insert(LOST_WITH_PROCESS.into(), self.users.iter().sum::<u64>().max(1));
        }
        self.users.fill(0);
        self.late_users = Some(0);
        self.has_stopped = true;
        let last = self.python_time.finish();
        self.raise(last);
    }

    fn raise(&self, notice: Option<Notice>) {
        if let Some((notices, notice)) = self.notices.as_ref().zip(notice) {
            notices.raise(notice);
        }
    }

    pub(super) fn has_stopped(&self) -> bool {
        self.has_stopped
    }

    fn drain(&mut self, segment: u32) -> Sealed {
        let is_held = self.pending_resets > 0 || segment < self.segment;
        if !is_held {
            self.capture.submit(&std::mem::take(&mut self.samples));
        }
        let now = Duration::from_micros(self.clock.map_or(0, |clock| clock.now_us()));
        let is_overdue = now > limits::FIRST_REPORT_MAX;
        self.not_started.add(self.late_users.unwrap_or(if is_overdue { u64::MAX } else { 0 }), now);
        Sealed {
            users: self.users.clone(),
            not_started_us: self.not_started.take_us(),
            cpu_permille: (self.vitals.current_cpu_usage * 10.0).min(1_000.0) as u16,
            measurements: if is_held { Measurements::default() } else { std::mem::take(&mut self.measured) },
            ..Sealed::default()
        }
    }
}

#[derive(Debug)]
pub(super) struct LocalUsers {
    host: Host,
    reports: watch::Sender<LocalReports>,
    stop_timeout: Duration,
    /// The host starts the old side with the new one.
    side: Side,
}

impl LocalUsers {
    pub(super) fn new(host: Host, reports: watch::Sender<LocalReports>, assignment: &Assignment, side: Side) -> Self {
        Self { host, reports, stop_timeout: Duration::from_millis(assignment.stop_timeout_ms), side }
    }
}

impl ExternalRunner for Host {
    fn to_old_side(&self, host: &str) -> Result<Arc<dyn ExternalRunner>, String> {
        Ok(Arc::new(OldSideRunner { host: self.clone(), target: host.into() }))
    }

    fn prepare(
        &self,
        scenario: &Scenario,
        assignment: &Assignment,
        links: &RunLinks,
        services: EngineServices,
    ) -> LocalBoxFuture<'static, Result<Box<dyn UserPool>, Arc<str>>> {
        let settings = samples::settings(&links.capture);
        self.reports.send_replace(LocalReports::new(scenario, links));
        let users = LocalUsers::new(self.clone(), self.reports.clone(), assignment, Side::New);
        let extensions = Extensions::open(scenario, assignment, services);
        Box::pin(async move {
            let extensions = extensions?;
            users.host.send(Request::Capture(settings)).await;
            if let Some(extensions) = &extensions {
                users.host.send(Request::Connect(extensions.link.clone())).await;
            }
            Extensions::extend(extensions, Box::new(users)).await
        })
    }
}

fn done() -> Acknowledgement {
    Box::pin(ready(()))
}

impl UserPool for LocalUsers {
    fn launch(&mut self, clock: PlanClock, _: SlotSet, _: u64) -> Acknowledgement {
        self.reports.send_modify(|reports| reports.clock = Some(clock));
        if self.side == Side::New {
            let host = self.host.clone();
            actix::spawn(async move {
                sleep_until(clock.instant_of(0).into()).await;
                host.send(Request::StartUsers).await;
            });
        }
        done()
    }

    fn start(&self, _: Vec<UserSpec>) -> Acknowledgement {
        done()
    }

    fn stop(&self, _: Vec<UserIndex>, _: StopMode) -> Acknowledgement {
        done()
    }

    fn move_slots(&mut self, _: SlotSet, _: u64, _: StopMode) -> Acknowledgement {
        done()
    }

    /// A lease keeps a user from running on two workers, and this run has one.
    fn suspend(&self, _: StopMode) -> Acknowledgement {
        done()
    }

    fn resume(&self, _: u64) -> Acknowledgement {
        done()
    }

    fn stop_all(&self, _: StopMode) -> Acknowledgement {
        let (host, reports, wait) = (self.host.clone(), self.reports.clone(), self.stop_timeout + limits::STOP_WAIT);
        Box::pin(async move {
            host.send(Request::StopUsers).await;
            if timeout(wait, stopped(reports.subscribe())).await.is_err() {
                tracing::error!(
                    "a task, on_stop or a listener of test_stop has not returned after {} s",
                    wait.as_secs()
                );
                reports.send_modify(|reports| reports.mark_stopped(false));
            }
        })
    }

    fn give_rows(&self, _: u32, _: &[RowRange]) {}

    fn memory_bytes(&self) -> u64 {
        self.reports.borrow().vitals.current_memory_usage
    }

    fn drain(&self, segment: u32) -> LocalBoxFuture<'static, Sealed> {
        let mut sealed = Sealed::default();
        self.reports.send_modify(|reports| sealed = reports.drain(segment));
        Box::pin(ready(sealed))
    }
}

async fn stopped(mut reports: watch::Receiver<LocalReports>) {
    let is_done = |reports: &LocalReports| {
        reports.clock.is_none() || (reports.has_stopped && reports.pending_resets == 0 && !reports.has_pending_notice)
    };
    // The host holds the sender.
    let _ = reports.wait_for(is_done).await;
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message::from_worker::{Entry, Report};
    use akrida_model::stats::metrics::builtin::HTTP_EXCHANGES;

    fn requests(count: u64) -> FromWorker {
        let entry = Entry { num_requests: count, response_times: vec![(1.0, count)], ..Entry::default() };
        FromWorker::Stats(Box::new(Report { stats: vec![entry], ..Report::default() }))
    }

    #[test]
    fn a_reset_drops_exactly_the_requests_before_it() {
        let mut reports = LocalReports::default();
        reports.add(requests(3));
        reports.begin_reset();
        reports.add(requests(5));
        assert_eq!(reports.drain(0).measurements.count(&HTTP_EXCHANGES), 0);
        reports.complete_reset(1);
        assert_eq!(reports.drain(0).measurements.count(&HTTP_EXCHANGES), 0, "the run drops this segment");
        assert_eq!(reports.drain(1).measurements.count(&HTTP_EXCHANGES), 5);
    }
}

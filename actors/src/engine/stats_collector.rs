//! The stats collector: drains what the users of its arbiter recorded.

use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use actix::{Actor, Context, Handler, Message, ResponseFuture};
use akrida_model::samples::Samples;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::builtin::UNFINISHED_TASKS;
use akrida_model::stats::recording::Recording;
use akrida_model::stats::user_time::ClassTime;
use akrida_samples::capture::RunCapture;
use akrida_samples::sampler::Candidate;
use akrida_users::shared::context::SharedContext;

use super::cpu::ThreadCpu;

/// How long samples are rendered before the users have their turn.
const SLICE: Duration = Duration::from_micros(200);

/// A longer pause of the users counts as schedule lag. Their timers are no finer.
const PAUSE_NOTED: Duration = Duration::from_millis(1);

/// Sits on the users' thread, so that they record without locks and a drain never sees half a sample.
#[derive(Debug)]
pub(super) struct StatsCollector {
    context: SharedContext,
    cpu: ThreadCpu,
}

/// Asks for everything since the last time.
#[derive(Debug, Message)]
#[rtype(result = "Drained")]
pub(super) struct Drain;

/// What a collector had.
#[derive(Debug)]
pub(super) struct Drained {
    /// Users that exist, per class.
    pub(super) users: Vec<u64>,
    /// CPU use of the arbiter since the last time, in thousandths of a core.
    pub(super) cpu_permille: u16,
    recording: Recording,
    samples: Samples,
    capture: Arc<RunCapture>,
}

impl Drained {
    /// Submits the samples and builds the histograms. Not for the users' thread.
    pub(super) fn into_measurements(self) -> Measurements {
        self.capture.submit(&self.samples);
        self.recording.into_measurements()
    }
}

impl StatsCollector {
    /// A collector for the calling thread.
    pub(super) fn new(context: SharedContext) -> Self {
        Self { context, cpu: ThreadCpu::start() }
    }
}

impl Actor for StatsCollector {
    type Context = Context<Self>;
}

impl Handler<Drain> for StatsCollector {
    type Result = ResponseFuture<Drained>;

    fn handle(&mut self, _: Drain, _: &mut Self::Context) -> Self::Result {
        let began = Instant::now();
        let users: Vec<u64> = self.context.ledger.borrow().count_live().collect();
        let mut recording = if self.context.sampler.borrow().is_reset_due() {
            self.context.recorder.borrow_mut().take_for_reset(self.context.clock.now_us())
        } else {
            self.context.recorder.borrow_mut().take()
        };
        // Other processes report the time of their own users.
        if self.context.remote_users.is_none() {
            let mut ledger = self.context.ledger.borrow_mut();
            let of_classes = self.context.scenario.classes.iter().zip(ledger.take());
            let used = of_classes.filter(|(_, time)| *time != ClassTime::default());
            used.for_each(|(class, time)| recording.rest.user_time.add(&class.name, &time));
        }
        let candidates = self.context.sampler.borrow_mut().take();
        if let (Some(dispatcher), Some(_)) = (&self.context.dispatcher, &self.context.scenario.load.search) {
            recording.rest.add(&UNFINISHED_TASKS, dispatcher.unfinished(users.iter().sum()));
        }
        let (context, cpu_permille, handover) = (Rc::clone(&self.context), self.cpu.permille(), began.elapsed());
        Box::pin(async move {
            let (samples, longest_slice) = render_in_slices(candidates).await;
            let pause = handover.max(longest_slice);
            if pause > PAUSE_NOTED {
                recording.record_schedule_lag(pause.as_micros() as u64);
            }
            Drained { users, cpu_permille, recording, samples, capture: Arc::clone(&context.capture) }
        })
    }
}

/// Requests and responses cannot leave their thread. Also returns the length of the longest slice.
async fn render_in_slices(candidates: Vec<Candidate>) -> (Samples, Duration) {
    let (mut samples, mut longest, mut candidates) = (Samples::default(), Duration::ZERO, candidates.into_iter());
    while candidates.len() > 0 {
        let yielded = Instant::now();
        tokio::task::yield_now().await;
        // On a saturated event loop the turns are long, and the delta must not wait for thousands of them.
        let (began, slice) = (Instant::now(), SLICE.max(yielded.elapsed() / 4));
        for candidate in candidates.by_ref() {
            candidate.render(&mut samples);
            if began.elapsed() >= slice {
                break;
            }
        }
        longest = longest.max(began.elapsed());
    }
    (samples, longest)
}

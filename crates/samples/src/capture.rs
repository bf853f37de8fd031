//! What one worker captures in one run. Samples come in as they were on the wire, and leave masked.

use std::cell::Cell;
use std::fmt;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use akrida_model::hooks::HookValues;
use akrida_model::ids::RunId;
use akrida_model::samples::{CaptureSettings, PPM, RequestSample, Samples, TraceContext};
use akrida_model::stats::masking::mask_measurements;
use akrida_model::stats::measurements::Measurements;
use akrida_text::secrets::Secrets;

use crate::exchange::cut;
use crate::limits::{NAME_BYTES_MAX, READ_BODIES_BYTES_MAX, UNMASKED_BYTES_MAX};
use crate::mask::{Masker, find_credentials, find_in_message};
use crate::outbox::Outbox;
use crate::request_log::{LogEntry, LogSelection, RequestLog, RunLog};

/// What the operator of a worker has chosen. No run can change it.
#[derive(Clone, Debug, Default)]
pub struct CaptureOptions {
    /// Whether this worker keeps no samples.
    pub no_samples: bool,
    pub request_log: Option<RequestLog>,
}

/// Shared by the arbiters or Locust processes of a worker, and by its actor. The default captures nothing.
pub struct RunCapture {
    keeps_samples: bool,
    trace_sampled_ppm: Option<u32>,
    run: Arc<RunLog>,
    log: Option<RequestLog>,
    outbox: Mutex<Outbox>,
    /// Samples since the last delta. Apart from the outbox, so that arbiters never wait for masking.
    inbox: Mutex<Samples>,
    resets: Arc<AtomicU32>,
    /// Whether the run is a paired one.
    pub is_paired: bool,
}

impl Default for RunCapture {
    fn default() -> Self {
        let options = CaptureOptions { no_samples: true, request_log: None };
        Self::new(&options, &CaptureSettings::default(), (RunId(0), "", 1), Masker::default())
    }
}

impl RunCapture {
    /// The capture of a worker, which is one of so many in a run.
    #[must_use]
    pub fn new(
        options: &CaptureOptions,
        settings: &CaptureSettings,
        (run, worker, workers): (RunId, &str, usize),
        masker: Masker,
    ) -> Self {
        Self {
            keeps_samples: !options.no_samples && !settings.no_samples,
            trace_sampled_ppm: settings.trace_sampled_ppm,
            run: Arc::new(RunLog::new(run, cut(worker, NAME_BYTES_MAX).into(), masker)),
            log: options.request_log.clone(),
            outbox: Mutex::new(Outbox::new(workers)),
            inbox: Mutex::default(),
            resets: Arc::default(),
            is_paired: false,
        }
    }

    /// That of the old side of a paired run. It logs nothing. Its samples are never taken, but it selects them, so that
    /// both sides do the same work.
    #[must_use]
    pub fn to_old_side(&self) -> Self {
        Self {
            run: Arc::clone(&self.run),
            log: None,
            outbox: Mutex::new(Outbox::new(1)),
            inbox: Mutex::default(),
            resets: Arc::clone(&self.resets),
            ..*self
        }
    }

    /// Whether samples are kept.
    #[must_use]
    pub fn keeps_samples(&self) -> bool {
        self.keeps_samples
    }

    /// If requests carry a `traceparent`: the share that is marked as sampled.
    #[must_use]
    #[inline]
    pub fn trace_sampled_ppm(&self) -> Option<u32> {
        self.trace_sampled_ppm
    }

    /// The `traceparent` of a new trace. It draws from no user's random numbers, which stay as they are without it.
    #[must_use]
    pub fn new_traceparent(&self) -> String {
        let is_sampled = fastrand::u32(..PPM) < self.trace_sampled_ppm.unwrap_or(0);
        TraceContext { id: [fastrand::u64(..), fastrand::u64(1..)], is_sampled }.to_header(fastrand::u64(1..))
    }

    /// Which requests are logged; `None` without a log.
    #[must_use]
    pub fn log_selection(&self) -> Option<LogSelection> {
        self.log.as_ref().map(RequestLog::selection)
    }

    /// Queues a line of the request log, or counts it as dropped. Never waits.
    pub fn log(&self, entry: LogEntry) {
        if let Some(log) = &self.log {
            log.push(&self.run, entry);
        }
    }

    /// Counts lines that were dropped before they came here.
    pub fn count_dropped_lines(&self, lines: u64) {
        self.run.count_dropped(lines);
    }

    /// Whether every line so far is written or dropped.
    #[must_use]
    pub fn is_log_flushed(&self) -> bool {
        self.run.is_flushed()
    }

    /// Takes unmasked samples.
    pub fn submit(&self, samples: &Samples) {
        if self.keeps_samples {
            lock(&self.inbox).merge(samples);
        }
    }

    /// Masks the values of a setup from now on.
    pub fn add_setup_values(&self, values: &HookValues) {
        // The masker forgets old values, which samples may still hold that wait for the budget.
        let (mut outbox, mut masker) = (lock(&self.outbox), self.run.masker());
        let Samples { failures, slowest, .. } = &mut outbox.pending;
        let read_bytes = Cell::new(0);
        for sample in failures.values_mut().chain(slowest.values_mut()).flatten() {
            *sample = Arc::new(masker.mask_sample(&limit_source(sample, &read_bytes)));
        }
        masker.add_setup_values(values);
    }

    /// Masks the secrets that are part of the test.
    pub fn add_secrets<'v>(&self, values: impl IntoIterator<Item = &'v String>) {
        let mut masker = self.run.masker();
        values.into_iter().for_each(|value| masker.add(value));
    }

    /// Masks those credentials of a sample that its failure quotes. For users in other processes, which mask nothing.
    pub fn learn_from(&self, sample: &RequestSample) {
        let (text, mut found) = (sample.error.as_deref().unwrap_or_default(), find_credentials(sample));
        found.retain(|value| Secrets::from_values([value]).mask(text) != text);
        self.run.masker().learn(&found);
    }

    /// Masks the failures and exceptions of a delta, and adds its samples.
    pub fn complete(&self, measurements: &mut Measurements, ends_segment: bool) {
        self.mask_all(measurements);
        measurements.samples = self.take(ends_segment);
    }

    /// Masks the secrets of the run in failures and exceptions.
    pub fn mask_all(&self, measurements: &mut Measurements) {
        // An exception has no request beside it, but may quote a URL or a body. Words after a secret's name stay readable.
        for exception in measurements.exceptions.keys() {
            let mut found = find_in_message(&[], exception.message.as_bytes());
            found.retain(|value| !value.contains(' ') && value.contains(|next: char| next.is_ascii_digit()));
            self.run.masker().learn(&found);
        }
        mask_measurements(measurements, |text| self.mask(text));
    }

    /// Masks the secrets of the run in a text.
    #[must_use]
    pub fn mask(&self, text: &str) -> String {
        self.run.masker().mask_values(text)
    }

    /// Masks the text of a notice.
    #[must_use]
    pub fn mask_notice(&self, text: &str) -> String {
        self.run.masker().mask_notice(text)
    }

    /// The statistics are reset after the next delta. Call it before the samplers are drained for that.
    pub fn announce_reset(&self) {
        self.resets.fetch_add(1, Ordering::Relaxed);
    }

    /// How often the statistics were reset. A sampler starts again when this changes.
    #[must_use]
    pub fn resets(&self) -> u32 {
        self.resets.load(Ordering::Relaxed)
    }

    /// No user is left. Lines that are still queued count as dropped.
    pub fn close(&self) {
        self.run.abandon();
        lock(&self.outbox).cancel_debts();
    }

    /// The masked samples of the next delta. `ends_segment` if the statistics are reset after it.
    #[must_use]
    pub fn take(&self, ends_segment: bool) -> Samples {
        let (new, mut outbox) = (std::mem::take(&mut *lock(&self.inbox)), lock(&self.outbox));
        outbox.pending.merge(&new);
        let worker = self.run.worker();
        let read_bytes = Cell::new(0);
        let taken = outbox.take(|sample| {
            let sample = limit_source(sample, &read_bytes);
            RequestSample { worker: Arc::clone(worker), ..self.run.masker().mask_sample(&sample) }
        });
        if ends_segment {
            outbox.clear();
        }
        Samples { dropped_log_lines: self.run.take_dropped(), ..taken }
    }
}

/// The sample with only the start of its body, once too many bytes have been read for excerpts.
fn limit_source(sample: &RequestSample, read_bytes: &Cell<usize>) -> RequestSample {
    let mut sample = sample.clone();
    if let Some(source) = sample.excerpt.source.as_mut().filter(|source| source.body.len() > UNMASKED_BYTES_MAX)
        && read_bytes.replace(read_bytes.get() + source.body.len()) >= READ_BODIES_BYTES_MAX
    {
        let source = Arc::make_mut(source);
        source.body.truncate(UNMASKED_BYTES_MAX);
        source.is_truncated = true;
    }
    sample
}

/// What is behind these locks is valid after any panic.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Without the samples, which are not masked yet.
impl fmt::Debug for RunCapture {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RunCapture").field("keeps_samples", &self.keeps_samples).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use akrida_model::stats::recorder::Recorder;

    use super::*;

    #[test]
    fn a_token_under_its_name_is_masked_in_an_exception() {
        let mut recorder = Recorder::default();
        recorder.record_exception("404 for url: /a?access_token=hush-0123", "token = login()\nError: hush-0123");
        let mut measured = recorder.drain();
        RunCapture::default().mask_all(&mut measured);
        let texts = Vec::from_iter(measured.exceptions.keys().map(|key| (&*key.message, &*key.traceback)));
        assert_eq!(texts, [("404 for url: /a?access_token=***", "token = login()\nError: ***")]);
    }
}

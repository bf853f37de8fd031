//! Puts the spooled requests into the order of their starts, a slice of time at once, and notes what they amount to.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::ops::Range;
use std::time::Duration;

use akrida_model::limits::{ARRIVAL_PLAN_MAX, DATA_BYTES_MAX, LATENCY_DIGITS};
use akrida_model::replay::RecordedName;
use akrida_model::stats::histogram::Histogram;
use akrida_text::numbers::{count_of, grouped};

use crate::blocks::{BLOCK_BYTES, BlockWriter, Request};
use crate::formats::Size;
use crate::intake::describe_spool_error;
use crate::limits::{LEAD_MAX_US, PAUSE_WARNED_US, STAGES_MAX};
use crate::names::{Chosen, Names};
use crate::prepared::{FORMAT_VERSION, Index};
use crate::sizes::Sizes;
use crate::spec::LogSpec;
use crate::spool::{Spool, Spooled};
use crate::status;
use crate::successes::Successes;
use crate::tally::{Reason, Tally};
use crate::time::{SECOND_US, Time};

/// Of the requests that are sorted at once.
const SLICE_BYTES: u64 = if cfg!(test) { 4_096 } else { 16 * 1024 * 1024 };

const STAGE_MIN_US: u64 = 1_000_000;

/// The requests that start in one second, by their estimates.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Second {
    pub(crate) requests: u64,
    pub(crate) bytes: u64,
}

pub(crate) struct Schedule<'i> {
    pub(crate) spec: &'i LogSpec,
    pub(crate) spool: Spool,
    /// The lines of each logged second, in logs that have only seconds.
    pub(crate) logged: BTreeMap<i64, u32>,
    pub(crate) starts: BTreeMap<i64, Second>,
    pub(crate) names: &'i Names,
    /// The earliest time in the logs.
    pub(crate) first: Time,
}

/// A request of a slice.
struct Timed {
    start_us: i64,
    target: Range<usize>,
    duration_us: Option<u32>,
    name: u16,
    status: u16,
    size: Option<Size>,
}

/// What the requests so far amount to.
#[derive(Default)]
struct Totals {
    /// The first and the last start, in the log's time.
    starts_us: Option<[i64; 2]>,
    last_due_us: Option<u64>,
    /// The due time of the first request of each stage, and its requests.
    stages: Vec<(u64, u64)>,
    /// The current second of the replay, and its requests.
    second: (u64, u64),
    peak_per_s: u64,
    /// The longest pause of the replay, and the start after it.
    pause: (u64, i64),
    errors: u64,
    server_errors: u64,
    has_content: bool,
    names: Vec<(RecordedName, Successes, Histogram, Sizes)>,
}

impl Schedule<'_> {
    pub(crate) fn write(mut self, output: &mut dyn Write, tally: &mut Tally) -> Result<Index, String> {
        let all: u64 = self.starts.values().map(|second| second.requests).sum();
        let seconds = self.spec.busiest_s.map_or(i64::MIN..i64::MAX, |length_s| find_busiest(&self.starts, length_s));
        self.starts.retain(|second, _| seconds.contains(second));
        let window_us = seconds.start.saturating_mul(SECOND_US)..seconds.end.saturating_mul(SECOND_US);
        let (requests, bytes) = self.starts.values().fold((0, 0), |sum, one| (sum.0 + one.requests, sum.1 + one.bytes));
        tally.leave_out(Reason::Window, all - requests);
        let too_large = || {
            format!(
                "the {} selected requests take more than 1 GiB; choose fewer with `busiest`, `from` or `to`",
                grouped(requests)
            )
        };
        if bytes > DATA_BYTES_MAX as u64 {
            return Err(too_large());
        }
        let mut counts = vec![0; self.names.len()];
        let count =
            |one: Spooled<'_>| counts[one.name as usize] += u64::from(window_us.contains(&one.estimate_start_us()));
        self.spool.scan(window_us.clone(), count).map_err(describe_spool_error)?;
        let chosen = self.names.choose(&counts);
        let (mut writer, mut totals) = (BlockWriter::new(output), Totals::new(&chosen));
        for slice_us in self.list_slices() {
            let (timed, targets) = self.read_slice(slice_us, &window_us, &chosen).map_err(describe_spool_error)?;
            for one in timed {
                let target = &targets[one.target.clone()];
                let due_us = totals.add(&one, target, self.spec.speed_milli, requests.div_ceil(STAGES_MAX));
                writer
                    .push(&Request { due_us, name: one.name, status: one.status, target })
                    .map_err(describe_spool_error)?;
            }
        }
        writer.flush().map_err(describe_spool_error)?;
        if writer.blocks * BLOCK_BYTES as u64 > DATA_BYTES_MAX as u64 {
            return Err(too_large());
        }
        self.conclude(totals, writer.blocks, chosen.joined, tally)
    }

    /// Consecutive spans that cover all time.
    fn list_slices(&self) -> Vec<Range<i64>> {
        let (mut slices, mut from_us, mut bytes) = (Vec::new(), i64::MIN, 0);
        for (second, Second { bytes: own, .. }) in &self.starts {
            if bytes >= SLICE_BYTES {
                slices.push(from_us..second * SECOND_US);
                (from_us, bytes) = (second * SECOND_US, 0);
            }
            bytes += own;
        }
        slices.push(from_us..i64::MAX);
        slices
    }

    /// The sorted requests that start in a slice, and their targets.
    fn read_slice(
        &mut self,
        slice_us: Range<i64>,
        window_us: &Range<i64>,
        chosen: &Chosen,
    ) -> io::Result<(Vec<Timed>, Vec<u8>)> {
        let (mut timed, mut targets) = (Vec::new(), Vec::new());
        let earliest_us = self.first.to_unix_us() - LEAD_MAX_US;
        let from_us = if slice_us.start <= earliest_us { i64::MIN } else { slice_us.start - SECOND_US };
        let scanned_us = from_us.max(window_us.start)..slice_us.end.saturating_add(SECOND_US).min(window_us.end);
        self.spool.scan(scanned_us, |one| {
            let lines = || self.logged.get(&one.logged_us).map_or(1, |lines| i64::from(*lines));
            let within_us = one.rank.map_or(0, |rank| i64::from(rank) * SECOND_US / lines());
            let start_us = (one.logged_us + within_us - one.lead_us as i64).max(earliest_us);
            if slice_us.contains(&start_us) && window_us.contains(&one.estimate_start_us()) {
                let (target, name) =
                    (targets.len()..targets.len() + one.target.len(), chosen.places[one.name as usize]);
                targets.extend_from_slice(one.target);
                timed.push(Timed {
                    start_us,
                    target,
                    duration_us: one.duration_us,
                    name,
                    status: one.status,
                    size: one.size,
                });
            }
        })?;
        timed.sort_by_key(|one| one.start_us);
        Ok((timed, targets))
    }

    fn conclude(&self, mut totals: Totals, blocks: u64, joined: usize, tally: &mut Tally) -> Result<Index, String> {
        let stages = totals.finish_stages();
        let (requests, length_us) = stages.iter().fold((0, 0), |sum, one| (sum.0 + one.0, sum.1 + one.1));
        let [from, to] = totals.starts_us.unwrap_or_default().map(|us| self.first.moved_to(us));
        if Duration::from_micros(length_us) > ARRIVAL_PLAN_MAX {
            return Err(format!(
                "the requests from {from} to {to} would take more than 10 days; choose fewer with `busiest`, `from` or `to`"
            ));
        }
        let speed = self.spec.speed_milli as f64 / 1e3;
        let mut summary = vec![
            format!("Sends {}, of {from} to {to}", count_of(requests, "request")),
            format!(
                "Takes {} at speed {speed}, with at most {} in a second",
                format_span(length_us),
                count_of(totals.peak_per_s, "request")
            ),
        ];
        if totals.server_errors > 0 {
            summary.push(format!(
                "{} of them got a 5xx status in the log, and pass with any",
                grouped(totals.server_errors)
            ));
        }
        if joined > 0 {
            summary.push(format!(
                "{joined} rare names are joined under names that end in /*; rules under `names` can group them"
            ));
        }
        if totals.pause.0 > PAUSE_WARNED_US {
            let (pause, until) = (format_span(totals.pause.0), self.first.moved_to(totals.pause.1));
            tally.warnings.push(format!("the replay pauses for {pause}, before the request of {until}"));
        }
        if totals.errors * 2 > requests {
            tally.warnings.push(format!(
                "{} of {} requests were errors in the log, and pass if they are again",
                grouped(totals.errors),
                grouped(requests)
            ));
        }
        let mut names = Vec::new();
        for (mut recorded, successes, durations, sizes) in totals.names {
            recorded.sizes = sizes.to_recorded();
            [recorded.p50_us, recorded.p95_us] = [0.5, 0.95].map(|quantile| durations.quantile_us(quantile));
            names.push(successes.into_name(recorded));
        }
        Ok(Index {
            version: FORMAT_VERSION,
            spec: self.spec.clone(),
            blocks,
            stages,
            names,
            summary,
            warnings: Vec::new(),
            proves_nothing: !totals.has_content,
            preview: Vec::new(),
        })
    }
}

impl Totals {
    fn new(chosen: &Chosen) -> Self {
        let name = |whole: &String| {
            let (method, name) = whole.split_once(' ').unwrap_or_default();
            let recorded = RecordedName {
                method: method.into(),
                name: name.into(),
                requests: 0,
                p50_us: None,
                p95_us: None,
                sizes: None,
            };
            (recorded, Successes::default(), Histogram::new(LATENCY_DIGITS), Sizes::new())
        };
        Self { names: chosen.names.iter().map(name).collect(), ..Self::default() }
    }

    /// Counts the next request, and returns when it is due.
    fn add(&mut self, request: &Timed, target: &[u8], speed_milli: u64, stage_requests: u64) -> u64 {
        let [first_us, last_us] = self.starts_us.get_or_insert([request.start_us; 2]);
        *last_us = request.start_us;
        let scaled_us = (request.start_us - *first_us).unsigned_abs().saturating_mul(1_000) / speed_milli;
        // Workers hand arrivals over at an instant, so no two may share one.
        let due_us = self.last_due_us.map_or(0, |last_us| scaled_us.max(last_us.saturating_add(1)));
        self.pause = self.pause.max((due_us - self.last_due_us.replace(due_us).unwrap_or(0), request.start_us));
        match self.stages.last_mut() {
            Some((from_us, requests)) if *requests < stage_requests || due_us - *from_us < STAGE_MIN_US => {
                *requests += 1
            }
            _ => self.stages.push((due_us, 1)),
        }
        let second = due_us / 1_000_000;
        self.second = (second, if self.second.0 == second { self.second.1 + 1 } else { 1 });
        self.peak_per_s = self.peak_per_s.max(self.second.1);

        let (recorded, successes, durations, sizes) = &mut self.names[usize::from(request.name)];
        recorded.requests += 1;
        request.duration_us.into_iter().for_each(|us| durations.record(us.into()));
        let is_page = request.status == 200 && &*recorded.method != "HEAD";
        request.size.into_iter().filter(|_| is_page).for_each(|size| sizes.add(size));
        self.has_content |= status::rank(request.status) == 0;
        self.server_errors += u64::from(request.status >= 500);
        if request.status >= 400 {
            self.errors += 1;
        } else if request.status != status::UNKNOWN {
            successes.add(status::rank(request.status) > 0, target);
        }
        due_us
    }

    /// The requests and the length of each stage. The last one ends a mean gap after its last request.
    fn finish_stages(&mut self) -> Vec<(u64, u64)> {
        let (requests, last_us) = (self.stages.iter().map(|stage| stage.1).sum::<u64>(), self.last_due_us.unwrap_or(0));
        let end_us = last_us.saturating_add((last_us / requests.max(1)).clamp(1_000, STAGE_MIN_US)).max(STAGE_MIN_US);
        if let [.., before, (from_us, requests)] = &mut self.stages[..]
            && end_us - *from_us < STAGE_MIN_US
        {
            before.1 += *requests;
            self.stages.pop();
        }
        let ends_us = self.stages.iter().skip(1).map(|next| next.0).chain([end_us]);
        self.stages.iter().zip(ends_us).map(|((from_us, requests), end_us)| (*requests, end_us - from_us)).collect()
    }
}

/// The earliest span of so many seconds with the most requests.
fn find_busiest(starts: &BTreeMap<i64, Second>, length_s: u64) -> Range<i64> {
    let (mut ahead, mut requests, mut best) = (starts.iter().peekable(), 0, (0, 0..0));
    for (from_s, first) in starts {
        let to_s = from_s.saturating_add_unsigned(length_s);
        while let Some((_, second)) = ahead.next_if(|(second, _)| **second < to_s) {
            requests += second.requests;
        }
        if requests > best.0 {
            best = (requests, *from_s..to_s);
        }
        requests -= first.requests;
    }
    best.1
}

pub(crate) fn format_span(us: u64) -> String {
    match us as f64 / 1e6 {
        seconds @ ..120.0 => format!("{seconds:.1} s"),
        seconds @ ..7_200.0 => format!("{:.1} minutes", seconds / 60.0),
        seconds => format!("{:.1} hours", seconds / 3_600.0),
    }
}

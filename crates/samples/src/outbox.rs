//! Samples that wait for a delta. The workers of a run share one budget, so that their number does not matter to the leader.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::limits::OTHER;
use akrida_model::samples::{RequestSample, SENT_BYTES_PER_S, SampleKey, SampleList, Samples};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::errors::ErrorKey;
use akrida_text::failure_pattern::collapse;

use crate::limits::{KINDS_MAX, KINDS_OF_ENDPOINT_MAX, REASONS_OF_KIND_MAX};

#[derive(Debug)]
pub(crate) struct Outbox {
    pub(crate) pending: Samples,
    /// For each kind of failure, the number of the last delta with a sample of it.
    last_sent: BTreeMap<ErrorKey, u64>,
    /// For each pattern that was sent, the patterns of its excerpts.
    reasons: BTreeMap<EndpointKey, BTreeMap<String, Vec<String>>>,
    deltas: u64,
    bytes_per_delta: i64,
    /// Bytes that may be sent. The last sample of a delta may overdraw them, which later deltas pay off.
    failure_credit: i64,
    slowest_credit: i64,
}

impl Outbox {
    /// The outbox of one of so many workers.
    pub(crate) fn new(workers: usize) -> Self {
        Self {
            pending: Samples::default(),
            last_sent: BTreeMap::new(),
            reasons: BTreeMap::new(),
            deltas: 0,
            bytes_per_delta: (SENT_BYTES_PER_S / workers.max(1)).max(1) as i64,
            failure_credit: 0,
            slowest_credit: 0,
        }
    }

    /// The statistics were reset.
    pub(crate) fn clear(&mut self) {
        self.pending = Samples::default();
        self.last_sent.clear();
        self.reasons.clear();
    }

    /// Gives the next delta its full budget: it is the last.
    pub(crate) fn cancel_debts(&mut self) {
        (self.failure_credit, self.slowest_credit) = (0, 0);
    }

    /// The samples of the next delta, each passed through `finish`. New kinds of failures go first, then the latest failure
    /// of the kinds that have waited longest.
    pub(crate) fn take(&mut self, finish: impl Fn(&RequestSample) -> RequestSample) -> Samples {
        self.deltas += 1;
        for credit in [&mut self.failure_credit, &mut self.slowest_credit] {
            *credit = (*credit).min(0) + self.bytes_per_delta;
        }
        let rank = |key: &ErrorKey, list: &SampleList, at: usize| match self.last_sent.get(key) {
            None if at == 0 => (0, list[0].ended_us),
            sent if at + 1 == list.len() => (1, sent.copied().unwrap_or(self.deltas)),
            _ => (2, at as u64),
        };
        let mut taken = Samples::default();
        for (key, sample) in take_ranked(&mut self.pending.failures, &mut self.failure_credit, rank, &finish) {
            if self.last_sent.len() < KINDS_MAX || self.last_sent.contains_key(&key) {
                self.last_sent.insert(key.clone(), self.deltas);
            }
            taken.add_failure(self.find_key(key.endpoint, &sample), sample);
        }
        let rank = |_: &_, list: &SampleList, at: usize| (at, Reverse(list[at].latency_us));
        for (key, sample) in take_ranked(&mut self.pending.slowest, &mut self.slowest_credit, rank, &finish) {
            taken.add_slow(key, sample);
        }
        taken
    }

    /// The key under which the run keeps a masked sample. A failure whose response says something new gets its own, and
    /// the further patterns of an endpoint share one, since the run has room for only so many.
    fn find_key(&mut self, endpoint: EndpointKey, sample: &RequestSample) -> ErrorKey {
        let (known, pattern) = (self.reasons.entry(endpoint.clone()).or_default(), sample.error.as_deref());
        let pattern = Some(collapse(pattern.unwrap_or_default()));
        let pattern = pattern.filter(|pattern| known.len() < KINDS_OF_ENDPOINT_MAX || known.contains_key(pattern));
        let pattern = pattern.unwrap_or_else(|| OTHER.to_owned());
        let (reasons, reason) = (known.entry(pattern.clone()).or_default(), collapse(&sample.excerpt.text));
        if reasons.len() < REASONS_OF_KIND_MAX && !reasons.contains(&reason) {
            reasons.push(reason.clone());
        }
        let text = match reasons.iter().position(|known| *known == reason) {
            Some(number @ 1..) => format!("{pattern}\n{number}"),
            _ => pattern,
        };
        ErrorKey { endpoint, text: text.into() }
    }
}

/// Takes samples out, lowest rank first, while there is credit.
fn take_ranked<K: SampleKey, R: Ord>(
    lists: &mut BTreeMap<K, SampleList>,
    credit: &mut i64,
    rank: impl Fn(&K, &SampleList, usize) -> R,
    finish: impl Fn(&RequestSample) -> RequestSample,
) -> Vec<(K, Arc<RequestSample>)> {
    let (mut ranked, mut taken) = (Vec::new(), Vec::new());
    for (key, list) in lists.iter().take_while(|_| *credit > 0) {
        ranked.extend((0..list.len()).map(|at| (rank(key, list, at), key.clone(), Arc::clone(&list[at]))));
    }
    ranked.sort_by(|left, right| left.0.cmp(&right.0));
    for (_, key, sample) in ranked {
        if *credit <= 0 {
            break;
        }
        lists.get_mut(&key).into_iter().for_each(|list| list.retain(|known| !Arc::ptr_eq(known, &sample)));
        let sample = finish(&sample);
        *credit -= (key.bytes() + sample.bytes()) as i64;
        taken.push((key, Arc::new(sample)));
    }
    lists.retain(|_, list| !list.is_empty());
    taken
}

#[cfg(test)]
mod tests {
    use akrida_model::samples::DELTA_BYTES_MAX;

    use super::*;

    /// The deltas of one of so many workers, on which so many names fail in each second.
    fn deltas(workers: usize, names: u64, seconds: u64) -> Vec<Samples> {
        let mut outbox = Outbox::new(workers);
        let delta = |second: u64| {
            let mut new = Samples::default();
            for name in 0..names {
                let (key, error) = (EndpointKey::request("GET", &name.to_string()), Some("x".repeat(500).into()));
                let sample = RequestSample { ended_us: second, latency_us: second, error, ..RequestSample::default() };
                new.add_failure(ErrorKey::bounded(key.clone(), &"x".repeat(200)), Arc::new(sample.clone()));
                new.add_slow(key, Arc::new(sample));
            }
            outbox.pending.merge(&new);
            outbox.take(Clone::clone)
        };
        (0..seconds).map(delta).collect()
    }

    #[test]
    fn ten_thousand_workers_together_keep_to_the_budget() {
        let sent = deltas(10_000, 20, 300);
        assert_eq!((sent[0].failures.len(), sent[0].slowest.len()), (1, 1), "the first failure waits for no credit");
        let bytes_per_s = sent[1..].iter().map(Samples::bytes).sum::<usize>() * 10_000 / 300;
        assert!((SENT_BYTES_PER_S..=2 * SENT_BYTES_PER_S).contains(&bytes_per_s), "{bytes_per_s}");
    }

    #[test]
    fn a_response_that_says_something_else_for_a_second_stays_in_the_run() {
        let (mut outbox, mut run) = (Outbox::new(1), Samples::default());
        for second in 0..20 {
            let text = if second == 9 { "disk full".to_owned() } else { format!("pool {second} is exhausted") };
            let mut sample = RequestSample { ended_us: second, error: Some("boom".into()), ..RequestSample::default() };
            sample.excerpt.text = text;
            outbox.pending.add_failure(ErrorKey::bounded(EndpointKey::request("GET", "/"), "boom"), sample.into());
            run.merge(&outbox.take(Clone::clone));
        }
        let times = run.failures.values().map(|list| Vec::from_iter(list.iter().map(|sample| sample.ended_us)));
        assert_eq!(Vec::from_iter(times), [vec![0, 1, 2, 19], vec![9]]);
    }

    #[test]
    fn a_thousand_failing_names_take_turns() {
        let mut run = Samples::default();
        for delta in deltas(1, 1_000, 12) {
            assert!(delta.bytes() <= DELTA_BYTES_MAX);
            delta.failures.into_iter().for_each(|(key, list)| run.failures.entry(key).or_default().extend(list));
        }
        let is_current = |list: &&SampleList| list[0].ended_us == 0 && list.iter().any(|sample| sample.ended_us >= 3);
        assert_eq!(run.failures.values().filter(is_current).count(), 1_000);
    }
}

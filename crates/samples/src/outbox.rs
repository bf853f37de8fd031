//! Samples that wait for a delta. The workers of a run share one budget, so that their number does not matter to the leader.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::limits::OTHER;
use akrida_model::samples::{RequestSample, SENT_BYTES_PER_S, SampleKey, SampleList, Samples};
use akrida_model::stats::errors::ErrorKey;

use crate::limits::{KINDS_MAX, KINDS_OF_ENDPOINT_MAX};

#[derive(Debug)]
pub(crate) struct Outbox {
    pub(crate) pending: Samples,
    /// For each kind of failure, the number of the last delta with a sample of it.
    last_sent: BTreeMap<ErrorKey, u64>,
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
            let key = self.admit(key);
            if self.last_sent.len() < KINDS_MAX || self.last_sent.contains_key(&key) {
                self.last_sent.insert(key.clone(), self.deltas);
            }
            taken.add_failure(key, sample);
        }
        let rank = |_: &_, list: &SampleList, at: usize| (at, Reverse(list[at].latency_us));
        for (key, sample) in take_ranked(&mut self.pending.slowest, &mut self.slowest_credit, rank, &finish) {
            taken.add_slow(key, sample);
        }
        taken
    }

    /// The key, or one that the further kinds of its endpoint share: the run has room for only so many samples.
    fn admit(&self, key: ErrorKey) -> ErrorKey {
        let first = ErrorKey { endpoint: key.endpoint.clone(), text: "".into() };
        let own = self.last_sent.range(first..).take_while(|(known, _)| known.endpoint == key.endpoint);
        let has_room = own.count() < KINDS_OF_ENDPOINT_MAX || self.last_sent.contains_key(&key);
        if has_room { key } else { ErrorKey { text: OTHER.into(), ..key } }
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
    use akrida_model::stats::endpoint::EndpointKey;

    use super::*;

    /// The deltas of one of so many workers, on which so many names fail in each second.
    fn deltas(workers: usize, names: u64, seconds: u64) -> Vec<Samples> {
        let mut outbox = Outbox::new(workers);
        let delta = |second: u64| {
            let mut new = Samples::default();
            for name in 0..names {
                let (key, error) = (EndpointKey::request("GET", &name.to_string()), Some("x".repeat(500).into()));
                let sample = RequestSample { ended_us: second, latency_us: second, error, ..RequestSample::default() };
                new.add_failure(ErrorKey::bounded(key.clone(), "boom"), Arc::new(sample.clone()));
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

//! The buckets of a histogram. Copies share them, and those of a sum are added lazily on the first read: a view has
//! several histograms per name, and most views are never read in such detail.

use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use super::histogram::Histogram;
use super::sum::HistogramSum;

/// An index and a count.
pub(super) type Bucket = (u32, u64);

/// By ascending index, no zero counts.
#[derive(Clone, Default)]
pub(super) enum Buckets {
    #[default]
    Empty,
    Listed(Arc<Vec<Bucket>>),
    Deferred(Arc<DeferredSum>),
}

/// The buckets of several histograms.
pub(super) struct DeferredSum {
    digits: u8,
    /// Empty once they are added up.
    parts: Mutex<Vec<Histogram>>,
    list: OnceLock<Vec<Bucket>>,
}

/// A private copy has room for one new bucket in so many, so that the next merge does not copy it again.
const SPARE_DIVISOR: usize = 16;

impl Buckets {
    /// The buckets of histograms that are not empty, in the layout of these digits.
    pub(super) fn sum_of(digits: u8, histograms: &[&Histogram]) -> Self {
        match histograms {
            [] => return Self::Empty,
            [only] if only.digits() == digits => return only.buckets.clone(),
            _ => {}
        }
        let mut parts = Vec::with_capacity(histograms.len());
        for &histogram in histograms {
            let before = parts.len();
            // A sum of sums is added up in one pass.
            if let Self::Deferred(sum) = &histogram.buckets
                && sum.digits == digits
            {
                parts.extend_from_slice(&sum.parts());
            }
            if parts.len() == before {
                parts.push(histogram.clone());
            }
        }
        Self::Deferred(Arc::new(DeferredSum { digits, parts: Mutex::new(parts), list: OnceLock::new() }))
    }

    /// The list, copied first if it is shared.
    pub(super) fn to_mut(&mut self) -> &mut Vec<Bucket> {
        if !matches!(self, Self::Listed(list) if Arc::strong_count(list) == 1) {
            let mut list = Vec::with_capacity(self.len() + self.len() / SPARE_DIVISOR);
            list.extend_from_slice(self);
            *self = Self::Listed(Arc::new(list));
        }
        let Self::Listed(list) = self else { unreachable!("they were just listed") };
        Arc::make_mut(list)
    }

    /// Adds buckets that come by ascending index.
    pub(super) fn add(&mut self, added: &[Bucket]) {
        let (all, mut new, mut at) = (self.to_mut(), Vec::new(), 0);
        for &(index, count) in added {
            at += position(&all[at..], index);
            match all.get_mut(at) {
                Some((found, sum)) if *found == index => *sum = sum.saturating_add(count),
                _ => new.push((index, count)),
            }
        }
        // With other digits, several may be mapped to the same one.
        add_up_equal(&mut new);
        insert(all, &new);
    }
}

impl DeferredSum {
    fn parts(&self) -> MutexGuard<'_, Vec<Histogram>> {
        self.parts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn list(&self) -> &[Bucket] {
        self.list.get_or_init(|| {
            let parts = std::mem::take(&mut *self.parts());
            // Clearing dense counters costs more than one merge.
            if let [first, second] = &parts[..] {
                let mut sum = Histogram::new(self.digits);
                sum.merge(first);
                sum.merge(second);
                return std::mem::take(sum.buckets.to_mut());
            }
            let mut sum = HistogramSum::new(self.digits);
            parts.iter().for_each(|part| sum.add(part));
            sum.take_buckets()
        })
    }
}

impl From<Vec<Bucket>> for Buckets {
    fn from(list: Vec<Bucket>) -> Self {
        if list.is_empty() { Self::Empty } else { Self::Listed(Arc::new(list)) }
    }
}

impl Deref for Buckets {
    type Target = [Bucket];

    #[inline]
    fn deref(&self) -> &[Bucket] {
        match self {
            Self::Empty => &[],
            Self::Listed(list) => list,
            Self::Deferred(sum) => sum.list(),
        }
    }
}

impl PartialEq for Buckets {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl Eq for Buckets {}

impl fmt::Debug for Buckets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

/// Joins neighbours with the same index.
pub(super) fn add_up_equal(buckets: &mut Vec<Bucket>) {
    buckets.dedup_by(|next, kept| {
        let is_same = next.0 == kept.0;
        kept.1 = if is_same { kept.1.saturating_add(next.1) } else { kept.1 };
        is_same
    });
}

/// The number of buckets below an index. Totals have few gaps, and without gaps it equals the distance between indexes.
#[inline]
fn position(buckets: &[Bucket], index: u32) -> usize {
    let Some(&(first, _)) = buckets.first() else { return 0 };
    let at_most = index.saturating_sub(first) as usize;
    match buckets.get(at_most) {
        Some(&(found, _)) if found == index => at_most,
        _ => buckets[..at_most.min(buckets.len())].partition_point(|bucket| bucket.0 < index),
    }
}

/// The ratio of two lists' lengths from which a binary search in the longer one beats a scan.
const SEARCH_RATIO: usize = 32;

/// Puts new buckets between others, both by ascending index.
fn insert(all: &mut Vec<Bucket>, new: &[Bucket]) {
    let mut end = all.len();
    let is_sparse = new.len() * SEARCH_RATIO < end;
    all.resize(end + new.len(), (0, 0));
    for (before, bucket) in new.iter().enumerate().rev() {
        if is_sparse {
            let at = all[..end].partition_point(|(index, _)| *index < bucket.0);
            all.copy_within(at..end, at + before + 1);
            end = at;
        }
        while end > 0 && all[end - 1].0 > bucket.0 {
            all[end + before] = all[end - 1];
            end -= 1;
        }
        all[end + before] = *bucket;
    }
}

//! Work on seeds by several threads, whose results come in the order of the seeds: what is printed does not depend on the
//! number of cores.

use std::num::NonZeroUsize;
use std::ops::Range;
use std::sync::mpsc::{Receiver, sync_channel};
use std::thread::Scope;

/// Results by which a thread may be ahead, so that one long seed does not hold up the other threads.
const AHEAD_MAX: usize = 64;

/// What `work` gives for each seed. When that is dropped, each thread ends after the seed that it is at.
pub(crate) fn in_order<'scope, T: Send + 'scope>(
    scope: &'scope Scope<'scope, '_>,
    seeds: Range<u64>,
    threads: NonZeroUsize,
    work: &'scope (impl Fn(u64) -> T + Sync),
) -> impl Iterator<Item = T> {
    let start = |first: u64| {
        let (done, results) = sync_channel(AHEAD_MAX);
        let mut own = (first..seeds.end).step_by(threads.get());
        scope.spawn(move || own.try_for_each(|seed| done.send(work(seed))).is_ok());
        results
    };
    let results: Vec<Receiver<T>> = seeds.clone().take(threads.get()).map(start).collect();
    (0..results.len()).cycle().map_while(move |thread| results[thread].recv().ok())
}

#[cfg(test)]
mod tests {
    use std::thread;

    use super::*;

    fn first(count: usize, seeds: Range<u64>, threads: usize) -> Vec<u64> {
        let threads = NonZeroUsize::new(threads).unwrap();
        thread::scope(|scope| in_order(scope, seeds, threads, &|seed| seed).take(count).collect())
    }

    #[test]
    fn each_seed_comes_once_and_in_its_place_however_many_threads_there_are() {
        for (seeds, threads) in [(5..1_000, 1), (5..1_000, 7), (5..7, 8), (5..5, 2)] {
            assert_eq!(first(usize::MAX, seeds.clone(), threads), seeds.collect::<Vec<_>>(), "{threads} threads");
        }
    }

    #[test]
    fn the_threads_end_when_no_more_results_are_wanted() {
        assert_eq!(first(3, 0..u64::MAX, 4), [0, 1, 2]);
    }
}

//! Adds up the rows of a large batch on several threads. The coordinator waits for them, so its proposals keep their order.

use std::sync::LazyLock;
use std::{panic, thread};

use akrida_wire::packed_delta::{Endpoints, PackedRow, add_up};

/// Some milliseconds of work, beside which starting a thread costs little.
const VALUES_PER_THREAD_MIN: usize = 5_000;
const THREADS_MAX: usize = 8;

static CORES: LazyLock<usize> = LazyLock::new(|| thread::available_parallelism().map_or(1, usize::from));

pub(super) fn add_up_in_parallel(rows: &[PackedRow<'_>]) -> Endpoints {
    let values: usize = rows.iter().map(PackedRow::value_count).sum();
    add_up_on((values / VALUES_PER_THREAD_MIN).clamp(1, THREADS_MAX.min(*CORES)), rows)
}

fn add_up_on(threads: usize, rows: &[PackedRow<'_>]) -> Endpoints {
    if threads == 1 {
        return add_up(rows);
    }
    let (own, rest) = rows.split_at(rows.len() / threads);
    thread::scope(|scope| {
        let spawned =
            thread::Builder::new().name("merge".to_owned()).spawn_scoped(scope, || add_up_on(threads - 1, rest));
        let Ok(others) = spawned else { return add_up(rows) };
        let mut sum = add_up(own);
        sum.append(&mut others.join().unwrap_or_else(|panic| panic::resume_unwind(panic)));
        sum
    })
}

#[cfg(test)]
mod tests {
    use akrida_model::stats::endpoint::EndpointKey;
    use akrida_wire::packed_delta::{PackedEndpoints, sort_into_rows};

    use super::*;

    #[test]
    fn any_number_of_threads_gives_the_same_sum() {
        let mut endpoints = Endpoints::new();
        for us in 0..5 {
            endpoints.entry(EndpointKey::request("GET", &us.to_string())).or_default().ok_latency.record(us);
        }
        let packed = PackedEndpoints::pack(&endpoints).unwrap();
        let rows = sort_into_rows([&packed, &packed], |key| key);
        endpoints.values_mut().for_each(|measured| measured.merge(&measured.clone()));
        (1..=THREADS_MAX).for_each(|threads| assert_eq!(add_up_on(threads, &rows), endpoints));
    }
}

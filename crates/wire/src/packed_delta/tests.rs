//! The hand-written reader agrees with serde.

use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::stats::breakdown::Counts;
use akrida_model::stats::delta::Interval;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::{Measurements, Untimed};
use akrida_model::stats::metrics::builtin::HTTP_EXCHANGES;
use proptest::prelude::*;

use super::*;

fn deltas() -> impl Strategy<Value = Delta> {
    let value_us = (any::<u64>(), 24_u32..64).prop_map(|(value, shift)| value >> shift);
    let endpoint = (0_usize..24, prop::collection::vec((0_usize..6, value_us), 0..12), 0_u64..3, any::<u64>());
    (prop::collection::vec(endpoint, 1..20), any::<u64>(), 0_usize..20).prop_map(|(endpoints, number, classes)| {
        let mut measurements = Measurements::default().with(&HTTP_EXCHANGES, number);
        for (at, values, failed, content_bytes) in endpoints {
            let name = "é".repeat(at * at);
            let key = if at % 5 == 0 { EndpointKey::group(&name) } else { EndpointKey::request("GET", &name) };
            let of = measurements.endpoints.entry(key).or_default();
            (of.content_bytes, of.untimed) = (content_bytes, Untimed { ok: failed * 300, failed });
            let latencies = [&mut of.ok_latency, &mut of.failed_latency, &mut of.corrected];
            let mut all: Vec<_> =
                latencies.into_iter().chain([&mut of.connect, &mut of.tls, &mut of.first_byte]).collect();
            values.into_iter().for_each(|(which, us)| all[which].record(us));
        }
        let interval = Interval { to_us: number, users: vec![300; classes], measurements, ..Interval::default() };
        let (worker, incarnation) = (WorkerId("w".into()), Incarnation(number));
        Delta { run: RunId(number), worker, incarnation, seq: Seq(1), interval, last: false, exchanges_so_far: 1 }
    })
}

fn body_of(delta: &Delta) -> Bytes {
    pack(&FromWorker::Delta(Box::new(delta.clone())))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn adding_up_packed_deltas_equals_merging_them(deltas in prop::collection::vec(deltas(), 1..5)) {
        let (mut merged, mut all) = (Measurements::default(), Vec::new());
        for delta in deltas {
            merged.merge(&delta.interval.measurements);
            let counts = Counts::of_requests(&delta.interval.measurements);
            let (body, packed) = (body_of(&delta), PackedDelta::from(Box::new(delta)));
            prop_assert!(packed.delta.interval.measurements.endpoints.is_empty());
            prop_assert_eq!(packed.endpoints.counts(), counts);
            all.push(packed.endpoints.clone());
            let message = FromWorker::PackedDelta(packed);
            prop_assert_eq!(&FromWorker::from_body(&body)?, &message);
            prop_assert_eq!(message.into_body(), body);
        }
        prop_assert_eq!(add_up(&sort_into_rows(&all, |key| key)), merged.endpoints);
    }

    #[test]
    fn a_damaged_body_is_accepted_only_if_serde_accepts_it(
        delta in deltas(),
        changes in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 20),
    ) {
        let intact = body_of(&delta);
        for (at, byte) in changes {
            let mut body = intact.to_vec();
            body[at.index(intact.len())] = byte;
            let read = FromWorker::from_body(&body.clone().into());
            prop_assert_eq!(read.is_ok(), unpack::<FromWorker>(&body).is_ok());
            if let Ok(FromWorker::PackedDelta(packed)) = read {
                prop_assert!(!add_up(&sort_into_rows([&packed.endpoints], |key| key)).is_empty());
            }
            prop_assert!(FromWorker::from_body(&intact.slice(..at.index(intact.len()))).is_err());
        }
    }
}

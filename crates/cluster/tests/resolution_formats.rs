//! The limit of names and the order of wider intervals keep their bytes, and builds that do not know them get none.

use akrida_model::ids::RunId;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::resolution::Resolution;
use akrida_wire::body::pack;
use akrida_wire::{FromWorker, IntervalWidth, ToWorker};

use crate::fixtures::{first_delta, first_second};
use crate::golden::compare;
use crate::golden::variants::sample_of;

const RESOLUTION: Resolution = Resolution { max_names: 1_000, rounded_requests: 7, interval_s: 5 };
const ORDER: ToWorker = ToWorker::IntervalWidth { run: RunId(7), width: IntervalWidth { width_s: 5, from_s: 60 } };

#[test]
fn the_resolution_keeps_its_bytes() {
    compare("resolution", &[sample_of("resolution", &RESOLUTION)]);
}

#[test]
fn earlier_builds_get_neither() {
    assert_eq!([4, 5].map(|protocol| ORDER.for_protocol(protocol)), [None, Some(ORDER)]);
    let delta = |resolution| {
        let endpoints = [(EndpointKey::request("GET", "/"), Default::default())].into();
        Box::new(first_delta(first_second(Measurements { endpoints, resolution, ..Measurements::default() })))
    };
    let expected =
        [Resolution::default(), RESOLUTION].map(|resolution| Some(pack(&FromWorker::Delta(delta(resolution)))));
    for message in [FromWorker::Delta(delta(RESOLUTION)), FromWorker::PackedDelta(delta(RESOLUTION).into())] {
        assert_eq!([4, 5].map(|protocol| message.clone().for_protocol(protocol).map(FromWorker::into_body)), expected);
    }
}

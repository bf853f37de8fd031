//! The limit of names and the width of intervals keep their bytes.

use akrida_model::stats::resolution::Resolution;

use crate::golden::compare;
use crate::golden::variants::sample_of;

const RESOLUTION: Resolution = Resolution { max_names: 1_000, rounded_requests: 7, interval_s: 5 };

#[test]
fn the_resolution_keeps_its_bytes() {
    compare("resolution", &[sample_of("resolution", &RESOLUTION)]);
}

//! A run whose exceptions a reset has cleared keeps its bytes.

use akrida_state::cluster_version::RELEASE_0_5;
use akrida_state::command::{Command, LossPolicy};
use akrida_state::log_for_tests::{Log, RUN, spec};

use crate::golden::compare;
use crate::golden::variants::sample_of;

#[test]
fn it_keeps_its_bytes() {
    let mut log = Log::with_workers(&["a"]);
    log.apply(Command::RaiseVersion(RELEASE_0_5)).unwrap();
    log.start(spec(LossPolicy::Replace)).unwrap();
    log.apply(Command::LaunchRun { run: RUN }).unwrap();
    log.apply(Command::ResetStatistics { run: RUN, at_us: 1_000_000, keep_series: false }).unwrap();
    compare("resets", &[sample_of("by-operator", log.run())]);
}

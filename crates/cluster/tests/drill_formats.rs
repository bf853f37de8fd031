//! The limits of a drill keep their bytes, and stay out of the log of an earlier cluster.

use akrida_model::ids::RunId;
use akrida_state::command::Command;
use akrida_state::drill::{DrillLimits, DrillNote};

use crate::golden::compare;
use crate::golden::variants::sample_of;

#[test]
fn they_keep_their_bytes_and_need_version_8() {
    let limits = DrillLimits {
        leader_within_ms: 2_000,
        workers_within_ms: 15_000,
        feed_gap_max_ms: 7_000,
        load_at_least_ppm: Some(730_000),
        lag_p99_max_us: Some(100_000),
        lost_max: Some(900),
    };
    let drill = Box::new(DrillNote { name: "kill-worker".into(), limits: Some(limits), ..DrillNote::default() });
    let command = Command::NoteDrill { run: RunId(7), drill };
    let stored = compare("drill-limits", &[sample_of("command", &command)]);
    assert_eq!(rmp_serde::from_slice::<Command>(&stored[0].1).unwrap(), command);
    assert_eq!([7, 8].map(|version| command.find_unsupported(version)), [Some("limits"), None]);
}

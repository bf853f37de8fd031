//! The thresholds of a run by its command line.

use serde_json::json;

use crate::support::akrida::Akrida;
use crate::support::cluster::free_ports;
use crate::support::target::Target;

#[test]
fn a_target_that_is_down_fails_a_run_that_is_held_to_latencies_alone() {
    let closed = free_ports(1)[0];
    let akrida = Akrida::with_scenario("users: { Visitor: { wait_time: 10ms, tasks: { home: / } } }");
    let run = |thresholds: &[&str]| {
        let host = format!("http://127.0.0.1:{closed}");
        akrida.run(&[&["-H", &host, "-t", "1s", "--threshold", "p95 < 10s"], thresholds].concat())
    };
    let ended = run(&[]);
    assert_eq!(ended.code, Some(1), "{}", ended.stderr);
    assert_eq!(ended.summary["thresholds"][0]["verdict"], "passed", "{}", ended.summary);
    assert!(ended.stderr.contains("the run has failed (exit code 1): requests failed: "), "{}", ended.stderr);
    let tolerant = run(&["--threshold", "fail_ratio <= 100%"]);
    assert_eq!(tolerant.code, Some(0), "{}", tolerant.stderr);
}

#[test]
fn thresholds_of_the_command_line_are_judged_with_those_of_the_scenario() {
    let target = Target::start(&[]);
    let akrida = Akrida::with_scenario(
        "thresholds: [ 'requests > 0' ]\nusers: { Visitor: { wait_time: 10ms, tasks: { home: / } } }",
    );
    for (threshold, code, verdict) in [("failures == 0", 0, "passed"), ("requests < 1", 1, "failed")] {
        let ended = akrida.run(&["-H", target.url(), "-t", "1s", "--threshold", threshold]);
        assert_eq!(ended.code, Some(code), "{}", ended.stderr);
        let verdicts = [0, 1].map(|at| ended.summary["thresholds"][at]["verdict"].clone());
        assert_eq!(verdicts, [json!("passed"), json!(verdict)], "{}", ended.summary["thresholds"]);
    }
}

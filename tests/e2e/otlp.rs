//! `--otlp` with collectors that fail. `system::push` decodes what is exported.

use crate::support::akrida::{Akrida, Ended};
use crate::support::cluster::run::SCENARIO;
use crate::support::receiver::Receiver;
use crate::support::target::Target;

fn run(target: &Target, endpoint: &str, variables: &[(&str, &str)]) -> Ended {
    let akrida = Akrida::with_scenario(SCENARIO);
    let mut command = akrida.command(&["-H", target.url(), "-t", "1s", "-s", "30s", "--otlp"]);
    command.env("OTEL_EXPORTER_OTLP_ENDPOINT", endpoint).env("OTEL_EXPORTER_OTLP_HEADERS", "api-key=hidden%21");
    let ended = akrida.ended(command.envs(variables.iter().copied()).output().expect("the program starts"));
    assert!(!ended.stderr.contains("hidden"), "{}", ended.stderr);
    ended
}

#[test]
fn the_final_export_is_retried_and_precedes_the_exit() {
    let collector = Receiver::start(|_, earlier| Some(if earlier < 2 { 503 } else { 200 }));
    let ended = run(&Target::start(&[]), &collector.url, &[("OTEL_EXPORTER_OTLP_COMPRESSION", "zstd")]);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    for line in ["code=variable_ignored", "[variable_ignored]", "exported the final metrics"] {
        assert_eq!(ended.stderr.matches(line).count(), 1, "{}", ended.stderr);
    }
    let posts = collector.posts("/v1/metrics");
    let last = &posts[2..].last().expect("an accepted export");
    assert_eq!([&last.headers["api-key"], &last.headers["content-type"]], ["hidden!", "application/x-protobuf"]);
    assert!(String::from_utf8_lossy(&last.body).contains("akrida.request.duration"));
}

#[test]
fn a_collector_that_hangs_is_reported_and_changes_no_result() {
    let (target, collector) = (Target::start(&[]), Receiver::start(|_, _| None));
    let endpoint = collector.url.replace("//", "//ann:hidden@");
    let ended = run(&target, &endpoint, &[("OTEL_EXPORTER_OTLP_TIMEOUT", "300")]);
    assert_eq!((ended.code, ended.total("requests")), (Some(0), target.received()), "{}", ended.stderr);
    assert!(ended.stderr.contains("final OTLP export failed: timeout"), "{}", ended.stderr);
}

#[test]
fn an_unusable_setting_is_an_error_before_the_run() {
    let (target, collector) = (Target::start(&[]), Receiver::start(|_, _| Some(200)));
    for (variable, error) in [
        (("OTEL_EXPORTER_OTLP_PROTOCOL", "grpc"), "OTEL_EXPORTER_OTLP_PROTOCOL: grpc is not supported"),
        (("OTEL_EXPORTER_OTLP_CERTIFICATE", "missing.pem"), "--otlp: missing.pem: cannot read"),
    ] {
        let ended = run(&target, &collector.url.replace("http", "https"), &[variable]);
        assert!(ended.code == Some(2) && ended.stderr.contains(error), "{}", ended.stderr);
    }
    assert_eq!(target.received(), 0);
}

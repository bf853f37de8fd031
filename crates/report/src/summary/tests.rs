//! Tests of the summary.

use akrida_model::ids::WorkerId;
use akrida_results::view::LostWorkerView;
use akrida_results::view::master_side::LostHostView;
use akrida_results::view::shortfall::{LoadUnit, Shortfall};
use akrida_state::worker::LossReason;

use super::*;
use crate::sample_view;

fn schema() -> Value {
    let published = std::fs::read(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/summary.schema.json"));
    serde_json::from_slice(&published.expect("the schema is there")).expect("the schema is JSON")
}

pub(crate) fn problems(instance: &Value) -> Vec<String> {
    let validator = jsonschema::validator_for(&schema()).expect("the schema is a schema");
    validator.iter_errors(instance).map(|error| format!("{}: {error}", error.instance_path())).collect()
}

#[test]
fn what_is_written_follows_the_published_schema() {
    for view in [
        sample_view::small(),
        sample_view::busy(),
        sample_view::open(),
        sample_view::empty(),
        sample_view::hostile(),
        sample_view::locustfile(),
    ] {
        let read: Value = serde_json::from_str(&to_text(&view)).expect("it is JSON");
        assert_eq!(problems(&read), Vec::<String>::new());
    }
}

#[test]
fn incidents_are_told_with_their_seconds() {
    let mut view = sample_view::small();
    view.incidents.leader_changes_s = vec![7_265.0];
    let worker = WorkerId("w".into());
    let lost = LostWorkerView {
        worker,
        at_s: 3.5,
        reported_until_s: 3.0,
        reason: LossReason::Died,
        has_complete_statistics: false,
    };
    view.incidents.lost_workers = vec![lost];
    let lost = LostHostView { host: "a".into(), at_s: 4.5, successor: None, taken_over_at_s: None };
    let replaced = LostHostView { successor: Some("b".into()), taken_over_at_s: Some(5.5), ..lost.clone() };
    view.incidents.lost_hosts = vec![replaced, lost];
    let intervals = vec![akrida_results::view::shortfall::ShortfallInterval { from_s: 3.0, to_s: 5.0, missing: 7.5 }];
    let (unit, verdict) = (LoadUnit::UserSeconds, view.validity.verdict);
    view.incidents.shortfall = Some(Shortfall { unit, planned: 50.0, missing: 7.5, intervals, verdict });
    view.incidents.users_out_of_rows.0.insert("ids".into(), 4);
    let summary = summary(&view);
    assert_eq!(problems(&summary), Vec::<String>::new());
    let incidents = json!({
        "leader_changes_s": [7_265.0],
        "lost_workers": [{"name": "w", "at_s": 3.5}],
        "lost_hosts": [
            {"name": "a", "at_s": 4.5, "successor": "b", "taken_over_at_s": 5.5},
            {"name": "a", "at_s": 4.5, "successor": null, "taken_over_at_s": null},
        ],
        "audit": {"lost": 0, "doubled": 0},
        "shortfall": {
            "unit": "user_seconds",
            "planned": 50.0,
            "missing": 7.5,
            "intervals": [{"from_s": 3.0, "to_s": 5.0, "missing": 7.5}],
        },
        "users_out_of_rows": [{"feeder": "ids", "users": 4}],
    });
    assert_eq!(summary["incidents"], incidents);
}

#[test]
fn the_schema_refuses_what_it_does_not_describe() {
    let good = summary(&sample_view::open());
    for (at, value) in [
        ("/totals/requests", json!(-1)),
        ("/totals/latency_us/p99", json!("fast")),
        ("/validity/verdict", json!("FINE")),
        ("/endpoints/0", json!({"name": "/"})),
        ("/run", json!({})),
        ("/run/model", json!("ajar")),
        ("/arrivals/due", json!(null)),
        ("/arrivals/distribution", json!("normal")),
        ("/totals/service_latency_us", json!({"p99": 1})),
        ("/thresholds/0/verdict", json!("kept")),
        ("/thresholds/1/violation", json!({"since_s": 1})),
        ("/series/0/width_s", json!(null)),
    ] {
        let mut bad = good.clone();
        *bad.pointer_mut(at).expect("it is there") = value;
        assert!(!problems(&bad).is_empty(), "{at}");
    }
    let mut bad = good;
    bad["totals"]["surprise"] = json!(1);
    assert!(!problems(&bad).is_empty());
}

#[test]
fn figures_are_those_of_the_histograms() {
    let summary = summary(&sample_view::small());
    let totals = &summary["totals"];
    assert_eq!(
        (&totals["requests"], &totals["failures"], &totals["http_exchanges"]),
        (&json!(8), &json!(3), &json!(9))
    );
    assert_eq!((&totals["fail_ratio"], &totals["rps"]), (&json!(0.375), &json!(2.0)));
    assert_eq!(totals["latency_us"]["count"], json!(8));
    assert_eq!(totals["latency_us"]["max"], json!(331_000));
    assert_eq!(totals["latency_us"]["mean"], json!(90_601.25));
    assert_eq!(summary["endpoints"][0]["ok_latency_us"]["count"], json!(4));
    assert_eq!(summary["endpoints"][0]["latency_us"]["p50"], json!(9_991), "the top of the bucket of 9 990");
    assert_eq!(summary["endpoints"][0]["latency_us"]["p99.99"], json!(49_000));
    assert_eq!((&summary["thresholds"], &summary["arrivals"]), (&json!([]), &Value::Null));
    assert_eq!((&totals["service_latency_us"], &summary["run"]["model"]), (&Value::Null, &json!("closed")));
    assert_eq!(summary["validity"], json!({"verdict": "VALID", "reasons": []}));
    assert_eq!(summary["run"]["started_at"], json!("2026-11-24T21:57:56Z"));
}

#[test]
fn an_open_model_has_its_arrivals_and_both_latencies() {
    let summary = summary(&sample_view::open());
    assert_eq!((&summary["run"]["model"], &summary["run"]["warm_up_s"]), (&json!("open"), &json!(10.0)));
    assert_eq!(summary["arrivals"]["dropped"], json!(2));
    for of in [&summary["totals"], &summary["endpoints"][0]] {
        let max = |key: &str| of[key]["max"].as_u64().expect("a figure");
        assert!(max("latency_us") >= max("service_latency_us") + 19_000, "{of}");
    }
}

#[test]
fn thresholds_have_their_verdict_and_their_figure_in_its_unit() {
    let summary = summary(&sample_view::busy());
    let of = |at: usize, key: &str| summary["thresholds"][at][key].clone();
    assert_eq!([0, 1, 2, 3].map(|at| of(at, "verdict")), ["passed", "failed", "aborted", "no_data"]);
    assert_eq!((of(0, "observed"), of(0, "unit")), (json!(261.7), json!("per_s")));
    assert_eq!((of(1, "observed"), of(1, "unit")), (json!(6_400), json!("us")));
    assert_eq!(of(1, "violation"), json!({"since_s": 21, "failed_at_s": 51}));
    assert_eq!((of(3, "observed"), of(3, "unit"), of(3, "violation")), (Value::Null, Value::Null, Value::Null));
    assert_eq!(of(3, "reason"), json!("no requests"));
    assert_eq!(of(1, "limit"), json!({"metric": "p95", "of": "/", "value": 5_000, "unit": "us"}));
}

#[test]
fn only_a_locustfile_has_the_paths_of_its_client() {
    let reasons = json!([
        {"path": "stock", "reason": "stream=True", "requests": 2},
        {"path": "transport", "reason": "redirect", "requests": 1},
    ]);
    let expected = json!({"fast": 5, "transport": 1, "stock": 2, "reasons": reasons});
    assert_eq!(summary(&sample_view::locustfile())["locust_client"], expected);
    assert_eq!(summary(&sample_view::small()).get("locust_client"), None);
}

#[test]
fn figures_that_do_not_exist_are_null() {
    let summary = summary(&sample_view::empty());
    let expected = json!({
        "count": 0, "min": null, "mean": null, "max": null,
        "p50": null, "p75": null, "p90": null, "p95": null, "p99": null, "p99.9": null, "p99.99": null,
    });
    assert_eq!(summary["totals"]["latency_us"], expected);
    assert_eq!(summary["schedule_lag_us"], Value::Null);
}

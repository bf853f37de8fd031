//! Scenarios that are sent as texts, and the notes and labels of runs.

use serde_json::{Value, json};

use super::fake_scenario::SCENARIO;
use super::served_master::Master;
use crate::support::raw_http::get;

fn post(master: &Master, path: &str, body: &Value) -> (u16, Value) {
    let reply = master.post(path, &[], body.to_string().as_bytes());
    (reply.status, reply.json())
}

#[test]
fn a_text_is_checked_kept_and_run() {
    let leader = Master::leader();
    let of_masters = get(&leader.url, "/api/v1/scenario").json();
    assert_eq!((&of_masters["text"], &of_masters["classes"]), (&json!(SCENARIO), &json!(["Visitor"])));
    let load = json!({
        "users": 5, "spawn_rate_per_s": 1.0, "run_time_ms": null, "stop_timeout_ms": 250, "reset_stats": false,
        "thresholds": ["p95 < 300ms"],
    });
    assert_eq!(of_masters["load"], load, "what the options of the master say");
    let (good, bad) = (SCENARIO.replace("home", "start"), SCENARIO.replace("tasks", "taks"));
    let (status, checked) = post(&leader, "/api/v1/scenario/check", &json!({"text": bad}));
    assert_eq!((status, &checked["problems"][0]["line"]), (200, &json!(3)), "{checked}");
    let (status, refused) = post(&leader, "/api/v1/scenario", &json!({"text": bad}));
    assert_eq!((status, &refused["error"]), (400, &json!("bad_scenario")), "{refused}");
    assert_eq!(leader.orders(), [""; 0], "nothing was changed by that");
    assert_eq!(post(&leader, "/api/v1/scenario", &json!({"text": good})).0, 200);
    let classes = json!([{"name": "Visitor", "weight": 0, "fixed_count": 3}]);
    let start = json!({"text": good, "classes": classes, "users": 9, "host": "http://other"});
    assert_eq!(post(&leader, "/api/v1/runs", &start).0, 201);
    assert_eq!(leader.orders(), ["SetScenario", "Start"]);
    let spec = leader.fake.spec();
    assert_eq!((&*spec.scenario, spec.host.as_deref()), ("own.yml (edited)", Some("http://other")));
    assert_eq!((spec.plan.users_max(), spec.shares[0].fixed_count), (3, 3));
}

#[test]
fn a_run_is_held_to_thresholds_that_it_is_started_with() {
    let leader = Master::leader();
    let start = |threshold: &str| post(&leader, "/api/v1/runs", &json!({"thresholds": [threshold]}));
    let (status, refused) = start("p95 < 300");
    let reason = refused["reason"].as_str().unwrap();
    assert!(status == 400 && reason.starts_with("thresholds: \"p95 < 300\": \"300\" has no unit"), "{refused}");
    assert_eq!(start("p95 < 300ms").0, 201);
    let thresholds = leader.fake.spec().thresholds;
    assert_eq!(thresholds.iter().map(|threshold| &*threshold.text).collect::<Vec<_>>(), ["p95 < 300ms"]);
}

#[test]
fn a_run_is_described_and_saved_afterwards() {
    let leader = Master::leader();
    let run = leader.start_run();
    leader.fake.end_run();
    let describe = format!("/api/v1/runs/{run}/describe");
    assert_eq!(post(&leader, &describe, &json!({"label": " release 7 ", "notes": "after\nthe upgrade"})).0, 200);
    let listed = get(&leader.url, "/api/v1/runs").json();
    assert_eq!((&listed[0]["profile"], &listed[0]["notes"]), (&json!("release 7"), &json!("after\nthe upgrade")));
    assert_eq!(post(&leader, &describe, &json!({"notes": "slow"})).0, 200);
    let listed = get(&leader.url, "/api/v1/runs").json();
    assert_eq!((&listed[0]["profile"], &listed[0]["notes"]), (&json!("release 7"), &json!("slow")), "the label stays");
    assert_eq!(post(&leader, &describe, &json!({"notes": "x".repeat(2_001)})).0, 400);
    assert_eq!(post(&leader, "/api/v1/runs/0000000000000000/describe", &json!({})).0, 404);
    for (file, beginning) in
        [("report.html", "<!"), ("stats.csv", "Type,Name,"), ("history.csv", "Timestamp,"), ("junit.xml", "<?xml")]
    {
        let saved = get(&leader.url, &format!("/api/v1/runs/{run}/files/{file}"));
        assert!(saved.status == 200 && saved.text().starts_with(beginning), "{file}: {}", saved.text());
        assert_eq!(saved.header("content-disposition"), Some(&*format!("attachment;filename={run}_{file}")));
    }
    assert_eq!(get(&leader.url, &format!("/api/v1/runs/{run}/files/other.csv")).status, 404);
    let latencies = get(&leader.url, &format!("/api/v1/runs/{run}/latencies?method=GET&name=%2Fa"));
    assert_eq!(latencies.json(), json!({"endpoint": ["GET", "/a"]}));
    let compare = |query: &str| get(&leader.url, &format!("/api/v1/runs/{run}/compare?{query}"));
    assert_eq!(compare(&format!("base={run}")).json(), json!([run, run, 0.1]));
    for (query, status) in [("", 400), ("base=0000000000000000", 404), (&*format!("base={run}&tolerance=-1"), 400)] {
        assert_eq!(compare(query).status, status, "{query}");
    }
}

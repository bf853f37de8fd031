//! Locust's interface, as scripts use it.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use akrida::web::ControlError;
use akrida_state::command::Refusal;

use super::fake_scenario::SCENARIO;
use super::served_master::Master;
use crate::support::raw_http::{get, send};

fn swarm(master: &Master, form: &str) -> serde_json::Value {
    let headers = [("content-type", "application/x-www-form-urlencoded")];
    let reply = send(&master.url, "POST", "/swarm", &headers, form.as_bytes()).unwrap();
    assert_eq!(reply.status, 200, "{}", reply.text());
    reply.json()
}

#[test]
fn swarm_starts_a_run_and_then_edits_it() {
    let leader = Master::leader();
    assert_eq!(get(&leader.url, "/stats/requests").json()["state"], "ready");
    let started = swarm(&leader, "user_count=5&spawn_rate=5&host=http://target");
    let expected = serde_json::json!({
        "success": true, "message": "Swarming started", "host": "http://target", "user_classes": ["Visitor"],
    });
    assert_eq!(started, expected);
    let spec = leader.fake.spec();
    assert_eq!((spec.stop_timeout_ms, spec.thresholds.len()), (250, 1), "as the master's own options say");
    assert_eq!(swarm(&leader, "user_count=7&spawn_rate=1")["success"], true);
    assert_eq!(leader.orders(), ["Start", "Edit"]);
    let same = swarm(&leader, "user_count=7&spawn_rate=1&host=http://target&user_classes=Visitor");
    assert_eq!(same["message"], "Swarming started");
    let expected = serde_json::json!({
        "success": true,
        "message": "Swarming started; the active run keeps its host, run time, label, user classes and options",
        "host": "http://target",
        "user_classes": ["Visitor"],
    });
    for more in ["run_time=60", "host=http://other", "profile=big", "user_classes=Buyer"] {
        assert_eq!(swarm(&leader, &format!("user_count=8&spawn_rate=1&{more}")), expected, "{more}");
    }
    let listed = get(&leader.url, "/api/v1/runs").json();
    assert_eq!(listed[0]["scenario"], "own.yml");
}

#[test]
fn a_host_need_not_be_named_again() {
    let leader = Master::leader();
    let text = SCENARIO.replace("host: http://127.0.0.1:9\n", "");
    let kept = leader.post("/api/v1/scenario", &[], serde_json::json!({"text": text}).to_string().as_bytes());
    assert_eq!(kept.status, 200, "{}", kept.text());
    for (host, given) in [("&host=http://ann:pw@target", "http://ann:pw@target"), ("", "http://target")] {
        let started = swarm(&leader, &format!("user_count=1&spawn_rate=1{host}"));
        assert_eq!((&started["success"], &started["host"]), (&true.into(), &"http://target".into()), "{started}");
        let bundle = leader.fake.spec().bundle.unwrap();
        assert_eq!(bundle.selection.host.as_deref(), Some(given), "a login ends with its run");
        leader.post("/stop", &[], b"");
        leader.fake.end_run();
    }
}

#[test]
fn a_start_waits_for_the_end_of_a_run_that_was_told_to_stop() {
    let leader = Master::leader();
    leader.start_run();
    assert_eq!(leader.post("/stop", &[], b"").json()["success"], true);
    leader.fake.behind().failures.push_back(ControlError::Refused(Refusal::RunIsStopping));
    assert_eq!(leader.post("/stop", &[], b"").json()["success"], true, "it was said before");
    thread::scope(|scope| {
        let started = scope.spawn(|| swarm(&leader, "user_count=1&spawn_rate=1"));
        // Whichever comes first, the request or the end, the answer is the same.
        thread::sleep(Duration::from_millis(250));
        leader.fake.end_run();
        assert_eq!(started.join().unwrap()["success"], true);
    });
    assert_eq!(leader.orders(), ["Start", "Stop", "Stop", "Start"]);
}

#[test]
fn whoever_stops_a_run_is_answered_once_its_last_figures_are_there() {
    let leader = Master::awaiting_ends(Duration::from_secs(60));
    leader.start_run();
    let ends = AtomicBool::new(false);
    thread::scope(|scope| {
        let stopped = scope.spawn(|| (leader.post("/stop", &[], b"").status, ends.load(Ordering::SeqCst)));
        while leader.orders() != ["Start", "Stop"] {
            thread::sleep(Duration::from_millis(10));
        }
        // Who does not wait is answered by now.
        thread::sleep(Duration::from_millis(250));
        ends.store(true, Ordering::SeqCst);
        leader.fake.end_run();
        assert_eq!(stopped.join().unwrap(), (200, true));
    });
}

#[test]
fn a_scenario_that_says_its_load_needs_no_numbers() {
    let leader = Master::leader();
    let message = swarm(&leader, "host=http://target")["message"].clone();
    assert_eq!(message, "Missing or invalid user_count or spawn_rate from /swarm request");
    let text = format!("{SCENARIO}load: {{ users: [ {{ users: 3, spawn_rate: 3/s, for: 9s }} ] }}\n");
    let kept = leader.post("/api/v1/scenario", &[], serde_json::json!({"text": text}).to_string().as_bytes());
    assert_eq!(kept.status, 200, "{}", kept.text());
    assert_eq!(swarm(&leader, "host=http://target")["success"], true);
    assert_eq!(leader.fake.spec().plan.users_max(), 3);
}

#[test]
fn what_is_wrong_with_a_swarm_is_said_with_status_200() {
    let leader = Master::start("leader", Duration::from_millis(300));
    leader.fake.leads();
    let refused = swarm(&leader, "user_count=abc&spawn_rate=1");
    assert_eq!(refused["message"], "Invalid user_count value: 'abc' (must be an integer)");
    assert_eq!(refused["success"], false);
    leader.start_run();
    leader.post("/stop", &[], b"");
    assert_eq!(swarm(&leader, "user_count=1&spawn_rate=1")["message"], "a run is active");
}

#[test]
fn stop_and_reset_work_with_get_and_post_and_without_a_run() {
    let leader = Master::leader();
    let stopped = serde_json::json!({"success": true, "message": "Test stopped"});
    assert_eq!(leader.post("/stop", &[], b"").json(), stopped);
    leader.start_run();
    assert_eq!(get(&leader.url, "/stats/reset").text(), "ok");
    assert_eq!(leader.post("/stats/reset", &[], b"").text(), "ok");
    assert_eq!(get(&leader.url, "/stop").json(), stopped);
    assert_eq!(get(&leader.url, "/stats/requests").json()["state"], "stopping");
    leader.fake.end_run();
    let kept = leader.post("/stats/reset", &[], b"");
    assert!(kept.status == 200 && kept.text().contains("are kept"), "{}", kept.text());
}

//! What the editor of scenarios asks of a master: one user on a worker, and saves that overwrite nothing unseen.

use serde_json::{Value, json};

use crate::support::akrida::program;
use crate::support::raw_http::send;
use crate::support::target::Target;
use crate::support::waiting::eventually;
use crate::support::with_pages::WithPages;

const SCENARIO: &str = "users:
  First: { tasks: { t: GET /missing } }
  Second:
    tasks:
      t:
        - post: /echo
          headers: { Authorization: Bearer hush-hush-1234 }
          json: { note: in-the-body }
          extract: { echoed: $.body }
          check: { status: 201 }
";

fn start(target: &Target, more: &[&str]) -> WithPages {
    WithPages::start(program(), ("a.yml", SCENARIO), &[&["-f", "a.yml", "-H", target.url()], more].concat())
}

fn post(akrida: &WithPages, path: &str, key: &str, body: &Value) -> (u16, Value) {
    let headers = [("content-type", "application/json"), ("idempotency-key", key)];
    let reply = send(akrida.url(), "POST", path, &headers, body.to_string().as_bytes()).expect("an answer");
    (reply.status, reply.json())
}

fn try_user(akrida: &WithPages, key: &str, order: &Value) -> Value {
    let (status, started) = post(akrida, "/api/v1/scenario/try", key, order);
    assert_eq!(status, 202, "{started}");
    let path = format!("/api/v1/scenario/try/{}", started["id"].as_str().expect("an id"));
    assert!(eventually(|| akrida.get(&path)["is_done"] == true), "{}", akrida.log());
    akrida.get(&path)
}

#[test]
fn a_user_is_tried_once_outside_any_run_and_its_secrets_are_masked() {
    let target = Target::start(&[]);
    let akrida = start(&target, &[]);
    let order = json!({"text": SCENARIO, "class": "Second"});
    let tried = try_user(&akrida, "once", &order);
    let output = tried["output"].as_str().expect("a text");
    assert!(output.contains("> POST /echo") && output.contains("in-the-body"), "{output}");
    assert!(!output.contains("hush-hush"), "{output}");
    assert_eq!((&tried["failures"], &tried["error"]), (&json!(1), &Value::Null), "{output}");
    assert_eq!(try_user(&akrida, "once", &order), tried, "a retry");
    assert_eq!((target.received(), akrida.get("/api/v1/runs")), (1, json!([])));

    akrida.swarm("user_count=1&spawn_rate=1");
    let (status, refused) = post(&akrida, "/api/v1/scenario/try", "busy", &order);
    assert!(status == 409 && refused.to_string().contains("no idle worker"), "{status} {refused}");
}

#[test]
fn a_user_that_is_tried_keeps_to_the_limits_of_runs() {
    let target = Target::start(&[]);
    let allowed = target.url().trim_start_matches("http://");
    let akrida = start(&target, &["--no-samples", "--allow-host", allowed]);
    let tried = try_user(&akrida, "bodies", &json!({"text": SCENARIO, "class": "Second"}));
    let output = tried["output"].as_str().expect("a text");
    assert!(output.contains("samples are turned off") && !output.contains("in-the-body"), "{output}");

    let other = Target::start(&[]);
    let refused = try_user(&akrida, "host", &json!({"text": SCENARIO, "host": other.url()}));
    assert!(refused["error"].as_str().is_some_and(|error| error.contains("--allow-host")), "{refused}");
    assert_eq!(other.received(), 0);
}

#[test]
fn of_two_saves_from_one_version_the_second_is_refused() {
    let target = Target::start(&[]);
    let akrida = start(&target, &[]);
    let edit = |class: &str| format!("host: {}\n{}", target.url(), SCENARIO.replace("First", class));
    let created =
        post(&akrida, "/api/v1/scenarios", "new", &json!({"name": "shop", "text": edit("A"), "replaces": ""}));
    assert_eq!(created.0, 200, "{}", created.1);
    for (path, shown) in [("/api/v1/scenario", ""), ("/api/v1/scenarios", "/show?name=shop")] {
        let read = || {
            let answer = akrida.get(&format!("{path}{shown}"));
            answer.get("outline").cloned().unwrap_or(answer)
        };
        let seen = read()["text_version"].clone();
        let save = |key: &str, class: &str| {
            let body = json!({"name": "shop", "text": edit(class), "replaces": seen});
            post(&akrida, path, &format!("{key}{path}"), &body).0
        };
        assert_eq!([save("hers", "B"), save("hers", "B"), save("his", "C")], [200, 200, 409], "{path}");
        assert_eq!(read()["classes"][0], "B");
    }
}

#[test]
fn a_past_run_has_the_ratios_of_its_own_version_or_none() {
    let target = Target::start(&[]);
    let akrida = start(&target, &[]);
    let save = |key: &str, class: &str| {
        let text = format!("host: {}\n{}", target.url(), SCENARIO.replace("First", class));
        assert_eq!(post(&akrida, "/api/v1/scenarios", key, &json!({"name": "shop", "text": text})).0, 200);
    };
    save("first", "A");
    let [past, _] = ["past", "last"].map(|key| {
        let start = json!({"name": "shop", "users": 2, "spawn_rate_per_s": 100, "run_time_ms": 200});
        let id = post(&akrida, "/api/v1/scenarios/start", key, &start).1["run"].clone();
        assert!(eventually(|| akrida.get("/api/v1/runs")[0]["verdict"].is_object()), "{}", akrida.log());
        format!("/api/v1/runs/{}/ratios", id.as_str().expect("an id"))
    });
    assert_eq!(akrida.get(&past)["total"]["A"]["ratio"], 0.5);
    save("second", "B");
    assert_eq!(akrida.get(&past)["total"], json!({}));
}

#[test]
fn weights_are_no_ratios_of_classes_with_their_own_loads() {
    let target = Target::start(&[]);
    let akrida = start(&target, &[]);
    let class = |users: u32| json!({"load": {"users": users, "iterations": users}, "tasks": {"t": "/"}});
    let text = json!({"users": {"First": class(1), "Second": class(9)}}).to_string();
    let (status, started) = post(&akrida, "/api/v1/runs", "own", &json!({"text": text}));
    assert_eq!(status, 201, "{started}");
    assert!(eventually(|| akrida.get("/api/v1/runs")[0]["verdict"].is_object()), "{}", akrida.log());
    let path = format!("/api/v1/runs/{}/ratios", started["run"].as_str().expect("an id"));
    assert_eq!((target.received(), &akrida.get(&path)["total"]), (10, &json!({})));
}

#[test]
fn a_copy_keeps_the_host_and_the_selection_of_its_source() {
    let target = Target::start(&[]);
    let akrida = start(&target, &["Second"]);
    let text = format!("host: http://127.0.0.1:1\n{SCENARIO}");
    let load = json!({"users": 7});
    for (name, body) in
        [("one", json!({"copy_of": "", "text": text, "load": load})), ("two", json!({"copy_of": "one"}))]
    {
        let mut body: Value = body;
        body["name"] = name.into();
        let saved = post(&akrida, "/api/v1/scenarios", name, &body);
        assert_eq!(saved.0, 200, "{}", saved.1);
        let outline = &akrida.get(&format!("/api/v1/scenarios/show?name={name}"))["outline"];
        assert_eq!((&outline["host"], &outline["classes"]), (&json!(target.url()), &json!(["Second"])), "{name}");
        assert_eq!(outline["load"]["users"], 7);
    }
    assert_eq!(post(&akrida, "/api/v1/scenarios", "none", &json!({"name": "three", "copy_of": "none"})).0, 404);
}

//! Every worked example runs against the built-in target without a failure, and the target counted what is reported.

use std::path::{Path, PathBuf};

use akrida::target::{TargetOptions, start};

use crate::support::akrida::{Akrida, program};

fn examples() -> Vec<PathBuf> {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios");
    let files = std::fs::read_dir(directory).expect("the folder").map(|entry| entry.expect("an entry").path());
    let is_scenario =
        |file: &PathBuf| file.extension().is_some_and(|e| ["yml", "json", "toml"].iter().any(|k| e == *k));
    let mut files: Vec<_> = files.filter(is_scenario).collect();
    // It takes minutes, and has a test of its own.
    files.retain(|file| !file.ends_with("search.yml"));
    files.sort();
    files
}

#[test]
fn every_example_runs_without_a_failure_and_is_counted_by_the_target() {
    let examples = examples();
    assert!(examples.len() >= 8, "{examples:?}");
    for some in examples.chunks(5) {
        std::thread::scope(|scope| {
            for example in some {
                scope.spawn(move || runs_and_is_counted(example));
            }
        });
    }
}

fn runs_and_is_counted(example: &Path) {
    let target = start(TargetOptions { workers: 1, ..TargetOptions::default() }).expect("the target starts");
    let akrida = Akrida::with_scenario("");
    let file = example.to_str().expect("text");
    let ended = akrida.run(&["-f", file, "-H", &target.url(), "-u", "12", "-r", "100", "-t", "3s", "-s", "1s"]);
    assert_eq!(ended.code, Some(0), "{file}: {}", ended.stderr);
    assert!(ended.total("requests") > 0, "{file}: {}", ended.stderr);
    // A busy machine may start work late.
    let is_doubt = |notice: &&serde_json::Value| notice["level"] != "note" && notice["code"] != "schedule_lag";
    let doubts = Vec::from_iter(ended.summary["notices"].as_array().expect("a list").iter().filter(is_doubt));
    // Those of a test with its own load are about this command line.
    assert!(
        doubts.iter().all(|notice| notice["code"] == "option_ignored" || notice["level"] == "gap"),
        "{file}: {doubts:?}"
    );
    let counts = target.counts();
    // Only setups and teardowns ask for these, and their requests are in no report.
    let of_hooks: u64 = ["/token", "/fixtures"].iter().filter_map(|path| counts.by_path.get(*path)).sum();
    let (received, exchanges) = (counts.received - of_hooks, ended.total("http_exchanges"));
    let accounted = if ended.summary["run"]["warm_up_s"].as_f64() > Some(0.0) {
        // What came in the warm-up is in the target's count and not in the report.
        exchanges < received
    } else {
        (exchanges..=exchanges + ended.total("interrupted")).contains(&received)
    };
    assert!(accounted, "{file}: {received} received, {}", ended.stderr);
}

/// A recording as a browser under Windows writes it.
const RECORDING: &str = r#"{ "log": { "version": "1.2", "entries": [
  { "startedDateTime": "2026-03-02T10:00:00.000+01:00", "time": 12.5, "_resourceType": "document",
    "request": { "method": "GET", "url": "http://shop.example/", "headers": [ { "name": "Cookie", "value": "sid=1" } ] },
    "response": { "status": 200, "content": { "mimeType": "text/html" }, "redirectURL": "" } },
  { "startedDateTime": "2026-03-02T10:00:00.020+01:00", "time": 3, "_resourceType": "image",
    "request": { "method": "GET", "url": "http://shop.example/logo.png", "headers": [] },
    "response": { "status": 200, "content": { "mimeType": "image/png" }, "redirectURL": "" } },
  { "startedDateTime": "2026-03-02T10:00:00.700+01:00", "time": 9, "_resourceType": "fetch",
    "request": { "method": "POST", "url": "http://shop.example/cart", "headers": [],
      "postData": { "mimeType": "application/json", "text": "{\"product\": 7}" } },
    "response": { "status": 201, "content": { "mimeType": "application/json" }, "redirectURL": "" } },
  { "startedDateTime": "2026-03-02T10:00:00.710+01:00", "time": 4, "_resourceType": "fetch",
    "request": { "method": "GET", "url": "http://shop.example/missing?a=1&b=c%20d", "headers": [] },
    "response": { "status": 404, "content": { "mimeType": "application/json" }, "redirectURL": "" } }
] } }"#;

const LOCUSTFILE: &str = "
import random
from locust import HttpUser, between, task

class Visitor(HttpUser):
    wait_time = between(0.1, 0.2)

    @task
    def product(self):
        self.client.get(f'/products/{random.randint(1, 50)}', name='/products/[id]')
        with open('log.txt', 'w') as log:
            log.write('this is not run')
";

#[test]
fn what_other_tools_have_is_imported_and_runs() {
    let target = start(TargetOptions { workers: 1, ..TargetOptions::default() }).expect("the target starts");
    let akrida = Akrida::with_scenario("");
    let in_directory = |name: &str| akrida.directory().join(name).to_str().expect("text").to_owned();
    let import = |from: &str, text: &str, to: &str| {
        std::fs::write(in_directory(from), text).expect("written");
        let arguments = ["import", &in_directory(from), "-o", &in_directory(to), "--python", "python3"];
        let output = program().args(arguments).output().expect("it starts");
        (output.status.code(), String::from_utf8(output.stderr).expect("text"))
    };
    let recording = format!("\u{feff}{}", RECORDING.replace('\n', "\r\n"));
    for (from, text, to, said, endpoints) in [
        ("recorded.har", &*recording, "recorded.yml", "recorded.har:5:3: a request left out: images", 3),
        ("locustfile.py", LOCUSTFILE, "users.yml", "locustfile.py:11:9: not translated: with open", 1),
    ] {
        let (code, stderr) = import(from, text, to);
        assert!(code == Some(0) && stderr.contains(said), "{stderr}");
        let ended =
            akrida.run(&["-f", &in_directory(to), "-H", &target.url(), "-u", "5", "-r", "100", "-t", "2s", "-s", "2s"]);
        assert_eq!(ended.code, Some(0), "{to}: {}", ended.stderr);
        assert_eq!(ended.summary["endpoints"].as_array().map(Vec::len), Some(endpoints), "{}", ended.summary);
        assert!(import(from, text, to).1.contains("is not overwritten"));
    }
    for (from, text, said) in [
        ("broken.har", "{ \"log\": {\r\n  \"entries\": [ { ]", "broken.har:2:18: not valid JSON"),
        ("broken.py", "def f(:\n", "broken.py:1:7: not valid Python"),
        ("other.json", "{}", "other.json:1:1: this is neither a HAR"),
    ] {
        let (code, stderr) = import(from, text, "broken.yml");
        assert!(code == Some(2) && stderr.contains(said), "{stderr}");
        assert!(!akrida.directory().join("broken.yml").exists());
    }
}

#[test]
fn user_classes_are_configured_by_the_command_line() {
    let akrida = Akrida::with_scenario("users: { A: { tasks: { t: / } }, B: { tasks: { t: / } } }");
    let ratios = |config: &str| akrida.run(&["--config-users", config, "--show-task-ratio-json"]);
    let heavier = ratios(r#"{"user_class_name": "B", "weight": 3}"#);
    let told: serde_json::Value = serde_json::from_str(&heavier.stdout).expect("JSON");
    assert_eq!(told["total"]["B"]["ratio"], 0.75, "{told}");
    let refused = ratios(r#"{"user_class_name": "B", "plan": "big"}"#);
    let is_told = refused.stderr.contains("user class B: \"plan\" cannot be changed");
    assert!(refused.code == Some(2) && is_told, "{}", refused.stderr);
}

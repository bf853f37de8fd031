//! Samples, the request log and trace context. The target's `/echo` shows what was really sent.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::{Value, json};

use crate::support::akrida::Akrida;
use crate::support::cluster::run::{Run, await_requests};
use crate::support::cluster::{Cluster, Options};
use crate::support::example::example;
use crate::support::target::Target;

pub(crate) const OWN_TRACEPARENT: &str = "00-0123456789abcdef0123456789abcdef-0123456789abcdef-00";

/// Every secret starts with `hush`, except the cookie, which is in a URL too.
const SCENARIO: &str = r#"
setup: { steps: [ { post: /echo, body: hush-of-setup, extract: { made: $.body } } ] }
users:
  Buyer:
    wait_time: 10ms
    on_start: [ { get: /cookies/set/sid/cookie-value, name: cookie } ]
    tasks:
      all:
        - post: /echo?api_key=hush-query&page=2
          name: echo
          headers: { Authorization: Bearer hush-bearer, X-Made: "{{ made }}" }
          json: { password: hush-json, user: ann }
          check: { json: { $.method: PUT } }
        - { get: /status/503, headers: { TraceParent: OWN } }
        - parallel: [ { get: /redirect/2 }, { get: /missing } ]
        - { grpc: shop.Cart/Add, message: { quantity: 5 } }
"#;

fn scenario() -> String {
    SCENARIO.replace("OWN", OWN_TRACEPARENT)
}

/// The samples of the first row with this name, in `failures` or `slowest`.
pub(crate) fn samples_of<'a>(samples: &'a Value, list: &str, name: &str) -> &'a [Value] {
    let row = samples[list].as_array().and_then(|rows| rows.iter().find(|row| row["name"] == name));
    row.and_then(|row| row["samples"].as_array()).unwrap_or_else(|| panic!("no {name} in {list} of {samples:#}"))
}

/// A header of a request or a response.
pub(crate) fn header<'a>(message: &'a Value, name: &str) -> Option<&'a str> {
    let is_it = |pair: &&Value| pair[0].as_str().is_some_and(|found| found.eq_ignore_ascii_case(name));
    message["headers"].as_array()?.iter().find(is_it)?[1].as_str()
}

/// The lines of a request log, none of which has a secret.
pub(crate) fn log_lines(file: &Path) -> Vec<Value> {
    let text = std::fs::read_to_string(file).expect("a log");
    assert!(!text.contains("hush"), "{text}");
    text.lines().map(|line| serde_json::from_str(line).expect("a JSON line")).collect()
}

/// The target has received the trace id of a sample of `/echo`, and no secret is shown.
pub(crate) fn assert_echo(sample: &Value) {
    let (request, id) = (&sample["request"], sample["trace"]["id"].as_str().expect("a trace id"));
    let echoed = sample["response"]["body"].as_str().expect("a body");
    assert!(echoed.contains(&format!(r#""traceparent":"00-{id}-"#)), "{sample:#}");
    assert!(request["url"].as_str().is_some_and(|url| url.ends_with("/echo?api_key=***&page=2")), "{sample:#}");
    assert_eq!([header(request, "authorization"), header(request, "cookie")], [Some("Bearer ***"), Some("sid=***")]);
    assert!(request["body"].as_str().is_some_and(|body| body.contains("***") && body.contains("ann")), "{sample:#}");
    assert!(!sample.to_string().contains("hush") && !sample.to_string().contains("cookie-value"), "{sample:#}");
}

#[test]
fn failures_and_slow_requests_are_sampled_masked_logged_and_traced() {
    let target = Target::start(&[]);
    let akrida = Akrida::with_scenario(&format!("load: {{ iterations: 6, users: 1 }}{}", scenario()));
    let tracing = ["--trace-context", "--trace-url", "http://traces.test/{trace_id}"];
    let ended = akrida.run(&[&["-H", target.url(), "--request-log", "log", "--html", "page"], &tracing[..]].concat());
    assert_eq!(ended.total("failures"), 24, "{}", ended.stderr);
    let (samples, lines) = (&ended.summary["samples"], log_lines(&akrida.directory().join("log")));
    let trace_ids = |name| lines.iter().filter(move |line| line["name"] == name).map(|line| &line["trace_id"]);
    assert_eq!((lines.len() as u64, &samples["dropped_log_lines"]), (ended.total("requests"), &json!(0)));
    assert_eq!(lines.iter().map(|line| line["trace_id"].as_str()).collect::<BTreeSet<_>>().len(), lines.len() - 5);

    for name in ["echo", "/missing", "shop.Cart/Add"] {
        let (kept, logged) = (samples_of(samples, "failures", name), trace_ids(name).collect::<Vec<_>>());
        assert_eq!(
            kept.iter().map(|sample| &sample["trace"]["id"]).collect::<Vec<_>>(),
            [0, 1, 2, 5].map(|at| logged[at])
        );
    }
    let echo = &samples_of(samples, "failures", "echo")[0];
    assert_echo(echo);
    assert_eq!(
        [&echo["worker"], &echo["user"], &echo["user_class"]],
        [&json!("standalone"), &json!(0), &json!("Buyer")]
    );
    let unread = &samples_of(samples, "failures", "/status/503")[0];
    let (id, url) = (&OWN_TRACEPARENT[3..35], format!("http://traces.test/{}", &OWN_TRACEPARENT[3..35]));
    assert_eq!(unread["trace"], json!({"id": id, "sampled": false, "url": url}));
    assert_eq!(unread["response"]["body"], "status 503 Service Unavailable\n");
    let call = &samples_of(samples, "failures", "shop.Cart/Add")[0];
    assert_eq!(header(&call["response"], "grpc-status"), Some(&*call["response"]["status"].to_string()));
    assert!(call["request"]["body"].as_str().is_some_and(|body| body.contains(r#""quantity":5"#)), "{call:#}");
    assert_eq!(samples_of(samples, "slowest", "/redirect/2")[0]["request"]["url"], format!("{}/", target.url()));
    for endpoint in ended.summary["endpoints"].as_array().expect("a list") {
        let slowest = samples_of(samples, "slowest", endpoint["name"].as_str().expect("a name"));
        assert_eq!(slowest[0]["latency_us"], endpoint["latency_us"]["max"]);
    }
    let page = std::fs::read_to_string(akrida.directory().join("page")).expect("a report");
    assert!(page.contains("status 503 Service Unavailable") && !page.contains("hush"));

    let ended =
        akrida.run(&["-H", target.url(), "--no-samples", "--request-log=failed", "--request-log-lines=failures"]);
    assert_eq!(
        ended.summary["samples"],
        json!({"enabled": false, "dropped_log_lines": 0, "failures": [], "slowest": []})
    );
    let lines = log_lines(&akrida.directory().join("failed"));
    assert_eq!((lines.len(), lines.iter().filter(|line| line["trace_id"].is_null()).count()), (24, 18));
}

#[test]
fn a_log_that_cannot_be_written_is_reported() {
    let target = Target::start(&[]);
    let akrida = Akrida::with_scenario("load: { iterations: 3, users: 1 }\nusers: { A: { tasks: { t: / } } }");
    let ended = akrida.run(&["-H", target.url(), "--request-log", "/dev/full"]);
    assert_eq!((ended.code, &ended.summary["samples"]["dropped_log_lines"]), (Some(0), &json!(3)), "{}", ended.stderr);
    assert!(ended.stderr.contains("3 lines dropped"), "{}", ended.stderr);
    let ended = akrida.run(&["-H", target.url(), "--request-log", "."]);
    assert!(ended.code == Some(2) && ended.stderr.contains("--request-log: cannot open"), "{}", ended.stderr);
}

mod extended {
    use super::*;

    #[test]
    fn users_in_rust_are_sampled_logged_and_traced() {
        let (target, shop) = (Target::start(&[]), Akrida::of_program(example("shop")));
        let load = ["-H", target.url(), "-u", "4", "-r", "100", "-t", "1s", "-s", "1m"];
        let ended = shop.run(&[&load[..], &["--request-log=log", "--trace-context", "--trace-sampled=0%"]].concat());
        let lines = log_lines(&shop.directory().join("log"));
        assert_eq!(lines.iter().filter(|line| line["trace_sampled"] == false).count() as u64, ended.total("requests"));
        let login = &samples_of(&ended.summary["samples"], "slowest", "/login")[0];
        let bodies = ["request", "response"].map(|part| login[part]["body"].as_str().expect("a body"));
        assert!(bodies[0].ends_with("password=***") && bodies[1].contains(r#""token":"***""#), "{login:#}");
    }

    #[test]
    fn a_warm_up_leaves_no_samples_and_hides_none() {
        let target = Target::start(&[]);
        let akrida = Akrida::with_scenario(&format!("load: {{ warm_up: 1s }}{}", scenario()));
        let summary = akrida.run(&["-H", target.url(), "-t", "3s", "-s", "30s"]).summary;
        let row = summary["errors"].as_array().and_then(|rows| rows.iter().find(|row| row["name"] == "echo"));
        let (row, kept) = (row.expect("a row"), samples_of(&summary["samples"], "failures", "echo"));
        assert_eq!([&kept[0]["unix_ms"], &kept[3]["unix_ms"]], [&row["first_seen_unix_ms"], &row["last_seen_unix_ms"]]);
    }

    #[test]
    fn samples_outlive_their_leader_and_workers_share_a_log() {
        let (target, directory) = (Target::start(&[]), tempfile::tempdir().expect("a directory"));
        let (workers, log) = (["worker-1", "worker-2"], directory.path().join("log"));
        let variable = |worker: &str| [worker, "AKRIDA_REQUEST_LOG", &log.display().to_string()].map(str::to_owned);
        let mut cluster =
            Cluster::start(&Options { variables: workers.map(variable).into(), ..Options::default() }, &workers);
        let load = ["-u", "4", "-r", "50", "-s", "30s", "--trace-context"];
        let run = Run::start_by(&cluster.addresses(), &cluster, &target, &scenario(), &load);
        await_requests(&target, 500);
        let old = cluster.leader();
        cluster.kill_master(old);
        cluster.leader_other_than(Some(old));
        await_requests(&target, 200);
        cluster.start_master(old);
        let ended = run.stop(&cluster);
        let summary = ended.summary();
        let kept = samples_of(&summary["samples"], "failures", "echo");
        kept.iter().for_each(assert_echo);
        let row =
            summary["errors"].as_array().and_then(|rows| rows.iter().find(|row| row["name"] == "echo")).expect("a row");
        assert_eq!([&kept[0]["unix_ms"], &kept[3]["unix_ms"]], [&row["first_seen_unix_ms"], &row["last_seen_unix_ms"]]);
        let lines = log_lines(&log);
        assert_eq!(summary["totals"]["requests"], lines.len());
        assert_eq!(lines.iter().filter_map(|line| line["worker"].as_str()).collect::<BTreeSet<_>>(), workers.into());
        cluster.agreed_state();

        let refused = cluster
            .command(&["run", "--masters", &cluster.addresses(), "-f", "scenario.yml", "--request-log=x"])
            .output();
        assert!(
            String::from_utf8_lossy(&refused.expect("it starts").stderr).contains("start the workers with this option")
        );
        let next = ["-t", "1s", "--no-samples"];
        let next = Run::start_by(&cluster.addresses(), &cluster, &target, &scenario(), &next).end(&cluster);
        assert_eq!(next.summary()["samples"]["failures"], json!([]));
        let path =
            format!("/api/v1/runs/{}/samples?method=POST&name=echo", summary["run"]["id"].as_str().expect("an id"));
        for master in 0..3 {
            let stored = cluster.try_get(master, &path).expect("an answer").json();
            assert_eq!(samples_of(&stored, "failures", "echo"), kept);
            assert_eq!(stored["slowest"].as_array().map(Vec::len), Some(1));
        }
    }
}

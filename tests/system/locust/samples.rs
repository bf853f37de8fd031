//! Samples, the request log and trace context of locustfiles, on each path that a request can take.

use serde_json::json;

use super::locustfiles::{run, with_locustfile};
use crate::e2e::samples::{OWN_TRACEPARENT, assert_echo, header, log_lines, samples_of};
use crate::support::target::Target;

/// Each user fails six times in each way, and the last one ends the run.
const LOCUSTFILE: &str = r#"
import gevent
from locust import FastHttpUser, HttpUser

def visit(user):
    client, kind = user.client, type(user).__name__
    client.get("/cookies/set/sid/cookie-value", name="cookie")
    for _ in range(6):
        sent = {"headers": {"Authorization": "Bearer hush-bearer"}, "json": {"password": "hush-json", "user": "ann"}}
        with client.post("/echo?api_key=hush-query&page=2", name=f"{kind} echo", catch_response=True, **sent) as response:
            response.failure("wrong")
        client.get("/status/503", name=f"{kind} status", headers={"TraceParent": "OWN"})
        client.get("/json", name=f"{kind} json")
        fire = user.environment.events.request.fire
        fire(request_type="MQTT", name=f"{kind} own", response_time=None, response_length=0, exception=OSError("no"))
    done.append(user)
    if len(done) == user.environment.runner.target_user_count:
        gevent.spawn(user.environment.runner.quit)
    gevent.sleep(60)

done = []

class Plain(HttpUser):
    tasks = [visit]

class Fast(FastHttpUser):
    tasks = [visit]
"#;

fn assert_captured(arguments: &[&str]) -> serde_json::Value {
    let (target, akrida) = (Target::start(&[]), with_locustfile(&LOCUSTFILE.replace("OWN", OWN_TRACEPARENT)));
    let common = ["-H", target.url(), "-u", "2", "-r", "100", "--trace-context", "--request-log", "log"];
    let ended = run(&akrida, &[&common[..], arguments].concat());
    let (samples, lines) = (&ended.summary["samples"], log_lines(&akrida.directory().join("log")));
    assert_eq!((lines.len(), ended.total("requests")), (50, 50), "{}", ended.stderr);
    for class in ["Plain", "Fast"] {
        let of = |list, name| samples_of(samples, list, &format!("{class} {name}"));
        let logged: Vec<_> = lines.iter().filter(|line| line["name"] == format!("{class} echo")).collect();
        for (sample, at) in of("failures", "echo").iter().zip([0, 1, 2, 5]) {
            assert_echo(sample);
            assert_eq!([&sample["trace"]["id"], &sample["user_class"]], [&logged[at]["trace_id"], &json!(class)]);
        }
        let status = &of("failures", "status")[3];
        assert_eq!(header(&status["request"], "traceparent"), Some(OWN_TRACEPARENT));
        assert_eq!(status["response"]["body"], "status 503 Service Unavailable\n");
        assert_eq!(of("slowest", "json").iter().filter(|sample| sample["response"]["status"] == 200).count(), 3);
        let own = &of("failures", "own")[3];
        assert_eq!([&own["error"], &own["request"]], [&json!("OSError('no')"), &json!(null)]);
    }
    ended.summary["locust_client"].clone()
}

#[test]
fn the_native_client_is_sampled_logged_and_traced() {
    let paths = assert_captured(&[]);
    assert!(paths["fast"].as_u64() >= Some(20), "trace context keeps requests on the fast path: {paths}");
}

mod extended {
    use super::*;

    #[test]
    fn the_stock_client_is_sampled_logged_and_traced() {
        assert_captured(&["--locust-client", "stock"]);
    }

    #[test]
    fn worker_processes_are_sampled_logged_and_traced() {
        assert_captured(&["--processes", "2"]);
    }
}

//! The HTTP API: paths, methods, and the JSON keys of the OpenAPI document and of real responses.

use serde_json::{Value, json};

use super::inventory::{Names, assert_kept};
use super::json_keys::{add_keys, add_schema_keys};
use super::live_run::LiveRun;
use super::run;
use crate::support::cluster::{Cluster, Options};
use crate::support::feed::Feed;
use crate::support::raw_http;

/// The paths that the OpenAPI document does not have: Locust's, and those for balancers and monitoring.
const OTHER_PATHS: [&str; 21] = [
    "/swarm",
    "/stop",
    "/stats/reset",
    "/stats/requests",
    "/stats/requests/csv",
    "/stats/requests_full_history/csv",
    "/stats/failures/csv",
    "/stats/report",
    "/exceptions",
    "/exceptions/csv",
    "/tasks",
    "/worker-count",
    "/logs",
    "/user",
    "/health",
    "/health/live",
    "/ready",
    "/health/ready",
    "/leader",
    "/health/leader",
    "/metrics",
];

fn start_master() -> (Cluster, Value) {
    let cluster = Cluster::start(&Options { masters: 1, ..Options::default() }, &[]);
    let document = raw_http::get(&cluster.url(0), "/api/v1/openapi.json").json();
    (cluster, document)
}

fn entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

/// A method that no path has is refused with the list of those that the path has.
#[test]
fn paths_and_methods_stay() {
    let (cluster, document) = start_master();
    let mut names = Names::new();
    for path in entries(&document["paths"]).map(|(path, _)| path.as_str()).chain(OTHER_PATHS) {
        let reply =
            raw_http::send(&cluster.url(0), "TRACE", &path.replace(['{', '}'], ""), &[], b"").expect("an answer");
        let methods = reply.header("allow").into_iter().flat_map(|methods| methods.split(','));
        names.extend(methods.map(|method| format!("{path} {}", method.trim())));
    }
    assert_kept("routes.txt", &names);
}

/// Generated clients also depend on the names of operations and schemas.
#[test]
fn what_the_openapi_document_describes_stays() {
    let (_cluster, document) = start_master();
    let mut names: Names =
        entries(&document["components"]["schemas"]).map(|(name, _)| format!("schema {name}")).collect();
    for (path, methods) in entries(&document["paths"]) {
        for (method, operation) in entries(methods) {
            add_operation(&mut names, &format!("{path} {}", method.to_uppercase()), operation, &document);
        }
    }
    assert_kept("openapi.txt", &names);
}

fn add_operation(names: &mut Names, route: &str, operation: &Value, document: &Value) {
    let text = |value: &Value| value.as_str().expect("a string").to_owned();
    names.insert(format!("{route} operation {}", text(&operation["operationId"])));
    for parameter in operation["parameters"].as_array().into_iter().flatten() {
        let path = format!("{route} {} {}", text(&parameter["in"]), text(&parameter["name"]));
        add_schema_keys(names, &path, &parameter["schema"], Some(document));
        names.insert(path);
    }
    let responses = entries(&operation["responses"]).map(|(status, response)| (status.as_str(), response));
    for (kind, message) in responses.chain([("request", &operation["requestBody"])]) {
        for (media_type, content) in entries(&message["content"]) {
            names.insert(format!("{route} {kind} {media_type}"));
            // All errors have one schema.
            let path = if kind.starts_with(['4', '5']) { "error ".to_owned() } else { format!("{route} {kind} ") };
            add_schema_keys(names, &path, &content["schema"], Some(document));
        }
    }
}

/// The keys of the responses of a cluster.
struct Responses {
    live: LiveRun,
    /// What `{id}` in a path stands for.
    run: String,
    names: Names,
}

impl Responses {
    /// Sends a request, adds the status and the keys of the response, and returns its JSON.
    fn record(&mut self, method: &str, path: &str, body: &str) -> Value {
        let reply = self.live.send(method, &path.replace("{id}", &self.run), body);
        let route = format!("{path} {method} {}", reply.status);
        let document = serde_json::from_slice(&reply.body).unwrap_or_default();
        add_keys(&mut self.names, &format!("{route} "), &document);
        self.names.insert(route);
        document
    }

    fn record_command(&mut self, line: &str) {
        let (cluster, arguments) = (&self.live.cluster, line.replace("{id}", &self.run));
        let mut command = cluster.command(&arguments.split(' ').collect::<Vec<_>>());
        let document = serde_json::from_str(&run(command.args(["--masters", &cluster.addresses()]))).expect("JSON");
        add_keys(&mut self.names, &format!("akrida {line} "), &document);
    }

    fn record_active_run(&mut self) {
        add_keys(&mut self.names, "/swarm POST 200 ", &self.live.swarm_answer);
        let paths = [
            "/stats/requests",
            "/exceptions",
            "/tasks",
            "/worker-count",
            "/logs",
            "/health",
            "/ready",
            "/leader",
            "/api/v1/runs",
            "/api/v1/runs/{id}",
            "/api/v1/runs/{id}/latencies?method=GET&name=/",
            "/api/v1/scenario",
            "/api/v1/cluster",
            "/api/v1/cluster/digest",
        ];
        for path in paths {
            self.record("GET", path, "");
        }
        self.record_command("cluster status --json");

        let url = self.live.cluster.url(self.live.cluster.leader());
        let mut feed = Feed::try_open(&url, None, &[("authorization", &LiveRun::authorization())]).expect("a feed");
        add_keys(&mut self.names, "/api/v1/feed state ", &feed.next_state());
    }

    fn record_changes(&mut self) {
        self.record("POST", "/user", r#"{"user_class_name": "Visitor", "weight": 2}"#);
        self.record("POST", "/api/v1/scenario/check", r#"{"text": "users: 5"}"#);
        self.record("POST", "/api/v1/chunks/lacking", &json!({"chunks": ["0".repeat(64)]}).to_string());
        self.record("POST", "/api/v1/runs", &json!({"host": self.live.target.url()}).to_string());
        self.record("POST", "/api/v1/runs/{id}/edit", r#"{"users": 3, "spawn_rate_per_s": 50}"#);
        self.record("POST", "/api/v1/runs/{id}/describe", r#"{"label": "first", "notes": "none"}"#);
        self.record("GET", "/stop", "");
        let summary = format!("/api/v1/runs/{}", self.run);
        let is_over = || self.live.send("GET", &summary, "").json()["run"]["status"] == "stopped";
        self.live.cluster.await_that("the end of the run", || is_over().then_some(()));
        self.record("GET", "/api/v1/runs/{id}/compare?base={id}", "");
        self.record("GET", "/stats/reset", "");
        self.record_command("runs list --json");
        self.record_command("runs compare {id} {id} --json");
    }

    fn record_access(&mut self) {
        self.record("POST", "/api/v1/login", r#"{"user": "ann", "password": "a-password"}"#);
        self.record("POST", "/api/v1/tokens", r#"{"name": "ci", "role": "viewer", "days": 1}"#);
        for path in ["/api/v1/session", "/api/v1/sessions", "/api/v1/tokens", "/api/v1/audit"] {
            self.record("GET", path, "");
        }
        self.record("POST", "/api/v1/tokens/revoke", r#"{"name": "ci"}"#);
        self.record("POST", "/api/v1/sessions/end", r#"{"user": "ann"}"#);
    }
}

#[test]
fn keys_of_real_responses_stay() {
    let live = LiveRun::start();
    let run = live.send("GET", "/api/v1/runs", "").json()[0]["id"].as_str().expect("an id").to_owned();

    // The fields of the form of `/swarm` are known by their effect.
    let info = &live.send("GET", &format!("/api/v1/runs/{run}"), "").json()["run"];
    let expected = json!({"host": live.target.url(), "profile": "first", "target_users": 2, "spawn_rate_per_s": 50.0, "run_time_s": 600.0});
    entries(&expected).for_each(|(key, value)| assert_eq!(&info[key], value, "{key} of {info}"));

    let mut responses = Responses { live, run, names: Names::new() };
    responses.record_active_run();
    responses.record_changes();
    responses.record_access();
    assert_kept("responses.txt", &responses.names);
}

//! A cluster in the middle of a run that has requests, failures and exceptions, started as Locust's clients do it.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value;

use super::released_file;
use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http::{self, Reply};
use crate::support::target::Target;

const LOGIN: &str = "ann:a-password";

/// Three masters that ask for a login, a worker, and the target of their run.
pub(super) struct LiveRun {
    pub(super) cluster: Cluster,
    pub(super) target: Target,
    /// The answer to `POST /swarm`.
    pub(super) swarm_answer: Value,
}

impl LiveRun {
    pub(super) fn start() -> Self {
        let target = Target::start(&[]);
        let scenario = format!("--locustfile={}", released_file("scenario.yml").display());
        let monitoring = "  monitoring: { metrics_enabled: true, metrics_port: \"${METRICS_PORT}\" }\n";
        let options = Options {
            // A busy machine must not change the leader between two requests.
            election_timeout: "2s",
            master: format!("{monitoring}  resources: {{ max_memory_usage: 8GB }}\n"),
            worker: format!("{monitoring}  resources: {{ max_users: 100, memory_limit: 8GB }}\n"),
            arguments: vec![scenario, "--class-picker".to_owned()],
            login: Some(LOGIN.to_owned()),
            ..Options::default()
        };
        let mut live = Self { cluster: Cluster::start(&options, &["worker-1"]), target, swarm_answer: Value::Null };
        live.cluster
            .await_that("the scenario", || (live.send("GET", "/api/v1/scenario", "").status == 200).then_some(()));

        let form = format!(
            "user_count=2&spawn_rate=50&run_time=10m&profile=first&user_classes=Visitor&host={}",
            live.target.url()
        );
        live.swarm_answer = live.send("POST", "/swarm", &form).json();
        assert_eq!(live.swarm_answer["success"], true, "{}", live.swarm_answer);
        live.cluster.await_that("an exception", || {
            let has_exception = live.send("GET", "/exceptions", "").json()["exceptions"][0].is_object();
            (has_exception && live.send("GET", "/stats/requests", "").json()["state"] == "running").then_some(())
        });
        live
    }

    /// The value of the header `Authorization`.
    pub(super) fn authorization() -> String {
        format!("Basic {}", BASE64_STANDARD.encode(LOGIN))
    }

    /// Sends a request to the leader. The body is JSON, or else a form.
    pub(super) fn send(&self, method: &str, path: &str, body: &str) -> Reply {
        let content_type = if body.starts_with('{') { "application/json" } else { "application/x-www-form-urlencoded" };
        let headers = [("authorization", &*Self::authorization()), ("content-type", content_type)];
        raw_http::send(&self.cluster.url(self.cluster.leader()), method, path, &headers, body.as_bytes())
            .expect("an answer")
    }
}

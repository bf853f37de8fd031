//! OTLP against the official protobuf definitions, and webhooks against the library of Standard Webhooks.

#[allow(clippy::unwrap_used, reason = "tests")]
mod extended {
    use std::collections::BTreeMap;
    use std::io::Write as _;
    use std::path::{Path, PathBuf};
    use std::process::{Command, Stdio};

    use serde_json::{Value, json};

    use crate::support::akrida::Akrida;
    use crate::support::cluster::run::{Run, await_requests, stop_run};
    use crate::support::cluster::{Cluster, Options};
    use crate::support::example::example;
    use crate::support::raw_http::get;
    use crate::support::receiver::{Post, Receiver, SIGNING_SECRET};
    use crate::support::target::Target;

    const SCENARIO: &str = r#"
metrics: { revenue: counter, known: rate, balance: gauge, item: trend }
thresholds: [ "p95 < 30s", "failures == 0" ]
users:
  Buyer:
    wait_time: 20ms
    tasks:
      buy:
        - get: /json
        - { get: /missing, name: "café \"x\"" }
        - record: { revenue: 19.99, known: true, balance: -3.5, item: 7 }
"#;

    const LOCUSTFILE: &str = "from locust import HttpUser, constant, task

class Visitor(HttpUser):
    wait_time = constant(0.05)

    @task
    def home(self):
        self.client.get('/')
";

    fn in_sources(path: &str) -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
    }

    /// What `push/oracle.py` prints, or why it rejects the body.
    fn ask_oracle(arguments: &[&str], body: &[u8]) -> Result<Value, String> {
        let mut python = Command::new(in_sources("target/tools/push-oracles/bin/python"));
        python.arg(in_sources("tests/system/push/oracle.py")).args(arguments);
        let python = python.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
        let mut python = python.expect("run scripts/install-test-tools.sh --full");
        python.stdin.take().unwrap().write_all(body).unwrap();
        let output = python.wait_with_output().unwrap();
        serde_json::from_slice(&output.stdout).map_err(|_| String::from_utf8_lossy(&output.stderr).into_owned())
    }

    fn variables(collector: &Receiver) -> [(&'static str, &str); 4] {
        [
            ("OTEL_EXPORTER_OTLP_ENDPOINT", collector.url.as_str()),
            ("OTEL_EXPORTER_OTLP_COMPRESSION", "gzip"),
            ("OTEL_METRIC_EXPORT_INTERVAL", "1000"),
            ("OTEL_SERVICE_NAME", "shop-test"),
        ]
    }

    /// A decoded export.
    struct Export(Value);

    fn list(value: &Value) -> &[Value] {
        value.as_array().map_or(&[], Vec::as_slice)
    }

    /// The JSON form of protobuf has 64-bit integers as strings, and leaves zeros out.
    fn integer(value: &Value) -> u64 {
        value.as_str().map_or(0, |text| text.parse().unwrap())
    }

    fn attribute<'a>(owner: &'a Value, key: &str) -> &'a Value {
        let found = list(&owner["attributes"]).iter().find(|attribute| attribute["key"] == key);
        found.map_or(&Value::Null, |attribute| &attribute["value"]["stringValue"])
    }

    impl Export {
        fn decode(post: &Post) -> Self {
            assert_eq!(post.headers["content-encoding"], "gzip");
            Self(ask_oracle(&["otlp"], &post.body).unwrap()["resourceMetrics"][0].take())
        }

        fn last(collector: &Receiver) -> Self {
            Self::decode(collector.posts("/v1/metrics").last().expect("an export"))
        }

        fn points(&self, name: &str, kind: &str) -> &[Value] {
            let metrics = list(&self.0["scopeMetrics"][0]["metrics"]);
            let Some(metric) = metrics.iter().find(|metric| metric["name"] == format!("akrida.{name}")) else {
                return &[];
            };
            if matches!(kind, "sum" | "histogram") {
                assert_eq!(metric[kind]["aggregationTemporality"], "AGGREGATION_TEMPORALITY_CUMULATIVE");
            }
            list(&metric[kind]["dataPoints"])
        }

        /// The first point with these attributes.
        fn point(&self, name: &str, kind: &str, attributes: &Value) -> &Value {
            let has = |point: &&Value| {
                attributes.as_object().unwrap().iter().all(|(key, value)| attribute(point, key) == value)
            };
            self.points(name, kind).iter().find(has).unwrap_or_else(|| panic!("no {name} {attributes}: {}", self.0))
        }

        fn number(&self, name: &str, kind: &str, attributes: &Value) -> f64 {
            self.point(name, kind, attributes)["asDouble"].as_f64().unwrap()
        }

        fn assert_equals_report(&self, summary: &Value) {
            assert_eq!(attribute(&self.0["resource"], "service.name"), "shop-test");
            assert_eq!(attribute(&self.0["resource"], "service.instance.id"), &summary["run"]["id"]);
            assert!(summary["totals"]["requests"].as_u64() > Some(0), "{summary}");
            for (kind, lines) in [("request", list(&summary["endpoints"])), ("group", list(&summary["groups"]))] {
                assert_eq!(self.points(&format!("{kind}.count"), "sum").len(), lines.len());
                lines.iter().for_each(|line| self.assert_equals_line(kind, line));
            }
            for threshold in list(&summary["thresholds"]) {
                let passed = self.number("threshold.passed", "gauge", &json!({ "threshold": threshold["text"] }));
                assert_eq!(passed, if threshold["verdict"] == "passed" { 1.0 } else { 0.0 });
            }
            assert_eq!(self.number("users", "gauge", &json!({})), 0.0);
        }

        fn assert_equals_line(&self, kind: &str, line: &Value) {
            let mut key = json!({ "method": line["method"], "name": line["name"] });
            for (metric, figure) in [("count", "requests"), ("failures", "failures")] {
                assert_eq!(Some(self.number(&format!("{kind}.{metric}"), "sum", &key)), line[figure].as_f64());
            }
            let (histogram, latency) =
                (self.point(&format!("{kind}.duration"), "histogram", &key), &line["latency_us"]);
            let (count, buckets) = (integer(&histogram["count"]), list(&histogram["bucketCounts"]));
            assert_eq!((Some(count), buckets.iter().map(integer).sum::<u64>()), (latency["count"].as_u64(), count));
            assert_eq!(buckets.len(), list(&histogram["explicitBounds"]).len() + 1);
            let assert_same = |seconds: f64, figure: &str| {
                assert!(
                    (seconds * 1e6 - latency[figure].as_f64().unwrap()).abs() < 1e-3,
                    "{figure}: {seconds} s, {latency}"
                );
            };
            assert_same(histogram["min"].as_f64().unwrap(), "min");
            assert_same(histogram["max"].as_f64().unwrap(), "max");
            assert_same(histogram["sum"].as_f64().unwrap() / count as f64, "mean");
            key["percentile"] = json!("95");
            assert_same(self.number(&format!("{kind}.percentile"), "gauge", &key), "p95");
        }
    }

    fn run_locally(akrida: &Akrida, arguments: &[&str]) -> (Export, Value) {
        let (target, collector) = (Target::start(&[]), Receiver::start(|_, _| Some(200)));
        let mut command = akrida.command(&[&["-H", target.url(), "-t", "2s", "--otlp"], arguments].concat());
        let ended = akrida.ended(command.envs(variables(&collector)).output().unwrap());
        assert!(ended.stderr.contains("exported the final metrics"), "{}", ended.stderr);
        let export = Export::last(&collector);
        export.assert_equals_report(&ended.summary);
        (export, ended.summary)
    }

    #[test]
    fn the_export_of_a_scenario_file_equals_its_report() {
        let (export, summary) = run_locally(&Akrida::with_scenario(SCENARIO), &[]);
        let reported = |name: &str, figure: &str| {
            list(&summary["metrics"]).iter().find(|metric| metric["name"] == name).unwrap()[figure].as_f64().unwrap()
        };
        assert_eq!(export.number("custom.counter", "sum", &json!({ "name": "revenue" })), reported("revenue", "value"));
        assert_eq!(export.number("custom.rate", "sum", &json!({ "result": "true" })), reported("known", "count"));
        assert_eq!(export.number("custom.gauge", "gauge", &json!({ "name": "balance" })), -3.5);
        let trend = export.point("custom.trend", "summary", &json!({ "name": "item" }));
        assert_eq!(integer(&trend["count"]) as f64, reported("item", "count"));
        assert_eq!(trend["quantileValues"][2], json!({ "quantile": 0.95, "value": 7.0 }));
        let failures = export.number("threshold.observed", "gauge", &json!({ "threshold": "failures == 0" }));
        assert!(failures > 0.0 && Some(failures) == summary["totals"]["failures"].as_f64());
    }

    #[test]
    fn the_exports_of_a_locustfile_and_of_rust_users_equal_their_reports() {
        let akrida = Akrida::with_scenario("");
        std::fs::write(akrida.directory().join("locustfile.py"), LOCUSTFILE).unwrap();
        run_locally(&akrida, &["-f", "locustfile.py", "--python", in_sources("target/tools/locust").to_str().unwrap()]);
        run_locally(&Akrida::of_program(example("shop")), &[]);
    }

    #[test]
    fn counts_only_grow_through_a_failover_and_restart_with_a_reset() {
        let (target, collector) = (Target::start(&[]), Receiver::start(|_, _| Some(200)));
        let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
        std::fs::write(cluster.directory().join("scenario.yml"), SCENARIO).unwrap();
        let mut run =
            cluster.command(&["run", "--masters", &cluster.addresses(), "-f", "scenario.yml", "-u", "4", "-r", "4"]);
        run.args(["-H", target.url(), "--otlp", "--only-summary", "--summary-json", "out.json"]);
        let mut run = run.envs(variables(&collector)).stderr(Stdio::null()).spawn().unwrap();
        let await_export = |cluster: &Cluster| {
            await_requests(&target, 100);
            let before = collector.posts("/v1/metrics").len();
            cluster.await_that("two exports", || (collector.posts("/v1/metrics").len() > before + 1).then_some(()));
        };
        await_export(&cluster);
        let old = cluster.leader();
        cluster.kill_master(old);
        let new = cluster.leader_other_than(Some(old));
        await_export(&cluster);
        assert_eq!(get(&cluster.url(new), "/stats/reset").status, 200);
        await_export(&cluster);
        stop_run(&cluster);
        run.wait().unwrap();
        let summary = std::fs::read(cluster.directory().join("out.json")).unwrap();
        Export::last(&collector).assert_equals_report(&serde_json::from_slice(&summary).unwrap());

        let mut by_start: BTreeMap<u64, Vec<(u64, f64)>> = BTreeMap::new();
        for export in collector.posts("/v1/metrics").iter().map(Export::decode) {
            let points = export.points("request.count", "sum");
            let Some(first) = points.first() else { continue };
            let count = points.iter().map(|point| point["asDouble"].as_f64().unwrap()).sum();
            by_start
                .entry(integer(&first["startTimeUnixNano"]))
                .or_default()
                .push((integer(&first["timeUnixNano"]), count));
        }
        let [(_, before), (reset_ns, after)] = &Vec::from_iter(by_start.clone())[..] else { panic!("{by_start:?}") };
        let grows = |points: &[(u64, f64)]| points.is_sorted_by(|a, b| a.0 < b.0 && a.1 <= b.1);
        assert!(grows(before) && grows(after) && before.last().unwrap().0 < *reset_ns, "{by_start:?}");
    }

    fn signed_webhook(receiver: &Receiver) -> String {
        format!("  webhooks: [{{ name: ci, url: '{}/ci', secret: {SIGNING_SECRET} }}]\n", receiver.url)
    }

    fn verify(post: &Post, body: &[u8]) -> Result<Value, String> {
        ask_oracle(&["webhook", SIGNING_SECRET, &json!(post.headers).to_string()], body)
    }

    #[test]
    fn a_threshold_that_fails_in_mid_run_is_sent_once_and_signed() {
        let (target, receiver) = (Target::start(&[]), Receiver::start(|_, _| Some(200)));
        let options = Options { masters: 1, master: signed_webhook(&receiver), ..Options::default() };
        let cluster = Cluster::start(&options, &["worker-1"]);
        let run = Run::start(&cluster, &target, &["--threshold", "rps > 100000 for 1s", "--profile", "café"]);
        let missed = cluster.await_that("the missed threshold", || receiver.posts("/ci").pop());
        let event = verify(&missed, &missed.body).unwrap();
        assert_eq!([&event["type"], &event["data"]["missed"][0]], ["threshold.missed", "rps > 100000 for 1s"]);
        assert!(verify(&missed, b"{}").unwrap_err().contains("No matching signature"));
        let ended = run.stop(&cluster);
        let last = cluster.await_that("the end", || receiver.posts("/ci").get(1).cloned());
        let event = verify(&last, &last.body).unwrap();
        assert_eq!((&event["type"], &event["data"]["passed"]), (&json!("run.ended"), &json!(false)));
        assert_eq!(event["data"]["thresholds"], ended.summary()["thresholds"]);
    }

    #[test]
    fn masters_that_exit_after_their_run_export_it_once_and_send_its_webhook() {
        let (target, receiver) = (Target::start(&[]), Receiver::start(|_, _| Some(200)));
        let akrida = Akrida::with_scenario(SCENARIO);
        let scenario = akrida.directory().join("scenario.yml").display().to_string();
        let arguments =
            ["-f", &scenario, "-H", target.url(), "-t", "3s", "--headless", "--otlp", "--summary-json={}.json"];
        let of_master =
            |number| variables(&receiver).map(|(name, value)| [format!("master-{number}"), name.into(), value.into()]);
        let options = Options {
            master: signed_webhook(&receiver),
            arguments: arguments.map(str::to_owned).to_vec(),
            variables: [1, 2, 3].map(of_master).concat(),
            ..Options::default()
        };
        let mut cluster = Cluster::start(&options, &["worker-1"]);
        assert_eq!([0, 1, 2].map(|master| cluster.await_master(master)), [Some(1); 3]);
        let logs = [0, 1, 2].map(|master| cluster.master_log(master)).concat();
        assert_eq!(logs.matches("exported the final metrics").count(), 1, "{logs}");
        let summary = std::fs::read(cluster.directory().join("master-1.json")).unwrap();
        Export::last(&receiver).assert_equals_report(&serde_json::from_slice(&summary).unwrap());
        let events: Vec<_> = receiver.posts("/ci").iter().map(|post| post.json()["type"].take()).collect();
        assert_eq!(events, ["threshold.missed", "run.ended"], "{logs}");
    }
}

//! Deployments on Kubernetes: rendered by kubectl and Helm, compared with the schemas of several versions, and checked
//! for what schemas cannot see.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Map, Value, json};

use super::{PROGRAM, sources, succeed};
use crate::support::{raw_http, waiting};

mod routes;

const SECRETS: [(&str, &str); 3] = [
    ("AKRIDA_CLUSTER_SECRET", "sixteen characters or more"),
    ("AKRIDA_WORKER_SECRET", "sixteen others or more"),
    ("AKRIDA_WEB_PASSWORD", "something long"),
];

/// Renders and validates; see `render.py`.
fn rendered(arguments: &[&str]) -> Objects {
    let mut command = Command::new(sources().join("target/tools/deployment/bin/python"));
    let output = command.current_dir(sources()).arg("tests/system/deployment/render.py").args(arguments).output();
    let output = output.expect("scripts/install-test-tools.sh installs it");
    assert!(output.status.success(), "{arguments:?}: {}", super::text_of(&output));
    Objects(serde_json::from_slice(&output.stdout).unwrap())
}

/// The label that the pods of a StatefulSet get by themselves: their name.
const POD_NAME: &str = "statefulset.kubernetes.io/pod-name";

struct Objects(Vec<Value>);

impl Objects {
    fn of_kind<'s>(&'s self, kind: &str) -> impl Iterator<Item = &'s Value> {
        self.0.iter().filter(move |object| object["kind"] == kind)
    }

    fn named(&self, kind: &str, name: &Value) -> &Value {
        let found = self.of_kind(kind).find(|object| &object["metadata"]["name"] == name);
        found.unwrap_or_else(|| panic!("there is no {kind} {name}"))
    }

    fn workloads(&self) -> impl Iterator<Item = &Value> {
        self.of_kind("StatefulSet").chain(self.of_kind("Deployment"))
    }

    /// The workload whose pods a selector means.
    fn selected(&self, selector: &Value) -> &Value {
        let found = self.workloads().find(|workload| {
            let labels = &workload["spec"]["template"]["metadata"]["labels"];
            let wanted = selector.as_object().unwrap();
            !wanted.is_empty()
                && wanted
                    .iter()
                    .all(|(name, value)| &labels[name] == value || (name == POD_NAME && is_pod_of(workload, value)))
        });
        found.unwrap_or_else(|| panic!("{selector} selects no pod"))
    }

    /// What schemas cannot see.
    fn check(&self) {
        for workload in self.workloads() {
            assert_eq!(self.selected(&workload["spec"]["selector"]["matchLabels"]), workload);
            let pod = &workload["spec"]["template"]["spec"];
            self.check_pod(pod);
            let mut mounts = pod["containers"][0]["volumeMounts"].as_array().unwrap().iter();
            assert!(mounts.any(|mount| mount["mountPath"] == "/var/lib/akrida"), "no place for large data files");
        }
        for service in self.of_kind("Service") {
            let ports = ports_of(self.selected(&service["spec"]["selector"]));
            for port in service["spec"]["ports"].as_array().unwrap() {
                assert!(ports.contains(&&port["targetPort"]), "{port} of a service leads nowhere");
            }
        }
        for policy in self.of_kind("NetworkPolicy") {
            let ports = ports_of(self.selected(&policy["spec"]["podSelector"]["matchLabels"]));
            for port in
                policy["spec"]["ingress"].as_array().unwrap().iter().flat_map(|rule| rule["ports"].as_array().unwrap())
            {
                assert!(ports.contains(&&port["port"]), "{port} of a policy is no port");
            }
        }
        for budget in self.of_kind("PodDisruptionBudget") {
            self.selected(&budget["spec"]["selector"]["matchLabels"]);
        }
        for path in
            self.of_kind("Ingress").flat_map(|ingress| ingress["spec"]["rules"][0]["http"]["paths"].as_array().unwrap())
        {
            let backend = &path["backend"]["service"];
            let ports = &self.named("Service", &backend["name"])["spec"]["ports"];
            assert!(ports.as_array().unwrap().iter().any(|port| port["name"] == backend["port"]["name"]), "{backend}");
        }
        for scaler in self.of_kind("HorizontalPodAutoscaler") {
            let spec = &scaler["spec"];
            let target = self.named(spec["scaleTargetRef"]["kind"].as_str().unwrap(), &spec["scaleTargetRef"]["name"]);
            assert!(target["spec"].get("replicas").is_none(), "each apply would undo what the autoscaler did");
            assert!(spec["minReplicas"].as_u64() <= spec["maxReplicas"].as_u64());
            let (least, expected) = (spec["minReplicas"].as_u64().unwrap(), self.expected_workers());
            assert_eq!(expected, least, "runs wait for workers that nobody starts, or start with too few");
            self.check_scaling_down(target);
            let loops = json!({"resourceFieldRef": {"resource": "requests.cpu", "divisor": "1"}});
            let variables = &target["spec"]["template"]["spec"]["containers"][0]["env"];
            let has_them =
                variables.as_array().unwrap().contains(&json!({"name": "AKRIDA_PROCESSES", "valueFrom": loops}));
            assert!(has_them, "a worker that asks for more cores would leave them idle: {variables}");
        }
        self.check_drills();
        self.check_configuration();
    }

    /// How many workers the masters expect.
    fn expected_workers(&self) -> u64 {
        let masters = self.named("StatefulSet", &json!("locust-master"));
        let mut variables = masters["spec"]["template"]["spec"]["containers"][0]["env"].as_array().unwrap().iter();
        let told = variables.find(|variable| variable["name"] == "LOCUST_EXPECT_WORKERS").unwrap();
        told["value"].as_str().unwrap().parse().unwrap()
    }

    /// A worker that is taken away hands over its users and its last samples first, for which it takes up to a minute.
    fn check_scaling_down(&self, workers: &Value) {
        let grace_s = workers["spec"]["template"]["spec"]["terminationGracePeriodSeconds"].as_u64();
        assert!(grace_s > Some(60), "{grace_s:?}");
    }

    fn check_pod(&self, pod: &Value) {
        let container = &pod["containers"][0];
        // What the namespace enforces.
        assert_eq!(pod["securityContext"]["runAsNonRoot"], true);
        assert_eq!(pod["securityContext"]["seccompProfile"]["type"], "RuntimeDefault");
        assert_eq!(container["securityContext"]["allowPrivilegeEscalation"], false);
        assert_eq!(container["securityContext"]["capabilities"]["drop"], json!(["ALL"]));
        let names: Vec<_> = container["env"].as_array().unwrap().iter().map(|variable| &variable["name"]).collect();
        assert!(names.iter().enumerate().all(|(at, name)| !names[..at].contains(name)), "repeated in {names:?}");
        assert!(!container["image"].as_str().unwrap().ends_with(":latest"));
        let ports = container["ports"].as_array().into_iter().flatten();
        let ports: Vec<_> = ports.map(|port| &port["name"]).collect();
        for probe in ["startupProbe", "livenessProbe", "readinessProbe"] {
            if let Some(probe) = container.get(probe) {
                assert!(ports.contains(&&probe["httpGet"]["port"]), "{probe} asks at no port");
            }
        }
        for volume in pod["volumes"].as_array().unwrap() {
            if let Some(map) = volume.get("configMap") {
                self.named("ConfigMap", &map["name"]);
            }
        }
    }

    /// Nothing can pause process 1 of a container, which the master would be.
    fn check_drills(&self) {
        let masters = &self.named("StatefulSet", &json!("locust-master"))["spec"]["template"]["spec"];
        assert_eq!(masters["shareProcessNamespace"], true);
    }

    /// The real program takes the configuration, and it names the pods that there will be.
    fn check_configuration(&self) {
        let directory = tempfile::tempdir().unwrap();
        let data = |map: &str, key: &str| {
            let text = self.named("ConfigMap", &json!(map))["data"][key].as_str().unwrap();
            let path = directory.path().join(key);
            fs::write(&path, text).unwrap();
            path
        };
        let (master, worker) = (data("master-config", "master.yml"), data("worker-config", "worker.yml"));
        succeed(Command::new(PROGRAM).arg("check").arg(data("locustfiles-config", "akrida.yml")));
        let check = || {
            let mut command = Command::new(PROGRAM);
            command.arg("check-config").envs(SECRETS);
            command
        };
        succeed(check().arg(&worker));
        let believes_pods = fs::read_to_string(&master).unwrap().contains("trusted_proxies: [\"10.0.0.0/8\", ");
        assert!(believes_pods, "behind an ingress all people have one address, which a few wrong passwords lock");
        let masters = self.named("StatefulSet", &json!("locust-master"));
        let replicas = masters["spec"]["replicas"].as_u64().unwrap();
        for number in 0..replicas {
            succeed(check().arg(&master).args(["--node", &format!("locust-master-{number}")]));
        }
        self.check_each_master_is_found(&master, &worker, replicas);
        let one_more = check().arg(&master).args(["--node", &format!("locust-master-{replicas}")]).output().unwrap();
        assert!(!one_more.status.success(), "more masters are configured than there are pods");
    }

    /// Masters and workers call each master by a service of its own, whose address stays. Of a pod that was replaced,
    /// name servers may give the old address, or none, for half a minute, and the master is missing as long.
    fn check_each_master_is_found(&self, master: &Path, worker: &Path, replicas: u64) {
        let [master, worker] = [master, worker].map(|file| fs::read_to_string(file).unwrap());
        for name in (0..replicas).map(|number| format!("locust-master-{number}")) {
            assert!(master.contains(&format!("name: {name}, host: {name}, ")), "{master}");
            assert!(worker.contains(&format!("- {name}\n")), "{worker}");
            let service = &self.named("Service", &json!(name))["spec"];
            assert_eq!(service["selector"], json!({POD_NAME: name}));
            assert_eq!(service["publishNotReadyAddresses"], true, "no master is ready before it has found the others");
            assert!(service.get("clusterIP").is_none(), "{name} has no address that stays");
        }
    }
}

fn is_pod_of(workload: &Value, pod: &Value) -> bool {
    let pods = if workload["kind"] == "StatefulSet" { workload["spec"]["replicas"].as_u64().unwrap() } else { 0 };
    let name = workload["metadata"]["name"].as_str().unwrap();
    (0..pods).any(|number| *pod == format!("{name}-{number}"))
}

fn ports_of(workload: &Value) -> Vec<&Value> {
    let ports = &workload["spec"]["template"]["spec"]["containers"][0]["ports"];
    ports.as_array().unwrap().iter().map(|port| &port["name"]).collect()
}

#[test]
fn the_job_of_a_pipeline_is_let_in_by_the_masters() {
    let cluster = rendered(&["kustomize", "k8s-overlays/production"]);
    let gate = rendered(&["kustomize", "k8s-overlays/gate"]);
    let job = gate.named("Job", &json!("akrida-gate"));
    let masters = cluster.named("StatefulSet", &json!("locust-master"));
    assert_eq!(job["metadata"]["namespace"], masters["metadata"]["namespace"]);
    let pod = &job["spec"]["template"];
    cluster.check_pod(&pod["spec"]);
    let container = &pod["spec"]["containers"][0];
    assert_eq!(container["image"], masters["spec"]["template"]["spec"]["containers"][0]["image"]);
    let service = container["args"][1].as_str().and_then(|argument| argument.strip_prefix("--masters="));
    cluster.named("Service", &json!(service));
    let client = json!({"podSelector": {"matchLabels": pod["metadata"]["labels"]}});
    let rules = &cluster.named("NetworkPolicy", &json!("locust-master"))["spec"]["ingress"];
    assert!(rules.as_array().unwrap().iter().any(|rule| rule["from"].as_array().unwrap().contains(&client)), "{rules}");
}

#[test]
fn the_chart_makes_the_same() {
    let with_values = |values: Value| rendered(&["helm", "helm/akrida", &values.to_string()]);
    let by_name = |Objects(objects): Objects| -> Map<String, Value> {
        let named = objects.into_iter().map(|mut object| {
            object["metadata"].as_object_mut().unwrap().remove("namespace");
            // Only Helm can compute it.
            if let Some(Value::Object(annotations)) = object.pointer_mut("/spec/template/metadata/annotations") {
                annotations.remove("checksum/config");
            }
            (format!("{} {}", object["kind"], object["metadata"]["name"]), object)
        });
        named.filter(|(name, _)| !name.contains("Namespace")).collect()
    };
    let tagged = rendered(&["kustomize", "k8s-overlays/production"]);
    let image =
        &tagged.named("Deployment", &json!("locust-worker"))["spec"]["template"]["spec"]["containers"][0]["image"];
    let (repository, tag) = image.as_str().unwrap().rsplit_once(':').unwrap();
    let chart = by_name(with_values(json!({"image": {"repository": repository, "tag": tag}})));
    for (name, object) in by_name(tagged) {
        assert_eq!(chart.get(&name), Some(&object), "{name}");
    }
    let other = with_values(json!({
        "masters": {"count": 5, "spread": false}, "workers": {"usersPerWorker": 0}, "ingress": {"enabled": false},
        "secret": "own",
    }));
    other.check();
    let scaler = other.named("HorizontalPodAutoscaler", &json!("locust-worker-hpa"));
    assert_eq!(scaler["spec"]["metrics"].as_array().unwrap().len(), 2, "without an adapter it asks for no users");
}

#[test]
fn values_of_the_chart_replace_its_own_and_keep_their_type() {
    let scenario = "  # indented\nhost: http://shop.example\nusers: { Visitor: { tasks: { home: [ { get: / } ] } } }\n";
    let values = json!({
        "secret": "2026", "scenario": scenario, "image": {"pullSecrets": ["no"]},
        "masters": {"env": {"LOCUST_EXPECT_WORKERS": "4"}, "storageClass": "1"},
        "workers": {"env": {"AKRIDA_PROCESSES": "2"}, "maxUsers": 2_000_000, "usersPerWorker": 1_000_000},
    });
    let objects = rendered(&["helm", "helm/akrida", &values.to_string()]);
    objects.check_configuration();
    assert_eq!(objects.expected_workers(), 4);
    objects.workloads().for_each(|workload| objects.check_pod(&workload["spec"]["template"]["spec"]));
    assert_eq!(objects.named("ConfigMap", &json!("locustfiles-config"))["data"]["akrida.yml"], scenario);
    let scaler = &objects.named("HorizontalPodAutoscaler", &json!("locust-worker-hpa"))["spec"];
    assert_eq!(scaler["metrics"][2]["pods"]["target"]["averageValue"], "1000000");
}

/// `helm upgrade` with any value of its own resets all others, unless it is told to reuse them.
#[test]
fn no_upgrade_in_the_manual_resets_the_values_of_a_release() {
    let manual = fs::read_to_string(sources().join("docs/recipes/operating/kubernetes.md")).unwrap();
    let upgrades: Vec<_> = manual.lines().filter(|line| line.contains("helm upgrade")).collect();
    assert!(!upgrades.is_empty() && upgrades.iter().all(|line| line.contains("--reuse-values")), "{upgrades:#?}");
}

/// The metric of pods that the autoscaler goes by.
fn autoscaled_metric() -> String {
    let scaler = fs::read_to_string(sources().join("k8s/worker-hpa.yml")).unwrap();
    let metric = scaler.lines().find_map(|line| line.trim().strip_prefix("name: locust_")).unwrap();
    format!("locust_{metric}")
}

/// The autoscaler asks for a metric by name: a real worker has it.
#[test]
fn a_worker_exports_what_the_autoscaler_asks_for() {
    let metric = autoscaled_metric();
    let port = crate::support::cluster::free_ports(1)[0];
    let directory = tempfile::tempdir().unwrap();
    let config = directory.path().join("worker.yml");
    let text = format!(
        "worker: {{ master: {{ host: 127.0.0.1 }}, monitoring: {{ metrics_enabled: true, metrics_port: {port} }} }}"
    );
    fs::write(&config, text).unwrap();
    let mut worker = crate::support::akrida::program().arg("--config").arg(&config).spawn().unwrap();
    let url = format!("http://127.0.0.1:{port}");
    let mut metrics = String::new();
    let answers = waiting::eventually(|| {
        let reply = raw_http::send(&url, "GET", "/metrics", &[], b"").ok();
        metrics = reply.map(|reply| reply.text().to_owned()).unwrap_or_default();
        !metrics.is_empty()
    });
    worker.kill().unwrap();
    worker.wait().unwrap();
    assert!(answers && metrics.contains(&format!("\n{metric} 0")), "{metrics}");
}

/// Prometheus takes the two questions that the adapter asks it, once the adapter has filled in what stands in brackets.
#[test]
fn the_adapter_passes_on_what_the_autoscaler_asks_for() {
    let metric = autoscaled_metric();
    let objects = rendered(&["file", "k8s/monitoring/adapter-rules.yml"]);
    let rules = &objects.named("ConfigMap", &json!("locust-adapter-rules"))["data"]["config.yaml"];
    let rules = rules.as_str().unwrap();
    let value = |key: &str| {
        let found = rules.lines().find_map(|line| line.trim_start_matches([' ', '-']).strip_prefix(key));
        found.unwrap_or_else(|| panic!("{key} is not in\n{rules}")).trim_matches(['\'', '"'])
    };
    assert_eq!(value("as: "), metric);
    assert_eq!(value("matches: "), format!("^{metric}$"));
    let asked = value("metricsQuery: ").replace("<<.Series>>", &metric).replace("<<.GroupBy>>", "pod");
    let asked = asked.replace("<<.LabelMatchers>>", "namespace=\"locust\",pod=~\"a|b\"");
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("rules.yml");
    let rules = json!([
        {"record": "adapter:series", "expr": value("seriesQuery: ")},
        {"record": "adapter:metric", "expr": asked},
    ]);
    fs::write(&file, json!({"groups": [{"name": "adapter", "rules": rules}]}).to_string()).unwrap();
    succeed(Command::new("promtool").args(["check", "rules"]).arg(&file));
}

#[test]
fn rules_and_dashboard_become_objects_as_they_are() {
    let objects = rendered(&["kustomize", "monitoring"]);
    let rules = &objects.named("ConfigMap", &json!("locust-rules"))["data"];
    let dashboard = objects.named("ConfigMap", &json!("locust-dashboard"));
    assert_eq!(dashboard["metadata"]["labels"]["grafana_dashboard"], "1", "Grafana's sidecar looks for it");
    let read = |name: &str| fs::read_to_string(sources().join("monitoring").join(name)).unwrap();
    assert_eq!(dashboard["data"]["akrida.json"], read("grafana/dashboards/akrida.json"));
    let operator = rendered(&["kustomize", "monitoring/operator"]);
    for (name, file) in [("locust-alerts", "locust_rules.yml"), ("locust-recording", "locust_recording_rules.yml")] {
        assert_eq!(rules[file], read(file));
        let Objects(parsed) = rendered(&["file", &format!("monitoring/{file}")]);
        assert_eq!(operator.named("PrometheusRule", &json!(name))["spec"], parsed[0], "{file}");
    }
}

mod extended {
    use super::*;

    #[test]
    fn what_kustomize_makes_is_valid_and_fits_together() {
        for directory in ["k8s", "k8s-overlays/production", "k8s-overlays/trial", "k8s-overlays/locustfiles"] {
            rendered(&["kustomize", directory]).check();
        }
    }

    #[test]
    fn pods_of_the_chart_run_where_values_say_and_with_their_variables() {
        let pods = json!({
            "env": {"AKRIDA_LOG_FORMAT": "text"}, "nodeSelector": {"pool": "load"},
            "tolerations": [{"key": "load", "operator": "Exists"}], "tlsSecret": "own",
        });
        let values = json!({"image": {"pullSecrets": ["registry"]}, "masters": pods, "workers": pods});
        let objects = rendered(&["helm", "helm/akrida", &values.to_string()]);
        objects.check();
        for workload in objects.workloads() {
            let pod = &workload["spec"]["template"]["spec"];
            assert_eq!(pod["imagePullSecrets"], json!([{"name": "registry"}]));
            assert_eq!((&pod["nodeSelector"], &pod["tolerations"]), (&pods["nodeSelector"], &pods["tolerations"]));
            let variables = pod["containers"][0]["env"].as_array().unwrap();
            assert!(variables.contains(&json!({"name": "AKRIDA_LOG_FORMAT", "value": "text"})), "{variables:?}");
            let certificates = json!({"name": "tls", "secret": {"secretName": "own"}});
            assert!(pod["volumes"].as_array().unwrap().contains(&certificates), "{}", pod["volumes"]);
        }
        for (map, file) in [("master-config", "master.yml"), ("worker-config", "worker.yml")] {
            let config = objects.named("ConfigMap", &json!(map))["data"][file].as_str().unwrap();
            assert!(config.contains("\n    tls: { ca: /app/tls/ca.crt, "), "{config}");
        }
    }

    #[test]
    fn the_operator_finds_masters_and_workers_by_the_job_that_rules_know() {
        let operator = rendered(&["kustomize", "monitoring/operator"]);
        let monitor = &operator.named("PodMonitor", &json!("locust"))["spec"];
        let apps = monitor["selector"]["matchExpressions"][0]["values"].as_array().unwrap();
        let cluster = rendered(&["kustomize", "k8s"]);
        for workload in cluster.workloads() {
            let labels = &workload["spec"]["template"]["metadata"]["labels"];
            assert!(apps.contains(&labels[monitor["jobLabel"].as_str().unwrap()]), "{labels}");
            assert!(ports_of(workload).contains(&&monitor["podMetricsEndpoints"][0]["port"]));
        }
    }
}

"""The chart and the manifests, applied to a real API server."""

import base64
import json
from pathlib import Path

import pytest
import yaml
from pod import Pod
from tools import AKRIDA, KEDA, ROOT, CommandError, render_overlay, run, wait_for

VALUES = yaml.safe_load(Path(__file__).with_name("values.yml").read_text())
OVERLAYS = sorted(f"k8s-overlays/{path.name}" for path in (ROOT / "k8s-overlays").iterdir())
MASTERS, WORKERS, LARGE = "StatefulSet/locust-master", "Deployment/locust-worker", "Deployment/locust-worker-large"


@pytest.fixture(scope="module")
def secrets(cluster):
    return {
        "akrida-secrets": {"cluster-secret": "c" * 16, "worker-secret": "w" * 16, "web-password": "p" * 16},
        "team": {
            "password": 'a "quoted": #password',
            "hash": run(AKRIDA, "hash-password", stdin="another password\n").strip(),
            "url": "http://127.0.0.1/never-called",
            "signing-key": "whsec_" + base64.b64encode(b"k" * 32).decode(),
            "ca": (cluster.directory / "cert.pem").read_text(),
        },
    }


def get_templates(client):
    return {name: item["spec"]["template"] for name, item in client.get("statefulsets,deployments").items()}


def check_config(spec, config_maps, secrets, root):
    """The settings that Akrida reads from the files and variables of a pod, mounted under `root`."""
    pod = Pod(spec, config_maps, secrets, root)
    return yaml.safe_load(run(AKRIDA, "check-config", pod.args[1], env=pod.env))


def check_configs(client, secrets, directory):
    config_maps = client.get("configmaps")
    templates = get_templates(client).items()
    return {name: check_config(pod["spec"], config_maps, secrets, directory / name) for name, pod in templates}


@pytest.mark.parametrize("directory", ["k8s", *OVERLAYS, "monitoring", "monitoring/operator"])
def test_manifests_and_their_configurations_are_accepted(cluster, secrets, tmp_path, directory):
    # Overlays differ in immutable fields.
    cluster.kubectl("delete", "statefulsets,deployments", "--all")
    applied = cluster.kubectl("apply", "--validate=strict", "--warnings-as-errors", "-k", directory)
    assert set(check_configs(cluster, secrets, tmp_path)) == ({MASTERS, WORKERS} if "statefulset" in applied else set())


@pytest.mark.parametrize(
    ("right", "wrong", "error"),
    [
        ('"maxSurge"', '"maxSurges"', "unknown field"),
        ('"maxSurge": 1', '"maxSurge": 0', "may not be 0"),
        ('"runAsNonRoot": true', '"runAsNonRoot": false', "PodSecurity"),
    ],
)
def test_a_broken_manifest_is_rejected(release, right, wrong, error):
    workers = render_overlay("production")[WORKERS]
    del workers["metadata"]["namespace"]
    with pytest.raises(CommandError, match=error):
        release.apply(json.loads(json.dumps(workers).replace(right, wrong)))


def test_evidence_webhooks_and_groups_reach_akrida(release, secrets, tmp_path):
    release.upgrade(VALUES)
    settings = check_configs(release, secrets, tmp_path)
    master = settings[MASTERS]["master"]
    roles = {account["name"]: account["role"] for account in master["web"]["auth_users"]}
    assert roles == {"admin": "operator", "ann@example.com": "tester", "007": "viewer"}
    ci, chat = master["webhooks"]
    assert (ci["timeout"], ci["max_attempts"], Path(ci["ca"]).read_text()) == ("3s", 2, secrets["team"]["ca"])
    assert (chat["format"], chat["events"]) == ("slack", ["threshold.missed"])
    assert {"encryption_key", "previous_encryption_key"} <= set(master["cluster"])
    assert (master["retention"]["max_runs"], master["data_dir"]) == (2000, f"{tmp_path / MASTERS}/var/lib/akrida")
    assert [settings[name]["worker"]["logging"]["level"] for name in (WORKERS, LARGE)] == ["DEBUG", "INFO"]
    assert settings[LARGE]["worker"]["identity"]["tags"] == ["large", "zone:a"]
    assert [settings[name]["worker"]["resources"]["max_users"] for name in (WORKERS, LARGE)] == [1000, 2_000_000]

    deployments = release.get("deployments")
    large, parked = (deployments[name]["spec"] for name in (LARGE, f"{WORKERS}-parked"))
    assert (large["replicas"], parked["replicas"]) == (2, 0)
    assert large["template"]["spec"]["containers"][0]["resources"] == {"requests": {"cpu": "4"}}
    assert [group["template"]["spec"].get("nodeSelector") for group in (large, parked)] == [None, {"pool": "load"}]
    release.upgrade({"workerGroups": {"parked": None}}, reuse="--reset-then-reuse-values")
    assert set(release.get("deployments")) == {WORKERS, LARGE}


def test_a_changed_configuration_changes_only_the_pods_that_read_it(release):
    release.upgrade(VALUES)
    for change, expected in [
        ({"ingress": {"host": "load.example"}}, set()),
        ({"accounts": [{**account, "role": "operator"} for account in VALUES["accounts"]]}, {MASTERS}),
        ({"masters": {"config": {"master": {"retention": {"max_runs": 9}}}}}, {MASTERS}),
        ({"masters": {"locustfile": "# one"}}, {MASTERS}),
        ({"masters": {"locustfile": "# two"}}, {MASTERS}),
        ({"workers": {"maxUsers": 7}}, {WORKERS, f"{WORKERS}-parked"}),
        ({"workerGroups": {"large": {"tags": ["zone:b"]}}}, {LARGE}),
    ]:
        before = get_templates(release)
        release.upgrade(change)
        assert {name for name, template in get_templates(release).items() if template != before[name]} == expected


@pytest.mark.parametrize(("app", "count"), [("locust-master", 3), ("locust-worker-group", 5)])
def test_pods_are_replaced_one_at_a_time(release, app, count):
    def get_pods(phase):
        return release.get("pods", "-l", f"app={app}", f"--field-selector=status.phase={phase}")

    def report_ready(pod):
        """As a kubelet would, but backdated beyond minReadySeconds."""
        ready = {"type": "Ready", "status": "True", "lastTransitionTime": "2020-01-01T00:00:00Z"}
        status = {"status": {"phase": "Running", "conditions": [ready]}}
        release.kubectl("patch", pod, "--subresource=status", "-p", json.dumps(status))

    def get_running_checksums():
        return {pod["metadata"]["annotations"]["checksum/config"] for pod in get_pods("Running").values()}

    release.upgrade({"workerGroups": {"large": {"replicas": count}}})
    wait_for(lambda: len(get_pods("Pending")) == count)
    for pod in get_pods("Pending"):
        report_ready(pod)
    old = get_running_checksums()
    release.upgrade({"masters": {"maxMemoryUsage": "3Gi"}, "workers": {"maxUsers": 7}})
    for _ in range(count):
        wait_for(lambda: get_pods("Pending"))
        assert len(get_pods("Running")) >= count - 1
        (pod,) = get_pods("Pending")
        report_ready(pod)
    wait_for(lambda: get_running_checksums().isdisjoint(old))


@pytest.mark.parametrize(
    ("on_demand", "key", "minimum"), [(KEDA, "minReplicaCount", 0), ({"scaler": "hpa"}, "minReplicas", 1)]
)
def test_a_release_changes_to_workers_on_demand(release, secrets, tmp_path, on_demand, key, minimum):
    release.upgrade({"workerGroups": {"fixed": {}}})
    release.upgrade({"onDemand": on_demand, "workers": {"min": minimum}, "workerGroups": {"large": {"max": 8}}})
    scalers = [item["spec"] for item in release.get("hpa,scaledobjects").values()]
    minimums = [(scaler["scaleTargetRef"]["name"], scaler[key]) for scaler in scalers]
    assert minimums == [("locust-worker", minimum), ("locust-worker-large", minimum)]
    assert set(check_configs(release, secrets, tmp_path)) == {MASTERS, WORKERS, LARGE, f"{WORKERS}-fixed"}
    config = release.get("configmaps")["ConfigMap/worker-config-large"]["data"]["worker.yml"]
    assert yaml.safe_load(config)["worker"]["drain_on_shutdown"] is True
    assert get_templates(release)[LARGE]["spec"]["terminationGracePeriodSeconds"] == 86400

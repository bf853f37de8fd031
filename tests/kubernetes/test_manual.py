"""Commands of the manual's Kubernetes page, as far as they work without a node."""

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
from pod import Pod
from tools import AKRIDA, KUBECTL, ROOT, TIMEOUT_S, find_in_manual, index, render_overlay, run, wait_for

# KUBECTL_OF_USER tries the commands with another version.
USER_BIN = Path(os.environ.get("KUBECTL_OF_USER", KUBECTL)).parent


@pytest.fixture
def start_gate(cluster):
    processes = []

    def start(commands):
        env = {**cluster.env, "PATH": f"{USER_BIN}:/usr/bin:/bin"}
        processes.append(subprocess.Popen(["sh", "-ec", commands], cwd=ROOT, env=env))
        return processes[-1]

    yield start
    for process in processes:
        process.kill()
        process.wait()
    cluster.kubectl("delete", "job", "akrida-gate", "--ignore-not-found", "--cascade=foreground")


@pytest.mark.parametrize(
    ("phases", "code"), [(["Running", "Succeeded"], 0), (["Running", "Failed"], 1), (["Succeeded"], 0), (["Failed"], 1)]
)
def test_the_gate_gives_the_verdict_of_its_job(cluster, start_gate, phases, code):
    cluster.kubectl("delete", "job", "akrida-gate", "--ignore-not-found", "--cascade=foreground")
    gate = start_gate(find_in_manual("logs -f job/"))
    (pod,) = wait_for(lambda: cluster.get("pods", "-l", "job-name=akrida-gate"))
    for phase in phases:
        with pytest.raises(subprocess.TimeoutExpired):
            gate.wait(2)
        status = {"phase": phase, "conditions": [{"type": "Ready", "status": str(phase == "Running")}]}
        cluster.kubectl("patch", pod, "--subresource=status", "-p", json.dumps({"status": status}))
    assert gate.wait(30) == code


def test_a_gate_whose_pod_does_not_start_fails_and_cannot_send_load_later(cluster, start_gate):
    gate = start_gate(find_in_manual("logs -f job/").replace("tries=300", "tries=2"))
    assert gate.wait(TIMEOUT_S) == 1
    assert not cluster.get("jobs")


@pytest.mark.parametrize(("code", "suffix"), [(0, ".backup"), (1, ".part")])
def test_only_a_complete_backup_gets_its_name(tmp_path, code, suffix):
    commands = f"in_pod() {{ echo data; return {code}; }}\n{find_in_manual('cluster snapshot')}"
    assert subprocess.run(["sh", "-c", commands], cwd=tmp_path, check=False).returncode == code
    assert [path.suffix for path in tmp_path.iterdir()] == [suffix]


def test_the_manifests_take_encryption_keys(tmp_path):
    config = shutil.copytree(ROOT / "k8s", tmp_path / "k8s") / "configmaps/master-config.yml"
    lines = "".join(f"        {line}\n" for line in find_in_manual("previous_encryption_key:").splitlines())
    config.write_text(config.read_text().replace("      cluster:\n", f"      cluster:\n{lines}"))
    overlay = {"resources": ["k8s"], "patches": yaml.safe_load(find_in_manual("kind: StatefulSet"))}
    (tmp_path / "kustomization.yml").write_text(json.dumps(overlay))
    objects = index(yaml.safe_load_all(run(KUBECTL, "kustomize", tmp_path)))
    own = {"cluster-secret": "c" * 16, "worker-secret": "w" * 16, "web-password": "p" * 16}
    secrets = {"akrida-secrets": own, "akrida-keys": {"key-0": "c" * 16, "key-1": "k" * 32}}
    pod = Pod(objects["StatefulSet/locust-master"]["spec"]["template"]["spec"], objects, secrets, tmp_path / "pod")
    settings = yaml.safe_load(run(AKRIDA, "check-config", pod.args[1], env=pod.env))
    assert {"encryption_key", "previous_encryption_key"} <= set(settings["master"]["cluster"])


@pytest.mark.parametrize(
    ("overlay", "name", "volume"),
    [("production", "Deployment/locust-worker", "tmp"), ("gate", "Job/akrida-gate", "work")],
)
def test_pods_that_run_tests_keep_the_init_process_and_can_write_a_limited_amount(overlay, name, volume):
    spec = render_overlay(overlay)[name]["spec"]["template"]["spec"]
    (container,) = spec["containers"]
    mounts = {mount["mountPath"]: mount["name"] for mount in container["volumeMounts"]}
    assert "command" not in container and mounts[container.get("workingDir", "/tmp")] == volume
    assert "/app" not in mounts, "it would hide the files of a derived image"
    assert {"name": volume, "emptyDir": {"sizeLimit": "1Gi"}} in spec["volumes"]

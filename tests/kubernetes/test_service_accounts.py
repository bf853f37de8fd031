"""A master beside the real API server: it admits service accounts, and marks the pods of its workers."""

import contextlib
import json
import shutil
import subprocess

import pytest
import yaml
from tools import AKRIDA, find_free_ports, find_in_manual, wait_for


@pytest.fixture
def start(tmp_path):
    with contextlib.ExitStack() as processes:

        def start_process(*arguments):
            process = subprocess.Popen([AKRIDA, *arguments], cwd=tmp_path, env={}, stdin=subprocess.DEVNULL)
            processes.enter_context(process)
            processes.callback(process.kill)

        yield start_process


def find_api_url(release):
    return json.loads((release.directory / "kubeconfig").read_text())["clusters"][0]["cluster"]["server"]


def start_master(start, directory, pipelines=(), **settings):
    """Returns its port for workers, and a function that runs a client."""
    port, web_port = find_free_ports(2)
    web = {"host": "127.0.0.1", "port": web_port, "pipelines": list(pipelines)}
    settings |= {"bind": {"host": "127.0.0.1", "port": port}, "web": web, "data_dir": "data"}
    (directory / "master.yml").write_text(json.dumps({"master": settings}))
    start("--config", "master.yml")

    def run_client(*arguments, **variables):
        command = [AKRIDA, *arguments, "--masters", f"127.0.0.1:{web_port}"]
        return subprocess.run(command, cwd=directory, env=variables, capture_output=True, text=True)

    return port, run_client


def test_a_service_account_is_admitted_by_its_name_and_audience(release, start, tmp_path):
    for account in ("master", "gate", "other"):
        release.kubectl("create", "serviceaccount", account)
    (tmp_path / "token").write_text(release.kubectl("create", "token", "master"))
    pipeline = {
        "name": "gate",
        "role": "tester",
        "issuer": "https://kubernetes.test",
        "audience": "akrida",
        "claims": {"sub": f"system:serviceaccount:{release.namespace}:gate"},
        "keys_url": f"{find_api_url(release)}/openid/v1/jwks",
        "token_file": "token",
        "ca": str(release.directory / "cert.pem"),
    }
    _, run_client = start_master(start, tmp_path, [pipeline])

    def list_runs(*account):
        return run_client("runs", "list", AKRIDA_TOKEN=release.kubectl("create", "token", *account).strip())

    assert list_runs("gate", "--audience=akrida").returncode == 0
    assert "fit no entry" in list_runs("other", "--audience=akrida").stderr
    assert "another audience" in list_runs("gate").stderr


def test_a_worker_in_a_run_is_the_last_to_be_scaled_away(release, start, tmp_path):
    def list_pods(selector="app=locust-worker"):
        return [name.partition("/")[2] for name in release.get("pods", "-l", selector)]

    release.upgrade(yaml.safe_load(find_in_manual("mark_busy_workers")))
    release.kubectl("scale", "deployment", "locust-worker", "--replicas=8")
    wait_for(lambda: len(list_pods()) == 8)
    busy, idle, *_ = list_pods()
    (tmp_path / "token").write_text(release.kubectl("create", "token", "locust-master"))
    (tmp_path / "namespace").write_text(release.namespace)
    shutil.copy(release.directory / "cert.pem", tmp_path / "ca.crt")
    kubernetes = {"mark_busy_workers": True, "api_url": find_api_url(release), "service_account_dir": "."}
    port, run_client = start_master(start, tmp_path, kubernetes=kubernetes)
    for pod, tag in ((busy, "busy"), (idle, "idle")):
        own = ["--node-id", pod, "--worker-tags", tag, "--data-dir", tag]
        start("--worker", "--master-host", f"127.0.0.1:{port}", "--processes", "1", *own)
    wait_for(lambda: all(pod in run_client("cluster", "status").stdout for pod in (busy, idle)))
    (tmp_path / "s.yml").write_text("users: { U: { wait_time: 1s, tasks: { t: GET /health } } }")
    host = f"http://127.0.0.1:{find_free_ports(1)[0]}"
    started = run_client("run", "-f", "s.yml", "-H", host, "--select-workers", "busy", "--detach")
    assert started.returncode == 0, started.stderr

    wait_for(lambda: list_pods("akrida/busy=true") == [busy])
    release.kubectl("scale", "deployment", "locust-worker", "--replicas=1")
    wait_for(lambda: len(list_pods()) == 1)
    assert list_pods() == [busy]
    assert run_client("runs", "stop").returncode == 0
    wait_for(lambda: not list_pods("akrida/busy"))

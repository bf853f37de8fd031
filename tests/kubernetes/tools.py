"""The programs that the tests run, and the objects that they render. AKRIDA names the binary under test."""

import json
import os
import subprocess
import time
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
BIN = ROOT / "target/tools/kubernetes/bin"
KUBECTL = ROOT / "target/tools/deployment/bin/kubectl"
AKRIDA = Path(os.environ.get("AKRIDA", ROOT / "target/ci/akrida")).resolve()
CHART = ROOT / "helm/akrida"
TIMEOUT_S = 180
KEDA = {"scaler": "keda", "prometheusUrl": "http://prometheus-operated.monitoring:9090"}


class CommandError(Exception):
    """A program failed; the message is its output."""


def run(*command, stdin="", env=None):
    result = subprocess.run(command, input=stdin, env=env, cwd=ROOT, capture_output=True, text=True, timeout=TIMEOUT_S)
    if result.returncode:
        raise CommandError(result.stdout + result.stderr)
    return result.stdout


def wait_for(condition):
    deadline = time.monotonic() + TIMEOUT_S
    while not (result := condition()):
        assert time.monotonic() < deadline, "timeout"
        time.sleep(0.2)
    return result


def index(objects):
    return {f"{item['kind']}/{item['metadata']['name']}": item for item in objects if item}


def render_chart(values, chart=CHART):
    text = run(BIN / "helm", "template", chart, "-n", "locust", "-f", "-", stdin=json.dumps(values))
    return index(yaml.safe_load_all(text))


def render_overlay(name):
    return index(yaml.safe_load_all(run(KUBECTL, "kustomize", f"k8s-overlays/{name}")))

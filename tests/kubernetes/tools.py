"""The programs that the tests run, and the objects that they render. AKRIDA names the binary under test."""

import contextlib
import json
import os
import re
import socket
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


def run(*command, stdin="", env=None, cwd=ROOT):
    result = subprocess.run(command, input=stdin, env=env, cwd=cwd, capture_output=True, text=True, timeout=TIMEOUT_S)
    if result.returncode:
        raise CommandError(result.stdout + result.stderr)
    return result.stdout


def wait_for(condition):
    deadline = time.monotonic() + TIMEOUT_S
    while not (result := condition()):
        assert time.monotonic() < deadline, "timeout"
        time.sleep(0.2)
    return result


def find_free_ports(count):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


def index(objects):
    return {f"{item['kind']}/{item['metadata']['name']}": item for item in objects if item}


def find_in_manual(text):
    """The one code block of the Kubernetes page that contains `text`."""
    page = (ROOT / "docs/recipes/operating/kubernetes.md").read_text()
    (block,) = (block for block in re.findall(r"(?ms)^```\w*\n(.*?)^```", page) if text in block)
    return block


def render_chart(values, chart=CHART):
    text = run(BIN / "helm", "template", chart, "-n", "locust", "-f", "-", stdin=json.dumps(values))
    return index(yaml.safe_load_all(text))


def render_overlay(name):
    return index(yaml.safe_load_all(run(KUBECTL, "kustomize", f"k8s-overlays/{name}")))

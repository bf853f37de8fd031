"""Runs a test in one process or on a cluster, and checks that all its outputs have the same verdict."""

import html
import http.server
import json
import os
import re
import socket
import subprocess
import threading
import time
import urllib.request
from pathlib import Path
from xml.etree import ElementTree

AKRIDA = Path(os.environ["AKRIDA"]).resolve()
TOOLS = Path(__file__).resolve().parents[2] / "target/tools"
ENVIRONMENT = {"PATH": f"{TOOLS}/locust/bin:{TOOLS}/k6/bin:{os.environ['PATH']}"}
REPORTS = ["--summary-json", "summary.json", "--junit", "junit.xml", "--html", "report.html", "--markdown", "report.md"]
WAIT_S = 120


def wait_for(what, condition):
    deadline = time.monotonic() + WAIT_S
    while not (value := condition()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.1)
    return value


def reserve_port():
    """A master can still listen on it, but the kernel gives it to nobody who asks for a free port."""
    reserved = socket.socket()
    reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reserved.bind(("127.0.0.1", 0))
    return reserved


def start(directory, *arguments, output=subprocess.PIPE):
    options = {"cwd": directory, "env": ENVIRONMENT, "text": True, "stdin": subprocess.DEVNULL}
    return subprocess.Popen([AKRIDA, *arguments], stdout=output, stderr=subprocess.STDOUT, **options)


def finish(process):
    try:
        output = process.communicate(timeout=WAIT_S)[0]
    finally:
        process.kill()
    return process.returncode, output


def assert_exit(verdict, code, output):
    last_line = output.splitlines()[-1]
    assert (verdict["exit_code"], verdict["passed"], not verdict["reasons"]) == (code, code == 0, code == 0), output
    assert (last_line == "akrida: the run has passed") == verdict["passed"], output
    assert all(reason in last_line for reason in verdict["reasons"]), output


def read_first_word(summary):
    """What reports open with: the headline of a compared run, and otherwise the verdict."""
    return summary.get("headline", {}).get("word") or ("Passed" if summary["verdict"]["passed"] else "Failed")


def assert_reports(verdict, directory):
    summary = json.loads((directory / "summary.json").read_text())
    assert summary["verdict"] == verdict
    junit = ElementTree.parse(directory / "junit.xml")
    assert (junit.find(".//testcase").find("failure") is None) == verdict["passed"]
    page = html.unescape((directory / "report.html").read_text().partition("<body")[2])
    word, is_invalid = read_first_word(summary), summary["validity"]["verdict"] == "INVALID"
    assert re.search(r'class="badge \w+">(\w+)', page)[1] == ("Invalid" if word == "Passed" and is_invalid else word)
    messages = [notice["message"] for notice in summary["notices"]]
    for text in messages + [evidence["text"] for evidence in verdict.get("accounts", [])]:
        assert text in page and text in "".join(junit.getroot().itertext())
    markdown = (directory / "report.md").read_text()
    assert all(f"[{notice['code']}]" in markdown for notice in summary["notices"])
    # These two sum up several notices.
    sums = ("the measurement is INVALID (", "no worker has reported evidence of")
    for text in verdict["reasons"] + verdict["warnings"]:
        assert any(text in message for message in messages) or any(start in text for start in sums), (text, messages)


class OneProcess:
    def command(self):
        return ["--headless", "--processes", "1"]

    def run(self, directory, target, text, *arguments, meanwhile=lambda process: None):
        """Returns the summary."""
        file = directory / ("locustfile.py" if "from locust" in text else "scenario.yml")
        file.write_text(text)
        process = start(
            directory, *self.command(), "-f", file.name, "-H", target.url, "--only-summary", *REPORTS, *arguments
        )
        try:
            meanwhile(process)
        finally:
            code, output = finish(process)
        assert (directory / "summary.json").exists(), output
        summary = json.loads((directory / "summary.json").read_text())
        assert_exit(summary["verdict"], code, output)
        assert_reports(summary["verdict"], directory)
        assert all(f"{notice['message']} [{notice['code']}]" in output for notice in summary["notices"]), output
        self.output = output
        return summary


class WebhookHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        data = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["data"]
        self.server.events[data["run"]["id"]] = data
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class Cluster(OneProcess):
    """Three masters and two workers, in this order. `settings` are further keys of `master`."""

    def __init__(self, directory, nodes_to_start=5, **settings):
        self.receiver = http.server.ThreadingHTTPServer(("127.0.0.1", 0), WebhookHandler)
        self.receiver.events = {}
        threading.Thread(target=self.receiver.serve_forever, daemon=True).start()
        self.reserved = [reserve_port() for _ in range(6)]
        ports = [reserved.getsockname()[1] for reserved in self.reserved]
        links, self.masters = (",".join(f"127.0.0.1:{port}" for port in part) for part in (ports[:3], ports[3:]))
        nodes = [
            {"name": f"m{at}", "host": "127.0.0.1", "port": ports[at], "web_port": ports[at + 3]} for at in range(3)
        ]
        webhook = {
            "name": "ci",
            "url": f"http://127.0.0.1:{self.receiver.server_port}/",
            "secret": "whsec_" + "abcd" * 8,
            "events": ["run.ended"],
        }
        master = {
            "bind": {"host": "127.0.0.1"},
            "web": {"host": "127.0.0.1"},
            "data_dir": "data",
            "webhooks": [webhook],
            **settings,
        }
        (directory / "masters.yml").write_text(json.dumps({"master_cluster": {"nodes": nodes}, "master": master}))
        commands = [["--config", "masters.yml", "--node", node["name"]] for node in nodes]
        commands += [
            [
                "--worker",
                "-f",
                "-",
                "--node-id",
                f"w{at}",
                "--data-dir",
                f"w{at}",
                "--processes",
                "1",
                "--master-host",
                links,
            ]
            for at in range(2)
        ]
        self.directory, self.commands = directory, commands
        self.processes = [self.start_node(at) for at in range(nodes_to_start)]

    def start_node(self, at):
        with open(self.directory / "cluster.log", "a") as log:
            return start(self.directory, *self.commands[at], output=log)

    def close(self):
        for process in self.processes:
            process.kill()
            process.wait()
        self.receiver.shutdown()
        for reserved in self.reserved:
            reserved.close()

    def command(self):
        return ["run", "--masters", self.masters, "--expect-workers", "2"]

    def get(self, path, master=0):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
            f"http://{self.masters.split(',')[master]}{path}", timeout=WAIT_S
        ) as reply:
            return reply.read().decode()

    def ask(self, directory, *arguments):
        return finish(start(directory, "runs", *arguments, "--masters", self.masters))

    def run(self, directory, *arguments, **options):
        summary = super().run(directory, *arguments, **options)
        self.assert_agrees(directory, summary)
        return summary

    def assert_agrees(self, directory, summary, masters=(0, 1, 2)):
        run, verdict, exported = summary["run"]["id"], summary["verdict"], directory / "exported"
        assert_exit(verdict, *self.ask(directory, "follow", run))
        exported.mkdir(exist_ok=True)
        assert self.ask(exported, "export", run, *REPORTS)[0] == 0
        assert_reports(verdict, exported)
        listed = json.loads(self.get("/api/v1/runs", masters[0]))
        brief = {key: value for key, value in verdict.items() if key not in ("accounts", "checks")}
        assert [line["verdict"] for line in listed if line["id"] == run] == [brief]
        assert re.search(f"{run}.* {'PASSED' if verdict['passed'] else 'FAILED'}", self.ask(directory, "list")[1])
        metrics = "".join(self.get("/metrics", master) for master in masters)
        shown = re.findall(r'^locust_run_verdict\{.*verdict="(\w+)".*} 1$', metrics, re.MULTILINE)
        assert set(shown) == {"PASSED" if verdict["passed"] else "FAILED"}
        event = wait_for("the webhook", lambda: self.receiver.events.get(run))
        assert (event["verdict"], event["passed"]) == (verdict, verdict["passed"])

#!/usr/bin/env python3
"""Makes the pictures of the web pages in docs/pictures: of a single process, and of a cluster that loses its leader.

usage: scripts/make-pictures.py PROGRAM      such as target/release/akrida

Needs chromedriver. The ports of config/loopback.yml must be free.
"""

import base64
import functools
import json
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request

SOURCES = pathlib.Path(__file__).resolve().parent.parent
PICTURES = SOURCES / "docs/pictures"
DRIVER = "http://127.0.0.1:9517"
WEB = "http://127.0.0.1:8099"
PATIENCE_S = 60

SCENARIO = """host: http://127.0.0.1:28000
thresholds:
  - p95 < 20ms
  - fail_ratio < 5%
  - rps > 200
users:
  Visitor:
    weight: 3
    wait_time: 10ms..50ms
    tasks:
      home: { weight: 3, steps: [ { get: / } ] }
      product:
        - get: "/products/{{ random_int(1, 50) }}"
          name: /products/[id]
  Buyer:
    wait_time: 20ms..60ms
    tasks:
      buy:
        - post: /cart
          json: { product: 1 }
          check: { status: 201 }
"""


def ask(url, body=None, method=None):
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"Content-Type": "application/json"}, method=method)
    with urllib.request.urlopen(request, timeout=30) as answer:
        return json.loads(answer.read() or b"null")


def wait_for(what, ready):
    """Waits until `ready` gives something."""
    until = time.monotonic() + PATIENCE_S
    while time.monotonic() < until:
        try:
            found = ready()
        except OSError:
            found = None
        if found:
            return found
        time.sleep(0.2)
    sys.exit(f"no {what} after {PATIENCE_S} s")


class Browser:
    def __init__(self):
        arguments = ["--headless", "--no-sandbox", "--disable-gpu", "--hide-scrollbars", "--lang=en"]
        arguments += ["--disable-background-networking", "--disable-component-update"]
        wanted = {"capabilities": {"alwaysMatch": {"goog:chromeOptions": {"args": arguments}}}}
        session = wait_for("chromedriver", lambda: ask(f"{DRIVER}/session", wanted))["value"]["sessionId"]
        self.session = f"{DRIVER}/session/{session}"

    def run(self, script):
        return ask(f"{self.session}/execute/sync", {"script": script, "args": []})["value"]

    def picture(self, name, page, width, height, before="return true"):
        """Shows a page, waits until `before` is true there, and takes a picture of it."""
        ask(f"{self.session}/window/rect", {"width": width, "height": height})
        size = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        self.devtools("Emulation.setDeviceMetricsOverride", size)
        # A new document each time: another server may have had this address.
        ask(f"{self.session}/url", {"url": "about:blank"})
        ask(f"{self.session}/url", {"url": f"{WEB}/#{page}"})
        wait_for("tabs", lambda: self.run("return document.querySelector('nav a:nth-child(4)') !== null"))
        wait_for(f"page {page}", lambda: self.run(before))
        time.sleep(1)  # Charts are drawn in the next frames.
        taken = self.devtools("Page.captureScreenshot", {"format": "webp", "quality": 80})
        (PICTURES / f"{name}.webp").write_bytes(base64.b64decode(taken["data"]))

    def devtools(self, command, parameters):
        return ask(f"{self.session}/goog/cdp/execute", {"cmd": command, "params": parameters})["value"]


def run(label, users, seconds, meanwhile=lambda: None, **options):
    order = {"users": users, "spawn_rate_per_s": 8, "run_time_ms": seconds * 1000, "profile": label, "text": SCENARIO}
    ask(f"{WEB}/api/v1/runs", order | options)
    meanwhile()
    wait_for("end of the run", lambda: ask(f"{WEB}/stats/requests")["state"] == "stopped")


def start_target(akrida, mean_latency, port=28000):
    target = akrida("target", "--port", str(port), "--latency", f"exponential {mean_latency}", "--error-rate", "0.01")
    wait_for("target", lambda: socket.create_connection(("127.0.0.1", port))).close()
    return target


def stop(process):
    process.kill()
    process.wait()


def picture_single_process(akrida, browser):
    """A run that passes, its comparison with one against a slower target, and a paired run against both."""
    target = start_target(akrida, "5ms")
    process = akrida("-f", "scenario.yml", "--web-host", "127.0.0.1", "--web-port", "8099")
    wait_for("web UI", lambda: ask(f"{WEB}/api/v1/cluster")["workers"])
    run("release 7", 24, 20)
    browser.picture("overview", "overview", 1400, 845, "return document.querySelectorAll('canvas').length == 2")
    browser.picture("statistics", "statistics", 1300, 810, "return document.querySelectorAll('tr').length > 3")
    browser.picture("scenario", "scenario", 1300, 700, "return document.querySelector('.editor') !== null")
    stop(target)
    target = start_target(akrida, "9ms")
    run("release 8", 24, 20)
    both = ",".join(listed["id"] for listed in ask(f"{WEB}/api/v1/runs"))
    browser.picture("runs", f"runs/{both}", 1420, 900, "return document.body.innerText.includes('regressed')")
    old_target = start_target(akrida, "5ms", 28001)
    lenient = SCENARIO.replace("  - p95 < 20ms\n", "").replace("  - rps > 200\n", "")
    run("release 8 against 7", 8, 20, against="http://127.0.0.1:28001", text=lenient)
    browser.picture("paired", "overview", 1400, 900, "return document.querySelector('.time-lost') !== null")
    browser.picture("list", "runs", 1366, 340, "return document.querySelectorAll('tbody tr').length == 3")
    for one in process, target, old_target:
        stop(one)


def picture_cluster(akrida, browser):
    """A run whose leader is killed."""
    config = SOURCES / "config"
    start_target(akrida, "5ms")
    masters = [akrida("--config", config / "loopback.yml", "--node", f"master-{n}") for n in (1, 2, 3)]
    for number in (1, 2):
        akrida("--config", config / "loopback-worker.yml", "--node-id", f"worker-{number}")
    wait_for("workers", lambda: len(ask(f"{WEB}/api/v1/cluster")["workers"]) == 2)
    # It has the highest priority, but perhaps came last.
    wait_for("lead of master-1", lambda: (ask(f"{WEB}/api/v1/cluster")["leader"] or {}).get("name") == "master-1")
    ask(f"{WEB}/api/v1/scenario", {"text": SCENARIO})

    def lose_the_leader():
        time.sleep(10)
        masters[0].kill()

    run("release 7", 24, 25, lose_the_leader)
    browser.picture("charts", "charts", 1560, 985, "return document.querySelectorAll('canvas').length >= 4")
    browser.picture("cluster", "cluster", 1300, 760, "return document.body.innerText.includes('master-3')")


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    program = pathlib.Path(sys.argv[1]).resolve()
    processes = []
    with tempfile.TemporaryDirectory() as folder:

        def start(*command):
            processes.append(
                subprocess.Popen(command, cwd=folder, stderr=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
            )
            return processes[-1]

        try:
            pathlib.Path(folder, "scenario.yml").write_text(SCENARIO)
            start("chromedriver", "--port=9517")
            browser, akrida = Browser(), functools.partial(start, program)
            try:
                picture_single_process(akrida, browser)
                picture_cluster(akrida, browser)
            finally:
                ask(browser.session, method="DELETE")
        finally:
            for process in processes:
                stop(process)


main()

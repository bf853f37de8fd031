"""The tutorial from top to bottom."""

import html
import json
import re
from xml.etree import ElementTree

from clusters import is_ok, wait_for
from conftest import WARNING

DURATIONS = {
    "-t 15s": "-t 6s",
    "p95 < 300ms": "p95 < 60s",
    "timeout: 500ms": "timeout: 2500ms",
    "--stop-timeout 10s": "--stop-timeout 60s",
}
WEB_PORTS = {"m1": 8089, "m2": 8099, "m3": 8109}


def test_tutorial(reader):
    reader.open("tutorial/README.md", DURATIONS)
    write_and_run(reader)
    read_failed_report(reader)
    gate_pipeline(reader)
    kill_leader(reader)
    reader.follow("kill $(jobs")
    assert reader.type("wait").code == 0


def write_and_run(reader):
    reader.start_target()
    reader.follow("akrida check")
    output = reader.follow("--debug-user")
    assert "shopper-1" in output and "/cart/1" in output
    assert reader.received() == 4
    output = reader.follow("--headless")
    assert "PASSED" in output and re.search("VALID|DEGRADED", output)
    assert set(reader.requests(output)) == {"/login", "/account", "/cart", "/cart/[id]", "Aggregated"}


def read_failed_report(reader):
    reader.start_target(port=8001)
    assert "FAILED" in reader.follow("--html", code=1)
    report = html.unescape(re.sub("<[^>]*>", " ", reader.read("report.html")))
    assert re.search(r"FAILED.{0,300}fail_ratio < 1%", report, re.DOTALL | re.IGNORECASE)
    assert re.search(r"Failures.*\b500\b.*Samples.*\b500\b", report, re.DOTALL)
    assert "not set: token" in report


def gate_pipeline(reader):
    def failed_cases():
        return [case.get("name") for case in ElementTree.fromstring(reader.read("junit.xml")).findall(".//*[failure]")]

    done = reader.type(reader.take("gate.sh"))
    # The page states both outcomes, and the load on this machine decides.
    expected = (3, False) if "INVALID" in done.output else (0, True)
    assert (done.code, "ready to deploy" in done.output) == expected
    assert "fail_ratio < 1%" not in failed_cases()
    assert "ready to deploy" not in reader.follow("gate.sh", code=1)
    assert "fail_ratio < 1%" in failed_cases()


def kill_leader(reader):
    def leader():
        return next((name for name, port in WEB_PORTS.items() if is_ok(reader.ports[port], "/leader")), None)

    def wait_for_load():
        enough = reader.received() + 100
        wait_for("load", lambda: reader.received() >= enough)

    for command in "--node", "akrida worker", "export", "_reset":
        reader.follow(command)
    wait_for("a leader", leader)
    reader.follow("--detach")
    wait_for_load()
    assert re.search(r"Leader: m\d", reader.follow("cluster status"))
    assert not [line for name in ("m1", "m2", "m3", "worker") for line in WARNING.findall(reader.log(name))]
    killed = wait_for("a leader", leader)
    assert reader.type(reader.take("kill -9").replace("m1", killed)).code == 0
    wait_for("another leader", lambda: leader() not in (None, killed))
    wait_for_load()
    assert re.search(r"Leader: (m\d)", reader.follow("cluster status", is_healthy=False))[1] != killed
    reader.follow("runs stop")
    output = reader.follow("runs follow")
    assert "PASSED" in output
    assert reader.requests(output)["Aggregated"] == json.loads(reader.follow("_count"))["received"]

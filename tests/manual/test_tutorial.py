"""The README, the tutorials and the page on results, each from top to bottom."""

import html
import json
import re
from xml.etree import ElementTree

from clusters import ROOT, is_ok, wait_for
from conftest import BUSY_MACHINE, WARNING

FIRST_RUN_TIMES = {"-t 15s": "-t 6s", "p95 < 300ms": "p95 < 60s"}
CLUSTER_TIMES = {"timeout: 500ms": "timeout: 2500ms", "--stop-timeout 10s": "--stop-timeout 60s"}
WEB_PORTS = {"m1": 8089, "m2": 8099, "m3": 8109}


def test_readme(reader):
    port = reader.reserve_port()
    reader.environment |= {"LOCUST_MASTER_BIND_HOST": "127.0.0.1", "LOCUST_MASTER_BIND_PORT": str(port)}
    reader.environment |= {"LOCUST_WEB_HOST": "127.0.0.1", "LOCUST_WEB_PORT": str(reader.reserve_port())}
    reader.environment |= {"AKRIDA_DATA_DIR": "data"}
    changes = {
        "for: 10s }\n": "for: 3s }\n" + BUSY_MACHINE,
        "p95 < 300ms": "p95 < 60000ms",
        "--master-host m1": f"--master-host localhost:{port}",
    }
    reader.open("../README.md", changes)
    reader.start_target()
    load_one_url(reader)
    reader.follow("--debug-user")
    reader.follow("--strict")
    assert "passed" in reader.read("report.html").lower()
    before = reader.received()
    reader.follow("--worker")
    assert reader.requests(reader.follow("--master"))["Aggregated"] == reader.received() - before > 100


def test_first_run(reader):
    reader.environment["LOCUST_WEB_HOST"] = "127.0.0.1"
    reader.open("tutorial/first-run.md", FIRST_RUN_TIMES)
    write_and_run(reader)
    reader.follow("--web-port")
    wait_for("the web UI", lambda: is_ok(reader.ports[8089], "/"))
    read_failed_report(reader)
    gate_pipeline(reader)
    stop_everything(reader)


def test_cluster(reader):
    reader.open("tutorial/cluster.md", CLUSTER_TIMES)
    reader.start_target()
    kill_leader(reader)
    stop_everything(reader)


def test_reading_a_result(reader):
    reader.open("explanation/verdict.md")
    reader.start_target()
    reader.follow("shop.yml", code=1)
    assert "threshold" in reader.follow("explain")
    cells = re.findall(r"^\| (`[^|]+)", (ROOT / "docs/explanation/verdict.md").read_text(), re.MULTILINE)
    codes = re.findall(r"`(\w+)`", "".join(cells))
    known = (ROOT / "docs/reference/checks.md").read_text()
    assert len(codes) > 15 and [code for code in codes if f"| `{code}` |" not in known] == []


def load_one_url(reader):
    """Returns the number of requests."""
    sent = reader.requests(reader.follow("akrida http://"))["Aggregated"]
    assert 0 < sent == reader.received() <= 100
    return sent


def stop_everything(reader):
    reader.follow("kill $(jobs")
    assert reader.type("wait").code == 0


def write_and_run(reader):
    reader.start_target()
    before = load_one_url(reader)
    reader.follow("akrida check")
    output = reader.follow("--debug-user")
    assert "shopper-1" in output and "/cart/1" in output
    assert reader.received() - before == 4
    output = reader.follow("akrida run")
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
    done = reader.type(reader.take("gate.sh"))
    assert (done.code, "ready to deploy" in done.output) == (3 if "INVALID" in done.output else 1, False)
    assert "fail_ratio < 1%" in failed_cases()


def kill_leader(reader):
    def leader():
        return next((name for name, port in WEB_PORTS.items() if is_ok(reader.ports[port], "/leader")), None)

    def wait_for_load():
        enough = reader.received() + 100
        wait_for("load", lambda: reader.received() >= enough)

    for command in "--node", "akrida worker", "export":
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

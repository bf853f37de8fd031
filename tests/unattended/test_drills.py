"""Drills through load balancers, and drills that must fail. Times are not judged: other tests share the machine."""

import json
import re
import signal
from xml.etree import ElementTree

import pytest
from clusters import AKRIDA, wait_for

pytestmark = pytest.mark.extended

REPORTS = ("--json", "drill.json", "--html", "drill.html", "--junit", "drill.xml")
SUPERVISED = {"enabled": True, "supervised": True}


def read_drills(cluster):
    return json.loads((cluster.directory / "drill.json").read_text())["drills"]


def start_drill(cluster, *arguments):
    cluster.spawn("drill", AKRIDA, "drill", *arguments, *REPORTS, "--leader-within", "30s")
    return cluster.processes["drill"]


@pytest.mark.parametrize("balancer", ["nginx", "haproxy"])
def test_a_login_survives_behind_a_shipped_balancer(cluster, balancer):
    start_drill(cluster, "--local", "--balancer", balancer, "kill-leader", "quorum-loss").wait()
    killed, outage = read_drills(cluster)
    for drill in (killed, outage):
        assert (drill["balancer"]["login"], drill["samples"]["lost"]) == ("survived", 0), drill
        assert drill["balancer"]["requests"] > 50, drill
    assert killed["balancer"]["failed"] == 0, killed
    assert outage["leaderless_ms"] > 5000, outage
    cases = ElementTree.parse(cluster.directory / "drill.xml").iter("testcase")
    assert [case.find("failure") is None for case in cases] == [killed["passed"], outage["passed"], True]
    assert (cluster.directory / "drill.html").read_text().count('<figure class="timeline"') == 2


def test_a_balancer_without_health_checks_fails_the_drill(cluster):
    cluster.start(3, drills=SUPERVISED)
    port, servers = cluster.reserve_port(), (f"server {one} {one}\n" for one in cluster.web_addresses())
    settings = f"defaults\nmode http\nretries 0\ntimeout connect 1s\nlisten masters\nbind 127.0.0.1:{port}\n"
    settings += "log stdout format raw local0\noption httplog\n"
    cluster.spawn("haproxy", "/usr/sbin/haproxy", "-db", "-f", cluster.write("lb.cfg", settings + "".join(servers)))
    leader = cluster.leader()
    drill = start_drill(cluster, "kill-leader", "--balancer", f"http://127.0.0.1:{port}")
    cluster.processes[leader].wait()
    cluster.leader()
    # A master can be back before any of the drill's requests is sent to it.
    wait_for("a refused request", lambda: re.search(r" SC-- .*/api/v1/(queue|session)", cluster.log("haproxy")))
    cluster.revive(leader)
    assert drill.wait() == 1
    assert "requests through the load balancer failed" in str(read_drills(cluster)[0]["reasons"])


@pytest.mark.parametrize("load", [("-u", "10"), ("-u", "1000", "-r", "1"), ("--arrival-rate", "50/s")])
def test_a_worker_that_stops_during_the_election_fails_the_drill(cluster, load):
    cluster.start(3, drills=SUPERVISED)
    _, worker = [cluster.add_worker(name) for name in "ab"]
    cluster.command("run", *cluster.options_of("/page"), "--detach", *load)
    cluster.wait_for_load("/page", 100)
    leader = cluster.leader()
    drill = start_drill(cluster, "transfer")
    wait_for("the transfer", lambda: cluster.leader() != leader)
    wait_for("its contact with the new leader", lambda: cluster.workers()[worker]["heard_ms_ago"] is not None)
    cluster.processes[worker].send_signal(signal.SIGSTOP)
    assert drill.wait() == 1
    assert "the load" in str(read_drills(cluster)[0]["reasons"])


@pytest.mark.parametrize("has_sent", [False, True])
def test_a_drill_needs_a_request_before_the_fault_however_long_ago(cluster, has_sent):
    cluster.start(3, drills=SUPERVISED)
    cluster.add_worker("only")
    steps = ["GET /page", {"wait": "10m"}] if has_sent else [{"wait": "10m"}, "GET /page"]
    scenario = cluster.write("slow.json", json.dumps({"users": {"A": {"tasks": {"slow": {"steps": steps}}}}}))
    cluster.command("run", "-f", scenario, "-H", cluster.target.url, "-u", "1", "--detach")
    start_drill(cluster, "transfer").wait()
    [drill] = read_drills(cluster)
    assert drill["load_measured"] == has_sent, drill
    assert ("sent no requests before the fault" in str(drill["reasons"])) != has_sent, drill


def test_an_interrupted_drill_leaves_no_worker_in_quarantine(cluster):
    cluster.start(drills=SUPERVISED, fault_tolerance={"max_retries": 0})
    worker, _ = [cluster.add_worker(name, drills={"supervised": True}) for name in "ab"]
    cluster.detach("/page", "-u", "2")
    drill = start_drill(cluster, "kill-worker")
    cluster.processes[worker].wait()
    drill.terminate()
    assert drill.wait() == 1
    cluster.revive(worker)
    wait_for("its return", lambda: cluster.workers()[worker]["state"] != "missing" or not cluster.is_alive(worker))
    assert cluster.is_alive(worker) and cluster.workers()[worker]["state"] != "quarantined"


def test_no_worker_is_killed_whose_users_no_other_takes_over(cluster):
    cluster.start(drills=SUPERVISED)
    cluster.add_worker("only", drills={"supervised": True})
    text = "load: { users: 2, iterations_per_user: 1000 }\nusers: { A: { wait_time: 1s, tasks: { get: GET /page } } }"
    cluster.command("run", "-f", cluster.write("counted.yml", text), "-H", cluster.target.url, "--detach")
    cluster.wait_for_load("/page", 1)
    assert "iterations_per_user" in cluster.attempt("drill", "kill-worker").stderr


def test_a_degraded_cluster_gets_no_fault(cluster):
    cluster.start(3, drills=SUPERVISED)
    leader = cluster.leader()
    follower = next(name for name in cluster.nodes if name != leader)
    cluster.kill(follower)
    wait_for("its absence", lambda: any(one["is_reachable"] is False for one in cluster.api("cluster")["members"]))
    cluster.refusal("drill", "quorum-loss", *REPORTS)
    assert f"a drill is not safe: {follower}" in (cluster.directory / "drill.xml").read_text()
    assert "requested drill" not in cluster.log(leader)


def test_a_report_replaces_neither_the_backup_nor_another_report(cluster):
    cluster.write("backup", "kept")
    for options in (
        ["--backup", "backup", "--json", "./backup"],
        ["--backup", "backup", "--html", "a", "--junit", "a"],
    ):
        done = cluster.attempt("drill", "--local", "restore", *options)
        assert done.returncode != 0 and "name the same file" in done.stderr, done
    assert (cluster.directory / "backup").read_text() == "kept"


def test_a_drill_whose_terminal_is_closed_ends_as_after_an_interrupt(cluster):
    drill = start_drill(cluster, "--local", "pause-leader")
    wait_for("the drill", lambda: "pause-leader:" in cluster.log("drill"))
    drill.send_signal(signal.SIGHUP)
    assert drill.wait() == 1
    assert "SIGHUP" in json.loads((cluster.directory / "drill.json").read_text())["error"]

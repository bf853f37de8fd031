"""Workers that return after their timeout, compared with what the target received."""

import signal

import pytest
from clusters import lost_workers, wait_for

pytestmark = pytest.mark.extended


def count_shortfall(summary):
    return summary["incidents"].get("shortfall", {}).get("missing", 0)


def start_load(cluster, file, masters=1):
    cluster.start(masters, has_firewalls=True, worker_timeout_s=10, load_distribution={"rebalance_interval": "1s"})
    _, remote = [cluster.add_worker(name, *(["-f", "-"] if file.endswith(".py") else [])) for name in ("near", "far")]
    run = cluster.detach("/page", "-u", "10", file=file)
    cluster.wait_for_load("/page", 300)
    return remote, run


def await_return(cluster, worker, run):
    wait_for("its return to the run", lambda: cluster.workers()[worker]["state"] == "running")
    summary = cluster.stop(run)
    assert lost_workers(summary) == [worker]
    assert "its statistics are complete" in str(summary["validity"])
    assert summary["incidents"]["audit"] == {"lost": 0, "doubled": 0}
    return summary


@pytest.mark.parametrize(("file", "masters"), [("scenario.yml", 1), ("scenario.yml", 3), ("locustfile.py", 1)])
def test_a_worker_that_was_cut_off_sends_every_request_once(cluster, file, masters):
    remote, run = start_load(cluster, file, masters)
    for firewall in cluster.firewalls.values():
        firewall.block_workers("close", remote)
    wait_for("the timeout", lambda: lost_workers(cluster.api(f"runs/{run}")))
    if masters > 1:
        cluster.kill(cluster.leader())
    cluster.wait_for_load("/page", 300)
    # The load goes on without a leader, but is compared with the plan only when one merges statistics.
    missing_before = wait_for("the shortfall", lambda: count_shortfall(cluster.api(f"runs/{run}")))
    for firewall in cluster.firewalls.values():
        firewall.block_workers(None)
    summary = await_return(cluster, remote, run)
    assert summary["totals"]["requests"] == cluster.target.counts["/page"]
    # Its five users ran for the whole lease of 10 s.
    assert count_shortfall(summary) < missing_before - 30


def test_a_worker_that_was_paused_sends_no_request_after_its_timeout(cluster):
    remote, run = start_load(cluster, "scenario.yml")
    cluster.processes[remote].send_signal(signal.SIGSTOP)
    wait_for("the timeout", lambda: lost_workers(cluster.api(f"runs/{run}")))
    cluster.wait_for_load("/page", 300)
    missing_before = count_shortfall(cluster.api(f"runs/{run}"))
    cluster.processes[remote].send_signal(signal.SIGCONT)
    summary = await_return(cluster, remote, run)
    # Each of its users may have had a request under way.
    assert 0 <= cluster.target.counts["/page"] - summary["totals"]["requests"] <= 5
    assert count_shortfall(summary) > missing_before - 15, "the pause still counts as missing"


def test_a_worker_that_missed_a_reset_reports_what_it_sent_after_it(cluster):
    remote, run = start_load(cluster, "scenario.yml")
    [firewall] = cluster.firewalls.values()
    firewall.block_workers("close", remote)
    cluster.wait_for_load("/page", 200)
    before = cluster.target.counts["/page"]
    assert cluster.request("/stats/reset")[0] == 200
    after = cluster.target.counts["/page"]
    wait_for("the timeout", lambda: lost_workers(cluster.api(f"runs/{run}")))
    firewall.block_workers(None)
    summary = await_return(cluster, remote, run)
    assert "reached it late" in str(summary["validity"])
    counted, received = summary["totals"]["requests"], cluster.target.counts["/page"]
    # Half a second of its five users may be on either side of the reset.
    assert received - after - 60 <= counted <= received - before + 60

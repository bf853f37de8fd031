"""Which workers a run gets."""

import pytest
from clusters import QUEUED, WITH_LOCUST, lost_workers, wait_for
from servers import Recorder

pytestmark = pytest.mark.extended


@pytest.mark.parametrize("file", ["scenario.yml", "locustfile.py"])
def test_a_spare_replaces_the_only_worker(cluster, file):
    cluster.start(worker_timeout_s=5)
    workers = {cluster.add_worker(name, *WITH_LOCUST) for name in "ab"}
    run = cluster.detach("/page", "--workers", "1", file=file)
    cluster.wait_for_load("/page")
    [lost] = cluster.workers_of(run)
    cluster.kill(lost)
    wait_for("the spare", lambda: cluster.workers_of(run) == workers - {lost})
    cluster.wait_for_load("/page")
    summary = cluster.stop(run)
    assert (summary["run"]["stop_reason"], lost_workers(summary)) == ("requested", [lost])


def assert_placed(cluster, *, unfit, fit, file, reason):
    """The worker that fits is neither first nor last, by name or by age."""
    cluster.start()
    first = cluster.add_worker("a", *unfit)
    waiting = cluster.detach("/waiting", "--workers", "1", *QUEUED, file=file)
    assert f"0 of 1 found, 1 {reason}" in cluster.command("runs", "queue")
    fitting = cluster.add_worker("b", *fit)
    last = cluster.add_worker("c", *unfit)

    def assert_runs_there(run, path, excluded=()):
        cluster.wait_for_load(path)
        assert cluster.workers_of(run) == {fitting}
        summary = cluster.stop(run)
        cluster.assert_exact(summary, path)
        assert sorted(one["name"] for one in summary["run"]["excluded_workers"]) == list(excluded)
        # It did not get there as the spare of one that had failed.
        assert [name for name in (first, last) if "cannot be prepared" in cluster.log(name)] == list(excluded)

    assert_runs_there(waiting, "/waiting")
    assert_runs_there(cluster.detach("/one", "--workers", "1", file=file), "/one")
    assert_runs_there(cluster.detach("/all", file=file), "/all", excluded=(first, last))


def test_a_locustfile_gets_a_worker_with_locust(cluster):
    # Every worker would take a `locustfile.py` in its directory as its own.
    assert_placed(cluster, unfit=(), fit=WITH_LOCUST, file="visitor.py", reason="not set up for this kind")


def test_a_run_gets_a_worker_that_may_reach_its_host(cluster, target):
    unfit, fit = (("--allow-host", server.address) for server in (cluster.own(Recorder()), target))
    assert_placed(cluster, unfit=unfit, fit=fit, file="scenario.yml", reason="not allowed to reach its hosts")


def test_a_strict_run_fails_if_iterations_leave_with_their_worker(cluster, target):
    cluster.start()
    for name in "ab":
        cluster.add_worker(name)
    text = "{ load: { iterations_per_user: 9000, users: 1 }, users: { U: { wait_time: 0.1, tasks: { t: GET /i } } } }"
    options = ("-f", cluster.write("counted.yml", text), "-H", target.url, "--workers", "1", "--strict", "--detach")
    run = cluster.command("run", *options)
    cluster.wait_for_load("/i")
    (worker,) = cluster.workers_of(run)
    cluster.processes[worker].terminate()
    assert "iterations were not completed" in str(cluster.ended(run)["verdict"]["reasons"])

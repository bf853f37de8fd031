"""Trends outlive the runs that others evict, and a backup of them is restored in a drill."""

import json

import pytest
from clusters import wait_for

pytestmark = pytest.mark.extended

KEY_FIGURES = ("id", "requests", "failures", "validity", "rps", "p95_us", "users_max", "version", "started_unix_ms")


def save_nightly(cluster, path):
    cluster.command("scenarios", "save", "nightly", *cluster.options_of(path), "-u", "1", "-t", "1s")


def run_nightly(cluster):
    run = cluster.command("scenarios", "start", "nightly", "--detach")
    cluster.ended(run)
    return run


def test_a_trend_outlives_its_runs_and_every_master(cluster):
    cluster.start(3, retention={"max_runs": 2, "trend_runs": 3})
    cluster.add_worker("only")
    before = []
    for path in ("/page", "/page", "/broken", "/page"):
        save_nightly(cluster, path)
        run_nightly(cluster)
        before.append(cluster.api("trend?scenario=nightly")["runs"][-1])
    wait_for("the last record", lambda: cluster.api("cluster")["retention"]["trend_runs"] == 3)
    cluster.settings.pop("retention")
    cluster.restart_masters()
    wait_for("the worker", lambda: all(worker["heard_ms_ago"] is not None for worker in cluster.workers().values()))
    for _ in range(3):
        cluster.ended(cluster.detach("/other", "-t", "1s"))

    trend = cluster.api("trend?scenario=nightly")
    assert trend["runs"] == []
    for kept, run in zip(trend["evicted"], before[1:], strict=True):
        assert [kept[key] for key in KEY_FIGURES] == [run[key] for key in KEY_FIGURES]
        assert kept["verdict"]["exit_code"] == run["verdict"]["exit_code"]
    assert [bool(run["verdict"]["reasons"]) for run in trend["evicted"]] == [False, True, False]
    assert cluster.command("runs", "trend", "nightly").count("evicted") == 3
    assert "History: 2 of 2 runs" in cluster.command("cluster", "status")
    cluster.command("runs", "delete", before[1]["id"])
    assert len(cluster.api("trend?scenario=nightly")["evicted"]) == 2


def drill_restore(cluster, *arguments):
    done = cluster.attempt("drill", "restore", "--json", "drill.json", *arguments)
    [drill] = json.loads((cluster.directory / "drill.json").read_text())["drills"]
    assert done.returncode == (0 if drill["passed"] else 1), done.stdout + done.stderr
    return drill


def test_the_restore_drill_passes_a_good_backup_and_names_what_is_wrong_with_others(cluster):
    cluster.start()
    cluster.add_worker("only")
    save_nightly(cluster, "/page")
    cluster.command("schedules", "add", "yearly", "--scenario", "nightly", "--cron", "0 0 1 1 *")
    run_nightly(cluster)
    cluster.command("cluster", "snapshot", "good.backup")
    run_nightly(cluster)
    sent = cluster.target.counts["/page"]

    drill = drill_restore(cluster, "--backup", "good.backup")
    assert (drill["reasons"], drill["restored"]) == ([], {"runs": 1, "scenarios": 1, "schedules": 1})
    assert drill["newer_in_source"] == {"runs": 1, "scenarios": 0, "schedules": 0}
    assert drill_restore(cluster)["restored"]["runs"] == 2
    assert drill_restore(cluster, "--local", "--backup", "good.backup")["newer_in_source"] is None

    good = (cluster.directory / "good.backup").read_bytes()
    middle = len(good) // 2
    for damaged, damage in [
        (good[:middle], "bytes are there"),
        (good[:middle] + b"?" + good[middle + 1 :], "checksum"),
    ]:
        (cluster.directory / "bad.backup").write_bytes(damaged)
        assert damage in drill_restore(cluster, "--backup", "bad.backup")["reasons"][0]
    assert cluster.target.counts["/page"] == sent

    cluster.settings["data_dir"] = "data of another cluster"
    cluster.restart_masters()
    assert "the backup is of cluster" in drill_restore(cluster, "--backup", "good.backup")["reasons"][0]

"""Schedules, with a field for seconds."""

import json

import pytest
from clusters import wait_for


def save(cluster, *load, name="shop"):
    cluster.command("scenarios", "save", name, *cluster.options_of("/shop"), *load)


def adding(cron, *options, name="often", scenario="shop"):
    return "schedules", "add", name, "--scenario", scenario, "--cron", cron, *options


def schedule(cluster):
    [listed] = cluster.api("schedules")
    return listed


@pytest.mark.extended
def test_each_occurrence_is_settled_once_across_a_leader_kill(cluster, target):
    cluster.start(3)
    cluster.add_worker("only")
    save(cluster, "-t", "2s")
    cluster.command(*adding("*/5 * * * * *", "--timezone", "Europe/Berlin"))
    outcomes = {}

    def started():
        for one in schedule(cluster)["occurrences"]:
            assert outcomes.setdefault(one["due_unix_ms"], one["run"]) == one["run"]
        return [run for _, run in sorted(outcomes.items()) if run]

    wait_for("two occurrences", lambda: len(started()) >= 2)
    cluster.kill(cluster.leader())
    enough = len(started()) + 2
    wait_for("two of the new leader", lambda: len(started()) >= enough)
    cluster.command("schedules", "pause", "often")

    runs, paused = started(), schedule(cluster)
    summaries = [cluster.ended(run) for run in runs]
    assert sorted(run["id"] for run in cluster.api("runs")) == sorted(runs)
    assert len(runs) + paused["missed"] == (max(outcomes) - min(outcomes)) / 5000 + 1
    assert sum(summary["totals"]["requests"] for summary in summaries) == target.counts["/shop"] > 0

    # Another schedule shows that the leader has passed a time at which this one would have been due.
    cluster.command(*adding("*/5 * * * * *", name="witness"))
    wait_for("the other schedule", lambda: len(cluster.api("runs")) > len(runs))
    cluster.command("schedules", "delete", "witness")
    assert schedule(cluster) == paused and paused["next_unix_ms"] is None
    cluster.command("schedules", "resume", "often")
    wait_for("an occurrence after the pause", lambda: len(started()) > len(runs))


def test_an_occurrence_that_would_overlap_is_reported(cluster):
    cluster.start()
    save(cluster, "-t", "1h")
    cluster.command(*adding("* * * * * *", "--workers", "1"))
    run = wait_for("an occurrence", lambda: cluster.api("queue"))[0]["id"]

    def missed(state):
        return [one for one in cluster.events("schedule.missed") if f"{run} was still {state}" in one["reason"]]

    wait_for("the webhook", lambda: missed("queued"))
    cluster.add_worker("busy")
    cluster.add_worker("free")
    earlier = len(missed("active"))
    event = wait_for("the webhook", lambda: missed("active")[earlier:])[0]
    assert (event["schedule"], event["passed"], event["run"]["scenario"]) == ("often", False, "shop")
    assert "schedule often missed" in cluster.command("cluster", "status")

    cluster.command("schedules", "pause", "often")
    assert schedule(cluster)["occurrences"][0]["reason"] in cluster.command("schedules", "list")
    assert cluster.metrics()['locust_schedule_missed_total{schedule="often"}'] == schedule(cluster)["missed"] >= 2
    cluster.command("schedules", "delete", "often")
    cluster.wait_for_load("/shop")
    assert [one["id"] for one in cluster.api("runs") + cluster.api("queue")] == [run]


@pytest.mark.extended
def test_bad_input_is_explained_and_changes_nothing(cluster):
    cluster.accounts = {"admin": "operator", "bob": "tester"}
    cluster.start()
    save(cluster, "-t", "1s")
    save(cluster, name="endless")
    cluster.command(*adding("0 2 29 2 *", name="rare"))
    before = cluster.api("schedules"), cluster.api("scenarios")
    for arguments, message in [
        (adding("0 2 30 2 *"), "never fires"),
        (adding("61 * * * *"), "invalid cron expression"),
        (adding("* * *"), "invalid cron expression"),
        (adding("*/0 * * * *"), "invalid cron expression"),
        (adding(""), "invalid cron expression"),
        (adding("@daily", "--timezone", "Europe/Atlantis"), 'unknown time zone "Europe/Atlantis"'),
        (adding("@daily", scenario="absent"), "absent"),
        (adding("@daily", scenario="endless"), "must end by itself"),
        (adding("@daily", "-H", f"http://ann:secret@{cluster.target.address}"), "takes no credentials"),
        (adding("@daily", name="rare"), "exists already"),
        (adding("@daily", name="two words"), "invalid schedule name"),
        (("schedules", "pause", "absent"), "no schedule named absent"),
        (("schedules", "delete", "absent"), "no schedule named absent"),
        (("scenarios", "delete", "shop"), "while schedule rare starts it"),
    ]:
        assert message in cluster.refusal(*arguments), arguments
    assert cluster.request("/api/v1/schedules/delete", {"name": "rare"}, user="bob")[0] == 403
    assert (json.loads(cluster.command("schedules", "list", "--json")), cluster.api("scenarios")) == before

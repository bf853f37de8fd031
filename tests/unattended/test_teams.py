"""Baselines, deleted runs and tokens of several accounts."""

import json

import pytest
from clusters import QUEUED, WITH_LOCUST

TEAMS = {"admin": "operator", "ann": "tester", "bob": "tester"}


def finished_run(cluster, path, **options):
    run = cluster.detach(path, **options)
    cluster.wait_for_load(path)
    cluster.stop(run)
    return run


@pytest.mark.extended
def test_two_teams_files_of_one_name_share_no_baseline_or_trend(cluster):
    cluster.accounts = TEAMS
    cluster.start()
    cluster.add_worker("only", *WITH_LOCUST)
    runs = {"ann": [], "bob": []}
    for edit in range(2):
        for team, own in runs.items():
            own.append(finished_run(cluster, f"/{team}-{edit}", file="locustfile.py", user=team))

    def trend(*options, user):
        shown = json.loads(cluster.command("runs", "trend", "locustfile.py", "--json", *options, user=user))
        return shown["baseline"], [run["id"] for run in shown["runs"]]

    cluster.command("runs", "pin", runs["ann"][0], user="ann")
    assert "baseline" in cluster.refusal("runs", "compare", "baseline", runs["bob"][1], user="bob")
    cluster.command("runs", "pin", runs["bob"][0], user="bob")
    for team, own in runs.items():
        assert trend(user=team) == trend("--run", own[1], user="admin") == (own[0], own)
        assert cluster.api(f"runs/{own[1]}/compare?base=baseline")["base"] == own[0]
        compared = cluster.attempt("runs", "compare", "baseline", own[1], "--json", user=team)
        assert json.loads(compared.stdout)["base"] == own[0]


@pytest.mark.extended
def test_a_deleted_run_is_audited_and_stays_deleted(cluster):
    cluster.accounts = TEAMS
    cluster.start(3)
    cluster.add_worker("only")
    baseline = finished_run(cluster, "/kept", user="ann")
    cluster.command("runs", "pin", baseline, user="ann")
    run = cluster.detach("/broken", user="ann")
    cluster.wait_for_load("/broken")
    queued = cluster.detach("/queued", "--workers", "2", *QUEUED, user="ann")
    for refused, message in [(baseline, "unpin it first"), (run, "stop it first"), (queued, "stop it first")]:
        assert message in cluster.refusal("runs", "delete", refused, user="ann")
    cluster.stop(run)
    assert cluster.request(f"/api/v1/runs/{run}/delete", {}, user="bob")[0] == 403
    assert cluster.api(f"runs/{run}/samples")["failures"]

    def assert_deleted():
        assert [one["id"] for one in cluster.api("runs") + cluster.api("queue")] == [baseline, queued]
        for part in ["", "/samples", "/files/report.html"]:
            assert cluster.request(f"/api/v1/runs/{run}{part}")[0] == 404
        assert "/broken" not in cluster.request("/stats/requests")[1]
        deletions = [one for one in cluster.api("audit") if one["what"].endswith("/delete") and not one["refusal"]]
        assert [(one["who"], one["detail"]) for one in deletions] == [("ann", run)]

    cluster.command("runs", "delete", run, user="ann")
    assert_deleted()
    cluster.restart_masters()
    assert_deleted()


def test_tokens_follow_their_account(cluster):
    names = ["admin", "removed", "demoted"]
    cluster.accounts = dict.fromkeys(names, "operator")
    cluster.start()

    def create(name, **maker):
        return cluster.api("tokens", {"name": name, "role": "operator"}, **maker)["token"]

    def rights(token):
        return tuple(cluster.request(f"/api/v1/{path}", token=token)[0] for path in ("runs", "audit"))

    tokens = {}
    for name in names:
        own, revoked = create(f"{name}-own", user=name), create(f"{name}-revoked", user=name)
        tokens[name] = [own, create(f"{name}-child", token=own), create(f"{name}-orphan", token=revoked)]
        cluster.api("tokens/revoke", {"name": f"{name}-revoked"})
        assert rights(revoked) == (401, 401)
        # A new token of that name must not adopt the orphan.
        create(f"{name}-revoked")
        assert list(map(rights, tokens[name])) == [(200, 200)] * 3

    cluster.accounts = {"admin": "operator", "demoted": "viewer"}
    cluster.restart_masters()
    for name, expected in {"admin": (200, 200), "removed": (401, 401), "demoted": (200, 403)}.items():
        assert list(map(rights, tokens[name])) == [expected] * 3, name

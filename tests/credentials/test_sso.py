"""People who sign in at a provider, and pipelines that bring a token of their issuer."""

import json
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from clusters import AKRIDA, request, wait_for
from issuers import NEW_KEYS
from sign_on import ROLES, bearer, begin, finish, identify, ports, refusals, start

# For so long after its expiry a token is accepted, since clocks differ.
LEEWAY_S = 60


def test_a_bad_token_of_a_pipeline_is_refused_and_audited(cluster, issuer):
    start(cluster, issuer, masters=3)
    now, good = int(time.time()), {"repository": "tester/shop"}
    assert identify(ports(cluster)[0], bearer(issuer.sign(**good))) == (200, "pipeline:tester")
    for cause, changes in [
        ("has expired", {"exp": now - LEEWAY_S - 5}),
        ("no valid claim `exp`", {"exp": None}),
        ("not valid yet", {"nbf": now + 600}),
        ("another audience", {"aud": "other"}),
        ("issuer is not in", {"iss": f"{issuer.url}/other"}),
        ("another issuer", {"iss": f"{issuer.url}/"}),
        ("not signed", {"key": "", "algorithm": "none"}),
        ("not signed", {"key": "k" * 32, "algorithm": "HS256"}),
        ("not signed", {"key": NEW_KEYS["RS256"]()}),
        ("fit no entry", {"repository": "evil/tester/shop"}),
    ]:
        audited = refusals(cluster).count(cause)
        status, reason = identify(ports(cluster)[0], bearer(issuer.sign(**good | changes)))
        assert status == 401 and cause in reason, changes
        assert refusals(cluster).count(cause) == audited + 1, changes


def test_keys_are_cached_and_follow_a_rotation(cluster, issuer):
    start(cluster, issuer)
    [port], earlier = ports(cluster), []
    for algorithm in NEW_KEYS:
        issuer.rotate(algorithm)
        token = bearer(issuer.sign(repository="viewer/x"))
        assert identify(port, token)[0] == 200
        fetches = issuer.key_fetches
        assert [identify(port, token)[0] for _ in range(20)] == [200] * 20 and issuer.key_fetches == fetches
        earlier.append(token)
    assert identify(port, earlier[0])[0] == 401
    issuer.key = NEW_KEYS[issuer.algorithm]()
    assert identify(port, bearer(issuer.sign(repository="viewer/x")))[0] == 200, "a new key with the old id"


def test_a_provider_that_hangs_holds_up_no_other_request(cluster, issuer):
    start(cluster, issuer)
    [port], session = ports(cluster), finish(cluster, begin(cluster, issuer))
    known = bearer(issuer.sign(repository="viewer/x"))
    assert identify(port, known)[0] == 200
    issuer.is_responsive.clear()
    issuer.rotate()
    with ThreadPoolExecutor(40) as pool:
        waiting = [pool.submit(request, port, "/api/v1/login/sso", {}) for _ in range(20)]
        unknown = bearer(issuer.sign(repository="viewer/x"))
        waiting += [pool.submit(request, port, "/api/v1/session", headers=unknown) for _ in range(20)]
        assert [identify(port, known)[0], identify(port, session)[0], cluster.request("/api/v1/runs")[0]] == [200] * 3
        assert not any(one.done() for one in waiting)
    # Balancers take a master out for a status from 502 on.
    assert {one.result()[0] for one in waiting} == {424}


def test_a_bad_sign_in_is_refused_and_audited(cluster, issuer):
    start(cluster, issuer, masters=3)
    for cause, claims in [
        ("has expired", {"exp": int(time.time()) - LEEWAY_S - 5}),
        ("another audience", {"aud": "other"}),
        ("another issuer", {"iss": "https://other.test"}),
        ("not signed", {"key": "", "algorithm": "none"}),
        ("of another sign-in", {"nonce": "other"}),
        ("no value of the claim `groups`", {"groups": ["sales"]}),
    ]:
        assert cause in finish(cluster, begin(cluster, issuer, **claims)) and cause in refusals(cluster)
    own, other = begin(cluster, issuer), begin(cluster, issuer)
    assert "not begun in this browser" in finish(cluster, {**other, "attempt": own["attempt"]})
    for elsewhere in ("https://evil.test/", "//evil.test", "\\\\evil.test", "../other"):
        status, text = request(ports(cluster)[0], "/api/v1/login/sso", {"next": elsewhere})
        assert status == 401 and "on another site" in text
    assert "on another site" in refusals(cluster) and not cluster.api("sessions")


def test_a_state_works_once_also_after_a_logout_and_a_failover(cluster, issuer):
    start(cluster, issuer, masters=3)
    returned = begin(cluster, issuer)
    with ThreadPoolExecutor(4) as pool:
        [session] = [one for one in pool.map(finish, [cluster] * 4, [returned] * 4) if isinstance(one, dict)]
    assert request(ports(cluster)[0], "/api/v1/logout", {}, session)[0] == 204
    cluster.kill(cluster.leader())
    assert "finished already" in finish(cluster, returned) and "finished already" in refusals(cluster)


def test_both_ways_in_allow_on_each_route_what_a_password_of_that_role_does(cluster, issuer):
    start(cluster, issuer)
    [port], paths = ports(cluster), cluster.api("openapi.json")["paths"]
    routes = [(path, method) for path in paths for method in paths[path] if "/log" not in path and method != "put"]
    routes += [("/swarm", "post"), ("/stop", "get"), ("/stats/reset", "get"), ("/stats/requests", "get")]

    def table(ask):
        # A list is the body of no change, so nothing is changed.
        statuses = {
            route: ask(route[0].replace("{", "").replace("}", ""), [] if route[1] == "post" else None)[0]
            for route in routes
        }
        assert 401 not in statuses.values()
        return {route for route, status in statuses.items() if status == 403}

    forbidden = []
    for role in ROLES:
        forbidden.append(table(lambda path, body, role=role: cluster.request(path, body, user=role)))
        session = finish(cluster, begin(cluster, issuer, groups=[role, "viewer"]))
        assert table(lambda path, body, headers=session: request(port, path, body, headers)) == forbidden[-1]
        pipeline = bearer(issuer.sign(repository=f"{role}/x"))
        of_people = {route for route in routes if route[0].startswith("/api/v1/tokens") and role != "operator"}
        assert (
            table(lambda path, body, headers=pipeline: request(port, path, body, headers)) == forbidden[-1] | of_people
        )
    assert forbidden[0] > forbidden[1] > forbidden[2]


def test_ending_sessions_counts_them_and_refuses_a_name_that_just_misses(cluster, issuer):
    start(cluster, issuer)
    [port], session = ports(cluster), finish(cluster, begin(cluster, issuer))
    operator = bearer(issuer.sign(repository="operator/x"))

    def end(user):
        status, text = request(port, "/api/v1/sessions/end", {"user": user}, operator)
        return json.loads(text).get("ended", status), identify(port, session)[0]

    names = ["ann@shop.test", "sso:Ann@shop.test", "pipeline:tester", "sso:bo@shop.test", "sso:ann@shop.test"]
    assert [end(name) for name in names] == [(400, 200), (400, 200), (400, 200), (0, 200), (1, 401)]


def test_a_master_that_admits_other_callers_is_reported(cluster, issuer):
    start(cluster, issuer, masters=3)
    assert "pipelines" not in cluster.command("cluster", "status") + cluster.attempt("doctor").stdout
    follower = next(name for name in cluster.nodes if name != cluster.leader())
    cluster.settings["web"]["pipelines"].pop()
    cluster.write_configuration()
    cluster.kill(follower)
    cluster.revive(follower)
    address = f"127.0.0.1:{cluster.nodes[follower]['web_port']}"
    difference = f"{follower} has other settings than the rest: master.web.pipelines[operator]"
    wait_for("the difference", lambda: difference in cluster.attempt("doctor").stdout)
    wait_for(
        "the warning", lambda: "has other users" in cluster.attempt("cluster", "status", "--masters", address).stdout
    )
    assert cluster.log(cluster.leader()).count(f"{follower} has other users") == 1


def test_a_person_loses_access_with_time_and_with_the_settings(cluster, issuer):
    start(cluster, issuer, session_lifetime="1h", token_lifetime_days=7)
    [port], session = ports(cluster), finish(cluster, begin(cluster, issuer))

    def make(headers, **token):
        status, text = request(port, "/api/v1/tokens", {"name": "own", "role": "operator", **token}, headers)
        return status, json.loads(text)

    assert make(session, days=8)[0] == 400
    token = bearer(make(session)[1]["token"])
    [listed] = cluster.api("tokens")
    assert (listed["made_by"], listed["expires_unix_ms"] - listed["made_unix_ms"]) == ("sso:ann@shop.test", 7 * 864e5)
    assert make(token, name="successor")[0] == 403
    assert make(bearer(issuer.sign(repository="operator/x")), name="successor")[0] == 403

    def restart(**oidc):
        cluster.settings["web"]["oidc"] |= oidc
        cluster.restart_masters()
        return [identify(port, one)[0] for one in (session, token)]

    assert restart() == [200, 200]
    assert restart(session_lifetime="3s") == [401, 200]
    short = finish(cluster, begin(cluster, issuer))
    wait_for("the end of the session", lambda: identify(port, short)[0] == 401)
    assert len(cluster.api("sessions")) == 1, "the one that had an hour"
    assert restart(session_lifetime="1h", roles={"operator": "operator"}) == [401, 200]
    assert restart(roles={"viewer": "operator"}) == [401, 401]


@pytest.mark.parametrize("file", ["scenario.yml", "locustfile.py"])
def test_a_run_outlasts_its_first_token_only_with_a_command(cluster, issuer, serve, file):
    start(cluster, issuer)
    cluster.add_worker("a", *(("-f", "-") if file.endswith(".py") else ()))
    outage = [(503, "")] * 2

    def mint(_):
        token = issuer.sign(repository="tester/x", exp=int(time.time()) - LEEWAY_S + 10)
        return outage.pop() if outage else (200, token)

    tokens = serve(mint)

    def run(path, **variables):
        command = [AKRIDA, "run", *cluster.options_of(path, file), "-u", "2", "-t", "15s", "--summary-json", "s.json"]
        options = {"cwd": cluster.directory, "stdin": subprocess.DEVNULL, "timeout": 180}
        return subprocess.run(command, env=cluster.environment | variables, capture_output=True, text=True, **options)

    renewed = run("/renewed", AKRIDA_TOKEN_COMMAND=f"curl -fsS {tokens}")
    assert renewed.returncode == 0, renewed.stderr
    cluster.assert_exact(json.loads((cluster.directory / "s.json").read_text()), "/renewed")
    assert cluster.api("runs")[0]["owner"] == "pipeline:tester"
    fixed = run("/fixed", AKRIDA_TOKEN=subprocess.check_output(["curl", "-fsS", tokens], text=True))
    assert fixed.returncode != 0 and "the token has expired" in fixed.stderr
    assert f"The run goes on. Follow it with 'akrida runs follow {cluster.api('runs')[0]['id']}'" in fixed.stderr
    assert "AKRIDA_TOKEN_COMMAND: the command has failed" in run("/failed", AKRIDA_TOKEN_COMMAND="false").stderr


@pytest.mark.parametrize(
    ("changes", "cause"),
    [
        ({"claims": {}}, "other projects would fit"),
        ({"claims": {"sub": ["repo:shop/*", "*:*"], "aud": "akrida"}}, "other projects would fit"),
        ({"claims": {"ref": "refs/heads/main"}}, "other projects would fit"),
        ({"claims": {"sub": "repo:*:ref:refs/heads/main"}}, "no `*` in the owner"),
        ({"claims": {"repository": ["company/*", "*/shop"]}}, "no `*` in the owner"),
        ({"claims": {"project_path": "company*"}}, "no `*` in the owner"),
        ({"issuer": "http://ci.test"}, "expected https://"),
        ({"role": "admin"}, "`operator`"),
    ],
)
def test_an_unsafe_pipeline_is_refused_with_its_line(tmp_path, akrida, changes, cause):
    pipeline = {"name": "ci", "issuer": "https://ci.test", "audience": "a", "claims": {"sub": "x"}, "role": "tester"}
    (tmp_path / "m.yml").write_text(f"master:\n  web:\n    pipelines:\n      - {json.dumps(pipeline | changes)}\n")
    done = akrida("check-config", "m.yml")
    assert done.returncode == 2 and cause in done.stdout and "m.yml:4" in done.stdout

"""A distinct secret by each way in, against a target that echoes everything. No output may have any."""

import base64
import contextlib
import hashlib
import json
from urllib.parse import unquote

import pytest
from clusters import Cluster, wait_for

WAYS = ["environment", "column", "named_column", "extracted", "setup", "basic", "client", "oauth", "header", "cookie"]
# Encodings change the punctuation, and leave the core to search for.
CORES = {way: hashlib.sha256(way.encode()).hexdigest()[:14] for way in WAYS}
SECRETS = {way: f'a/+"&{core}' for way, core in CORES.items()}
ENVIRONMENT = {"ZONE": SECRETS["environment"], "LOGIN": SECRETS["basic"], "APP": SECRETS["client"], "CITY": "Trondheim"}
SCENARIO = """
variables: {zone: "${ZONE}", login: "${LOGIN}", app: "${APP}", city: "${CITY}"}
secret: {city: false}
data: {row: {file: rows.json, secret: [code]}}
setup: [{get: /issue/setup, extract: {tenant: $.v}}]
users:
  U:
    wait_time: 0.2
    tasks:
      t:
        - {get: /issue/extracted, extract: {ticket: {json: $.v, secret: true}}}
        - {get: /issue/header, extract: {badge: $.v}}
        - {get: /issue/cookie, extract: {basket: {cookie: b}}}
        - post: "/echo/{{ zone | urlencode }}"
          query: {a: "{{ ticket }}", b: "{{ row.code }}", c: "{{ city }}"}
          json: ["{{ tenant }}", "{{ row.password }}", "{{ zone | base64 }}", "{{ badge }}"]
          auth: {basic: "ann:{{ login }}"}
          headers: {X-Api-Key: "{{ badge }}"}
          check: {status: 200, json: {$.path: other}}
        - get: /echo/oauth
          auth: {oauth2: {token_url: /issue/oauth, client_id: shop, client_secret: "{{ app }}"}}
          check: {json: {$.said: other}}
        - log: "{{ city }} {{ ticket }} {{ zone }} {{ row.code }} {{ basket }}"
        - fail: "{{ city }} {{ ticket }} {{ tenant }} {{ row.password }}"
"""
LOCUSTFILE = """
import logging, os
from locust import HttpUser, constant, task

class U(HttpUser):
    wait_time = constant(0.2)

    @task
    def t(self):
        token = self.client.get("/issue/oauth").json()["access_token"]
        with self.client.get("/echo", headers={"Authorization": f"Bearer {token}"}, catch_response=True) as response:
            response.failure(response.json()["said"])
        logging.warning(os.environ["API_TOKEN"])
        raise ValueError(os.environ["API_TOKEN"])
"""
REPORTS = [
    "--csv",
    "out",
    "--html",
    "out.html",
    "--summary-json",
    "out.json",
    "--junit",
    "out.xml",
    "--markdown",
    "out.md",
]
LOCAL = ["--headless", "-t", "2s", *REPORTS, "--request-log", "out.log"]


def find(content):
    content = content.encode() if isinstance(content, str) else content

    def forms(core):
        return [core, core.hex().encode(), *(base64.b64encode(core[shift:])[:12] for shift in range(3))]

    return {way for way, core in CORES.items() if any(form in content for form in forms(core.encode()))}


def assert_clean(directory, *patterns, **texts):
    for pattern in patterns:
        files = {str(path): path.read_bytes() for path in directory.glob(pattern) if path.is_file()}
        assert files, pattern
        texts |= files
    assert {name: find(text) for name, text in texts.items() if find(text)} == {}


class Echo:
    def __init__(self, serve):
        self.received, self.url = set(), serve(self.answer)

    def answer(self, request):
        self.received |= find(f"{request.path} {request.headers} {request.body}")
        if request.path == "/issue/oauth":
            return 200, {"access_token": SECRETS["oauth"], "expires_in": 60}
        if request.path == "/issue/cookie":
            return 200, {}, ("Set-Cookie", f"b={CORES['cookie']}; Path=/")
        if request.path.startswith("/issue/"):
            return 200, {"v": SECRETS[request.path.removeprefix("/issue/")]}
        said = request.headers["Authorization"].split()[1]
        return 200, {
            "path": unquote(request.path),
            "said": said,
            "all": [*request.headers.values(), request.body.decode()],
        }


@pytest.fixture
def echo(serve, tmp_path):
    (tmp_path / "s.yml").write_text(SCENARIO)
    (tmp_path / "rows.json").write_text(json.dumps([{"code": SECRETS["column"], "password": SECRETS["named_column"]}]))
    return Echo(serve)


@pytest.fixture
def cluster(tmp_path, echo):
    with contextlib.closing(Cluster(tmp_path, echo)) as created:
        yield created


def submit(cluster, *arguments):
    """Only the client has the variables."""
    plain, cluster.environment = cluster.environment, cluster.environment | ENVIRONMENT
    done = cluster.attempt(*arguments, "-f", "s.yml", "-H", cluster.target.url)
    cluster.environment = plain
    return done.stdout + done.stderr


def assert_runs(cluster, *command):
    cluster.target.received.clear()
    done = cluster.attempt(*command)
    assert cluster.target.received == set(WAYS), done.stdout + done.stderr


def test_a_local_run_shows_no_secret(akrida, echo, serve, tmp_path):
    exports = []
    collector = serve(lambda request: exports.append(request.body) or (200, ""))
    done = akrida("-f", "s.yml", "-H", echo.url, *LOCAL, "--otlp", OTEL_EXPORTER_OTLP_ENDPOINT=collector, **ENVIRONMENT)
    assert echo.received == set(WAYS)
    assert_clean(tmp_path, "out*", console=done.stdout, otlp=exports[-1])
    assert "Trondheim *** *** ***" in done.stdout
    assert "c=Trondheim" in (tmp_path / "out.log").read_text()


def test_debugging_shows_secrets_only_on_request(akrida, echo):
    arguments = "-f", "s.yml", "-H", echo.url, "--debug-user"
    assert find(akrida(*arguments, **ENVIRONMENT).stdout) == set()
    assert find(akrida(*arguments, "--show-secrets", **ENVIRONMENT).stdout) == set(WAYS)


def test_a_locustfile_shows_no_secret(akrida, echo, tmp_path):
    (tmp_path / "l.py").write_text(LOCUSTFILE)
    run, debug = (
        akrida("-f", "l.py", "-H", echo.url, *mode, API_TOKEN=SECRETS["environment"]).stdout
        for mode in (LOCAL, ["--debug-user"])
    )
    assert echo.received == {"oauth"} and "ValueError: ***" in run
    assert_clean(tmp_path, "out*", run=run, debug=debug)


def test_a_cluster_stores_and_serves_no_secret(cluster, tmp_path):
    trust = {"secret": "the secret of this cluster"}
    cluster.start(3, cluster=trust)
    cluster.add_worker("a", cluster=trust)
    submit(cluster, "scenarios", "save", "shop")
    console = submit(cluster, "run", "-t", "2s", *REPORTS)
    assert cluster.target.received == set(WAYS) and "plain text" not in console
    cluster.kill(cluster.leader())
    assert_runs(cluster, "scenarios", "start", "shop", "-t", "2s")
    run = cluster.api("runs")[0]["id"]
    assert_runs(cluster, "runs", "again", run)
    cluster.command("cluster", "snapshot", "backup")
    cluster.event("run.ended", run)
    routes = [path for path, methods in cluster.api("openapi.json")["paths"].items() if "get" in methods]
    routes = [
        path.replace("{id}", run).replace("{name}", "shop")
        for path in routes
        if "snapshot" not in path and "events" not in path
    ]
    routes += ["/metrics", "/logs", "/exceptions", "/stats/requests", "/stats/report"]
    replies = {path: cluster.request(path)[1] for path in routes}
    assert "Trondheim ***" in replies[f"/api/v1/runs/{run}"]
    assert_clean(
        tmp_path,
        "out*",
        "*.log",
        "data/**/*",
        "backup",
        console=console,
        webhooks=str(cluster.receiver.posts),
        **replies,
    )


def test_without_a_key_the_run_and_the_doctor_say_so(cluster, tmp_path):
    cluster.start()
    cluster.add_worker("a")
    assert "stored in plain text" in submit(cluster, "run", "-t", "1s")
    assert "stored in plain text" in cluster.attempt("doctor", "--config", "masters.yml", "--node", "m0").stdout
    assert {"environment", "setup", "column"} <= find((tmp_path / "data/m0/log.redb").read_bytes())


def test_keys_rotate_and_a_wrong_one_names_what_is_lost(cluster):
    cluster.start(cluster={"encryption_key": "first"})
    cluster.add_worker("a")
    submit(cluster, "scenarios", "save", "shop")
    cluster.command("cluster", "snapshot", "backup")
    cluster.settings["cluster"] = {"encryption_key": "second"}
    cluster.restart_masters()
    lost = "cannot decrypt ${APP}, ${CITY}, ${LOGIN}, ${ZONE}, rows.json"
    assert lost in cluster.attempt("scenarios", "start", "shop", "-t", "1s").stderr
    restored = cluster.attempt(
        "cluster", "restore", "backup", "--config", "masters.yml", "--node", "m0", "--data-dir", "new"
    )
    assert restored.returncode == 0 and f"shop: {lost}" in restored.stderr

    cluster.settings["cluster"]["previous_encryption_key"] = "first"
    cluster.restart_masters()
    wait_for("the rotation", lambda: "encrypted with the current key" in cluster.log("m0"))
    del cluster.settings["cluster"]["previous_encryption_key"]
    cluster.restart_masters()
    assert_runs(cluster, "scenarios", "start", "shop", "-t", "2s")


def test_the_cluster_secret_rotates_without_further_steps(cluster):
    cluster.start(cluster={"secret": "the first secret of the cluster"})
    submit(cluster, "scenarios", "save", "shop")
    cluster.settings["cluster"] = trust = {"secret": "the second secret of the cluster"}
    cluster.write_configuration()
    cluster.processes["m0"].terminate()
    cluster.processes["m0"].wait()
    cluster.restart_masters()
    cluster.add_worker("a", cluster=trust)
    assert_runs(cluster, "scenarios", "start", "shop", "-t", "2s")


@pytest.mark.parametrize(("mark", "shown"), [("", "***"), (", secret: false", CORES["header"])])
def test_a_value_from_a_credential_header_is_secret_unless_marked(akrida, serve, tmp_path, mark, shown):
    url = serve(lambda request: (200, {}, ("X-Api-Key", CORES["header"])))
    steps = f"[{{get: /, extract: {{badge: {{header: X-Api-Key{mark}}}}}}}, {{log: 'badge {{{{ badge }}}}'}}]"
    (tmp_path / "s.yml").write_text(f"users: {{U: {{wait_time: 1, tasks: {{t: {steps}}}}}}}")
    assert f"badge {shown}" in akrida("-f", "s.yml", "-H", url, "--headless", "-t", "1s").stdout

"""Each recipe against the built-in target, a broken one, and a stricter one where the built-in accepts anything."""

import base64
import json
import re
import uuid
from urllib.parse import parse_qsl

import pytest
from clusters import ROOT, is_ok, wait_for
from conftest import BUSY_MACHINE
from servers import RecorderHandler, Server

LLM_LIMITS = {"< 900ms": "< 60s", "< 90ms": "< 60s"}
TEST_TYPES = {
    "smoke": {},
    "load": {"for: 2m": "for: 1s", "for: 15m": "for: 1s", "- p95 < 300ms": "- p95 < 30000ms"},
    "stress": {
        "50/s..200/s, for: 15m": "200/s..400/s, for: 1m",
        "for 10s, abort: true": "for 1s, abort: true, after: 0s",
    },
    "spike": {"for: 1m": "for: 1s", "for: 30s": "for: 1s", "for: 4m": "for: 9s", "300ms for 90s": "30000ms for 5s"},
    "soak": {
        "for: 8h": "for: 4s",
        "300ms for 5m": "30000ms for 1s",
        "for 1m, abort: true": "for 1s, abort: true, after: 0s",
    },
}
SEARCH_TIMES = {"step_for: 10s": "step_for: 3s", "< 250ms": "< 3s"}


def replace_target(reader, respond):
    """`respond` takes the path, headers and body, and returns the status, headers and body."""

    class Handler(RecorderHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
            status, headers, text = respond(self.path, self.headers, body)
            self.send_response(status)
            for name, value in {"Content-Length": len(text), **headers}.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(text.encode())

        do_POST = do_GET

    reader.take("akrida target")
    reader.own(Server(("127.0.0.1", reader.ports[8000]), Handler))


def test_every_recipe_has_a_test():
    for page in (ROOT / "docs/recipes").glob("*.md"):
        assert f"test_{page.stem.removeprefix('test-').replace('-', '_')}" in globals()


def test_capacity(reader):
    reader.open("recipes/capacity.md", SEARCH_TIMES)
    reader.start_target()
    done = reader.type(reader.take("capacity.yml"))
    search = json.loads(reader.read("capacity.json"))["search"]
    # A busy machine can lower the result, and short steps can hide a slight overload.
    assert (search["outcome"], done.code) in {("found", 0), ("generator_limited", 0), ("disturbed", 1)}
    assert 10 <= search["rate_per_s"] < 2 * 45
    assert "Capacity" in done.output


def test_capacity_of_a_broken_target(reader):
    reader.open("recipes/capacity.md", SEARCH_TIMES)
    reader.start_broken_target()
    reader.follow("capacity.yml", code=1)
    assert json.loads(reader.read("capacity.json"))["search"]["outcome"] == "below_range"


def test_types(reader):
    reader.open("recipes/test-types.md")
    (reader.directory / "scenarios").mkdir()
    for name, shorter in TEST_TYPES.items():
        text = (ROOT / f"scenarios/{name}.yml").read_text().replace(":8000", f":{reader.ports[8000]}")
        for written, used in shorter.items():
            assert written in text
            text = text.replace(written, used)
        reader.write(f"scenarios/{name}.yml", text + BUSY_MACHINE)
    reader.start_target()
    for name in TEST_TYPES:
        reader.follow(f"{name}.yml", code=int(name == "stress"))


def test_recording(reader):
    reader.open("recipes/recording.md")
    reader.start_target(f"akrida target --port {reader.ports[8000]} &")

    def entry(method, path, **request):
        url = f"http://127.0.0.1:{reader.ports[8000]}{path}"
        response = {"status": 200, "headers": [], "content": {"mimeType": "text/html", "text": ""}}
        return {"request": {"method": method, "url": url, "headers": [], **request}, "response": response}

    form = {"mimeType": "application/x-www-form-urlencoded", "text": "username=ann&password=secret"}
    entries = [entry("POST", "/login", postData=form), entry("GET", "/account")]
    reader.write("shop.har", json.dumps({"log": {"entries": entries}}))
    reader.follow("import")
    reader.write("shop.yml", reader.read("shop.yml").replace("1s..5s", "10ms") + BUSY_MACHINE)
    reader.follow("--debug-user")
    assert reader.requests(reader.follow("--strict")) == {"/login": 10, "/account": 10, "Aggregated": 20}
    assert reader.type("IMPORT_PASSWORD=wrong akrida -f shop.yml --headless").code == 1


def test_web_application(reader):
    reader.environment["PATH"] = f"{ROOT}/target/tools/django/bin:{reader.environment['PATH']}"
    shorter = {
        "1s..3s": "100ms",
        "users: 10, spawn_rate: 1/s, for: 1m, warm_up: 15s }\n": "users: 2, for: 20s, warm_up: 1s }\n" + BUSY_MACHINE,
        "p95 < 500ms": "p95 < 60000ms",
        "--strict": "--strict --stop-timeout 60s",
    }
    reader.open("recipes/web-application.md", shorter)
    reader.take("pip install django")
    for command in "export", "startproject", "migrate", "createsuperuser", "runserver":
        reader.follow(command)
    wait_for("Django", lambda: is_ok(reader.ports[8000], "/admin/login/"))
    reader.follow("--debug-user")
    assert "Please enter the correct username and password" in reader.follow("wrong-horse", code=1)
    reader.follow("--strict")
    groups = int(reader.follow("Group.objects"))
    assert groups == reader.log("django").count('"POST /admin/auth/group/add/ HTTP/1.1" 302') > 0


def test_slow(reader):
    reader.open("recipes/slow.md")
    reader.start_target()
    reader.follow("--html", code=1)
    assert all(heading in reader.read("report.html") for heading in ("Phases", "First byte", "Slowest requests"))
    assert re.search(r"/delay/400.*?passed in (\d{3}|[\d,]{5,}) ms", reader.follow("--debug-user"), re.DOTALL)
    reader.start_target(port=8001)
    assert re.search(r"Findings .*(did not answer|slow) from 0:", reader.follow("-H", code=1))


def test_csrf_login(reader):
    reader.open("recipes/csrf-login.md")
    reader.start_target()
    assert reader.requests(reader.follow("login.yml")) == {"/html": 5, "/login": 5, "/account": 20, "Aggregated": 30}


@pytest.mark.parametrize("is_broken", [False, True])
def test_csrf_login_where_the_token_is_verified(reader, is_broken):
    members = {}

    def respond(path, headers, body):
        session, form = headers.get("Cookie", f"id={uuid.uuid4()}"), dict(parse_qsl(body))
        token = session[::-1]
        if path == "/login" and form.get("csrf") == token and not is_broken:
            members[session] = json.dumps({"username": form["username"]})
        fields = f"<input type=hidden name=csrf value='{token}'><input name=username><input name=password>"
        return 200, {"Set-Cookie": session}, members.get(session, f"<form method=post action=/login>{fields}</form>")

    reader.open("recipes/csrf-login.md")
    replace_target(reader, respond)
    assert ("requests failed: 20 of 30" in reader.follow("login.yml", code=int(is_broken))) == is_broken


def test_oauth(reader):
    reader.open("recipes/oauth.md")
    reader.start_target()
    assert reader.requests(reader.follow("oauth.yml")) == {"/token": 1, "/account": 20, "Aggregated": 21}


def test_oauth_without_a_token(reader):
    requests = set()

    def respond(path, headers, body):
        requests.add((path, headers["Authorization"], body))
        return 401, {}, '{"error": "invalid_client"}'

    reader.open("recipes/oauth.md")
    replace_target(reader, respond)
    reader.follow("oauth.yml", code=1)
    client = base64.b64encode(b"load-test:example-secret").decode()
    assert requests == {("/token", f"Basic {client}", "grant_type=client_credentials")}


def test_data(reader):
    reader.open("recipes/test-data.md")
    reader.start_target()
    command = reader.take("vouchers.yml")
    assert (reader.type(command).code, reader.received()) == (0, 4)
    reader.write("vouchers.csv", "\n".join(reader.read("vouchers.csv").splitlines()[:-1]))
    assert (reader.type(command).code, reader.received()) == (1, 4 + 3)


@pytest.mark.parametrize(("status", "code"), [(201, 0), (200, 1)])
def test_data_is_sent_once_and_must_create_a_cart(reader, status, code):
    orders = []

    def respond(_path, _headers, body):
        orders.append(json.loads(body))
        return status, {}, ""

    reader.open("recipes/test-data.md")
    replace_target(reader, respond)
    reader.follow("vouchers.yml", code=code)
    sent = sorted((order["voucher"], order["product"]) for order in orders)
    assert sent == [("0001", 7), ("0002", 12), ("0003", 7), ("0004", 31)]


def test_llm(reader):
    reader.open("recipes/llm.md", LLM_LIMITS)
    reader.start_target()
    output = reader.follow("chat.yml")
    assert reader.requests(output)["chat"] == 10
    assert "first_event chat" in output and "event_gap chat" in output


def test_llm_with_a_late_first_token(reader):
    reader.open("recipes/llm.md")
    reader.start_target(reader.take("akrida target").replace(" &", " --first-token 1s &"))
    assert "p95(first_event chat)" in reader.follow("chat.yml", code=1).splitlines()[-1]


@pytest.mark.parametrize("ending", [[], ['{"error": "overloaded"}', "[DONE]"]], ids=["cut off", "error"])
def test_llm_with_a_broken_stream(reader, ending):
    events = ['{"choices": [{"delta": {"content": "word"}}]}'] * 2 + ending
    body = "".join(f"data: {event}\n\n" for event in events)
    reader.open("recipes/llm.md", LLM_LIMITS)
    replace_target(reader, lambda *_: (200, {"Content-Type": "text/event-stream"}, body))
    assert "requests failed: 10 of 10" in reader.follow("chat.yml", code=1)


# The latencies are so far apart that a busy machine does not reverse them.
@pytest.mark.parametrize(("before", "after", "passes"), [("4s", "50ms", True), ("50ms", "4s", False)])
def test_nightly(reader, before, after, passes):
    reader.start()
    reader.add_worker(0)
    reader.open("recipes/nightly.md", {"50ms": before, "0 2 * * *": "*/3 * * * * *"})
    target = reader.take("akrida target")
    reader.start_target(target)
    for command in "scenarios save", "scenarios start", "runs pin":
        reader.follow(command)
    baseline = reader.type('echo "$run"').output.strip()
    reader.type("kill $!; wait")
    reader.start_target(target.replace(before, after))
    reader.follow("schedules add")
    runs = wait_for(
        "a scheduled run", lambda: {event["run"]["id"] for event in reader.events("run.ended")} - {baseline}
    )
    run = min(runs)
    summary = reader.ended(run)
    assert (summary["verdict"]["passed"], summary["totals"]["failures"]) == (passes, 0)
    assert passes or "regress" in str(summary["verdict"]["reasons"])
    [row] = [line for line in reader.follow("runs list").splitlines() if run in line]
    assert ("PASSED" if passes else "FAILED") in row.upper()

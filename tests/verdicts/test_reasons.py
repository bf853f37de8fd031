"""Every output of a failed run has the cause of each failure, and what the server said."""

import csv
import gzip
import html
import http.server
import itertools
import json
import re
import threading

import pytest
from runs import finish, start

REASON = "This slug is already in use"
HOSTILE = "<img src=x> [a](http://a.test) @ann \x1b[2J"
SCRIPTS = '<script src="/static/part.js"></script>\n' * 2000
PAGE = f"""<!doctype html><title>Add page</title>{SCRIPTS}<main><h1>New page</h1>
<ul class=errorlist><li>{REASON}: {html.escape(HOSTILE)}</ul><p>You typed hush&amp;more. <pin>hush</pin>"""
LENIENT = "validity: { degraded_lag: 30s, invalid_lag: 60s, accept: [cpu] }\n"
PLACES = pytest.mark.parametrize("place", ["process", "cluster"], indirect=True)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        page = {"Content-Type": "text/html"}
        errors = {"data": list(range(2000)), "errors": [{"message": f"no stock, request {next(self.server.ids)}"}]}
        status, headers, body = {
            "/rejected": (200, page, PAGE.encode()),
            "/compressed": (422, {**page, "Content-Encoding": "gzip"}, gzip.compress(PAGE.encode())),
            "/expired": (303, {"Location": "/sso?token=hush"}, b""),
            "/sso": (302, {"Location": "/rejected"}, b""),
            "/graphql": (200, {"Content-Type": "application/json"}, json.dumps(errors).encode()),
            "/quote": (401, {}, f"cannot verify {self.headers['Authorization']}".encode()),
            "/pay": (503, {}, b"The bank is down"),
        }[self.path.split("?")[0]]
        head = "".join(f"{name}: {value}\r\n" for name, value in {**headers, "Content-Length": len(body)}.items())
        self.wfile.write(f"HTTP/1.1 {status} X\r\n{head}\r\n".encode() + body)

    do_POST = do_GET

    def log_message(self, *_):
        pass


@pytest.fixture
def target():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.ids, server.url = itertools.count(1000), f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


SCENARIO = f"""
load: {{ users: 1, iterations: 1 }}
{LENIENT}
users:
  Editor:
    tasks:
      edit:
        - {{ post: /rejected, form: &typed {{ password: hush&more }}, redirects: false, check: {{ status: 3xx }} }}
        - {{ post: /compressed, form: *typed }}
        - {{ post: /expired, form: *typed, check: {{ url: /expired }} }}
"""

LOCUSTFILE = """
from locust import {user}, task

class Editor({user}):
    @task
    def edit(self):
        for path in ("/rejected", "/compressed", "/expired"):
            with self.client.post(path, data={{"password": "hush&more"}}, catch_response=True) as response:
                response.failure("rejected" if response.text else "empty")
        self.environment.runner.quit()
"""


def assert_explained(summary, output, directory, url):
    samples = {row["name"]: row["samples"][0] for row in summary["samples"]["failures"]}
    for name in ("/rejected", "/compressed", "/expired"):
        assert samples[name]["excerpt"].splitlines()[:2] == [f"{REASON}: {HOSTILE}".replace("\x1b", " "), "Add page"]
        assert samples[name]["excerpt"].endswith("You typed ***.\n***")
    assert samples["/expired"]["redirects"] == [
        {"method": "POST", "url": f"{url}/expired", "status": 303},
        {"method": "GET", "url": f"{url}/sso?token=***", "status": 302},
    ]
    page, markdown = ((directory / name).read_text() for name in ("report.html", "report.md"))
    assert [text.count(REASON) >= 3 for text in (output, page, markdown)] == [True] * 3
    assert re.search(rf"response at 0:\d\d: redirected to {url}/rejected \| {REASON}", output)
    assert "\x1b" not in output + markdown and "<img" not in page
    assert f": `{REASON}: <img src=x> [a](http://a.test) @ann [2J | Add page" in markdown


@PLACES
def test_a_rejected_form_shows_its_reason_whatever_its_status(tmp_path, target, place):
    summary = place.run(tmp_path, target, SCENARIO)
    assert_explained(summary, place.output, tmp_path, target.url)


@pytest.mark.parametrize("user", ["HttpUser", "FastHttpUser"])
def test_so_it_does_in_a_locustfile(tmp_path, target, process, user):
    summary = process.run(tmp_path, target, LOCUSTFILE.format(user=user), "-u", "1")
    assert_explained(summary, process.output, tmp_path, target.url)


@pytest.mark.parametrize("text", [SCENARIO, LOCUSTFILE.format(user="HttpUser")], ids=["scenario", "locustfile"])
def test_debug_user_shows_the_same_reason(tmp_path, target, text):
    file = tmp_path / ("locustfile.py" if "from locust" in text else "scenario.yml")
    file.write_text(text)
    code, output = finish(start(tmp_path, "-f", file.name, "-H", target.url, "--debug-user"))
    assert (code, output.count(f"  response {REASON}: <img"), "hush&" in output) == (1, 3, False), output[-2000:]


@PLACES
def test_messages_with_ids_do_not_hide_a_later_outage(tmp_path, target, place):
    scenario = f"""
load: {{ users: 1, iterations: 1 }}
{LENIENT}
users:
  Shopper:
    tasks:
      visit:
        - {{ repeat: 600, steps: [ {{ post: /graphql, check: {{ json: {{ $.errors: {{ exists: false }} }} }} }} ] }}
        - {{ repeat: 20, steps: [ POST /pay ] }}
"""
    summary = place.run(tmp_path, target, scenario, "--csv", "out")
    ids, outage = summary["failure_groups"]
    assert (ids["occurrences"], len(ids["examples"])) == (600, 3) and "no stock, request <*>" in ids["error"]
    assert ids["reasons"][0]["text"].startswith('{"errors": [{"message": "no stock, request 1000"}], "data": [0, 1')
    assert (outage["name"], outage["occurrences"], outage["reasons"][0]["text"]) == ("/pay", 20, "The bank is down")
    assert ids["first_seen_unix_ms"] < ids["last_seen_unix_ms"] <= outage["first_seen_unix_ms"]
    rows = list(csv.DictReader((tmp_path / "out_failures.csv").open(encoding="utf-8-sig")))
    counts = sorted(int(row["Occurrences"]) for row in rows)
    assert (counts[:499], counts[-2], sum(counts)) == ([1] * 499, 20, 620)
    assert "20 \N{MULTIPLICATION SIGN} POST /pay: status was 503 (" in place.output


def test_a_token_that_a_failure_quotes_is_masked_although_the_failure_is_no_sample(tmp_path, target, process):
    locustfile = """
from locust import HttpUser, task

class Member(HttpUser):
    @task
    def visit(self):
        for number in range(30):
            headers = {"Authorization": f"Bearer hush-{number:04}-token"}
            with self.client.get("/quote", headers=headers, catch_response=True) as response:
                response.failure(response.text)
        self.environment.runner.quit()
"""
    summary = process.run(tmp_path, target, locustfile, "-u", "1")
    assert [(row["error"], row["occurrences"]) for row in summary["errors"]] == [("cannot verify Bearer ***", 30)]
    assert "hush-" not in process.output + json.dumps(summary)

"""Imported recordings against a site that may differ from the recorded one, and the choice of operations."""

import contextlib
import http.server
import json

import pytest
from logs import akrida, line, run
from servers import Server


class Site(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.seen.append(self.path)
        is_private = self.path != "/login" and not self.headers["Cookie"]
        if self.path == "/login" and self.headers["Cookie"]:
            self.answer(303, {"Location": "/home"})
        else:
            self.answer(303 if is_private else 200, {"Location": "/login"})

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.posted.append(self.path)
        if self.path == "/login":
            self.answer(*(303, {"Location": "/home", "Set-Cookie": "a=1"}) if self.server.accepts else (200, {}))
        else:
            self.answer(*self.server.created)

    def answer(self, status, headers, body=""):
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_):
        pass


@pytest.fixture
def site():
    with contextlib.closing(Server(("127.0.0.1", 0), Site)) as server:
        server.seen, server.accepts, server.url = [], True, f"http://127.0.0.1:{server.server_address[1]}"
        server.posted = []
        yield server


def entry(path, status=200, headers=None, body="", is_post=False):
    request = {"method": "POST" if is_post else "GET", "url": f"http://shop.test{path}", "headers": []}
    if is_post:
        request["postData"] = {"mimeType": "text/plain", "text": "a"}
    listed = [{"name": name, "value": value} for name, value in (headers or {}).items()]
    response = {"status": status, "headers": listed, "content": {"mimeType": "text/html", "text": body}}
    return {"request": request, "response": response | {"redirectURL": (headers or {}).get("Location", "")}}


def replay(directory, site, *entries):
    """Returns the notes of the import, and the summary of one visit."""
    accepted = entry("/login", 303, {"Location": "/home", "Set-Cookie": "a=1"}, is_post=True)
    login = [entry("/login"), accepted, entry("/home")]
    (directory / "a.har").write_text(json.dumps({"log": {"entries": [*login, *entries]}}))
    (directory / "s.yml").unlink(missing_ok=True)
    code, notes = akrida(directory, "import", "a.har", "-o", "s.yml")
    assert code == 0, notes
    with open(directory / "s.yml", "a") as scenario:
        scenario.write("load: { iterations: 1 }\n")
    return notes, run(directory, "-f", "s.yml", "--headless", "-H", site.url)


def test_a_recording_fails_where_it_ends_elsewhere(tmp_path, site):
    assert replay(tmp_path, site, entry("/orders"))[1]["verdict"]["passed"]
    site.accepts = False
    errors = {error["name"]: error["error"] for error in replay(tmp_path, site, entry("/orders"))[1]["errors"]}
    assert set(errors) == {"/login", "/orders"} and errors["/orders"].startswith("status was 303")
    assert '/login, expected a URL that is "/home"' in errors["/login"]


@pytest.mark.parametrize(
    "answer",
    [
        lambda number: (303, {"Location": f"/tickets/{number}"}, ""),
        lambda number: (201, {}, json.dumps({"id": number})),
        lambda number: (200, {}, json.dumps({"redirect": f"/tickets/{number}"})),
    ],
    ids=["location", "id", "path in the body"],
)
def test_a_short_id_is_extracted_below_its_path_and_listed_elsewhere(tmp_path, site, answer):
    site.created = answer(9001)
    later = [entry(path) for path in ("/tickets/7", "/tickets/7/comments", "/page/7")]
    notes, summary = replay(tmp_path, site, entry("/tickets", *answer(7), is_post=True), *later)
    assert site.seen[-3:] == ["/tickets/9001", "/tickets/9001/comments", "/page/7"] and summary["verdict"]["passed"]
    assert "is sent as recorded, but came in the response to POST /tickets" in notes


def test_an_id_is_extracted_from_a_path_that_is_long_enough_for_a_token(tmp_path, site):
    def answer(number):
        return 200, {}, json.dumps({"redirect": f"/ann/shop/issues/{number}"})

    site.created = answer(2)
    replay(tmp_path, site, entry("/ann/shop/issues/new", *answer(1), is_post=True), entry("/ann/shop/issues/1/log"))
    assert site.seen[-1] == "/ann/shop/issues/2/log"


def test_a_write_to_an_id_that_no_response_shows_clearly_is_not_sent(tmp_path, site):
    site.created = 200, {}
    notes, summary = replay(tmp_path, site, entry("/goals/new", is_post=True), entry("/goals/1/close", is_post=True))
    assert notes.count("POST /goals/1/close: 1 in `url` first appeared after POST /goals/new") == 1
    assert site.posted == ["/login", "/goals/new"] and not summary["verdict"]["passed"]


def test_each_iteration_of_a_recording_is_a_new_visit(tmp_path, site):
    replay(tmp_path, site, entry("/orders"))
    (tmp_path / "s.yml").write_text((tmp_path / "s.yml").read_text().replace("iterations: 1", "iterations: 2"))
    assert run(tmp_path, "-f", "s.yml", "--headless", "-H", site.url)["verdict"]["passed"]


@pytest.mark.parametrize(("location", "passed"), [("/notes/x7kqab", True), ("/notes/new", False)])
def test_a_rejected_creation_that_leads_back_to_its_form_fails(tmp_path, site, location, passed):
    site.created = 303, {"Location": location}
    visit = (
        entry("/notes/new"),
        entry("/notes", 303, {"Location": "/notes/c9jsrp"}, is_post=True),
        entry("/notes/c9jsrp"),
    )
    assert replay(tmp_path, site, *visit)[1]["verdict"]["passed"] == passed


@pytest.mark.parametrize("url", [{}, "", "home", "/a/**", "/a#b", {"contains": ""}])
def test_a_url_check_that_cannot_tell_urls_apart_is_refused(tmp_path, url):
    scenario = {"users": {"U": {"tasks": {"t": [{"get": "/", "check": {"url": url}}]}}}}
    (tmp_path / "s.json").write_text(json.dumps(scenario))
    code, output = akrida(tmp_path, "check", "s.json")
    assert code == 2 and "check.url" in output


def test_an_imported_log_fails_where_a_page_has_become_a_redirect(tmp_path, site):
    (tmp_path / "a.log").write_text(line(0, "/orders/1", 303) + line(0, "/orders/2") + line(1, "/old", 301))
    assert akrida(tmp_path, "import", "a.log", "-o", "s.yml")[0] == 0
    code, output = akrida(tmp_path, "-f", "s.yml", "--debug-user", "-H", site.url)
    assert (code, sorted(site.seen)) == (1, ["/old", "/orders/2"]) and output.endswith("\n1 failure\n")


def test_an_operation_fails_on_a_redirect_that_it_does_not_describe(tmp_path, site):
    paths = {"/a": {"get": {"responses": {"200": {}}}}, "/b": {"get": {"responses": {"303": {}}}}}
    (tmp_path / "a.json").write_text(json.dumps({"openapi": "3.0.0", "paths": paths}))
    assert akrida(tmp_path, "import", "a.json", "-o", "s.yml")[0] == 0
    output = akrida(tmp_path, "-f", "s.yml", "--debug-user", "-H", site.url)[1]
    assert site.seen == ["/a", "/b", "/login"] and output.endswith("\n1 failure\n")


def test_operations_are_selected_and_those_that_write_are_tagged(tmp_path):
    parameter = {"name": "id", "in": "path", "required": True, "schema": {"type": "integer"}}
    item = {"parameters": [parameter], "get": {"tags": ["read"]}, "delete": {}}
    paths = {f"/{name}{at}/{{id}}": item for name in ("repo", "user") for at in range(15)}
    (tmp_path / "a.json").write_text(json.dumps({"openapi": "3.0.0", "paths": paths}))
    code, notes = akrida(tmp_path, "import", "a.json", "-o", "s.yml")
    assert code == 0 and "30 of 60 operations change data, 30 of them by DELETE" in notes
    assert len(notes.splitlines()) < 5 and "more like it" in notes
    listed = akrida(tmp_path, "-f", "s.yml", "--show-task-ratio", "--exclude-tags", "writes")[1]
    assert "GET /repo0" in listed and "DELETE" not in listed

    def count(*options):
        output = akrida(tmp_path, "import", "a.json", *options)[1]
        return output.count("- get:"), output.count("- delete:")

    assert [count("--tag", "read"), count("--path", "/user*", "--methods", "delete")] == [(30, 0), (0, 15)]
    assert [count("--path", "/user0/{id}/"), count("--methods", "GET,HEAD")] == [(1, 1), (30, 0)]
    refused = akrida(tmp_path, "import", "a.json", "--tag", "raed")
    assert refused == (2, 'a.json: no operation fits --tag raed; did you mean "read"?\n')


def test_a_column_matches_in_another_case_and_stays_secret(tmp_path, target):
    (tmp_path / "a.csv").write_text("Name,Code,id,ID\nann,sesame-1234,1,2\n")
    task = {"t": [{"get": "/{{ a.name }}/{{ a.code }}/{{ a.ID }}", "name": "a"}]}
    scenario = {"data": {"a": {"file": "a.csv", "secret": ["code"]}}, "users": {"U": {"tasks": task}}}
    (tmp_path / "s.json").write_text(json.dumps(scenario))
    code, output = akrida(tmp_path, "-f", "s.json", "--debug-user", "-H", target.url)
    assert (code, list(target.counts)) == (0, ["/ann/sesame-1234/2"]) and "sesame" not in output
    (tmp_path / "s.json").write_text(json.dumps(scenario).replace("a.ID", "a.Id"))
    assert "has no column `Id`" in akrida(tmp_path, "check", "s.json")[1]

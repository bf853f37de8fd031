"""What a person does to a running program: signals, and requests to its web port."""

import http.client
import json
import signal
from contextlib import closing
from urllib.parse import urlencode

from execution import is_listening

FORM = {"Content-Type": "application/x-www-form-urlencoded"}


def interrupt(execution):
    execution.reach("ready")
    execution.processes["main"].send_signal(signal.SIGINT)


def terminate(execution):
    execution.reach("ready")
    execution.processes["main"].terminate()


def request(execution, method, path, body=None, headers=None):
    with closing(http.client.HTTPConnection("127.0.0.1", execution.web_port, timeout=execution.timeout_s)) as client:
        client.request(method, path, body, headers or {})
        response = client.getresponse()
        return response.status, response.headers, response.read().decode()


def note_response(execution, method, path, body=None, headers=None):
    status, headers, text = request(execution, method, path, body, headers)
    names = ("Content-Type", "Location", "X-Probe", "Set-Cookie")
    # The text of an error page is the server's own.
    content = [[headers.get(name) for name in names], text] if status not in (404, 405, 500) else []
    execution.journal.write("note", f"{method} {path}", [status, *content])


def swarm(execution, users, **fields):
    form = urlencode({"user_count": users, "spawn_rate": 100, "host": execution.target.url, **fields})
    status, _, text = request(execution, "POST", "/swarm", form, FORM)
    execution.journal.write("note", "POST /swarm", [status, status == 200 and json.loads(text)["success"]])


def use_web_ui(execution):
    """Uses the file's routes before, in and after a run, edits the run, resets it, stops it and starts another one."""

    def report():
        return json.loads(request(execution, "GET", "/stats/requests")[2])

    def await_state(**expected):
        def holds():
            status, _, text = request(execution, "GET", "/probe/state")
            return status == 200 and expected.items() <= json.loads(text).items()

        execution.while_running(f"the file's route shows {expected}", holds)

    execution.while_running("the web port is open", lambda: is_listening(execution.web_port))
    # Akrida starts the processes of --processes with a run.
    if execution.mode == "workers" or (execution.mode == "processes" and not execution.akrida):
        execution.while_running("both workers are there", lambda: len(report().get("workers", [])) == 2)
    await_state(state="ready")
    note_response(execution, "GET", "/probe/state?before")
    note_response(execution, "GET", "/probe/echo/a%20b?x=1&x=%C3%A4", headers={"X-Probe": "in", "Cookie": "own=1"})
    note_response(execution, "POST", "/probe/echo/form", "name=ann", FORM)
    note_response(execution, "PUT", "/probe/echo/json", '{"a": [1]}', {"Content-Type": "application/json"})
    note_response(execution, "DELETE", "/probe/state")
    for path in ("/probe/redirect", "/probe/stream", "/probe/raises", "/probe/missing", "/extension/page"):
        note_response(execution, "GET", path)

    command_method = "GET" if execution.version == "oldest" else "POST"
    swarm(execution, 2, flavour="mint")
    await_state(state="running", users=2, requests=2)
    swarm(execution, 4, flavour="mint")
    await_state(state="running", users=4, requests=4)
    request(execution, command_method, "/stats/reset")
    await_state(requests=0)
    request(execution, command_method, "/stop")
    await_state(state="stopped", users=0)
    execution.reach("on_stop", 4)
    # Locust's workers connect again after a stop. Akrida's processes end with the run, and new ones start for the next.
    if execution.mode != "alone" and not execution.akrida:
        await_state(workers=2)

    swarm(execution, 2, flavour="lime")
    await_state(state="running", users=2, requests=2)
    note_response(execution, "GET", "/probe/state")
    # An Akrida run outlives its master, so only a stop ends it in both programs.
    if execution.mode == "workers":
        request(execution, command_method, "/stop")
        await_state(state="stopped", users=0)
        execution.reach("on_stop", 6)
    execution.processes["main"].send_signal(signal.SIGINT)

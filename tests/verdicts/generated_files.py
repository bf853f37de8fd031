"""Writes a draw as a scenario file, a locustfile or a k6 script. Each user names itself in the header X-User."""

import json

from generated_draws import LATENCY_LIMIT_S, RATE_PER_S, STEPS, WAIT_S

# Enough for the longest run, and for the arrivals at the slowest target.
ROWS, OPEN_USERS = 5000, 40
LATENCY_LIMIT_MS = round(LATENCY_LIMIT_S * 1000)


def write_test(draw, directory, url):
    """Returns the arguments that run it."""
    name, text, arguments = {"scenario": scenario, "locustfile": locustfile, "k6": k6_script}[draw.kind](draw, url)
    (directory / name).write_text(text)
    if draw.rows != "none":
        (directory / "rows.json").write_text(json.dumps([{"id": at} for at in range(ROWS)]))
    return ["-f", name, *map(str, arguments)]


def thresholds(draw):
    name = "" if draw.failure_limit_on == "all" else f"({draw.failure_limit_on})"
    latency = [f"p95 < {LATENCY_LIMIT_MS}ms"] if draw.has_latency_limit else []
    return latency + ([f"fail_ratio{name} < {draw.failure_limit}"] if draw.failure_limit else [])


def lines(*parts):
    """Leaves out the parts that are false."""
    return "".join(f"{part}\n" for part in parts if part)


def scenario(draw, url):
    query = "" if draw.rows == "none" else "?row={{ rows.id }}"
    steps = [{"get": f"/{name}{query}", "name": name} for name in STEPS]
    if draw.login == "token":
        steps = [{**step, "auth": {"bearer": "{{ token }}"}} for step in steps]
    if draw.change == "lockout":
        stop = {"if": "code == 403", "then": ["stop_user"]}
        steps = [one for step in steps for one in ({**step, "extract": {"code": {"status": True}}}, stop)]
    user = {
        "wait_time": WAIT_S,
        "headers": {"X-User": "{{ user.index }}"},
        "tasks": {"visit": [{"group": "visit", "steps": steps}] if draw.has_group else steps},
    }
    if draw.login != "none":
        extract = {"extract": {"token": "$.token"}} if draw.login == "token" else {}
        user["on_start"] = [{"post": "/login", "name": "login", **extract}]
    load = {
        "users": {},
        "stages": {"users": [{"users": n, "spawn_rate": draw.spawn_rate, "for": s} for n, s in draw.stages]},
        "arrival rate": {"arrival_rate": RATE_PER_S, "max_users": OPEN_USERS},
        "iterations": {"users": draw.users, "iterations": draw.users * draw.iterations_per_user},
        "iterations per user": {"users": draw.users, "iterations_per_user": draw.iterations_per_user},
    }[draw.load]
    if draw.warm_up_s:
        load["warm_up"] = draw.warm_up_s
    document = {
        "users": {"Visitor": user},
        "load": load,
        "thresholds": thresholds(draw),
        "validity": {"degraded_lag": "30s", "invalid_lag": "60s", "accept": ["cpu"]},
        "data": draw.rows != "none" and {"rows": {"file": "rows.json", "pick": draw.rows}},
        "setup": draw.has_setup and ["POST /setup"],
    }
    arguments = ["-H", url]
    if draw.load != "stages":
        arguments += ["-t", f"{draw.time_limit_s}s"]
    if draw.load == "users":
        arguments += ["-u", draw.users, "-r", draw.spawn_rate]
    return "scenario.json", json.dumps({key: value for key, value in document.items() if value}, indent=2), arguments


LOCUST_SETUP = """
@events.test_start.add_listener
def set_up(environment, **_):
    if not isinstance(environment.runner, runners.WorkerRunner):
        urllib.request.urlopen("{url}/setup").close()
"""
LOCUST_SHAPE = """
class Stages(LoadTestShape):
    def tick(self):
        left_s = self.get_run_time()
        for users, seconds in {draw.stages}:
            left_s -= seconds
            if left_s < 0:
                return users, {draw.spawn_rate}
"""


def locustfile(draw, url):
    text = lines(
        "import queue, urllib.request, uuid",
        "from locust import HttpUser, LoadTestShape, constant, events, exception, runners, task",
        draw.rows != "none" and f"import akrida\nrows = akrida.data('rows.json', pick='{draw.rows}')",
        draw.has_setup and LOCUST_SETUP.format(url=url),
        draw.load == "stages" and LOCUST_SHAPE.format(draw=draw),
        "class Visitor(HttpUser):",
        f"    wait_time = constant({WAIT_S})",
        "    def on_start(self):",
        "        self.client.headers['X-User'] = uuid.uuid4().hex",
        draw.login != "none" and "        token = self.client.post('/login', name='login').json().get('token')",
        draw.login == "token" and "        self.client.headers['Authorization'] = f'Bearer {token}'",
        "    @task",
        "    def visit(self):",
        "        query = " + ("None" if draw.rows == "none" else "{'row': rows.next()['id']}"),
        f"        for name in {STEPS}:",
        "            response = self.client.get('/' + name, name=name, params=query)",
        draw.change == "lockout" and "            if response.status_code == 403: raise exception.StopUser",
        draw.change == "empty queue" and "            if response.text == '[]': queue.Queue().get()",
    )
    load = {
        "users": ["-u", draw.users, "-r", draw.spawn_rate, "-t", f"{draw.run_s}s"],
        "stages": [],
        "arrival rate": ["--arrival-rate", RATE_PER_S, "-u", OPEN_USERS, "-t", f"{draw.run_s}s"],
    }[draw.load]
    return "locustfile.py", text, ["-H", url, *load, *(f"--threshold={limit}" for limit in thresholds(draw))]


def k6_executor(draw):
    duration = f"{draw.time_limit_s}s"
    if draw.load == "arrival rate":
        rate = {"rate": RATE_PER_S, "preAllocatedVUs": OPEN_USERS}
        return {"executor": "constant-arrival-rate", "duration": duration, **rate}
    if draw.load == "iterations":
        count = {"vus": draw.users, "iterations": draw.users * draw.iterations_per_user}
        return {"executor": "shared-iterations", "maxDuration": duration, **count}
    if draw.load == "iterations per user":
        count = {"vus": draw.users, "iterations": draw.iterations_per_user}
        return {"executor": "per-vu-iterations", "maxDuration": duration, **count}
    if (draw.load, draw.spawn) == ("users", "at once"):
        return {"executor": "constant-vus", "vus": draw.users, "duration": duration}
    stages, before = [], 0
    for users, seconds in draw.stages:
        ramp_ms = round((users - before) / draw.spawn_rate * 1000)
        stages += [{"target": users, "duration": f"{ms}ms"} for ms in (ramp_ms, seconds * 1000 - ramp_ms)]
        before = users
    return {"executor": "ramping-vus", "startVUs": 1, "stages": stages}


def k6_script(draw, url):
    limits = {"http_req_duration": [f"p(95)<{LATENCY_LIMIT_MS}"]} if draw.has_latency_limit else {}
    if draw.failure_limit:
        tag = "" if draw.failure_limit_on == "all" else f"{{name:{draw.failure_limit_on}}}"
        limits[f"http_req_failed{tag}"] = [f"rate<{draw.failure_limit}"]
    # The slowest iteration ends within the graceful stop.
    options = {"scenarios": {"visitors": {**k6_executor(draw), "gracefulStop": "4s"}}, "thresholds": limits}
    row = {"round_robin": "exec.vu.iterationInScenario % rows.length", "unique": "exec.scenario.iterationInTest"}
    visit = " ".join(f"send('GET', '{name}', query);" for name in STEPS)
    text = lines(
        "import http from 'k6/http'; import exec from 'k6/execution'; import { group, sleep } from 'k6';",
        "import { SharedArray } from 'k6/data';",
        f"export const options = {json.dumps({**options, 'noCookiesReset': True})};",
        draw.rows != "none" and "const rows = new SharedArray('rows', () => JSON.parse(open('rows.json')));",
        "const headers = {};",
        "const send = (method, name, query = '') =>",
        f"  http.request(method, '{url}/' + name + query, null, {{ headers, tags: {{ name }} }});",
        draw.has_setup and "export function setup() { send('POST', 'setup'); }",
        "export default function () {",
        "  if (!headers['X-User']) {",
        "    headers['X-User'] = String(exec.vu.idInTest);",
        draw.login != "none" and "    const token = send('POST', 'login').json().token;",
        draw.login == "token" and "    headers.Authorization = 'Bearer ' + token;",
        "  }",
        "  const query = " + ("'';" if draw.rows == "none" else f"'?row=' + rows[{row[draw.rows]}].id;"),
        f"  group('visit', () => {{ {visit} }});" if draw.has_group else f"  {visit}",
        draw.load != "arrival rate" and f"  sleep({WAIT_S});",
        "}",
    )
    return "script.js", text, []

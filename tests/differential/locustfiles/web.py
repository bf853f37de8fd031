"""Routes that the file adds to the web UI, and runs that are started there. drivers.use_web_ui sends the requests."""

import probe
from flask import Blueprint, Response, redirect, request
from locust import HttpUser, events, task


@events.init_command_line_parser.add_listener
def add_options(parser):
    parser.add_argument("--flavour", default="plain", include_in_web_ui=True)


@events.init.add_listener
def add_routes(environment, web_ui, **_):
    probe.seen("has a web UI", [web_ui is not None, web_ui is environment.web_ui])
    if not web_ui:
        return
    runner = environment.runner

    @web_ui.app.route("/probe/state")
    def state():
        workers = runner.worker_count if probe.WORKERS else 0
        requests = runner.stats.total.num_requests
        return {"state": runner.state, "users": runner.user_count, "requests": requests, "workers": workers}

    @web_ui.app.route("/probe/echo/<word>", methods=["GET", "POST", "PUT"])
    def echo(word):
        parts = [request.method, word, request.args.getlist("x"), request.form, request.get_json(silent=True)]
        parts += [request.headers.get("X-Probe"), request.cookies.get("own")]
        return {"echo": parts}, 201, {"X-Probe": "out", "Set-Cookie": "own=2"}

    @web_ui.app.route("/probe/redirect")
    def elsewhere():
        return redirect("/probe/state")

    @web_ui.app.route("/probe/stream")
    def stream():
        return Response((f"{number}\n" for number in range(3)), mimetype="text/csv")

    @web_ui.app.route("/probe/raises")
    def raises():
        raise RuntimeError("broken route")

    extension = Blueprint("extension", "extension", url_prefix="/extension")
    extension.add_url_rule("/page", "page", lambda: "<p>a page</p>")
    web_ui.app.register_blueprint(extension)


@events.reset_stats.add_listener
def on_reset(**arguments):
    probe.note("event reset_stats", sorted(arguments))


@events.test_start.add_listener
def on_test_start(environment, **_):
    probe.tally("test_start", [environment.parsed_options.flavour, environment.host])


@events.test_stop.add_listener
def on_test_stop(**_):
    probe.tally("test_stop")


class Reader(HttpUser):
    wait_time = probe.ONCE

    @task
    def read(self):
        self.client.get("/" + self.environment.parsed_options.flavour)

    def on_stop(self):
        probe.tally("on_stop")

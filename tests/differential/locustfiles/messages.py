"""Custom messages in both directions, and custom data in the reports of workers."""

import gevent.event
import probe
from locust import HttpUser, events, task
from probe import call

BURST = 300
# Accepted: Akrida's workers add these to Locust's reports, as any listener of report_to_master may.
AKRIDAS_KEYS = {"failed_response_times", "response_time_digits", "seconds_since_report"}
PAYLOADS = [None, True, -(2**63), 2**64 - 1, 0.1, "ä€\n", b"\x00\xff", [1, (2, 3)], {"a": {1: None}}, "x" * 500_000]
tickets, replies, down, up, indexes = [], [], [], {}, {}
unreported, reported = [], []
released = gevent.event.Event()


def on_ask(environment, msg, **_):
    is_known = not probe.WORKERS or msg.node_id in environment.runner.clients
    probe.seen("sender is known", [msg.type, is_known])
    environment.runner.send_message("reply", msg.data, *([msg.node_id] if probe.WORKERS else []))


def on_blocking(**_):
    # Only a concurrent handler lets the next message release it.
    probe.note("released by the next message", released.wait(probe.TIMEOUT_S))


@events.init.add_listener
def register(environment, **_):
    runner = environment.runner
    call(runner, "register_message", "ticket", lambda msg, **_: tickets.append(msg.data))
    if not probe.IS_OLDEST:
        call(runner, "register_message", "ticket", print)
        runner.register_message("blocking", on_blocking, concurrent=True)
    runner.register_message("release", lambda **_: released.set())
    runner.register_message("ask", on_ask)
    runner.register_message("reply", lambda msg, **_: replies.append(msg.data))
    runner.register_message("down", lambda msg, **_: down.append(msg.data))
    runner.register_message("up", lambda msg, **_: up.setdefault(msg.node_id, []).append(msg.data))
    runner.register_message("index", lambda msg, **_: indexes.update({msg.node_id: msg.data}))
    runner.register_message("farewell", lambda msg, **_: probe.tally("farewells", msg.data))
    if probe.is_worker():
        runner.send_message("index", runner.worker_index)


if hasattr(events, "worker_connect"):

    @events.worker_connect.add_listener
    def on_connect(client_id, **_):
        probe.tally("workers connected")


@events.test_start.add_listener
def hand_out(environment, **_):
    runner = environment.runner
    if probe.role() == "master":
        probe.note(
            "workers at test_start", [runner.worker_count, len(runner.clients), probe.count("workers connected")]
        )
        for number, client_id in enumerate(runner.clients):
            call(runner, "send_message", "ticket", f"own-{number}", client_id)
    if not probe.is_worker():
        call(runner, "send_message", "ticket", "shared")


@events.test_stop.add_listener
def say_farewell(environment, **_):
    if probe.role() != "master":
        environment.runner.send_message("farewell", "from test_stop")


@events.report_to_master.add_listener
def add_to_report(client_id, data, **_):
    data["custom"] = [[client_id, item] for item in unreported]
    unreported.clear()


@events.worker_report.add_listener
def read_report(client_id, data, **_):
    reported.extend([sender == client_id, item] for sender, item in data["custom"])
    probe.seen("keys of a report", sorted(key for key in set(data) - AKRIDAS_KEYS if not key.startswith("akrida_")))
    for entry in data["stats"]:
        probe.seen("keys of an entry", sorted(entry))


class Holder(HttpUser):
    wait_time = probe.ONCE

    @task
    def enter(self):
        # What the master sent in test_start is there before any user.
        self.client.get("/enter/" + "+".join(tickets))
        unreported.append("entered")


@probe.beside_users
def talk(environment):
    runner = environment.runner
    call(runner, "send_message", "up", "first")
    for number in range(BURST):
        runner.send_message("up", number)
    for payload in PAYLOADS:
        runner.send_message("ask", payload)
    probe.until(lambda: len(replies) >= len(PAYLOADS) and len(down) >= BURST)
    probe.note("replies", [[repr(reply)[:50], len(repr(reply))] for reply in replies])
    probe.note("from the master, once and in order", down == list(range(BURST)))
    probe.mark("talked")


@probe.director
def direct(environment):
    runner = environment.runner
    for number in range(BURST):
        runner.send_message("down", number)
    if probe.WORKERS and not probe.IS_OLDEST:
        runner.send_message("blocking")
        runner.send_message("release")
        probe.reach("released by the next message", 2)
    probe.reach("talked", probe.PROCESSES_WITH_USERS)
    probe.reach("spawned")
    probe.until(lambda: runner.stats.total.num_requests >= 2 and len(reported) >= probe.WORKERS)
    probe.note("to the master, once and in order", [sent == ["first", *range(BURST)] for sent in up.values()])
    probe.note("custom data of reports", reported)
    probe.note("indexes", sorted([index, runner.get_worker_index(sender)] for sender, index in indexes.items()))
    runner.stop()
    probe.reach("farewells", probe.PROCESSES_WITH_USERS)

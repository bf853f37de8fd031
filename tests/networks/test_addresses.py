"""Where requests go when a name has several addresses."""

from pathlib import Path

import pytest
from conftest import ADDRESSES

CLASSES = "users: { A: { tasks: { t: GET /a } }, B: { tasks: { t: GET /b } } }\n"
ONE_CLASS = "users: { A: { tasks: { t: GET / } } }\n"


def assert_even(counts, keys, margin):
    share = sum(counts.values()) / keys
    assert len(counts) == keys and all(abs(count - share) <= margin for count in counts.values()), counts


def read_servers(done):
    return {row["address"].split(":")[0]: row for row in done.summary["servers"]}


@pytest.mark.parametrize("scheme", ["http", "https"])
@pytest.mark.parametrize(
    "load", ["{ users: 320, spawn_rate: 400, iterations_per_user: 1 }", "{ arrival_rate: 80/s, for: 4s }"]
)
def test_class_address_and_source_are_even_and_independent(farm, load, scheme):
    farm.start()
    connection = "connection: { source: [127.0.1.1, 127.0.1.2], http2: auto }\n"
    done = farm.run(f"{CLASSES}{connection}load: {load}", "--processes", "2", scheme=scheme)
    assert done.counts == (320, 0)
    assert_even(done.count_by("server_addr"), 4, 10)
    assert_even(done.count_by("uri", "server_addr"), 8, 7)
    assert_even(done.count_by("remote_addr", "server_addr"), 8, 7)
    assert_even(done.count_by("remote_addr", "uri"), 4, 10)
    assert {address: row["requests"] for address, row in read_servers(done).items()} == done.count_by("server_addr")


def test_one_user_serves_arrivals_on_one_connection_for_each_address_and_a_task_stays_on_one(farm):
    farm.start()
    scenario = "users: { A: { tasks: { t: [GET /first, GET /second] } } }\n"
    done = farm.run(scenario + "load: { arrival_rate: 20/s, for: 3s, max_users: 1 }", "--processes", "1")
    assert_even(done.count_by("server_addr"), 4, 2)
    connections = [request.connection for request in done.requests]
    assert (len(set(connections)), connections[::2]) == (4, connections[1::2])


def test_a_user_of_a_closed_model_keeps_its_address(farm):
    farm.start()
    done = farm.run(ONE_CLASS + "connection: { max_requests: 1 }\nload: { users: 1, iterations: 12 }")
    assert (len(done.count_by("server_addr")), len(done.count_by("connection"))) == (1, 12)


def test_failures_are_reported_by_address(farm):
    farm.start()
    done = farm.run("users: { A: { tasks: { t: GET /broken } } }\nload: { users: 8, iterations_per_user: 3 }")
    assert [row["failures"] for row in read_servers(done).values()] == [0, 6, 0, 0]
    assert "6 requests, 6 failed" in done.stderr


@pytest.mark.parametrize("fault", ["refused", "timed out"])
@pytest.mark.parametrize(
    "load", ["{ users: 180, spawn_rate: 90, iterations_per_user: 1 }", "{ arrival_rate: 60/s, for: 3s }"]
)
def test_an_address_that_fails_is_left_and_the_others_share_its_load(farm, fault, load):
    farm.start(ADDRESSES[1:])
    if fault == "timed out":
        farm.silence(ADDRESSES[0])
    done = farm.run(f"{ONE_CLASS}timeout: 20s\nload: {load}")
    assert done.counts == (180, 0)
    assert_even(done.count_by("server_addr"), 3, 12)
    left = read_servers(done)[ADDRESSES[0]]
    assert (left["requests"], left["connect_error"]) == (0, f"connection {fault}")
    assert f"left after {left['failed_connects']} failed connects" in done.stderr


def test_an_address_that_was_left_in_the_warm_up_is_reported(farm):
    farm.start(ADDRESSES[1:])
    scenario = "users: { A: { wait_time: 200ms, tasks: { t: GET / } } }\n"
    done = farm.run(scenario + "load: { users: 8, spawn_rate: 100, warm_up: 2s, for: 4s }")
    assert f"{ADDRESSES[0]}:{farm.ports['http']}: 0 requests, 0 failed; left before the statistics began" in done.stderr


def test_a_name_that_is_resolved_again_counts_from_its_first_request(farm):
    farm.start(["127.0.0.1"])
    step = f"GET http://localhost:{farm.ports['http']}/"
    done = farm.run(f"users: {{ A: {{ tasks: {{ t: '{step}' }} }} }}\nload: {{ iterations: 3 }}", "--dns", "ttl")
    assert read_servers(done)["127.0.0.1"]["requests"] == 3


def test_silent_addresses_fail_a_request_at_its_timeout_and_are_named(farm):
    for address in ADDRESSES[:2]:
        farm.silence(address)
    done = farm.run(ONE_CLASS + "timeout: 2s\nload: { users: 2, iterations_per_user: 1 }", addresses=ADDRESSES[:2])
    assert [(row["error"], row["occurrences"]) for row in done.summary["errors"]] == [
        ("timed out after 2s at 127.0.0.2, 127.0.0.3", 2)
    ]


@pytest.mark.parametrize("client", ["HttpUser", "FastHttpUser"])
def test_a_locustfile_spreads_over_pinned_addresses_and_leaves_a_silent_one(farm, client):
    farm.start(ADDRESSES[1:])
    farm.silence(ADDRESSES[0])
    locustfile = f"""from locust import {client}, constant, task
class A({client}):
    wait_time = constant(60)
    @task
    def get(self):
        self.client.get("/")
"""
    python = Path(__file__).resolve().parents[2] / "target/tools/locust/bin/python"
    done = farm.run(locustfile, "--python", python, "-u", "30", "-r", "30", "-t", "4s")
    assert done.counts == (30, 0)
    assert_even(done.count_by("server_addr"), 3, 1)
    assert f"{ADDRESSES[0]}:{farm.ports['http']} of shop.test: connection timed out" in done.stderr


def test_an_open_model_says_that_it_may_leave_accounts_unused(farm):
    farm.start()
    (farm.directory / "accounts.csv").write_text("name\nann\nbob\n")
    scenario = "users: { A: { tasks: { t: 'GET /{{ accounts.name }}' } } }\nload: { arrival_rate: 5/s, for: 1s }\n"
    for per, is_warned in ("user", True), ("iteration", False):
        done = farm.run(f"{scenario}data: {{ accounts: {{ file: accounts.csv, per: {per} }} }}")
        assert ("only a few of its 2 rows" in done.stderr) == is_warned

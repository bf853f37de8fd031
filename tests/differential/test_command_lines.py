"""Command lines of Locust. Those that both programs take run in both, so Locust defines the expected result."""

import json
import os
import socket
from contextlib import suppress
from urllib.request import urlopen

import pytest
from execution import free_port, is_listening
from projects import LOCUSTFILE, STOCK, WAIT_S, until, write

pytestmark = pytest.mark.skipif(os.environ.get("AKRIDA") == "locust", reason="they choose the program themselves")
SHAPE = """
class Steps(LoadTestShape):
    def tick(self):
        seconds = self.get_run_time()
        return None if seconds > 6 else (1 + (seconds > 3), 10)
"""


@pytest.mark.parametrize("program", ["akrida", STOCK])
def test_a_unique_prefix_names_an_option_unless_the_file_defines_it(project, program):
    assert project.start(program, "--headl --user 2 --spawn=10 --run 2 --reg south --tag own").wait(WAIT_S) == 0
    assert project.notes("user") == ["south own"] * 2
    assert project.start(program, "--headless -t 1 --stop 1").wait(WAIT_S) == 2


@pytest.mark.parametrize("program", ["akrida", STOCK])
@pytest.mark.parametrize("option", ["--env", "--environment"])
def test_env_is_the_option_of_the_file(project, program, option):
    (project.directory / "locustfile.py").write_text(LOCUSTFILE.replace('"--region"', f'"{option}", dest="region"'))
    assert project.start(program, "--headless -t 1 --env staging").wait(WAIT_S) == 0
    assert project.notes("user") == ["staging None"]


def test_no_task_starts_after_the_run_time(project):
    assert project.start("akrida", "--headless -u 10 -r 100 -t 2").wait(WAIT_S) == 0
    assert 10 <= len(project.notes("task")) <= 20


@pytest.mark.extended
def test_no_pytest_style_test_starts_after_the_stop(project):
    test = "import time\ndef test_visit(session):\n    note('task', session.user._state)\n    time.sleep(0.05)\n"
    (project.directory / "locustfile.py").write_text(LOCUSTFILE.partition("@events")[0] + test)
    assert project.start("akrida", "--headless -t 1 -H http://127.0.0.1:1").wait(WAIT_S) == 0
    assert set(project.notes("task")) == {"running"}


@pytest.mark.parametrize("program", ["locust", STOCK])
def test_bare_workers_count_and_number_their_processes(project, program):
    master, worker = project.start_master(program, "--expect-workers 3 -u 12 -r 100 -t 3")
    for processes in (2, 1):
        project.start(program, f"{worker} --processes {processes} -H own")
    assert master.wait(WAIT_S) == 0
    assert set(project.notes("index")) == {"0", "1", "2"}
    assert project.notes("init").count("WorkerRunner own") == 3


@pytest.mark.parametrize("program", ["akrida", STOCK])
def test_the_init_of_a_worker_sees_its_own_options(project, program):
    code = """
@events.init.add_listener
def note_options(environment, **_):
    names = "num_users spawn_rate stop_timeout headless only_summary reset_stats".split()
    note(type(environment.runner).__name__, *(getattr(environment.parsed_options, name) for name in names))
"""
    write(project, code)
    master, worker = project.start_master(program, "-t 1")
    project.start(program, f"{worker} -u 4 -r 2 -s 3 --headless --only-summary --reset-stats")
    assert (master.wait(WAIT_S), project.notes("WorkerRunner")) == (0, ["4 2.0 3 True True True"])


@pytest.mark.extended
@pytest.mark.parametrize("event", ["init", "test_start"])
def test_a_worker_that_quits_before_it_has_users_is_named_by_the_master(project, event):
    code = f"""
@events.{event}.add_listener
def give_up(environment, **_):
    if environment.parsed_options.worker:
        environment.runner.quit()
"""
    write(project, code)
    with (project.directory / "log").open("w") as log:
        master, worker = project.start_master("akrida", "-t 5", stderr=log)
    project.start("akrida", worker)
    master.wait(WAIT_S)
    assert "runner.quit() in a process without users" in (project.directory / "log").read_text()


@pytest.mark.extended
@pytest.mark.parametrize(("program", "expected"), [("akrida", 2), ("locust", 3)])
def test_a_worker_with_two_processes_is_too_few(project, program, expected):
    master, worker = project.start_master(program, f"--expect-workers {expected} --expect-workers-max-wait 4 -t 1")
    project.start(program, f"{worker} --processes 2")
    assert (master.wait(WAIT_S), project.notes("user")) == (1, [])


def test_a_bare_worker_beside_a_locustfile_runs_a_scenario_while_the_web_port_is_taken(project):
    scenario = {"host": "http://127.0.0.1:1", "users": {"A": {"tasks": {"home": {"steps": [{"get": "/"}]}}}}}
    (project.directory / "shop.json").write_text(json.dumps(scenario))
    with socket.socket() as taken:
        with suppress(OSError):
            taken.bind(("127.0.0.1", 8089))
            taken.listen()
        master, worker = project.start_master("akrida", "-f shop.json -t 1 --summary-json summary.json")
        project.start("akrida", worker)
        assert master.wait(WAIT_S) == 1
    assert json.loads((project.directory / "summary.json").read_text())["totals"]["failures"] > 0


@pytest.mark.extended
@pytest.mark.parametrize(
    ("program", "more", "users"),
    [("stock", "", 2), ("locust", "", 2), ("locust", "--processes 2", 2), ("akrida", "", 1)],
)
def test_only_locust_follows_a_shape_beyond_the_run_time(project, program, more, users):
    (project.directory / "locustfile.py").write_text(LOCUSTFILE + SHAPE)
    assert project.start(program, f"--headless -t 2 {more}").wait(WAIT_S) == 0
    assert len(project.notes("user")) == users


@pytest.mark.extended
@pytest.mark.parametrize("program", ["akrida", "stock"])
def test_an_option_keeps_its_value_until_a_restart(project, program):
    def ask(path, form=None):
        with urlopen(f"http://127.0.0.1:{port}{path}", form and form.encode(), WAIT_S) as response:
            return json.load(response)

    for forms in (["&region=south", "", ""], [""]):
        port = free_port()
        process = project.start(program, f"--web-host 127.0.0.1 --web-port {port}")
        until(lambda port=port: is_listening(port))
        for form in forms:
            before = len(project.notes("user"))
            assert ask("/swarm", f"user_count=1&spawn_rate=1{form}")["success"]
            until(lambda before=before: len(project.notes("user")) > before)
            ask("/stop", "now=1")
            if program == "akrida":
                shown = {option["name"]: option["value"] for option in ask("/api/v1/scenario")["options"]}
                assert f"{shown['region']} None" == project.notes("user")[-1]
        process.terminate()
        process.wait(WAIT_S)
    assert project.notes("user") == ["south None"] * 3 + ["north None"]

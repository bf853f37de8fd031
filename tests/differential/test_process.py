"""What a locustfile sees of Locust's process, and changes in it. Where `stock` runs, Locust defines the result."""

import csv
import os

import pytest
from projects import LOCUSTFILE, STOCK, WAIT_S

pytestmark = pytest.mark.skipif(os.environ.get("AKRIDA") == "locust", reason="they choose the program themselves")
BOTH = pytest.mark.parametrize("program", ["akrida", STOCK])
DEFAULTS = """
@events.init_command_line_parser.add_listener
def set_defaults(parser):
    parser.set_defaults(num_users=3, spawn_rate=50, run_time=2, exclude_tags=["write"], csv_prefix="out", {more})

class Visitor(Visitor):
    @tag("write")
    @task(50)
    def delete(self):
        note("delete")
"""
LOGGING = """
class Visitor(User):
    wait_time, done = constant(0.1), 0

    @task
    def visit(self):
        stats, self.done = self.environment.stats, self.done + 1
        for name in ("first", "second"):
            stats.log_request("GET", name, 5000 if self.done == 1 else 10, 0)
        if self.done == 15:
            {change}
"""


def run(project, program, code, line):
    """Returns the exit code and the log."""
    (project.directory / "locustfile.py").write_text(LOCUSTFILE + code)
    with (project.directory / "log").open("w") as log:
        exit_code = project.start(program, f"--headless {line}", stderr=log).wait(WAIT_S)
    return exit_code, (project.directory / "log").read_text()


def read_rows(project):
    with (project.directory / "out_stats.csv").open() as file:
        return {row["Name"]: row for row in csv.DictReader(file)}


@BOTH
@pytest.mark.parametrize("more", ["", pytest.param("--processes 2", marks=pytest.mark.extended)])
def test_the_file_finds_the_options_in_argv_while_it_is_imported(project, program, more):
    code = """
import argparse
early = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
for names in (["--host"], ["-u", "--users"], ["--region"]):
    early.add_argument(*names)
note("argv", *vars(early.parse_known_args()[0]).values())
"""
    assert run(project, program, code, f"--host=http://staging -u 2 --region south -t 1 {more}")[0] == 0
    assert set(project.notes("argv")) == {"http://staging 2 south"}


@BOTH
def test_the_defaults_of_the_file_decide_load_tasks_and_reports(project, program):
    assert run(project, program, DEFAULTS.format(more=""), "")[0] == 0
    assert (len(project.notes("user")), project.notes("delete")) == (3, [])
    assert "Aggregated" in read_rows(project)


@BOTH
def test_options_override_the_defaults_of_the_file(project, program):
    assert run(project, program, DEFAULTS.format(more=""), "-u 5 --exclude-tags other")[0] == 0
    assert (len(project.notes("user")), bool(project.notes("delete"))) == (5, True)


def test_changes_of_options_that_have_no_effect_are_named(project):
    code = "events.init.add_listener(lambda environment, **_: setattr(environment.parsed_options, 'json', True))"
    _, log = run(project, "akrida", DEFAULTS.format(more="web_port=9") + code, "")
    first, second = (line for line in log.splitlines() if "WARN" in line and "has no effect" in line)
    assert "--web-port" in first
    assert "parsed_options.json" in second


@BOTH
def test_a_listener_publishes_the_report_whose_path_init_has_chosen(project, program):
    code = """
@events.init.add_listener
def choose(environment, **_):
    environment.parsed_options.html_file = "chosen.html"
    events.test_start.add_listener(lambda **_: environment.stats.log_request("GET", "/of-today", 1, 0))

events.quitting.add_listener(lambda **_: note("report", "of-today" in open("chosen.html").read()))
"""
    (project.directory / "chosen.html").write_text("of yesterday")
    assert run(project, program, code, "-t 1")[0] == 0
    assert project.notes("report") == ["True"]


@BOTH
def test_resetting_each_entry_ends_a_warm_up(project, program):
    change = "[entry.reset() for entry in (*stats.entries.values(), stats.total)]"
    _, log = run(project, program, LOGGING.format(change=change), "-t 5 --csv out")
    assert {float(row["Max Response Time"]) for row in read_rows(project).values()} == {10}
    assert "single entries" not in log


@pytest.mark.parametrize(
    ("change", "more"),
    [
        ("stats.get('first', 'GET').reset()", ""),
        pytest.param("del stats.entries['first', 'GET']", "", marks=pytest.mark.extended),
        pytest.param("stats.get('tokens', 'FIGURE').log(7, 0)", "--processes 2", marks=pytest.mark.extended),
    ],
)
def test_a_change_of_a_single_entry_is_warned_of(project, change, more):
    assert "single entries" in run(project, "akrida", LOGGING.format(change=change), f"-t 4 {more}")[1]


def test_workers_that_exit_with_an_error_fail_the_run_and_stay_away(project):
    code = """
import sys
class Visitor(Visitor):
    def on_start(self):
        sys.exit(3)
"""
    exit_code, log = run(project, "akrida", code, "-u 2 -r 10 -t 60 --processes 2")
    assert (exit_code, "sys.exit(3) on a worker" in log) == (1, True)
    assert project.notes("init").count("WorkerRunner None") == 2

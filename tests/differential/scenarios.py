"""Which locustfile runs with which options, in which modes and with which versions of Locust.

Modes: `alone`; `workers` (--master and two --worker); `processes` (--processes 2); `run` (`akrida run` against a master
without the file and two workers with `-f -`, compared with Locust's `workers`).
"""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Optional

import drivers

BOTH = "alone workers"
ALL = "alone workers processes run"
TWO, FOUR = "-u 2 -r 100", "-u 4 -r 100"
# Locust may never exit if one of several users of a process quits it.
ONE_EACH = "-u {processes} -r 100"


@dataclass(frozen=True)
class Scenario:
    # `NAME` runs locustfiles/NAME.py; `NAME.VARIANT` also sets `probe.VARIANT`.
    name: str
    # `{processes}` stands for the number of processes that run users.
    options: str
    # Part of the name of an observation that shows that the scenario did its work in Locust.
    evidence: str
    modes: str = field(default=BOTH, repr=False)
    # The modes of the default tier, which uses the first version only.
    quick: str = field(default="", repr=False)
    versions: str = field(default="newest oldest", repr=False)
    worker_options: tuple = ("", "")
    variables: dict = field(default_factory=dict)
    files: dict = field(default_factory=dict)
    # Texts of which it is compared whether any process logs them.
    logged: tuple = ()
    # False where Locust's own final statistics depend on timing, or are not written.
    compares_report: bool = True
    has_web_ui: bool = False
    driver: Optional[Callable] = field(default=None, repr=False)

    @property
    def file(self):
        return self.name.partition(".")[0] + ".py"

    @property
    def variant(self):
        return self.name.partition(".")[2]


def ending(variant, options="", evidence="event quit", versions="newest", **rest):
    return Scenario(f"ending.{variant}", f"{ONE_EACH} {options}", evidence, versions=versions, **rest)


def raising(event, evidence="event quit", versions="newest", **rest):
    logged = (f"broken {event} listener",)
    return Scenario(f"listener_raises.{event}", TWO, evidence, versions=versions, logged=logged, **rest)


def plugin(name, options, evidence, **rest):
    return Scenario(f"plugins_{name}", options, evidence, versions="plugins", **rest)


SCENARIOS = [
    Scenario("lifecycle", FOUR, "event user_error", ALL, BOTH, logged=("task failed on purpose", "a line of the log")),
    Scenario("attributes", f"{FOUR} -t 1h -s 2 --tags a --exclude-tags b", "runner.state at running", ALL, BOTH),
    Scenario("methods", TWO, "runner.spawn_users()", quick=BOTH, compares_report=False),
    Scenario("restart", TWO, "GET /second", ALL, BOTH),
    Scenario("messages", TWO, "replies", ALL, "alone workers run"),
    Scenario(
        "web", "", "GET /probe/state", "alone workers processes", "alone", has_web_ui=True, driver=drivers.use_web_ui
    ),
    Scenario("figures", TWO, "after reset", ALL, BOTH),
    Scenario(
        "options",
        "-u 1 -r 1 -m large -vv -i 3 --project apollo --colour red --colour blue --dry",
        "GET /changed/large",
        ALL,
        "alone",
        worker_options=("--shard a", "--shard b"),
        variables={"PROBE_REGION": "north"},
        files={"locust.conf": "tenant = acme\n"},
    ),
    Scenario("shape", "", "stages", ALL, "alone processes"),
    Scenario("shape_options", "-u 4 -r 50 -t 1h", "options in tick", versions="newest"),
    Scenario("ramp", "-u 6 -r 5", "after ramp down"),
    Scenario("reset_option", f"{TWO} --reset-stats", "GET /measured", "alone"),
    Scenario("tasks", "-E skipped -u 7 -r 100 Ordered Late Fixed", "GET /late", quick="alone"),
    Scenario("pytest_style", TWO, "GET /fast", versions="newest"),
    Scenario("graceful_stop.timeout", f"{TWO} --stop-timeout 60", "DELETE /cleanup/2", compares_report=False),
    Scenario("graceful_stop.immediate", TWO, "DELETE /cleanup/2", compares_report=False),
    Scenario("json_output", f"{TWO} --json", "stdout: GET /page", compares_report=False),
    Scenario("bad_messages", TWO, "still delivered", logged=("nobody_listens", "broken handler")),
    ending("failure"),
    ending("failure_code", "--exit-code-on-error 5"),
    ending("own_code", modes=ALL, quick="alone", versions="newest oldest"),
    ending("own_zero"),
    ending("user_error"),
    ending("greenlet_error", modes="alone"),
    ending("run_time", "-t 1s", modes="alone", compares_report=False),
    ending("sigint", driver=drivers.interrupt, versions="newest oldest"),
    ending("sigterm", driver=drivers.terminate),
    ending("quit_in_task", versions="newest oldest"),
    ending("stop_test", modes="alone"),
    ending("stop_user"),
    ending("exit_in_task", evidence="GET /page", modes="alone", compares_report=False),
    ending("exit_in_init", evidence="event init", modes="alone", compares_report=False),
    ending("exit_in_test_start", evidence="event test_start", modes="alone", compares_report=False),
    ending("exit_in_quitting", evidence="event quitting", compares_report=False),
    raising("init", "first listener", modes="alone", compares_report=False),
    raising("test_start", versions="newest oldest"),
    raising("request"),
    raising("worker_report", modes="workers"),
    raising("quitting"),
    plugin("distributor", FOUR, "GET /item/199", modes=ALL, quick="workers"),
    plugin("checks.failing", f"{TWO} --check-rps 100000", "event quit", modes=ALL),
    plugin("checks.passing", f"{TWO} --check-fail-ratio 0.6 --check-avg-response-time 600000", "event quit"),
    plugin("iterations", f"{ONE_EACH} -i 5", "GET /page", modes="alone workers processes", quick="alone"),
    plugin("listeners", TWO, "on fail"),
]


@dataclass(frozen=True)
class Case:
    scenario: Scenario
    mode: str
    version: str

    @property
    def id(self):
        return f"{self.scenario.name}-{self.mode}-{self.version}"

    @property
    def is_quick(self):
        return self.mode in self.scenario.quick.split() and self.version == self.scenario.versions.split()[0]

    def in_locust(self):
        return replace(self, mode="workers") if self.mode == "run" else self


CASES = [
    Case(scenario, mode, version)
    for scenario in SCENARIOS
    for version in scenario.versions.split()
    for mode in scenario.modes.split()
    # The oldest Locust has no --processes, and `akrida run` adds nothing that depends on the version.
    if version != "oldest" or mode in BOTH.split()
]

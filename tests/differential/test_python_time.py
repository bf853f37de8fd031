"""Where a saturated process spends its CPU time. Work is measured in CPU time, so a busy machine changes no share."""

import json
import os
import re
import subprocess
import sys

import pytest
from execution import HERE
from projects import WAIT_S
from visits import OLDEST_LOCUST, OLDEST_PYTHON, WORKERS, extended, serve, visit

pytestmark = pytest.mark.skipif(os.environ.get("AKRIDA") == "locust", reason="they choose the program themselves")
# Ten users wait for each other, which is schedule lag.
BUSY = """sign(self)

import time

def sign(user):
    until = time.thread_time() + 0.02
    while time.thread_time() < until: pass
    user.signed = getattr(user, "signed", 0) + 1
    if user.signed == 20:
        user.environment.runner.quit()
"""
PROCESS = """
import contextlib, io
with contextlib.redirect_stderr(io.StringIO()):
    import locust
import ctypes, json, os, signal, sys, time
from gevent import monkey
from akrida_runtime.profiler import Profiler

def compute(seconds):
    until = time.thread_time() + seconds
    while time.thread_time() < until:
        sum(range(200))

def report(lag_us=50_000):
    data = {"akrida_schedule_lag": {lag_us: 1}}
    profiler.add_to(data, is_last=False)
    return data.get("akrida_python_time")

def saturate():
    global profiler
    profiler = Profiler()
    compute(0.02)
    assert report() is None

def find_shares():
    sampled, shares = report(), {}
    total_us = sampled["file_us"] + sampled["locust_us"] + sampled["akrida_us"]
    for name, _, _, _, us in sampled["lines"]:
        shares[name] = shares.get(name, 0) + us / total_us
    return {**shares, "locust": sampled["locust_us"] / total_us, "akrida": sampled["akrida_us"] / total_us}
"""
ON_MACOS = """
from akrida_runtime import cpu_timer
cpu_timer.ThreadTimer = cpu_timer.ProcessTimer
"""
TIMERS = pytest.mark.parametrize("timer", ["", extended(ON_MACOS)], ids=["linux", "macos"])


@pytest.fixture
def target():
    yield from serve()


def execute(directory, code):
    """Runs code beside a profiler, and returns the JSON that it prints."""
    (directory / "shop.py").write_text(PROCESS + code)
    variables = {"PYTHONPATH": str(HERE.parents[1] / "crates/locust/python")}
    command = [sys.executable, "-B", "shop.py"]
    ended = subprocess.run(command, cwd=directory, env=variables, capture_output=True, text=True, timeout=WAIT_S)
    assert (ended.returncode, ended.stderr) == (0, "")
    return json.loads(ended.stdout or "null")


@pytest.mark.parametrize("more", ["", extended(WORKERS), extended(OLDEST_LOCUST), extended(OLDEST_PYTHON)])
def test_a_saturated_run_names_the_busiest_line(project, target, more):
    load = f"-u {20 if more == WORKERS else 10} -r 100 --html report.html"
    exit_code, log, requests = visit(project, target, BUSY, more, load=load)
    assert (exit_code, requests) == (0, len(target.paths))
    notices = json.loads((project.directory / "summary.json").read_text())["notices"]
    [message] = [notice["message"] for notice in notices if notice["code"] == "python_time"]
    lines = (project.directory / "locustfile.py").read_text().splitlines()
    line, percent = re.search(r"busiest functions: sign \(locustfile.py:(\d+)\) (\d+) %", message).groups()
    assert ("while time.thread_time()" in lines[int(line) - 1], int(percent) > 80) == (True, True), message
    assert message in log and f"sign (locustfile.py:{line})" in (project.directory / "report.html").read_text()


@TIMERS
def test_shares_are_those_of_the_cpu_time_also_in_long_calls_and_in_the_kernel(tmp_path, timer):
    code = """
from akrida_runtime.report_parts import count_rounded_us
from locust.stats import RequestStats
statistics, text, times_us = RequestStats(), json.dumps([{"a": [1.5, "b"]}] * 30_000), list(range(1000, 9000))

def parse(): json.loads(text)
def draw(): os.urandom(3_000_000)
def log():
    for _ in range(1000): statistics.log_request("GET", "/", 1, 1)

work = {"compute": lambda: compute(0.01), "parse": parse, "draw": draw, "locust": log}
work["akrida"] = lambda: count_rounded_us(times_us)
used_s = dict.fromkeys(work, 0)
saturate()
while sum(used_s.values()) < 2:
    for name, function in work.items():
        began = time.thread_time()
        function()
        used_s[name] += time.thread_time() - began
print(json.dumps([find_shares(), {name: part / sum(used_s.values()) for name, part in used_s.items()}]))
"""
    sampled, measured = execute(tmp_path, timer + code)
    assert {name: sampled.get(name) for name in measured} == pytest.approx(measured, abs=0.1)


@pytest.mark.extended
def test_only_saturated_time_is_sampled(tmp_path):
    code = """
def idle(lag_us):
    time.sleep(0.3)
    return report(lag_us)

def list_handlers():
    return [signal.getsignal(number) for number in signal.valid_signals()]

profiler, handlers = Profiler(), list_handlers()
assert (idle(100), idle(50_000), list_handlers()) == (None, None, handlers)
saturate()
assert idle(100) is None
compute(0.1)
assert not profiler.periods
"""
    execute(tmp_path, code)


@pytest.mark.extended
@TIMERS
def test_a_file_keeps_its_own_profiling_timer(tmp_path, timer):
    code = """
ticks = []
signal.signal(signal.SIGPROF, lambda *_: ticks.append(1))
saturate()
compute(0.1)
assert not ticks
signal.setitimer(signal.ITIMER_PROF, 0.02, 0.02)
report()
profiler.timer.stop()
# Linux advances this timer only when its own tick meets the process, which on a busy machine is seldom.
while not ticks:
    assert signal.getitimer(signal.ITIMER_PROF)[1]
assert signal.setitimer(signal.ITIMER_PROF, 0)[1]
"""
    execute(tmp_path, timer + code)


UNDISTURBED = {
    "clock": """
saturate()
assert len({time.process_time() for _ in range(1000)}) > 100
""",
    "system_calls": """
saturate()
monkey.get_original("_thread", "start_new_thread")(compute, (0.3,))
for _ in range(30):
    compute(0.005)
    assert ctypes.CDLL(None).poll(None, 0, 5) == 0
assert report()["threads_us"] > 0
""",
    "cprofile": """
import cProfile, pstats
saturate()
with cProfile.Profile() as own:
    compute(0.2)
assert [row[0] for key, row in pstats.Stats(own).stats.items() if key[2] == "compute"] == [1]
assert find_shares()["compute"] > 0.9
""",
    "idle_asyncio_loop": """
import asyncio
loop = asyncio.new_event_loop()
loop.add_signal_handler(signal.SIGUSR1, print)
saturate()
compute(0.1)
assert report() is None
loop.close()
""",
    "fork_and_exit": """
class Slow:
    def __del__(self, now=time.thread_time):
        until = now() + 0.05
        while now() < until: pass

saturate()
at_exit = Slow()
if child := os.fork():
    assert os.waitpid(child, 0)[1] == 0
""",
}


@pytest.mark.extended
@pytest.mark.parametrize("situation", UNDISTURBED)
def test_sampling_does_not_disturb(tmp_path, situation):
    execute(tmp_path, UNDISTURBED[situation])

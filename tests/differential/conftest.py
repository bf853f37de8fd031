"""The options, the tiers and the fixtures of the suite."""

import os
import shutil
import tempfile
from contextlib import suppress
from pathlib import Path

import psutil
import pytest
from _pytest.runner import runtestprotocol
from oracle import ATTEMPTS_MAX, warn_of_fault
from pool import Runs
from projects import Project

# The programs that a test has started in its project.
PROGRAMS = pytest.StashKey[set[str]]()


def pytest_addoption(parser):
    parser.addoption("--full", action="store_true", help="all scenarios, modes and versions of Locust")
    parser.addoption("--jobs", type=int, default=3 * len(os.sched_getaffinity(0)), help="runs at the same time")
    parser.addoption("--wait", type=float, default=90, help="seconds until a wait for a condition fails")
    parser.addoption("--reuse", action="store_true", help="reuse Locust's results for scenarios that have not changed")


def pytest_configure(config):
    config.addinivalue_line("markers", "extended: runs only with --full")
    config.addinivalue_line("markers", "pooled: shares the runs of the pool, so pytest-xdist would repeat them")
    program = os.environ.get("AKRIDA", "")
    if program != "locust" and not (os.path.isfile(program) and os.access(program, os.X_OK)):
        raise pytest.UsageError(
            f"invalid AKRIDA={program!r}: expected the path of the program, or 'locust' to compare Locust with itself"
        )


def pytest_collection_modifyitems(config, items):
    if not config.getoption("full"):
        items[:] = [item for item in items if not item.get_closest_marker("extended")]


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item, nextitem):
    """Repeats a failed test that has run nothing but Locust itself."""
    if "project" not in item.fixturenames:
        return None
    item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
    for attempt in range(1, ATTEMPTS_MAX + 1):
        reports = runtestprotocol(item, nextitem=nextitem, log=False)
        is_locusts_fault = any(report.failed for report in reports) and item.stash.get(PROGRAMS, None) == {"stock"}
        if not is_locusts_fault or attempt == ATTEMPTS_MAX:
            break
        warn_of_fault(f"{item.nodeid} has failed")
    for report in reports:
        item.ihook.pytest_runtest_logreport(report=report)
    item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
    return True


@pytest.fixture(scope="session")
def runs(request):
    runs = Runs(request.config, Path(tempfile.mkdtemp(prefix="akrida-differential-")).resolve())
    for item in request.session.items:
        if case := getattr(item, "callspec", None) and item.callspec.params.get("case"):
            runs.oracle(case)
            runs.subject(case)
    yield runs
    runs.pool.shutdown(cancel_futures=True)
    if not request.session.testsfailed:
        shutil.rmtree(runs.directory)


@pytest.fixture
def project(tmp_path, request):
    made = Project(tmp_path)
    request.node.stash[PROGRAMS] = made.started
    yield made
    for process in made.processes:
        with suppress(psutil.NoSuchProcess):
            for one in [process, *process.children(recursive=True)]:
                one.kill()
        process.wait()

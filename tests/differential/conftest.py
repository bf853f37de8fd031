"""Starts the runs of all selected tests in a pool of threads: they mostly wait."""

import hashlib
import json
import os
import shutil
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import psutil
import pytest
from execution import HERE, LOCUSTFILES, Execution
from projects import Project

ORACLE_CACHE = HERE.parents[1] / "target/differential"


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


class Runs:
    """Each method returns a future of the observations; a run happens once, however many tests need it."""

    def __init__(self, config, directory):
        program = os.environ["AKRIDA"]
        self.akrida = None if program == "locust" else Path(program).resolve()
        self.config, self.directory = config, directory
        self.pool = ThreadPoolExecutor(config.getoption("jobs"))
        self.futures = {}

    def oracle(self, case):
        return self.submit(case.in_locust(), "locust", self.observe_oracle)

    def subject(self, case):
        if self.akrida:
            return self.submit(case, "akrida", lambda *where: self.observe(*where, self.akrida))
        return self.submit(case, "akrida", lambda case, directory: self.observe(case.in_locust(), directory))

    def submit(self, case, side, observe):
        directory = self.directory / case.id / side
        if directory not in self.futures:
            self.futures[directory] = self.pool.submit(observe, case, directory)
        return self.futures[directory]

    def observe(self, case, directory, akrida=None):
        directory.mkdir(parents=True)
        wait_s = self.config.getoption("wait")
        observed = Execution(case.scenario, case.mode, case.version, akrida, directory, wait_s).observe()
        (directory / "observed.json").write_text(json.dumps(observed, indent=1, sort_keys=True))
        return observed

    def observe_oracle(self, case, directory):
        if not self.config.getoption("reuse"):
            return self.observe(case, directory)
        sources = [LOCUSTFILES / case.scenario.file, LOCUSTFILES / "probe.py", HERE / "observations.py"]
        sources += [HERE / "drivers.py"] if case.scenario.driver else []
        digest = hashlib.sha256(repr(case.scenario).encode() + b"".join(map(Path.read_bytes, sources))).hexdigest()
        cached = ORACLE_CACHE / f"{case.id}-{digest[:16]}.json"
        if cached.exists():
            return json.loads(cached.read_text())
        observed = self.observe(case, directory)
        if not any(key.endswith("script failed") for key in observed):
            ORACLE_CACHE.mkdir(parents=True, exist_ok=True)
            cached.write_text(json.dumps(observed))
        return observed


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
def project(tmp_path):
    made = Project(tmp_path)
    yield made
    for process in made.processes:
        with suppress(psutil.NoSuchProcess):
            for one in [process, *process.children(recursive=True)]:
                one.kill()
        process.wait()

"""Scripts under `k6 run`, in one process and on a cluster. K6 names another k6 than the pinned one."""

import contextlib
import json
import os
import subprocess
from pathlib import Path

import pytest
from clusters import AKRIDA, ROOT, WAIT_S, Cluster
from servers import Recorder

K6 = Path(os.environ.get("K6", ROOT / "target/tools/k6/bin/k6"))
PRELUDE = """import http from 'k6/http'; import exec from 'k6/execution'; import { check, group, sleep } from 'k6';
import { Counter, Gauge, Rate, Trend } from 'k6/metrics';
const get = (path, tags) => http.get(__ENV.TARGET + path, { tags });
export function handleSummary(data) { return { 'data.json': JSON.stringify(data) }; }
"""
REPORTS = ("--only-summary", "--summary-json", "summary.json")
WAYS = {
    "k6": (K6, "run", "--quiet", "--no-usage-report", "--address="),
    "local": (AKRIDA, "--headless", *REPORTS, "-f"),
    "cluster": (AKRIDA, "run", *REPORTS, "-f"),
}


class K6Cluster(Cluster):
    k6 = K6

    def add_workers(self, count):
        return [self.add_worker(at, "-f", "-") for at in range(count)]

    def script(self, text, **options):
        """The text begins in line 5."""
        return self.write("s.js", f"{PRELUDE}{text}\nexport const options = {json.dumps(options)};")

    def submit(self, file, *arguments):
        return self.command("run", "-f", file, "--env", f"TARGET={self.target.url}", "--detach", *arguments)

    def run(self, way, file, *arguments):
        """The result has the target's `counts`, the `data` of handleSummary, and our `summary`."""
        self.target.counts.clear()
        command = [*WAYS[way], file, "--env", f"TARGET={self.target.url}", *arguments]
        done = subprocess.run(
            command, cwd=self.directory, env=self.environment, capture_output=True, text=True, timeout=WAIT_S
        )
        print(way, done.stderr[-1500:])
        assert "panicked" not in done.stderr
        done.counts = dict(self.target.counts)
        for name in "data", "summary":
            report = self.directory / f"{name}.json"
            setattr(done, name, json.loads(report.read_text() or "null") if report.exists() else None)
            report.unlink(missing_ok=True)
        return done


@contextlib.contextmanager
def open_cluster(directory):
    with contextlib.closing(Recorder()) as target, contextlib.closing(K6Cluster(directory, target)) as created:
        created.environment["PATH"] = f"{K6.parent}:{os.environ['PATH']}"
        yield created
    assert not [log.name for log in directory.glob("*.log") if "panicked" in log.read_text()]


@pytest.fixture
def cluster(tmp_path):
    """Not started yet."""
    with open_cluster(tmp_path) as created:
        yield created


@pytest.fixture(scope="session")
def shared(tmp_path_factory):
    """One master and three workers."""
    with open_cluster(tmp_path_factory.mktemp("shared")) as created:
        created.start()
        created.add_workers(3)
        yield created

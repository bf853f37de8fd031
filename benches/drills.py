#!/usr/bin/env python3
"""Counts the harmless drills that fail, and the harmful ones that pass.

Each load runs behind each shipped load balancer, in a network namespace of its own that has the shipped addresses.
Exits with 1 if more than 2 % of the harmless drills fail, or a harmful one does not fail for its reason.
"""

import argparse
import contextlib
import ctypes
import json
import multiprocessing
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[1]
CLONE_NEWNET = 0x40000000
HOSTS = ("10.0.1.10", "10.0.1.11", "10.0.1.12")
WORKERS = ("w1", "w2", "w3", "w4")
LOGIN = "drill:a password for drills"
HARMLESS = ("transfer", "kill-leader", "pause-leader", "partition-leader", "kill-follower", "rolling-restart")
SCENARIO = "users: {{ U: {{ wait_time: {wait}, tasks: {{ get: GET / }} }} }}"
LOCUSTFILE = """from locust import HttpUser, between, task
class U(HttpUser):
    wait_time = between(1, 5)
    @task
    def get(self):
        self.client.get("/")
"""
LOADS = {
    "constant": ["-f constant.yml -u 60 -r 100"],
    "random": ["-f random.yml -u 50 -r 100"],
    "ramp": ["-f random.yml -u 5000 -r 1"],
    "open": ["-f constant.yml --arrival-rate 60/s -u 200"],
    "locustfile": ["-f locustfile.py -u 50 -r 100"],
    "two runs": ["-f random.yml -u 30 -r 100 --workers 2", "-f constant.yml -u 30 -r 100 --workers 2"],
}
NGINX_MAIN = (
    "daemon off; master_process off; pid nginx.pid; error_log stderr; events {}\nhttp { access_log off; include lb; }"
)
UNCHECKED = "defaults\nmode http\nretries 0\nlisten masters\nbind 127.0.0.1:8080\n" + "".join(
    f"server {host} {host}:8089\n" for host in HOSTS
)


class Result(NamedTuple):
    name: str
    # What must be among the reasons; None for a harmless drill.
    harm: str | None
    reasons: list[str]


class Site:
    """Processes that are restarted after a second, as by a supervisor."""

    def __init__(self, akrida: Path, directory: Path) -> None:
        self.akrida, self.directory, self.closing = str(akrida), directory, threading.Event()
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.environment = {"PATH": f"{ROOT}/target/tools/locust/bin:/usr/sbin:{os.environ['PATH']}"}
        self.supervisor = threading.Thread(target=self.supervise)
        self.supervisor.start()

    def spawn(self, name: str, *command: str) -> None:
        with open(self.directory / f"{name}.log", "ab") as log:
            self.processes[name] = subprocess.Popen(
                command, cwd=self.directory, env=self.environment, stdout=log, stderr=log
            )

    def supervise(self) -> None:
        while not self.closing.wait(0.1):
            for name, process in list(self.processes.items()):
                if process.poll() is not None and not self.closing.wait(1):
                    assert isinstance(process.args, tuple)
                    self.spawn(name, *process.args)

    def close(self) -> None:
        self.closing.set()
        self.supervisor.join()
        for process in self.processes.values():
            process.kill()
            process.wait()

    def command(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        variables = {"AKRIDA_MASTERS": ",".join(HOSTS), "AKRIDA_WEB_AUTH": LOGIN, "AKRIDA_MASTERS_CA": "server.pem"}
        environment = self.environment | variables
        return subprocess.run(
            [self.akrida, *arguments], cwd=self.directory, env=environment, capture_output=True, text=True
        )

    def start(self, balancer: str, has_locust: bool) -> None:
        nodes = [{"name": f"m{at}", "host": host, "port": 5557, "web_port": 8089} for at, host in enumerate(HOSTS)]
        for at, host in enumerate(HOSTS):
            master = {
                "bind": {"host": host},
                "web": {"host": host, "auth_credentials": LOGIN},
                "data_dir": "data",
                "monitoring": {"metrics_enabled": False},
                "drills": {"enabled": True, "supervised": True},
            }
            self.write(f"m{at}.yml", json.dumps({"master_cluster": {"nodes": nodes}, "master": master}))
            self.spawn(f"m{at}", self.akrida, "--config", f"m{at}.yml", "--node", f"m{at}")
        for name in WORKERS:
            worker = {"master": {"hosts": HOSTS}, "data_dir": name, "drills": {"supervised": True}}
            self.write(f"{name}.yml", json.dumps({"worker": worker}))
            options = ["--node-id", name, "--processes", "1", *(["-f", "-"] if has_locust else [])]
            self.spawn(name, self.akrida, "--config", f"{name}.yml", *options)
        self.spawn("target", self.akrida, "target", "--port", "8000")
        self.start_balancer(balancer)
        self.spawn("unchecked", "haproxy", "-db", "-f", self.write("unchecked.cfg", UNCHECKED))
        wait_until(lambda: f"Workers: {len(WORKERS)} connected" in self.command("cluster", "status").stdout)

    def start_balancer(self, name: str) -> None:
        options = "req -x509 -newkey rsa:2048 -nodes -subj /CN=lb -addext subjectAltName=IP:127.0.0.1"
        files = "-keyout server.key -out server.pem"
        subprocess.run(f"openssl {options} {files}".split(), cwd=self.directory, check=True, capture_output=True)
        self.write("both.pem", "".join((self.directory / one).read_text() for one in ("server.pem", "server.key")))
        text = (ROOT / ("nginx/locust-lb.conf" if name == "nginx" else "haproxy/haproxy.cfg")).read_text()
        for shipped, own in [
            ("/etc/ssl/certs/locust.crt", "server.pem"),
            ("/etc/ssl/private/locust.key", "server.key"),
            ("/etc/ssl/private/locust.pem", "both.pem"),
            ("/run/haproxy/admin.sock", "admin.sock"),
        ]:
            text = text.replace(shipped, str(self.directory / own))
        self.write("lb", text)
        if name == "nginx":
            self.spawn(name, "nginx", "-p", str(self.directory), "-c", self.write("nginx.conf", NGINX_MAIN))
        else:
            self.spawn(name, "haproxy", "-db", "-f", "lb")

    def write(self, name: str, text: str) -> str:
        (self.directory / name).write_text(text)
        return name

    def drill(self, name: str, run: str, url: str = "https://127.0.0.1:443") -> list[str]:
        """Why it has failed."""
        done = self.command("drill", name, "--run", run, "--balancer", url, "--json", "drill.json")
        report = json.loads((self.directory / "drill.json").read_text())
        return [reason for one in report["drills"] for reason in one["reasons"]] or (
            [done.stderr] if done.returncode else []
        )

    def has_requests(self) -> bool:
        return re.search(r'"requests": [1-9]', self.command("runs", "list", "--json").stdout) is not None

    def read_logs(self) -> str:
        return "\n".join(f"{log.name}:\n{log.read_text()}" for log in sorted(self.directory.glob("*.log")))

    def count_elections(self) -> int:
        return sum(log.read_text().count("this master is the leader") for log in self.directory.glob("m?.log"))

    def stop_worker_in_election(self, run: str) -> None:
        workers = json.loads(self.command("cluster", "status", "--json").stdout)["workers"]
        process = self.processes[next(worker["name"] for worker in workers if worker["run"] == run)]
        children = [
            int(pid)
            for file in Path(f"/proc/{process.pid}/task").glob("*/children")
            for pid in file.read_text().split()
        ]
        elections = self.count_elections()
        wait_until(lambda: self.count_elections() > elections)
        for action in (signal.SIGSTOP, signal.SIGCONT):
            for pid in (process.pid, *children):
                os.kill(pid, action)
            time.sleep(4)


@contextlib.contextmanager
def open_site(akrida: Path, place: str) -> Iterator[Site]:
    """An error takes the logs with it, since their directory is deleted."""
    with tempfile.TemporaryDirectory() as directory, contextlib.closing(Site(akrida, Path(directory))) as site:
        try:
            yield site
        except Exception as error:
            error.add_note(f"{place}\n{site.read_logs()}")
            raise


def wait_until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 120
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError
        time.sleep(0.1)


def enter_namespace() -> None:
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), "cannot create a network namespace")
    for command in ("link set lo up", *(f"address add {host}/32 dev lo" for host in HOSTS)):
        subprocess.run(["ip", *command.split()], check=True)


def run_drills(akrida: Path, load: str, balancer: str) -> list[Result]:
    enter_namespace()
    place = f"{load}, {balancer}"
    with open_site(akrida, place) as site:
        site.write("constant.yml", SCENARIO.format(wait="1s"))
        site.write("random.yml", SCENARIO.format(wait="1s..5s"))
        site.write("locustfile.py", LOCUSTFILE)
        site.start(balancer, load == "locustfile")
        starts = [site.command("run", *one.split(), "-H", "http://127.0.0.1:8000", "--detach") for one in LOADS[load]]
        for start in starts:
            if start.returncode:
                raise RuntimeError(start.stderr)
        run = starts[0].stdout.strip()
        wait_until(site.has_requests)
        # Users of a killed worker return at the spawn rate, which in a slow ramp is real harm.
        names = [*HARMLESS, "quorum-loss", "kill-leader", "transfer" if load == "ramp" else "kill-worker"]
        results = [Result(f"{name}, {place}", None, site.drill(name, run)) for name in names]
        reasons = site.drill("kill-follower", run, "http://127.0.0.1:8080")
        results.append(Result(f"no health checks, {place}", "through the load balancer failed", reasons))
        stopping = threading.Thread(target=site.stop_worker_in_election, args=(run,))
        stopping.start()
        results.append(Result(f"a worker stops, {place}", "the load ", site.drill("kill-leader", run)))
        stopping.join()
        return results


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--akrida", type=Path, default=ROOT / "target/release/akrida")
    parser.add_argument("--jobs", type=int, default=4, help="clusters at a time")
    parser.add_argument("--load", action="append", choices=LOADS, help="only these")
    arguments = parser.parse_args()
    loads = arguments.load or LOADS
    jobs = [(arguments.akrida.resolve(), load, balancer) for load in loads for balancer in ("nginx", "haproxy")]
    with multiprocessing.Pool(arguments.jobs, maxtasksperchild=1) as pool:
        results = [result for some in pool.starmap(run_drills, jobs, chunksize=1) for result in some]
    harmless = [result for result in results if result.harm is None]
    alarms = [result for result in harmless if result.reasons]
    misses = [one for one in results if one.harm and not any(one.harm in reason for reason in one.reasons)]
    for result in alarms + misses:
        print(f"{result.name}: {'; '.join(result.reasons) or 'passed'}")
    print(f"{len(alarms)} of {len(harmless)} harmless drills failed")
    print(f"{len(misses)} of {len(results) - len(harmless)} harmful drills did not fail for their reason")
    return int(len(alarms) > 0.02 * len(harmless) or bool(misses))


if __name__ == "__main__":
    sys.exit(main())

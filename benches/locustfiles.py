"""What a locustfile costs in Akrida and in Locust, and what its users notice of a lost leader.

Started by locustfiles.sh. See docs/explanation/performance.md.
"""

from __future__ import annotations

import argparse
import json
import statistics
import sys
import tempfile
import time
from pathlib import Path

import locust_clients
from measure import script, setup
from measure.cluster import MASTERS, Cluster
from measure.figures import Spread
from measure.generators import BENCHES, TOOLS
from measure.ports import free_ports
from measure.process import BenchError, Process
from measure.script import Goal, show_goals
from measure.target import Target

LOCUSTFILE = BENCHES / "peers/locustfile.py"
WARM_UP_S, WATCH_S = 3.0, 6.0

# Each waits a tenth of a second, so that the load says whether all of them run, and not how fast this machine is.
PACED_USERS, PACED_WAIT_S = 60, "0.1"
QUIET_S, FAULT_S, SETTLE_S = 5.0, 5.0, 30.0
LOAD_RATIO_MIN = 0.98

USERS_PER_PEER = 5
# One thread listens to all of them.
BRIDGE_CORES_MAX = 0.5


def run(options: argparse.Namespace) -> int:
    """Does all tests and shows the figures beside their goals."""
    setup.check_cpus()
    setup.install(["nginx"] if options.python else ["nginx", "locust"])
    options.python = options.python or TOOLS / "locust"
    akrida = script.akrida_of(options)
    missed = locust_clients.run(akrida, options) if options.rounds else 0
    missed |= failover(akrida, options) if options.kills else 0
    return missed | many_peers(akrida, options) if options.peers else missed


def failover(akrida: Path, options: argparse.Namespace) -> int:
    """Kills the leader again and again during one run, and compares the load after each kill with that before it."""
    seconds, ratios = int(options.kills * (QUIET_S + FAULT_S + 4) + SETTLE_S), []
    with tempfile.TemporaryDirectory(prefix="akrida-bench-") as name:
        folder = Path(name)
        with Target(akrida, folder, [], options.nice) as target, Cluster(akrida, folder, None, options.nice) as cluster:
            of_locust = ["-f", str(LOCUSTFILE), "--python", str(options.python)]
            for worker in ("worker-1", "worker-2"):
                cluster.start_worker(worker, None, of_locust, {"WAIT_S": PACED_WAIT_S})
            command = cluster.run_command(target.url, LOCUSTFILE, [
                "--python", str(options.python), "-u", str(PACED_USERS), "-r", str(PACED_USERS), "-t", f"{seconds}s",
                "--summary-json", str(folder / "out.json")])
            with Process(command, folder / "run.log", None, options.nice) as client:
                await_requests(target, client)
                time.sleep(WARM_UP_S)
                for number in range(options.kills):
                    quiet = target.rate(QUIET_S)
                    leader = cluster.leader()
                    print(f"kill {number + 1}/{options.kills}: master-{leader + 1}", file=sys.stderr)
                    cluster.kill_master(leader)
                    ratios.append(target.rate(FAULT_S) / quiet)
                    cluster.start_master(leader)
                    cluster.await_caught_up()
                if client.has_ended():
                    raise BenchError(f"the run ended before the last kill: {client.last_words()}")
                client.interrupt()
                client.wait(SETTLE_S)
            received = target.received()
        reported = requests_in(folder / "out.json")
    return show_goals(f"The leader of {MASTERS} masters killed {options.kills} times, users in Locust", [
        Goal("requests per second after a kill / before",
             f"{Spread.of(ratios).text(3)}, mean {statistics.mean(ratios):.3f}", f"≥ {LOAD_RATIO_MIN}",
             statistics.mean(ratios) >= LOAD_RATIO_MIN),
        Goal("requests reported / received", f"{reported} / {received}", "equal", reported == received)])


def many_peers(akrida: Path, options: argparse.Namespace) -> int:
    """Runs users on so many Locust workers behind one bridge."""
    users = options.peers * USERS_PER_PEER
    with tempfile.TemporaryDirectory(prefix="akrida-bench-") as name:
        folder = Path(name)
        [port] = free_ports(1)
        with Cluster(akrida, folder, setup.TARGET_CPU, options.nice) as cluster:
            bridge = cluster.start_worker("bridge", setup.GENERATOR_CPU, ["--listen", f"127.0.0.1:{port}"])
            peers = [str(options.python / "bin/python"), str(BENCHES / "peers/locust_workers.py"), str(port),
                     str(options.peers)]
            with Process(peers, folder / "peers.log", setup.TARGET_CPU, options.nice) as workers:
                time.sleep(WARM_UP_S)
                command = cluster.run_command("http://127.0.0.1:9", LOCUSTFILE, [
                    "--python", str(options.python), "-u", str(users), "-r", str(users), "-t", "60s",
                    "--summary-json", str(folder / "out.json")])
                with Process(command, folder / "run.log", setup.TARGET_CPU, options.nice) as client:
                    all_after_s = await_users(cluster, users, client)
                    cpu_s, began = bridge.own_cpu_s(), time.monotonic()
                    time.sleep(2 * WATCH_S)
                    cores = (bridge.own_cpu_s() - cpu_s) / (time.monotonic() - began)
                    client.interrupt()
                    client.wait(SETTLE_S)
                workers.terminate()
                workers.wait(SETTLE_S)
            sent = int(workers.last_words().splitlines()[-1])
        reported = requests_in(folder / "out.json")
    return show_goals(f"{options.peers} Locust workers behind one bridge", [
        Goal(f"{users} users exist after, s", f"{all_after_s:.1f}", "", None),
        Goal("cores of the bridge", f"{cores:.3f}", f"≤ {BRIDGE_CORES_MAX}", cores <= BRIDGE_CORES_MAX),
        Goal("requests in the result / sent", f"{reported} / {sent}", "equal", reported == sent)])


def await_requests(target: Target, client: Process) -> None:
    """Waits for the first request of a run."""
    deadline = time.monotonic() + SETTLE_S
    while target.received() == 0:
        if client.has_ended() or time.monotonic() > deadline:
            raise BenchError(f"the run does not start: {client.last_words()}")
        time.sleep(0.1)


def await_users(cluster: Cluster, users: int, client: Process) -> float:
    """Waits until all users of a run exist, and says how long that took."""
    began = time.monotonic()
    while cluster.user_count() != users:
        if client.has_ended() or time.monotonic() > began + SETTLE_S:
            raise BenchError(f"{cluster.user_count()} of {users} users exist: {client.last_words()}")
        time.sleep(0.1)
    return time.monotonic() - began


def requests_in(summary: Path) -> int:
    """What a run has reported."""
    return int(json.loads(summary.read_text())["totals"]["http_exchanges"])


def arguments() -> argparse.Namespace:
    """The options."""
    parser = argparse.ArgumentParser(prog="locustfiles.sh", description="Measures Python's Locust behind Akrida.")
    parser.add_argument("--rounds", type=int, default=3, metavar="N", help="rounds of the comparison with stock Locust")
    parser.add_argument("--case", dest="cases", action="append", choices=locust_clients.NAMES,
                        help="compare only this; may be repeated")
    parser.add_argument("--kills", type=int, default=10, metavar="N", help="kills of the leader (default 10)")
    parser.add_argument("--peers", type=int, default=200, metavar="N", help="Locust workers on a bridge (default 200)")
    parser.add_argument("--python", type=Path, metavar="PATH", help="a virtual environment that has Locust")
    script.with_akrida(parser)
    script.with_nice(parser)
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(script.main(run, arguments()))

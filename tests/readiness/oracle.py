"""Really loses and restarts every node during a run. It never looks at readiness."""

import collections
import secrets

from deployment import OutageError
from machines import DISKS, find_user
from servers import RecorderHandler, Server

SCENARIO = """
variables: { token: "${API_TOKEN}" }
auth: { bearer: "{{ token }}" }
users: { Visitor: { wait_time: 0.2, tasks: { visit: GET / } } }
"""


class TargetHandler(RecorderHandler):
    def setup(self):
        super().setup()
        self.user = find_user(self.client_address[1], self.server.server_address[1])

    def do_GET(self):
        if self.headers["Authorization"] == f"Bearer {self.server.secret}":
            self.server.counts[self.path, self.user] += 1
        self.answer(200)


class Target(Server):
    """Counts the requests that have the secret, by path and by the user of the worker."""

    def __init__(self):
        self.secret, self.counts = secrets.token_hex(12), collections.Counter()
        super().__init__(("127.0.0.1", 0), TargetHandler)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"


class Oracle:
    """Its steps raise `OutageError`."""

    def __init__(self, cluster):
        self.cluster, self.target = cluster, Target()
        self.run, self.runs, self.step = None, 0, None
        (DISKS / "scenario.yml").write_text(SCENARIO)
        options = "-f", "scenario.yml", "-H", self.target.url, "-u", "2", "-r", "100", "-t", "1h"
        cluster.command(cluster.masters, "scenarios", "save", "secret", *options, API_TOKEN=self.target.secret)

    def lose_each_master(self, order):
        cluster, left = self.cluster, list(order)
        self.step = "the first run"
        starter = self.start_run()
        while left:
            master = starter if starter in left else left[0]
            left.remove(master)
            self.step = f"{master.name} as the leader"
            cluster.let_lead(master)
            if master is not starter:
                self.start_run()
            self.step = f"the loss of {master.name}"
            cluster.lost.add(master)
            master.kill()
            self.check_service()
            # Users go on for a while without a leader. Only a new run shows that their workers have found this one.
            starter = self.start_run()
            self.step = f"the return of {master.name}"
            master.start()
            cluster.lost.remove(master)
            cluster.wait_for_masters()

    def restart_masters(self):
        for master in [*self.cluster.followers(), self.cluster.leader()]:
            self.step = f"the rolling restart of {master.name}"
            self.cluster.restart(master)
            self.check_service()
        # What a master has read from its disk shows only once it leads, and what it then writes only under the next.
        for master in [*self.cluster.masters, self.cluster.masters[0]]:
            self.step = f"{master.name} as the leader after its restart"
            self.cluster.let_lead(master)
            self.start_run()
            self.check_service()

    def restart_workers(self):
        self.step = "the restart of the workers"
        self.stop_run()
        for worker in self.cluster.workers:
            worker.restart()
        self.start_run()

    def check_service(self):
        cluster = self.cluster
        cluster.leader()
        for master in cluster.running_masters():
            # A change needs the login, and a follower must forward it.
            cluster.wait_for(
                f"a change through {master.name}",
                lambda master=master: cluster.request(master, f"/api/v1/runs/{self.run}/reset", {}) is not None,
            )
        self.wait_for_load()

    def wait_for_load(self):
        counts = self.target.counts
        enough = {key: counts[key] + 1 for key in ((f"/{self.runs}/", one.user) for one in self.cluster.workers)}
        self.cluster.wait_for("load from both workers", lambda: all(counts[key] >= enough[key] for key in enough))

    def start_run(self):
        """Replaces the run, and returns the leader that has started the new one."""
        self.stop_run()
        self.runs += 1
        leader = self.cluster.leader()
        options = "-H", f"{self.target.url}/{self.runs}", "--workers", "2", "--wait-for-turn", "10m", "--detach"
        try:
            self.run = self.cluster.command([leader], "scenarios", "start", "secret", *options).strip()
        except AssertionError as error:
            raise OutageError(f"{leader.name} starts no run: {error}") from None
        self.wait_for_load()
        return leader

    def stop_run(self):
        cluster, run = self.cluster, self.run
        if run is None:
            return
        if cluster.request(cluster.leader(), f"/api/v1/runs/{run}/stop", {}) is None:
            raise OutageError(f"the run cannot be stopped: {cluster.last_answer}")
        cluster.wait_for("the end of the run", lambda: cluster.read_status().get("active_runs") == [])
        summary = cluster.wait_for("its summary", lambda: cluster.request(cluster.leader(), f"/api/v1/runs/{run}"))
        if lost := summary["incidents"]["lost_workers"]:
            raise OutageError(f"the run has lost workers: {lost}")
        self.run = None

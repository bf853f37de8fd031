"""The secret of a data file that travels in chunks reaches the target, and no disk of the cluster."""

import contextlib

import pytest
from clusters import WITH_LOCUST, Cluster, wait_for

CANARY = "c4n4ry-9f27b1e0"
KEY = {"encryption_key": "first"}
SCENARIO = """
data: {account: accounts.csv}
users: {U: {wait_time: 0.1, tasks: {t: [{post: /login, form: {password: "{{ account.password }}"}}]}}}
"""
LOCUSTFILE = """
import akrida
from locust import HttpUser, constant, task

accounts = akrida.data("accounts.csv")

class U(HttpUser):
    wait_time = constant(0.1)

    @task
    def t(self):
        self.client.post("/login", data={"password": accounts.next()["password"]})
"""


class Target:
    def __init__(self, serve):
        self.passwords = set()
        self.url = serve(
            lambda request: self.passwords.add(request.body.decode().removeprefix("password=")) or (200, "")
        )


def write_accounts(directory, rows, column="password"):
    (directory / "accounts.csv").write_text(f"name,{column}\n" + "".join(f"u{at},{CANARY}\n" for at in range(rows)))


@pytest.fixture
def cluster(tmp_path, serve):
    (tmp_path / "s.yml").write_text(SCENARIO)
    write_accounts(tmp_path, 100_000)
    with contextlib.closing(Cluster(tmp_path, Target(serve))) as created:
        yield created


def save(cluster, *arguments, file="s.yml"):
    """Returns the version."""
    cluster.command("scenarios", "save", "shop", "-f", file, "-H", cluster.target.url, *arguments)
    return cluster.api("scenarios/show?name=shop")["version"]


def assert_runs(cluster, *command):
    cluster.target.passwords.clear()
    done = cluster.attempt(*command)
    output = done.stdout + done.stderr
    assert (done.returncode, cluster.target.passwords) == (0, {CANARY}) and "plain text" not in output, output


def find_plain(cluster):
    """The files of masters and workers, and backups, that have the secret."""
    cluster.command("cluster", "snapshot", "backup")
    files = [path for path in cluster.directory.rglob("*") if path.is_file() and path.name != "accounts.csv"]
    return [path.relative_to(cluster.directory).parts[0] for path in files if CANARY.encode() in path.read_bytes()]


def test_a_large_file_is_stored_encrypted(cluster):
    cluster.start(3, cluster=KEY)
    cluster.add_worker("a")
    assert save(cluster) == save(cluster)
    assert cluster.api("scenarios/show?name=shop")["outline"]["files"] == ["accounts.csv"]
    assert_runs(cluster, "run", "-f", "s.yml", "-H", cluster.target.url, "-t", "1s")
    cluster.kill(cluster.leader())
    assert_runs(cluster, "runs", "again", cluster.api("runs")[0]["id"])
    cluster.api("scenarios", {"name": "shop", "text": SCENARIO.replace("/login", "/edited")})
    assert_runs(cluster, "scenarios", "start", "shop", "-t", "1s")
    assert find_plain(cluster) == []

    reads_key = SCENARIO.replace('form: {password: "{{ account.password }}"}', "body: {file: accounts.csv/key}")
    assert "it was not sent" in cluster.request("/api/v1/scenarios", {"name": "shop", "text": reads_key})[1]


def test_a_file_without_secrets_stays_plain_until_it_is_sent_again(cluster, tmp_path):
    cluster.start(cluster=KEY)
    cluster.add_worker("a")
    write_accounts(tmp_path, 100_000, "colour")
    scenario = SCENARIO.replace("password", "colour")
    cluster.write("s.yml", scenario)
    save(cluster)
    assert {"data", "backup"} <= set(find_plain(cluster))
    marked = scenario.replace("accounts.csv", "{file: accounts.csv, secret: true}")
    cluster.api("scenarios", {"name": "shop", "text": marked})
    done = cluster.attempt("scenarios", "start", "shop", "-t", "1s")
    assert "accounts.csv has a secret column, and masters store it in plain text" in done.stdout + done.stderr


def test_its_key_rotates_and_a_restore_without_it_names_the_file(cluster):
    cluster.start(cluster=KEY)
    cluster.add_worker("a")
    version = save(cluster)
    cluster.command("cluster", "snapshot", "backup")
    cluster.settings["cluster"] = {"encryption_key": "second", "previous_encryption_key": "first"}
    cluster.restart_masters()
    wait_for("the rotation", lambda: "encrypted with the current key" in cluster.log("m0"))
    del cluster.settings["cluster"]["previous_encryption_key"]
    cluster.restart_masters()
    assert_runs(cluster, "scenarios", "start", "shop", "-t", "1s")

    cluster.kill("m0")
    cluster.settings["data_dir"] = "restored"
    cluster.write_configuration()
    restored = cluster.attempt("cluster", "restore", "backup", "--config", "masters.yml", "--node", "m0")
    lost = "cannot decrypt accounts.csv/key: save the scenario again"
    assert restored.returncode == 0 and f"shop: {lost}" in restored.stderr, restored.stderr
    cluster.restart_masters()
    cluster.kill(*(set(cluster.processes) - {"m0"}))
    cluster.add_worker("b")
    assert lost in cluster.refusal("scenarios", "start", "shop", "-t", "1s")
    assert save(cluster) == version
    assert_runs(cluster, "scenarios", "start", "shop", "-t", "1s")
    assert find_plain(cluster) == []


def test_masters_encrypt_their_own_file(cluster):
    arguments = "-f", "s.yml", "-H", cluster.target.url, "--autostart", "-t", "1s"
    cluster.start(3, arguments=arguments, cluster=KEY)
    cluster.add_worker("a")
    run = wait_for("the run", lambda: cluster.api("runs"))[0]["id"]
    assert "plain text" not in str(cluster.ended(run)) and cluster.target.passwords == {CANARY}
    assert cluster.api("scenario")["files"] == ["accounts.csv"]
    assert find_plain(cluster) == []


@pytest.mark.parametrize(("rows", "project"), [(2, ()), (2, ("--project", "code")), (100_000, ("--project", "code"))])
def test_the_file_of_a_locustfile_is_stored_encrypted(cluster, tmp_path, rows, project):
    (tmp_path / "code").mkdir()
    write_accounts(tmp_path / "code", rows)
    cluster.start(cluster=KEY)
    cluster.add_worker("a", *WITH_LOCUST)
    save(cluster, *project, file=cluster.write("code/l.py", LOCUSTFILE))
    assert_runs(cluster, "scenarios", "start", "shop", "-t", "2s")
    assert find_plain(cluster) == []

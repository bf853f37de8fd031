"""All masters are lost, and a backup is restored on new machines."""

import json
import shlex
import types

import pytest
from operators import Cluster, Instructions

API_TOKEN = "a-token-of-the-target"
WEBHOOK_SECRET = "whsec_" + "abcd" * 8
PASSWORD = "the-password-of-a-colleague"
SCENARIO = """
variables: { token: "${API_TOKEN}" }
auth: { bearer: "{{ token }}" }
users: { Visitor: { wait_time: 0.2, tasks: { visit: GET /saved } } }
"""
# How every key of P-256 begins in PKCS #8, after its length.
KEY_IN_DER = bytes.fromhex("020100301306072a8648ce3d0201")


def add_account_and_webhook(cluster):
    master = cluster.masters[0]
    hashed = master.run(f"echo {PASSWORD} | akrida hash-password").strip()
    account = f'      - {{ name: colleague, hash: "{hashed}", role: operator }}\n'
    webhook = f'  webhooks: [{{ name: ci, url: "{cluster.network.target_url}/hook", secret: {WEBHOOK_SECRET} }}]\n'
    settings = cluster.akrida("cluster config show").replace("    auth_users:\n", f"    auth_users:\n{account}")
    master.run(f"echo {shlex.quote(settings + webhook)} | akrida cluster config apply -")
    cluster.secrets += [PASSWORD, hashed, WEBHOOK_SECRET.removeprefix("whsec_")]


@pytest.fixture(scope="module")
def lost(network):
    """The cluster that was, its backup, and the summary of its run."""
    cluster = Cluster.create(network, "nginx")
    cluster.await_ready()
    add_account_and_webhook(cluster)
    master = cluster.masters[0]
    master.run(f"echo {shlex.quote(SCENARIO)} >saved.yml")
    options = f"-f saved.yml -H {network.target_url} -u 2 -r 2 -t 2s --stop-timeout 60s"
    master.run(f"API_TOKEN={API_TOKEN} akrida scenarios save nightly {options}")
    cluster.secrets.append(API_TOKEN)
    run = cluster.start_run("/before")
    summary = cluster.stop_run(run)
    cluster.akrida("cluster snapshot /check/backup")
    network.cut_off(*cluster.masters)
    return types.SimpleNamespace(
        cluster=cluster, backup=(master.folder / "backup").read_bytes(), run=run, summary=summary
    )


def log_in(machine, site, user, password):
    curl = "curl --cacert /etc/akrida/ca.pem -o /dev/null -w %{http_code}"
    return machine.run(f"{curl} --user {user}:{password} {site}/api/v1/runs")


def test_a_backup_has_no_key_and_no_secret_in_the_clear(lost):
    assert b"GET /saved" in lost.backup, "what is not secret can be read, so the search below can find something"
    secrets = [secret.encode() for secret in [*lost.cluster.secrets, "PRIVATE KEY", "$argon2"]]
    secrets += [KEY_IN_DER, bytes.fromhex(lost.cluster.encryption_key)]
    secrets += [bytes.fromhex(token.rpartition("-")[2]) for token in lost.cluster.instructions.tokens]
    assert [secret for secret in secrets if secret in lost.backup] == []


def test_a_backup_is_restored_on_new_machines(network, lost):
    old = lost.cluster
    *masters, stranger = network.add("n1", "n2", "n3", "w3")
    (masters[0].folder / "backup").write_bytes(lost.backup)
    (masters[0].folder / "key").write_text(old.encryption_key)
    cluster = Cluster(network, masters, old.workers, old.balancer)
    cluster.secrets += old.secrets

    cluster.init("--restore /check/backup --encryption-key-file /check/key")

    [admitted] = [line for line in cluster.instructions.text.splitlines() if "are admitted" in line]
    assert admitted.endswith(": nginx, w1, w2")
    assert cluster.admitted() == {"n1", "nginx", "w1", "w2"}
    # The old cluster would have taken the token of its workers again.
    error = stranger.refusal(f"akrida join {masters[0].host} --token {old.instructions.tokens[2]}")
    assert "restore" in error
    assert "w3" not in cluster.admitted()

    cluster.join()
    cluster.await_ready()

    assert cluster.password is None
    cluster.password = old.password
    assert log_in(masters[0], cluster.instructions.site, "colleague", PASSWORD) == "200"
    assert 'name: "ci"' in cluster.akrida("cluster config show")
    assert json.loads(cluster.akrida(f"runs show {lost.run} --json"))["totals"] == lost.summary["totals"]
    cluster.akrida("scenarios start nightly")
    assert {header for _, header in network.read_requests("/saved")} == {f"Bearer {API_TOKEN}"}

    run = cluster.start_run("/restored")
    cluster.drill("kill-leader")
    cluster.assert_exact(cluster.stop_run(run), "/restored")
    cluster.assert_no_secret_is_logged()


def test_a_restore_without_the_key_says_what_is_lost(network, lost):
    [master] = network.add("spare")
    (master.folder / "backup").write_bytes(lost.backup)
    (master.folder / "key").write_text("0" * 64)
    init = f"akrida cluster init --host {master.host} --restore /check/backup"
    assert "not the encryption key" in master.refusal(f"{init} --encryption-key-file /check/key")

    printed = Instructions(master.attempt(init))

    [warning] = [line for line in printed.notes.splitlines() if "are lost" in line]
    for loss in "accounts", "webhooks", "CA", "every node must join again":
        assert loss in warning
    assert "nightly" in printed.notes, "the scenario whose secret is lost"
    assert [node["name"] for node in json.loads(master.run("akrida cluster nodes --json"))] == ["spare"]
    assert log_in(master, printed.site, "admin", printed.password) == "200"
    assert log_in(master, printed.site, "admin", lost.cluster.password) == "401"
    assert json.loads(master.run(f"akrida runs show {lost.run} --json"))["totals"] == lost.summary["totals"]

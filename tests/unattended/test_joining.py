"""`akrida cluster init` and `akrida join`: what they set up, and what they refuse."""

import itertools
import json
import re
import shutil
import subprocess

import pytest
from clusters import AKRIDA, wait_for

# The calls by which `init` and `join` change a directory, or speak with the cluster.
STEPS = ("mkdir", "rename", "renameat", "unlink", "connect")


def list_nodes(joined):
    return [node["name"] for node in json.loads(joined.command("cluster", "nodes", "--json"))]


def test_the_printed_commands_give_a_quiet_cluster_that_survives(joined):
    tokens = re.findall(r"--token (\S+)", joined.init())
    for name, token in zip(("m2", "m3", "w1"), tokens, strict=True):
        joined.command(*joined.join_arguments(name, token))
        joined.run(name, token.split("-")[1])
    joined.await_ready(workers=["w1"])
    assert joined.status()["warnings"] == []
    logs = "".join(joined.log(name) for name in joined.processes)
    assert not re.findall(r".* (?:WARN|ERROR) .*", logs)
    assert [joined.sign_in("m3", "admin", password) for password in (joined.password, "wrong")] == [200, 401]
    key = (joined.directory / "m1/encryption.key").read_text().strip()
    joined.command("cluster", "snapshot", "backup")
    stored = [joined.directory / "backup", *(joined.directory / "m1/state/m1").iterdir()]
    for secret in (key, joined.password, "PRIVATE KEY", *(token.split("-")[-1] for token in tokens)):
        assert secret not in logs
        assert not [file for file in stored if file.is_file() and secret.encode() in file.read_bytes()]
    assert not [file for file in (joined.directory / "w1").rglob("*") if file.is_file() and key in file.read_text()]


@pytest.mark.extended
def test_bad_input_is_one_error_and_leaves_nothing_behind(joined):
    joined.init()
    valid, expired = joined.create_token("worker"), joined.create_token("worker", "--lifetime", "1s")
    used, revoked = joined.create_token("master"), joined.create_token("worker")
    joined.command("cluster", "token", "revoke", revoked.split("-")[2])
    joined.command(*joined.join_arguments("m2", used))
    foreign = re.findall(r"akrida-worker\S+", joined.command("cluster", "init", *joined.place("m9")))[0]
    wait_for("the token to expire", lambda: "expired" in joined.command("cluster", "token", "list"))
    worker = joined.join_arguments("w1", valid)
    cases = {
        "does not know this token": joined.join_arguments("w1", valid[:-4] + ("0000", "1111")[valid.endswith("0000")]),
        "copy": joined.join_arguments("w1", valid[:-9]),
        "has expired": joined.join_arguments("w1", expired),
        "was revoked": joined.join_arguments("w1", revoked),
        "m2 has used this token": joined.join_arguments("m3", used),
        "another cluster": joined.join_arguments("w1", foreign),
        "the name m1 is taken": (*worker[:-1], "m1"),
        "refused": ("join", f"127.0.0.1:{joined.reserve_port()}", *worker[2:]),
    }
    for cause, arguments in cases.items():
        error = joined.refusal(*arguments)
        assert cause in error and error.count("akrida: ") + error.count("error: ") == 1, error
        assert arguments[3].split("-")[-1] not in error
    assert "IPv6" in joined.refusal("cluster", "init", "--dir", "m3", "--name", "m3", "--host", "::1")
    skewed = subprocess.run(
        ["faketime", "+10 minutes", AKRIDA, *worker], cwd=joined.directory, capture_output=True, text=True
    )
    assert skewed.returncode == 1 and "s ahead of the cluster's" in skewed.stderr, skewed.stderr
    assert not (joined.directory / "w1").exists() and not (joined.directory / "m3").exists()
    assert list_nodes(joined) == ["m1", "m2"]


def interrupt(joined, step, number, arguments):
    """Kills a command at the start of a system call. Returns whether it got that far."""
    strace = ["strace", "-f", "-o", "/dev/null", f"-etrace={step}", f"-einject={step}:signal=KILL:when={number}"]
    done = subprocess.run([*strace, AKRIDA, *arguments], cwd=joined.directory, capture_output=True, text=True)
    assert done.returncode in (0, -9), done.stderr
    return done.returncode != 0, done.stdout


@pytest.mark.extended
def test_init_can_be_repeated_after_an_interruption_at_any_step(joined):
    arguments, interruptions = ("cluster", "init", *joined.place("m1")), 0
    joined.operate_on("m1")
    for step in STEPS:
        for number in itertools.count(1):
            shutil.rmtree(joined.directory / "m1", ignore_errors=True)
            was_killed, output = interrupt(joined, step, number, arguments)
            if not was_killed:
                break
            interruptions += 1
            password = re.findall(r"password (\w+)", output + joined.command(*arguments))[-1]
            joined.run("m1", "master")
            wait_for("a leader", lambda: (joined.status() or {}).get("ready"))
            assert joined.sign_in("m1", "admin", password) == 200, (step, number)
            joined.kill("m1")
    assert interruptions >= 10


@pytest.mark.extended
def test_join_can_be_repeated_after_an_interruption_at_any_step(joined):
    joined.init()
    joined.join("m2", "m3")
    joined.await_ready()
    interruptions = 0
    for step in STEPS:
        for number in itertools.count(1):
            shutil.rmtree(joined.directory / "m4", ignore_errors=True)
            arguments = joined.join_arguments("m4", joined.create_token("master"))
            was_killed, _ = interrupt(joined, step, number, arguments)
            joined.command(*arguments)
            joined.run("m4", "master")
            wait_for(
                "its vote", lambda: [member["role"] for member in joined.status()["members"]].count("follower") == 3
            )
            joined.await_ready()
            joined.command("cluster", "remove", "m4")
            joined.kill("m4")
            if not was_killed:
                break
            interruptions += 1
    assert interruptions >= 8


@pytest.mark.extended
def test_a_cluster_that_was_off_for_two_years_starts_again(joined):
    joined.init()
    joined.join("m2", "m3", "w1")
    joined.await_ready(workers=["w1"])
    commands = {name: process.args for name, process in joined.processes.items()}
    joined.kill(*commands)
    library = subprocess.run(["faketime", "now", "printenv", "LD_PRELOAD"], capture_output=True, text=True, check=True)
    joined.environment |= {"LD_PRELOAD": library.stdout.strip(), "FAKETIME": "+730d", "DONT_FAKE_MONOTONIC": "1"}
    for name, command in commands.items():
        joined.spawn(name, *command)
    wait_for("the worker's return", lambda: joined.log("w1").count("connected to a master") >= 6)
    joined.await_ready(workers=["w1"])


@pytest.mark.extended
@pytest.mark.parametrize("successor", ["m3", "m4"])
def test_a_master_that_was_removed_while_it_was_down_exits_when_it_returns(joined, successor):
    joined.init()
    joined.join("m2", "m3", "w1")
    joined.await_ready(workers=["w1"])
    joined.kill("m3")
    joined.command("cluster", "remove", "m3")
    arguments = list(joined.join_arguments("m4", joined.create_token("master")))
    arguments[arguments.index("--name") + 1] = successor
    joined.command(*arguments)
    joined.run("m4", "master")
    joined.revive("m3")
    wait_for("its exit", lambda: not joined.is_alive("m3"))
    assert joined.processes["m3"].returncode == 0 and "was removed" in joined.log("m3")
    joined.await_ready(workers=["w1"])


@pytest.mark.extended
def test_a_copy_of_a_master_is_named(joined):
    joined.init()
    joined.join("m2", "m3")
    joined.await_ready()
    shutil.copytree(joined.directory / "m3", joined.directory / "copy")
    text = (joined.directory / "m3/master.yml").read_text().replace("/m3/", "/copy/")
    joined.write("copy/master.yml", text.replace('    host: "127.0.0.1"', '    host: "127.0.0.2"'))
    joined.run("copy", "master")
    wait_for("the problem", lambda: "two processes run as m3" in joined.status()["readiness"]["summary"])


@pytest.mark.extended
def test_a_master_whose_snapshots_are_gone_is_named(joined):
    joined.init()
    joined.join("m2", "m3")
    joined.await_ready()
    joined.kill("m3")
    joined.revive("m3")
    joined.await_ready()
    for file in (joined.directory / "m3/state/m3").glob("snapshot-*"):
        file.unlink()
    wait_for("the problem", lambda: "m3 could not restart: its snapshots" in joined.status()["readiness"]["summary"])

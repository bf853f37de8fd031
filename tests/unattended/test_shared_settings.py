"""`akrida cluster config`: one document for all masters, in effect without a restart."""

import re
import shutil

import pytest
from clusters import PASSWORD, wait_for

pytestmark = pytest.mark.extended


@pytest.fixture
def three(joined):
    joined.init()
    joined.join("m2", "m3", "w1")
    joined.await_ready(workers=["w1"])
    return joined


def apply(cluster, text):
    return cluster.attempt("cluster", "config", "apply", cluster.write("settings.yml", text))


def test_an_account_and_a_webhook_need_no_restart_and_reach_a_master_that_was_down(three):
    shown = three.command("cluster", "config", "show")
    assert apply(three, shown).stdout == ""
    three.kill("m3")
    account = f"    auth_users:\n      - {{ name: ada, password: {PASSWORD}, role: viewer }}\n"
    webhook = f"\n  webhooks:\n    - {{ name: ci, url: '{three.receiver.url}', secret: whsec_{'abcd' * 8} }}\n"
    done = apply(three, shown.replace("    auth_users:\n", account) + webhook)
    assert done.returncode == 0 and "+ master.web.auth_users[ada].role: viewer" in done.stdout, done.stderr
    assert PASSWORD not in done.stdout + three.command("cluster", "config", "show") + three.log("m1")
    assert [three.sign_in("m2", "ada", PASSWORD), three.sign_in("m2", "admin", three.password)] == [200, 200]
    three.event("run.ended", three.detach("/a", "--run-time", "1s"))
    three.revive("m3")
    three.await_ready()
    assert three.sign_in("m3", "ada", PASSWORD) == 200
    outdated = apply(three, shown)
    assert outdated.returncode != 0 and "would undo" in outdated.stderr, outdated.stderr
    assert three.sign_in("m1", "ada", PASSWORD) == 200
    assert apply(three, shown.partition("\n")[2]).returncode == 0
    wait_for("the account to end", lambda: {three.sign_in(name, "ada", PASSWORD) for name in three.nodes} == {401})


def test_wrong_settings_change_nothing(three):
    shown = three.command("cluster", "config", "show")
    cases = {
        "no operator could sign in": shown.replace("role: operator", "role: viewer"),
        "keep an account": "master: {}",
        "settings.yml:2:3": "master:\n  data_dir: /tmp",
        "round_robin": shown.replace("round_robin", "robin"),
        "there is none here yet": shown.replace('"admin"', "bob"),
    }
    for cause, text in cases.items():
        done = apply(three, text)
        assert done.returncode != 0 and cause in done.stderr, done.stderr
    assert three.command("cluster", "config", "show") == shown


def test_root_on_a_master_is_admitted_at_every_step_of_a_rotation_of_the_key(three):
    for name in three.nodes:
        key, config = three.directory / name / "encryption.key", three.directory / name / "master.yml"
        previous = shutil.copy(key, key.with_name("previous.key"))
        key.write_text("a new key that is long enough for a cluster")
        text = config.read_text()
        config.write_text(
            re.sub(r"( +)encryption_key_file:", rf"\1previous_encryption_key_file: {previous}\n\g<0>", text)
        )
    for name in three.nodes:
        assert "w1" in three.command("cluster", "nodes")
        three.kill(name)
        three.revive(name)
    three.await_ready(workers=["w1"])

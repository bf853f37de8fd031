"""A scenario, a locustfile and a k6 script at once, on the chart's workers."""

import secrets
import shutil

import pytest
from cluster import HERE, wait_for
from disturbances import autoscale, delete_leader, drain_nodes, lose_volume, replace_pods, roll_workers
from installation import TARGET
from manual import Block, quote
from runs import FILES, USERS, Run


def start_runs(installation, kinds=tuple(FILES)):
    runs = [Run(installation, kind, f"--select-workers={kind}") for kind in kinds]
    for run in runs:
        run.wait_for_load()
    return runs


@pytest.mark.parametrize("disturb", [delete_leader, lose_volume])
def test_all_totals_are_exact_when_masters_go(charted, disturb):
    runs = start_runs(charted)
    disturb(charted)
    for run in runs:
        run.assert_exact()


@pytest.mark.parametrize("disturb", [roll_workers, drain_nodes])
def test_only_k6_loses_load_when_workers_go(charted, disturb):
    scenario, locustfile, k6 = start_runs(charted)
    disturb(charted)
    scenario.assert_exact()
    locustfile.assert_exact()
    code, summary = k6.finish()
    assert code != 0
    assert summary["validity"]["verdict"] == "INVALID"
    # Each VU may have had a request in flight.
    assert 0 <= k6.count_requests() - summary["totals"]["requests"] <= USERS


def test_locustfile_is_exact_through_autoscaling(charted):
    (run,) = start_runs(charted, ["locustfile"])
    autoscale(charted)
    run.assert_exact()


def test_giving_masters_a_locustfile_rolls_them_exactly_and_the_web_ui_runs_it(charted):
    """One test, because a rollout of the masters takes more than a minute."""
    runs = start_runs(charted)
    shutil.copy(HERE / "loads/locustfile.py", charted.directory)
    replace_pods(charted, Block.LOCUSTFILE.text, "app=locust-master")
    for run in runs:
        run.assert_exact()

    name = f"browser-{secrets.token_hex(4)}"
    charted.run("in_pod " + quote("--keep-scenario -f").replace("URL", f"{TARGET}/{name}"))
    password = charted.run(Block.SIGN_IN.split("port-forward")[0])
    address = charted.cluster.get("service locust-master-service")["spec"]["clusterIP"]
    form = f"user_count={USERS}&spawn_rate={USERS}"
    charted.run(f"curl --fail-with-body --silent --user admin:{password} --data '{form}' http://{address}:8089/swarm")
    wait_for(lambda: charted.cluster.count_requests(name) >= USERS, "the load of the locustfile")
    (run,) = charted.ask("cluster status")["active_runs"]
    charted.run("in_pod akrida runs stop")
    assert run["scenario"].endswith("locustfile.py")

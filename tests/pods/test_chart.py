"""The manual's procedures for the Helm chart. Each test has an installation of its own."""

import json
import secrets

import pytest
import yaml
from cluster import HERE, CommandError, wait_for
from disturbances import wait_until_running
from installation import IMAGE_WITH_RUNTIMES, MASTERS, TARGET, WORKERS
from manual import Block, quote
from runs import Run


def list_members(status):
    return [member["name"] for member in status["members"]]


def test_example_values_reach_the_pods(install):
    def deploy(installation):
        installation.deploy_with_helm(*(yaml.safe_load(block.text) for block in (Block.ACCOUNTS, Block.VOLUMES)))
        installation.run(f"""scripts/make-certs.sh certs shop
            create() {{ kubectl -n locust create "$@"; }}
            create secret generic accounts --from-literal=ann=password-of-ann
            create secret generic webhooks --from-literal=ci-url={TARGET}/hook/ \\
              --from-literal=ci-key="whsec_$(openssl rand -base64 24)"
            create secret generic shop --from-literal=token=token-of-shop --from-file=ca.crt=certs/ca.pem
            create -f {HERE / "data-files.yml"}""")

    chart = install(deploy)
    status = json.loads(chart.run("in_pod env AKRIDA_WEB_AUTH=ann:password-of-ann akrida cluster status --json"))
    assert status["retention"]["runs_max"] == 2000
    assert [worker["users_max"] for worker in status["workers"] if "large" in worker["tags"]] == [5000] * 4
    in_worker = "kubectl -n locust exec deployment/locust-worker-large --"
    assert chart.run(f"{in_worker} printenv SHOP_TOKEN token") == "token-of-shop\n" * 2
    assert chart.run(f"{in_worker} cat /app/target-ca/ca.crt") == (chart.directory / "certs/ca.pem").read_text()
    assert " ro," in chart.run(f"{in_worker} grep /app/data /proc/mounts")
    Run(chart, "scenario", "--select-workers=large").assert_exact()


def test_workers_in_a_run_outlast_scaling_and_drains(install_chart):
    workers = {"min": 2 * WORKERS, "max": 2 * WORKERS, "env": {"AKRIDA_LOCUSTFILE": "-"}}
    chart = install_chart({"workers": workers}, yaml.safe_load(Block.BUSY_WORKERS.text), image=IMAGE_WITH_RUNTIMES)
    run = Run(chart, "k6", f"--workers={WORKERS}")
    run.wait_for_load()
    busy = {worker["name"] for worker in chart.ask("cluster status")["workers"] if worker["run"]}
    wait_for(lambda: set(chart.list_pods("akrida/busy")) == busy, "the marks")

    fewer = json.dumps({"spec": {"minReplicas": WORKERS, "maxReplicas": WORKERS}})
    chart.run(f"kubectl -n locust patch hpa locust-worker-hpa -p '{fewer}'")
    wait_for(lambda: len(chart.list_pods("app=locust-worker")) == WORKERS, "the autoscaler to remove workers")
    pods = chart.list_pods("app=locust-worker")
    assert set(pods) == busy

    node = pods[min(busy)]["spec"]["nodeName"]
    drain = f"kubectl drain {node} --delete-emptydir-data --pod-selector app=locust-worker"
    with pytest.raises(CommandError, match="disruption budget"):
        chart.run(f"{drain} --timeout=3s")
    run.assert_exact()
    chart.run(f"{drain} --timeout=2m")
    assert min(busy) not in chart.list_pods()


def test_tls_between_pods_and_uninstalling(install_chart):
    chart = install_chart()
    chart.run(Block.TLS.text)
    chart.wait_until_healthy()
    address = chart.cluster.get(f"pod {MASTERS[1]}")["status"]["podIP"]
    handshake = chart.run(f"""openssl s_client -connect {address}:5557 -verify_hostname {MASTERS[1]} \\
        -verify_return_error -CAfile certs/ca.pem -cert certs/worker.pem -key certs/worker-key.pem""")
    assert "Verification: OK" in handshake
    Run(chart).assert_exact()

    chart.run(quote("helm uninstall"))
    wait_for(lambda: not chart.list_pods(), "the pods to end")
    assert len(chart.cluster.get("pvc")["items"]) == len(MASTERS)
    chart.run(quote("delete pvc -l"))
    assert not chart.cluster.get("pvc")["items"]


def test_saved_scenario_survives_a_new_cluster_secret(install_chart):
    chart = install_chart()
    name = f"saved-{secrets.token_hex(4)}"
    # Credentials in the host are stored encrypted.
    host = TARGET.replace("//", "//ann:password-of-ann@")
    load = f"-f /app/locustfiles/akrida.yml -H {host}/{name} -u 2 -r 2 -t 3s"
    chart.run(f"in_pod akrida scenarios save shop --masters localhost {load}")
    for block in (Block.ENCRYPTION_KEYS, Block.CHANGE_SECRET):
        chart.run(block.text)
        chart.wait_until_healthy()
    chart.run("in_pod akrida scenarios start shop --masters localhost")
    assert chart.ask("runs show")["totals"]["requests"] == chart.cluster.count_requests(name) > 0


def test_masters_are_added_and_removed_during_a_run(install_chart):
    chart = install_chart({"masters": {"spread": False}})
    added = ["locust-master-3", "locust-master-4"]
    run = Run(chart)
    run.wait_for_load()

    chart.run(quote("--set KEY=VALUE").replace("KEY=VALUE", f"masters.count={len(MASTERS) + len(added)}"))
    for master in added:
        wait_until_running(chart, master)
        chart.run(quote("cluster add").replace(added[0], master))
    assert list_members(chart.wait_until_healthy()) == [*MASTERS, *added]

    for master in reversed(added):
        chart.run(f"in_pod akrida cluster remove {master}")
    chart.run(f"kubectl -n locust scale statefulset locust-master --replicas={len(MASTERS)}")
    assert list_members(chart.wait_until_healthy()) == list(MASTERS)
    run.assert_exact()

"""One cluster for all tests. Consecutive tests share an installation unless one fails. AKRIDA names the binary."""

import os
import subprocess

import pytest
from cluster import HERE, KUBECTLS, ROOT, find_obstacle, start_cluster
from installation import IMAGE_WITH_RUNTIMES, WORKERS, Installation

pytest.register_assert_rewrite("runs")


def pytest_addoption(parser):
    parser.addoption("--kubectl", choices=KUBECTLS, default="newest", help="for commands that do not run with both")


@pytest.fixture(scope="session")
def cluster(tmp_path_factory, pytestconfig):
    if obstacle := find_obstacle():
        pytest.skip(f"this machine cannot run pods: {obstacle}")
    subprocess.run([HERE / "build-images.sh", os.environ.get("AKRIDA", ROOT / "target/ci/akrida")], check=True)
    with start_cluster(tmp_path_factory.mktemp("cluster"), pytestconfig.getoption("kubectl")) as cluster:
        yield cluster


@pytest.fixture(scope="session")
def installed():
    """The current installation, under the function that deployed it."""
    return {}


@pytest.fixture
def install(request, cluster, installed, tmp_path_factory):
    """Calls a function to deploy a new installation, unless the current one is that function's."""

    def install(deploy):
        if deploy not in installed:
            if installed:
                installed.popitem()[1].remove()
            installed[deploy] = Installation(cluster, tmp_path_factory.mktemp("installation"))
            deploy(installed[deploy])
        installed[deploy].wait_until_healthy()
        return installed[deploy]

    failures = request.session.testsfailed
    yield install
    if installed and request.session.testsfailed > failures:
        _, installation = installed.popitem()
        print(installation.describe())
        installation.remove()


@pytest.fixture
def scripted(install):
    return install(Installation.deploy_with_script)


def deploy_for_all_kinds(installation):
    workers = {"tags": ["locustfile"], "env": {"AKRIDA_LOCUSTFILE": "-"}}
    groups = {kind: {"replicas": WORKERS} for kind in ("scenario", "k6")}
    installation.deploy_with_helm({"workers": workers, "workerGroups": groups}, image=IMAGE_WITH_RUNTIMES)


@pytest.fixture
def charted(install):
    """With workers for each kind of test, tagged with its name, so that one disturbance meets all three."""
    return install(deploy_for_all_kinds)


@pytest.fixture
def install_chart(install):
    """For a test that leaves its installation changed."""
    return lambda *values, **options: install(lambda new: new.deploy_with_helm(*values, **options))

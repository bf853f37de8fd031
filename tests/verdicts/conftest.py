"""The tiers, and the places where a test runs."""

import contextlib

import pytest

pytest.register_assert_rewrite("runs")

from runs import ENVIRONMENT, TOOLS, Cluster, OneProcess  # noqa: E402 (after its assertions are rewritten)


def pytest_addoption(parser):
    parser.addoption("--full", action="store_true", help="every cell of the matrix")


def pytest_configure(config):
    # Only --full installs k6. A test of the default tier must not pass because an earlier --full has left it here.
    if not config.getoption("full"):
        ENVIRONMENT["PATH"] = ENVIRONMENT["PATH"].replace(f"{TOOLS}/k6/bin:", "")


def pytest_collection_modifyitems(config, items):
    if not config.getoption("full"):
        items[:] = [item for item in items if not item.get_closest_marker("extended")]


@pytest.fixture(scope="session")
def cluster(tmp_path_factory):
    with contextlib.closing(Cluster(tmp_path_factory.mktemp("cluster"))) as started:
        yield started


@pytest.fixture
def process():
    return OneProcess()


@pytest.fixture
def place(request):
    return request.getfixturevalue(request.param)

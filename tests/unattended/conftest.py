"""The tiers, and a cluster and a target for each test."""

import contextlib

import pytest

pytest.register_assert_rewrite("clusters", "joined")

from clusters import Cluster  # noqa: E402 (after its assertions are rewritten)
from joined import JoinedCluster  # noqa: E402
from servers import Recorder  # noqa: E402


def pytest_addoption(parser):
    parser.addoption("--full", action="store_true", help="also the extended tests")


def pytest_collection_modifyitems(config, items):
    if not config.getoption("full"):
        items[:] = [item for item in items if not item.get_closest_marker("extended")]


@pytest.fixture
def target():
    with contextlib.closing(Recorder()) as recorder:
        yield recorder


@pytest.fixture
def cluster(tmp_path, target):
    """Not started yet."""
    print(f"the logs are in {tmp_path}")
    with contextlib.closing(Cluster(tmp_path, target)) as created:
        yield created
    assert not [log.name for log in tmp_path.glob("*.log") if "panicked" in log.read_text()]


@pytest.fixture
def joined(tmp_path, target):
    """Not created yet."""
    print(f"the logs are in {tmp_path}")
    with contextlib.closing(JoinedCluster(tmp_path, target)) as created:
        yield created
    assert not [log.name for log in tmp_path.glob("*.log") if "panicked" in log.read_text()]

"""The package of the program under test, and a network for each file of tests."""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest

pytest.register_assert_rewrite("machines", "operators")

from machines import ROOT, Network, succeed  # noqa: E402


@pytest.fixture(scope="session")
def package(tmp_path_factory):
    file = tmp_path_factory.mktemp("package") / "akrida.deb"
    # The script takes the program from the directory of a profile.
    with tempfile.TemporaryDirectory(dir=ROOT / "target", prefix="package-") as profile:
        shutil.copy(os.environ["AKRIDA"], Path(profile) / "akrida")
        command = [ROOT / "scripts/package-deb.sh", "--profile", Path(profile).name, file, "--fast"]
        succeed(subprocess.run([*command, "--compress-type=gz"], capture_output=True, text=True))
    yield file
    file.unlink()


@pytest.fixture(scope="module")
def network(tmp_path_factory, package):
    with Network(tmp_path_factory.mktemp("network"), package) as network:
        network.start()
        yield network

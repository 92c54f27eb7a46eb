"""The fixture `writ` is that of the package writ-broker."""
import os
import pathlib
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests/system"))
sys.path.insert(0, str(ROOT / "deploy/wheel"))
from writ_broker.pytest_plugin import writ  # noqa: F401


@pytest.fixture(scope="session", autouse=True)
def installed_commands(tmp_path_factory):
    directory = tmp_path_factory.mktemp("bin")
    (directory / "writ-dev-cluster").symlink_to(ROOT / "deploy/dev-cluster")
    (directory / "writ").symlink_to(os.environ["WRIT_BINARY"])
    os.environ["PATH"] = f"{directory}:{os.environ['PATH']}"

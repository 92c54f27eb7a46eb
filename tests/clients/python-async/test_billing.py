"""The sample in billing/, whose tests must pass in any order, and the settings of the fixture."""
import os
import pathlib
import re
import shutil
import subprocess
import sys

import pytest

HERE = pathlib.Path(__file__).resolve().parent
NOTICE = "the node has no contracts"


def run_pytest(directory, *arguments):
    path = os.pathsep.join([str(HERE.parents[2] / "deploy/wheel"), "package"])
    return subprocess.run([sys.executable, "-m", "pytest", "-q", "-p", "writ_broker.pytest_plugin", *arguments], cwd=directory,
                          env=dict(os.environ, PYTHONPATH=path), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=300, check=False).stdout


@pytest.fixture(scope="module")
def sample(tmp_path_factory):
    directory = shutil.copytree(HERE / "billing", tmp_path_factory.mktemp("sample") / "billing")
    command = re.search(r"writ generate .*", (directory / "service.py").read_text())[0]
    subprocess.run(command.split(), cwd=directory, timeout=60, check=True)
    return directory


@pytest.mark.parametrize("step", [1, -1])
def test_order(sample, step):
    names = re.findall(r"^def (test_\w+)", (sample / "billing_tests.py").read_text(), re.MULTILINE)
    output = run_pytest(sample, *(f"billing_tests.py::{name}" for name in names[::step]))
    assert "5 passed" in output and NOTICE not in output, output


def test_without_settings(tmp_path):
    (tmp_path / "test_plain.py").write_text(
        "import subprocess\n"
        "def test_first(writ):\n"
        "    subprocess.run(['writ', 'apply', '-f', '-', '--server', writ['admin']], text=True, check=True,\n"
        "                   input='{kind: Team, name: t}\\n---\\n{kind: Topic, name: notes, team: t, value: {format: bytes}}')\n"
        "    subprocess.run(['writ', 'send', 'notes', 'kept', '--server', writ['admin']], check=True)\n"
        "def test_second(writ):\n"
        "    assert [record['value'] for record in writ.records('notes')] == ['kept']\n")
    output = run_pytest(tmp_path, "-W", "error")
    assert "2 passed" in output and NOTICE in output, output

"""The Python tutorial works as written. test_kills.py tests the installation."""
import os
import re

from support.examples import example, examples
from support.transcripts import assert_in_order, typed, with_free_ports
from support.tutorials import STOPPED, with_own_node

PAGE = "docs/start/first-application.md"
STEPS = ("model", "contract", "start", "package", "install", "service", "orders", "rejected", "handle", "clean-up")


def test_the_page(tmp_path):
    lines = "".join(example(PAGE, step) for step in STEPS)
    assert re.search(r"<<'PYTHON'\n(.*)^PYTHON", example(PAGE, "service"), re.DOTALL | re.MULTILINE)[1].count("\n") <= 30
    install = "pip install ./contracts\n"
    assert install in lines
    lines = lines.replace("pip install fastapi uvicorn\n", "").replace(install, "export PYTHONPATH=$PWD/contracts\n")
    told = typed(with_free_ports(with_own_node(lines)), os.fspath(tmp_path))
    assert_in_order((*examples(PAGE, "output"), STOPPED), told)
    assert "Traceback" not in told, told

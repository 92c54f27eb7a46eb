"""Runs the commands of an operator's page."""
import contextlib
import os
import signal
import subprocess
import tempfile

from node import BINARY


def typed(lines, directory, **variables):
    """Runs lines in Bash until one fails, and returns their output. Nothing that they start outlives them."""
    env = dict(os.environ, PATH=os.path.dirname(BINARY) + ":" + os.environ["PATH"], **variables)
    with tempfile.TemporaryFile("w+") as out, subprocess.Popen(
            ["bash", "-ec", lines], cwd=directory, env=env, stdin=subprocess.DEVNULL, stdout=out, stderr=out,
            start_new_session=True) as shell:
        try:
            shell.wait(timeout=240)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)
        out.seek(0)
        output = out.read()
    assert shell.returncode == 0, output
    return output

"""Measures the memory of a command."""
import os
import subprocess
import tempfile

from node import BINARY

MIB = 1 << 20


def peak_bytes(*words: object, env: dict[str, str] | None = None) -> int:
    """The largest resident size of a command that must succeed. It is never below that of this process."""
    with tempfile.TemporaryFile() as errors:
        child = subprocess.Popen([BINARY, *map(str, words)], stdout=subprocess.DEVNULL, stderr=errors, env=env)
        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)
        errors.seek(0)
        assert child.returncode == 0, errors.read()[-1000:]
    print(*words[:2], "needs", usage.ru_maxrss // 1024, "MiB")
    return usage.ru_maxrss * 1024

"""Runs writ prove and writ verify-proof."""
import json
import subprocess
import time
from typing import Any

import node
from support.command_line import writ


def verify(path: str, key: str, code: int = 0) -> Any:
    done = subprocess.run([node.BINARY, "verify-proof", path, f"--public={key}", "-o", "json"],
                          capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == code, done
    return json.loads(done.stdout) if done.stdout else done.stderr


def prove(n: Any, topic: str, offset: int, partition: int = 0, code: int = 0) -> Any:
    """The verified proof, with each list of sentences joined."""
    path = f"{n.base}/{topic}-{offset}.proof"
    writ(n, "prove", topic, str(partition), str(offset), "--out", path)
    told = verify(path, writ(n, "audit", "key").strip(), code)
    return {**told, "proves": "\n".join(told["proves"]), "cannot_prove": "\n".join(told["cannot_prove"]), "path": path}


def next_millisecond() -> None:
    """The next change then has a later time than the last signature."""
    now = time.time()
    node.wait(lambda: time.time() > now + 0.002)

"""Runs the commands of an example in the manual, and compares their output with it."""
import os
import re
import subprocess

from node import BINARY, ROOT
from support.ports import port_stem

BUILDS = re.compile(r"^(\./deploy/install-packages|cmake|export PATH=).*\n", re.MULTILINE)
TIME = r"\d{4}-\d\d-\d\dT[\d:.]+Z"


def with_free_ports(lines):
    """Ports 909N, 919N, ... become others that nobody uses."""
    for named in ("909", "919", "929", "939"):
        lines = re.sub(rf"\b{named}(?=[1-3]\b|\$i)", str(port_stem()), lines)
    return lines


def typed(lines, folder, **variables):
    """What a person sees who types these lines in the project's folder; they write below another one."""
    env = dict(os.environ, PATH=os.path.dirname(BINARY) + ":" + os.environ["PATH"], **variables)
    lines = BUILDS.sub("", lines).replace("/tmp/", folder + "/")
    done = subprocess.run(["bash", "-m"], input=lines, cwd=ROOT, env=env, text=True, timeout=120,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    return done.stdout


def assert_in_order(sights, told):
    at = 0
    for sight in sights:
        at = told.find(sight, at)
        assert at >= 0, (sight, told)


def assert_shown(blocks, output, varying=()):
    """The output has the text of the blocks, in order, with other text only where a block ends or has the line "...".
    Times, spacing, line breaks and whatever matches a pattern in `varying` may differ."""
    def normalized(text):
        for pattern in (TIME, *varying):
            text = re.sub(pattern, "*", text, flags=re.MULTILINE)
        return "".join(f" {word} " for word in text.split())

    parts = [part for block in blocks for part in re.split(r"(?m)^\.\.\.\n", block) if part]
    rest = normalized(output)
    for part in parts:
        _, found, rest = rest.partition(normalized(part))
        assert found, f"the page shows\n{part}but the output is\n{output}"

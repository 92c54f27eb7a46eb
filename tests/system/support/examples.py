"""The examples of the manual that tests run. A line `<!-- example: NAME -->` marks the fenced block that follows it.

usage: examples.py PAGE NAME    prints the blocks of that name; PAGE is relative to the top directory"""
import re
import sys
import textwrap
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
MARKED = re.compile(r"^ *<!-- example: ([a-z0-9-]+) -->\n *(`{3,})\w*\n(.*?)^ *\2$", re.MULTILINE | re.DOTALL)


def examples(page, name):
    """The blocks of that name, in the order of the page. It is an error if there is none."""
    text = (ROOT / page).read_text("utf-8")
    found = [textwrap.dedent(m[3]) for m in MARKED.finditer(text) if m[1] == name]
    if not found:
        raise LookupError(f"{page} has no example named {name}")
    return found


def example(page, name):
    """The blocks of that name, as one text."""
    return "".join(examples(page, name))


if __name__ == "__main__":
    sys.stdout.write(example(*sys.argv[1:]))

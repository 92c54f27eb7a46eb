"""Reads the tables that the C code includes as .def files."""
import json
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOKEN = re.compile(r'/\*.*?\*/|"(?:\\.|[^"\\])*"|\w+|\S', re.DOTALL)


def rows(path):
    """Yields the macro and the arguments of each row. Adjacent strings are joined, as in C."""
    row = [""]
    for token in TOKEN.findall((ROOT / path).read_text(encoding="utf-8")):
        if token == ")":
            yield row
            row = [""]
        elif token in "(,":
            row.append("")
        elif not token.startswith("/*"):
            row[-1] += json.loads(token) if token[0] == '"' else token


def require_used(names):
    """Fails if the product's C code never mentions one of the names."""
    unused = set(names)
    for layer in ("governance", "controlplane", "node"):
        for path in (ROOT / layer).rglob("*.c"):
            unused.difference_update(re.findall(r"[A-Z][A-Z_]+", path.read_text(encoding="utf-8")))
    if unused:
        raise SystemExit(f"declared but never used: {', '.join(sorted(unused))}")


def print_table(columns, lines):
    print("|", " | ".join(columns), "|\n" + "|---" * len(columns) + "|")
    for line in lines:
        assert len(line) == len(columns) and all(line), f"{line} must have: {columns}"
        print("|", " | ".join(line), "|")

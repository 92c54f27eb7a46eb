#!/usr/bin/env python3
"""Reads controlplane/catalogue/state.def. As a program, checks the columns that no compiler reads."""
import re
import sys
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
CATALOGUE = ROOT / "controlplane/catalogue"


class Kind(NamedTuple):
    place: str  # TABLE, META or TOPIC
    key: str
    name: str
    level: str
    backup: str
    standby: str
    recovery: str
    deletion: str
    per: str
    limit: str
    request: str


def kinds() -> list[Kind]:
    rows = re.findall(r"(?m)^(TABLE|META|TOPIC)\((.*)", (CATALOGUE / "state.def").read_text())
    return [Kind(place, *(cell.strip(' ")') for cell in cells.split(",")[:10])) for place, cells in rows]


def problems(declared: list[Kind]) -> list[str]:
    sources = [path for module in (CATALOGUE, ROOT / "controlplane/decide", ROOT / "governance/audit",
                                        ROOT / "governance/policy")
               for path in module.rglob("*.[ch]")]
    constants = {name for path in sources for name in re.findall(r"\b([A-Z_]+) = ", path.read_text())}
    waits = dict(re.findall(r"(?m)^REQUEST\((\w+), \w+, \w+, (\w+)", (CATALOGUE / "requests.def").read_text()))
    allowed = {
        "per": {"CLUSTER", *(kind.key for kind in declared)},
        "limit": {"1", "UNBOUNDED", *constants},
        "request": set(waits),
    }
    found = []
    for i, kind in enumerate(declared):
        found += [f"{kind.name}: the {column} {getattr(kind, column)} is not defined"
                  for column, values in allowed.items() if getattr(kind, column) not in values]
        if kind.standby == "COPIED" and kind.deletion == "ON_REQUEST" and waits.get(kind.request) == "THIS_NODE":
            found.append(f"{kind.name}: {kind.request} must wait for all nodes and the standby")
        if (kind.place == "TOPIC") != kind.name.startswith("~"):
            found.append(f"{kind.name}: the names of a topic's rows, and no others, begin with ~")
        found += [f"{kind.name}: the earlier kind {other.name} matches its rows" for other in declared[:i]
                  if other.place == kind.place
                  and (other.name == kind.name or (other.name[-1] in "/:" and kind.name.startswith(other.name)))]
    return found


if __name__ == "__main__":
    sys.exit("\n".join(problems(kinds())) or 0)

"""The commands, routes and Kafka requests of a release, from its own tables, and those that no case has reached."""
import pathlib
import re
import subprocess

from support.kafka_messages import read_apis

import node
from comparison.lockstep import Report
from comparison.results import CHANGES

# These need only a case that is rejected.
ONLY_REJECTED = {
    "writ serve": "deploy/dev-cluster starts every node with it",
    "POST /v1/join": "only a joining node can send it, as node 2 does",
    "Kafka QueueRestore": "it carries a stored format, and the case of writ restore sends it",
    "Kafka UnregisterBroker": "Writ refers to writ node remove",
}


def kafka_versions(tool: str) -> dict[str, range]:
    """From the sources to which the given deploy/dev-cluster belongs."""
    return {name: api.versions for name, api in read_apis(pathlib.Path(tool).parents[1] / "node" / "wire").items()}


def interface_of(program: str, tool: str) -> set[str]:
    usage = subprocess.run([program, "help"], capture_output=True, text=True, check=True).stdout
    commands = {f"writ {name}" for name in re.findall(r"^  ([a-z-]+(?: [a-z-]+)?)(?= |$)", usage, re.MULTILINE)}
    n = node.Node(env={"WRIT_BINARY": program})
    n.tool = tool
    with n:
        paths = n.http("GET", "/openapi.json")[1]["paths"]
    routes = {f"{method.upper()} {path}" for path, methods in paths.items() for method in methods}
    requests = {f"Kafka {name}" for name in kafka_versions(tool)}
    assert min(len(commands), len(routes), len(requests)) > 50, "a table was not read"
    return commands | routes | requests


def reached(interface: set[str], requests: set[str]) -> set[str]:
    """A request counts only for the most specific entry: `writ audit key` is no case of `writ audit`."""
    ordered = sorted(interface, key=lambda entry: (entry.count("{"), -len(entry)))
    patterns = {entry: re.compile(re.sub(r"\{\w+\}", "[^/? ]+", entry) + "([? ]|$)") for entry in ordered}
    return {next((entry for entry, pattern in patterns.items() if pattern.match(request)), "") for request in requests} - {""}


def gaps(old: set[str], new: set[str], report: Report) -> list[str]:
    succeeded, added, removed = reached(old, report.succeeded), report.changes.added, report.changes.removed
    excused = (reached(old, report.rejected) - succeeded) & set(ONLY_REJECTED)
    return [f"{entry} {problem}" for entries, problem in (
        (old - new - removed, "has been removed"),
        (removed - (old - new), f"has not been removed: remove it from {CHANGES.name}"),
        (old - removed - succeeded - excused, "has no case that succeeds"),
        (new - old - added, f"is new: list it under `added` in {CHANGES.name}"),
        (added - (new - old), f"is not new: remove it from {CHANGES.name}"),
        (set(ONLY_REJECTED) - excused, "does not belong in ONLY_REJECTED")) for entry in sorted(entries)]

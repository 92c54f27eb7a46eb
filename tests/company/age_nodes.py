"""Nodes that come and go. One without replicas shows what the catalogue costs in memory and start time."""
import concurrent.futures
import re
import time
from pathlib import Path

from age_client import limit
from sites import PATIENCE_S

from node import wait

KINDS, COMMANDS = "NODE TOKEN LISTENERS NODE_KEYS", "node add, node remove, node tokens, serve"
REPLACED_YEARLY = 24  # each machine is rebuilt every quarter
STEADY_S = 3


def memory_bytes(node):
    """The most that the process has used so far."""
    return 1024 * int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{node.pid}/status").read_text())[1])


def memory_of_start(node):
    """A node is ready before its memory has peaked."""
    def has_peaked():
        before = memory_bytes(node)
        time.sleep(STEADY_S)
        return memory_bytes(node) == before

    wait(has_peaked, PATIENCE_S)
    return memory_bytes(node)


def add(c):
    [number] = c.company.plan("a")
    c.company.join(number)
    return number


def remove(c, number):
    c.company.stop(number)
    c.call("POST", f"/v1/nodes/{number}/remove", {})
    wait(lambda: c.call("GET", f"/v1/nodes/{number}")["state"] == "gone", PATIENCE_S)
    del c.company.nodes[number]


def visit(c):
    """Adds, restarts and removes a node. Returns its memory and the duration of the restart."""
    company, number = c.company, add(c)
    company.stop(number)
    start = time.monotonic()
    company.start(number)
    cost = {"start-seconds": time.monotonic() - start, "memory-bytes": memory_of_start(company.nodes[number])}
    remove(c, number)
    return cost


def check_ids(c, findings):
    """Join tokens stand for the nodes of the coming years, until all IDs are taken. The next must get the ID of a removed node."""
    most, nodes = limit("CATALOGUE_NODES_MAX"), {node["id"]: node["state"] for node in c.items("/v1/nodes")}
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda number: c.call("POST", "/v1/join-tokens", {"node": number}), set(range(1, most + 1)) - set(nodes)))
        offered = c.company.change("POST", "/v1/join-tokens", {})["node"]
        list(pool.map(lambda token: c.call("DELETE", f"/v1/join-tokens/{token['id']}"), c.call("GET", "/v1/join-tokens")["items"]))
    findings.check("age.node-ids", nodes.get(offered) == "gone", f"after {most / REPLACED_YEARLY:.0f} years, a new node gets the ID {offered} of {most}")

"""The events, and the longest pause that each should cause at a client."""
import collections
import time

from nodes import NODES, holds_within, wait
from traffic import TOPICS

IDLE_S = 8  # the idle producers resume when the partitions have new leaders
OUTAGE_S = 55  # longer than the session timeout of the consumers
NAME_CACHE_S = 30
POD_START_S = 3
PROBE_PERIOD_S, MIN_READY_S, HOOK_TIMEOUT = 2, 10, "60s"  # as in the chart
REBALANCE_S = 120


def endure(traffic):
    time.sleep(IDLE_S)
    traffic.resume()
    time.sleep(OUTAGE_S - IDLE_S)


def cut_off(network, cluster, traffic, victim):
    network.cut(cluster.hosts[victim], cluster.hosts.values())
    endure(traffic)
    network.heal()


def broken_path(network, cluster, traffic, victim):
    """The path to the controller breaks, or with --controller that to another node."""
    other = min({cluster.controller()} - {victim} or set(NODES) - {victim})
    network.cut(cluster.hosts[victim], [cluster.hosts[other]])
    endure(traffic)
    for node in NODES:
        status = cluster.writ("status", node=node)
        assert f"node {min(victim, other)} cannot reach node {max(victim, other)}, nor the reverse" in status, status
        assert "writ recover" not in status and "writ node replace" not in status, status
    network.heal()


def silent_host(network, cluster, traffic, victim):
    network.cut(cluster.hosts[victim], network.hosts.values())
    cluster.kill(victim)
    endure(traffic)
    network.heal()
    cluster.start(victim)


def rolling_update(network, cluster, traffic, _victim):
    """As a StatefulSet does it. The idle producers send only while a new pod is ready and the next has not begun to stop."""
    for node in reversed(NODES):
        traffic.rest()
        cluster.writ("node", "turn", str(node), "--wait", "--timeout", HOOK_TIMEOUT, node=node, check=False)
        cluster.stop(node)
        network.renumber(cluster.hosts[node], [traffic.host], NAME_CACHE_S)
        expiry = time.monotonic() + NAME_CACHE_S
        time.sleep(POD_START_S)
        cluster.start(node)
        wait(f"node {node} is ready", lambda node=node: cluster.is_ready(node), PROBE_PERIOD_S)
        traffic.resume()
        time.sleep(MIN_READY_S - 2)
    time.sleep(max(0, expiry - time.monotonic()))
    if not holds_within(REBALANCE_S, lambda: cluster.is_balanced(TOPICS), PROBE_PERIOD_S):
        print(f"note: {REBALANCE_S} s after the update, a node still leads no partition of a topic")
    time.sleep(5)


Scenario = collections.namedtuple("Scenario", "play target_s uses_client_config title")
SCENARIOS = {
    "cut-off": Scenario(cut_off, 10, False, "A node is cut off from its peers, with the clients' defaults"),
    "broken-path": Scenario(broken_path, 10, False, "A node is cut off from the controller only, with the clients' defaults"),
    "silent-host": Scenario(silent_host, 15, True, "A host dies silently, with the settings of writ client-config"),
    "rolling-update": Scenario(rolling_update, 3, False, f"A rolling update with new addresses and {NAME_CACHE_S} s of DNS caching"),
}

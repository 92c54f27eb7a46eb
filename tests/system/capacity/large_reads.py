"""What `writ read` holds and fetches does not grow with the number of partitions."""
import json
import os
import re
import subprocess
import sys

from suites import suite
from support.peak import MIB, peak_bytes
from support.teams import team, topic

from node import BINARY, Node, main

CASE_DEFAULTS = suite("gate")


def create(n, partitions):
    writer = {"kind": "Producer", "name": "till", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]}
    n.change("POST", "/v1/apply", {"documents": [team("shop"), writer, topic("shop.a", "shop", partitions=partitions, value={"format": "bytes"})]})
    return dict(os.environ, WRIT_SERVER=n.me["admin"], WRIT_TOKEN=n.status["token"])


def fetched_bytes(n):
    metrics = n.http("GET", "/metrics")[1]
    return float(re.search(r'^writ_topic_fetched_bytes_total\{topic="shop.a"\} (\S+)', metrics, re.MULTILINE)[1])


def test_a_read_holds_little_of_each_partition():
    with Node() as n:
        env = create(n, 24)
        for partition in range(24):
            n.produce("shop.a", ["x" * 50_000] * 150, "-p", str(partition))
        assert peak_bytes("read", "shop.a", "--from", "start", env=env) < 100 * MIB


def test_the_last_records_are_found_without_reading_as_many_of_each_partition():
    partitions, each, limit = 40, 20_000, 25_000
    with Node() as n:
        env = create(n, partitions)
        for partition in range(partitions):
            n.produce("shop.a", ["x" * 50] * each, "-p", str(partition), "-X", "batch.num.messages=500")
        lines = subprocess.run([BINARY, "read", "shop.a", "--limit", str(limit), "-o", "json"], env=env, check=True, timeout=120,
                               capture_output=True, text=True).stdout.splitlines()
        found = [(record["partition"], record["offset"]) for record in map(json.loads, lines)]
        assert found == [divmod(i, each) for i in range(partitions * each - limit, partitions * each)]
        assert fetched_bytes(n) < partitions * each * 50 / 2


if __name__ == "__main__":
    main(sys.modules[__name__])

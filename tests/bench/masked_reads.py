"""The node's CPU time for consumers of a topic without a mask, and of a masked one with and without clearance.
Run it with /usr/bin/python3; WRIT_BINARY names the program."""
import json
import statistics
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "system"))
from masks.personal_readers import MASK, clear, declare, set_up

from node import Node

RECORDS, ROUNDS = 200_000, 7
TOPICS = {"no mask": "shop.plain", "cleared": "shop.cleared", "not cleared": "shop.masked"}


def cpu_ns(pid):
    return sum(int(path.read_text().split()[0]) for path in Path(f"/proc/{pid}/task").glob("*/schedstat"))


def read(n, pid, topic):
    before = cpu_ns(pid)
    done = subprocess.run(["kcat", "-b", n.kafka, "-C", "-t", topic, "-c", str(RECORDS), "-q", "-f", ".",
                           "-X", "queued.min.messages=1000000", "-X", "queued.max.messages.kbytes=1000000"],
                          capture_output=True, check=True, timeout=300)
    assert len(done.stdout) == RECORDS
    return (cpu_ns(pid) - before) / RECORDS / 1000


def main():
    lines = [json.dumps({"n": i, "email": f"{i}@example.com", "note": "x" * 950}) for i in range(RECORDS)]
    with Node() as n:
        set_up(n)
        for topic in TOPICS.values():
            declare(n, topic, None if topic == "shop.plain" else MASK, partitions=1)
            n.produce(topic, lines)
        clear(n, "shop.cleared")
        pid = n.pid()
        rounds = [[read(n, pid, topic) for topic in TOPICS.values()] for _ in range(ROUNDS)]
    for i, name in enumerate(TOPICS):
        ratio = statistics.median(r[i] / r[0] for r in rounds)
        print(f"{name:12} {statistics.median(r[i] for r in rounds):.2f} us of CPU for each record, ratio {ratio:.2f}")


if __name__ == "__main__":
    main()

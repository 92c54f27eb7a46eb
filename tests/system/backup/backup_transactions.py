"""A backup has each transaction whole or not at all; it waits for one that is open."""
import shutil
import subprocess
import sys
import threading

from suites import suite
from support.backups import Place, backup, restore
from support.raw_client import Client, Transactions

import node

CASE_DEFAULTS = suite("gate")


def position(n: node.Node, group: str) -> int:
    from kafka import KafkaAdminClient
    admin = KafkaAdminClient(bootstrap_servers=n.kafka)
    found = [int(o.offset) for o in admin.list_consumer_group_offsets(group).values()]
    admin.close()
    return max(found, default=0)


def transfers(n: node.Node, group: str) -> tuple[int, int, int]:
    """How many debits and credits this group's producer has written, and its position in the input."""
    return n.consume("debits").count(group), n.consume("credits").count(group), position(n, group)


def test_a_transaction_is_whole_or_absent() -> None:
    """One is open when the run begins; another begins during the run, and commits after its cut."""
    with Place() as place:
        with node.Node("--governance", "off") as a, Client(a) as client:
            for topic in "in", "debits", "credits":
                a.produce(topic, ["before"])
            early, late = Transactions(client, "early"), Transactions(client, "late")
            early.produce("debits", b"early")
            early.offset("early", "in", 1)
            with subprocess.Popen([node.BINARY, "backup", place / "b", "--data", a.data], text=True,
                                  stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as saving:
                try:
                    assert saving.stderr
                    assert any("debits/0: waiting for the transaction" in line for line in saving.stderr)
                    late.produce("credits", b"late")
                    early.produce("credits", b"early")
                    early.end()
                    assert any("credits/0: waiting for the transaction" in line for line in saving.stderr)
                    late.produce("debits", b"late")
                    late.offset("late", "in", 1)
                    late.end()
                    assert saving.wait(60) == 0
                finally:
                    saving.kill()
            shutil.copytree(place / "b", place / "first")
            backup(a, place / "b")
        with node.Node("--governance", "off") as b:
            restore(b, place / "first")
            assert (transfers(b, "early"), transfers(b, "late")) == ((1, 1, 1), (0, 0, 0))
        with node.Node("--governance", "off") as b:
            restore(b, place / "b")
            assert (transfers(b, "early"), transfers(b, "late")) == ((1, 1, 1), (1, 1, 1))


def test_no_transaction_is_torn_under_load() -> None:
    names, stop = ["one", "two", "three"], threading.Event()

    def work(n: node.Node, name: str) -> None:
        with Client(n) as client:
            producer = Transactions(client, name)
            for done in range(1, 1000000):
                producer.produce("debits", name.encode())
                producer.offset(name, "in", done)
                producer.produce("credits", name.encode())
                producer.end()
                if stop.is_set():
                    return

    with Place() as place:
        with node.Node("--governance", "off") as a:
            a.produce("in", ["x"] * 100000)
            for topic in "debits", "credits":
                a.produce(topic, ["before"])
            workers = [threading.Thread(target=work, args=(a, name)) for name in names]
            for worker in workers:
                worker.start()
            try:
                node.wait(lambda: all(position(a, name) > 0 for name in names))
                for _ in range(3):
                    backup(a, place / "b")
            finally:
                stop.set()
                for worker in workers:
                    worker.join()
        with node.Node("--governance", "off") as b:
            restore(b, place / "b")
            for name in names:
                debits, credited, offset = transfers(b, name)
                assert debits == credited == offset > 0, (name, debits, credited, offset)


if __name__ == "__main__":
    node.main(sys.modules[__name__])

"""The state of release 0.6.0 that does not fit into the cluster of upgrade_state_0_6_0.py."""
import sys

from backup.backup_kept import elect
from gateway.objects import exists, put, send
from kafka import KafkaAdminClient
from kafka.admin import NewTopic
from storage.snapshots import discarded
from suites import needs
from support.backup_shop import TEAM, WEB
from support.release_commands import PEOPLE
from support.releases import CLUSTER_LEVELS, Upgraded, files_of
from tools.dev import Dev, project

import node

CASE_DEFAULTS = needs("0.6.0")


def test_discarded_records_stay_readable() -> None:
    """Only node 2 has the second record when node 3 is elected."""
    with Upgraded(3, "0.6.0", governance="off") as c:
        node.wait(lambda: c.levels() == [CLUSTER_LEVELS["0.6.0"]])
        admin = KafkaAdminClient(bootstrap_servers=c.kafka.split(","))
        admin.create_topics([NewTopic("t", -1, -1, replica_assignments={0: [2, 3]}, topic_configs={"min.insync.replicas": "1"})])
        admin.close()
        c.produce("t", ["both"])
        c.call("term", "3")
        c.produce("t", ["discarded"])
        c.call("kill", "2")
        c.call("start", "3")
        node.wait(lambda: c.partition("t", at=1)["leader"] == -1)  # until then, an election does nothing
        elect(c, "t")
        c.produce("t", ["instead"])
        c.call("start", "all", "--wait")
        node.wait(lambda: discarded(c, 2, "t"))
        c.restart_all()
        assert [record["value"] for record in discarded(c, 2, "t")] == ["discarded"]
        node.wait(lambda: int(c.at(2, "GET", "/metrics")[1].partition("\nwrit_discarded_bytes ")[2].split()[0]))


def test_an_erasure_keeps_an_attachment_that_no_record_has_named() -> None:
    with Upgraded(1, "0.6.0") as c:
        c.apply_at_new_level([TEAM, WEB, {**PEOPLE, "attachments": {"max_size": "1MiB"}}])
        named, unnamed = (put(c, "shop.people", data) for data in (b"named", b"unnamed"))
        assert send(c, "shop.people", named)
        c.restart(1)
        c.writ("erase", "shop.people", "--partition", "0", "--offsets", "0", "--accept", "loses-records", timeout=300)
        assert not exists(c, "shop.people", named) and exists(c, "shop.people", unnamed)


def test_writ_dev_continues_its_directory() -> None:
    arguments = "-f", "contracts", "--data", "kept"
    with project() as root:
        with Dev(root, *arguments, program=files_of("0.6.0")[0]) as dev:
            assert dev.send("shop.orders", {"total": 1}) is None
        with Dev(root, *arguments) as dev:
            assert [dev.send("shop.orders", {"total": total}) for total in (2, -1)] == [None, "payload.invalid"]
            assert sorted(value["total"] for value in dev.read("shop.orders")) == [1, 2]


if __name__ == "__main__":
    node.main(sys.modules[__name__])

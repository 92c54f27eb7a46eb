"""A migration from Kafka continues after a switchover and after a failover."""
import sys

from suites import suite
from support.link_node import LinkNode
from support.standby_node import pair

import node

CASE_DEFAULTS = suite("gate")


def status(site):
    return site.http("GET", "/v1/links/old/status")[1]


def migrate_across(change_roles):
    with LinkNode() as source, pair() as (a, b):
        topics = ("following", "promoted")
        for topic in topics:
            source.produce(topic, ["1"])
        a.link(source, ["*"])
        for topic in topics:
            a.await_records(source, topic)
        a.command("link", "promote", "old", "--accept", "source-writable", "--topic", "promoted")
        a.produce("promoted", ["2"])
        for topic in topics:
            b.await_records(a, topic)
        change_roles(a, b)

        with LinkNode() as other:
            b.link(other, ["*"])
            node.wait(lambda: "link.other-cluster" in str(status(b)), 60, lambda: status(b))
        b.link(source, ["*"])
        source.produce("following", ["2"])
        b.command("link", "promote", "old", "--accept", "source-writable", "--topic", "following")
        b.produce("following", ["3"])
        assert b.consume("following") == ["1", "2", "3"]
        b.command("link", "revert", "old", "--topic", "promoted")
        assert source.consume("promoted") == ["1", "2"]


def test_switchover():
    def switch_over(a, b):
        a.switch_over(b)
        a.command("delete", "link", "old")
    migrate_across(switch_over)


def test_failover():
    def fail_over(a, b):
        a.kill()
        b.fail_over()
    migrate_across(fail_over)


if __name__ == "__main__":
    node.main(sys.modules[__name__])

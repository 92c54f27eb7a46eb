"""A pair of sites is upgraded from the previous release, the standby first."""
import sys

from standby.standby_roles import balanced, topic_id
from standby.standby_transactions import await_values, prepare_bank, stored, transfer
from suites import PREVIOUS, needs
from support.backup_shop import TEAM, WEB, apply
from support.raw_client import Client, Transactions
from support.releases import MAIN, files_of
from support.standby_node import SiteNode, pair

from node import main, wait


class Released(SiteNode):
    release = PREVIOUS

    def __init__(self, *flags):
        program, self.tool = files_of(self.release)
        super().__init__(*flags, env={"WRIT_BINARY": program})

    def upgrade(self):
        self.call("term", "1")
        self.env["WRIT_BINARY"], self.tool = files_of(MAIN)
        self.start()


@needs("previous release")
def test_a_pair_is_upgraded_site_by_site():
    """The standby comes first, and is restarted with a part of a transaction."""
    with balanced(Released, Released) as (a, b):
        prepare_bank(a)
        with Client(a) as client:
            worker = Transactions(client, "worker")
            transfer(worker, 1)
            await_values(b, debits=["t1"], credits=["t1"])
            a.balancer.stalled_topic = topic_id(a, "__consumer_offsets")
            transfer(worker, 2)
        wait(lambda: stored(b, "debits") == ["t1", "t2"])
        b.upgrade()
        await_values(b, debits=["t1"], credits=["t1"])
        a.balancer.stalled_topic = None
        await_values(b, debits=["t1", "t2"], credits=["t1", "t2"])
        a.upgrade()
        b.await_health("healthy")
        a.switch_over(b)
        assert b.position("g", "orders") == 2
        b.produce("debits", ["t3"])
        await_values(a, debits=["t1", "t2", "t3"])


@needs("previous release")
def test_a_standby_takes_over_before_its_primary_is_upgraded():
    """Its topics keep their values, and it gets a time of its upgrade although its copy had none."""
    dated = {"type": "object", "properties": {"at": {"type": "string", "format": "date"}}}
    contract = {"kind": "Topic", "name": "shop.dated", "team": "shop", "value": {"format": "json", "schema": dated}}
    with pair(Released, SiteNode, "--governance", "on", both_ways=False) as (a, b):
        apply(a, TEAM, WEB, contract)
        a.produce("shop.dated", ['{"at": "today"}'])
        b.await_records(a, "shop.dated")
        a.kill()
        b.fail_over()
        b.produce("shop.dated", ['{"at": "tomorrow"}'])
        assert b.http("GET", "/v1/restore/catalogue")[1]["edition_since_ms"] > 0


if __name__ == "__main__":
    main(sys.modules[__name__])

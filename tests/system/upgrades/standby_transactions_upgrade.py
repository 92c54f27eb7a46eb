"""A standby that is upgraded first keeps transactions whole, even if its primary knows nothing of that (see upgrade.py)."""
import json
import pathlib
import sys

from standby.standby_roles import await_ends, balanced, topic_id
from standby.standby_transactions import (
    FAILOVER,
    await_values,
    prepare_bank,
    stored,
    transfer,
)
from suites import PREVIOUS, needs
from support.raw_client import Client, Transactions
from support.releases import MAIN, files_of
from support.standby_node import SiteNode

from node import main, wait


class Released(SiteNode):
    release = "0.4.0"

    def __init__(self, *flags):
        program, self.tool = files_of(self.release)
        super().__init__(*flags, env={"WRIT_BINARY": program})

    def upgrade(self):
        self.call("term", "1")
        self.env["WRIT_BINARY"], self.tool = files_of(MAIN)
        self.start()


class Previous(Released):
    release = PREVIOUS


@needs("previous release")
def test_a_pair_is_upgraded_site_by_site():
    """The standby comes first, and is restarted with a part of a transaction."""
    with balanced(Previous, Previous) as (a, b):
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


@needs("0.4.0")
def test_a_primary_of_0_4_0():
    with balanced(Released, SiteNode) as (a, b), Client(a) as client:
        prepare_bank(a)
        worker = Transactions(client, "worker")
        transfer(worker, 1)
        await_values(b, debits=["t1"], credits=["t1"])
        a.balancer.stalled_topic = topic_id(a, "__consumer_offsets")
        transfer(worker, 2)
        wait(lambda: stored(b, "debits") == ["t1", "t2"])
        a.kill()
        assert json.loads(b.command(*FAILOVER, "-o", "json").stdout)["whole_transactions"]
        await_values(b, debits=["t1"], credits=["t1"])
        assert b.position("g", "orders") == 1


@needs("0.4.0")
def test_a_split_transaction_is_listed_at_a_standby_of_0_4_0():
    """Its offsets are the part that does not arrive. The command is that of this release."""
    with balanced(Released, Released) as (a, b), Client(a) as client:
        prepare_bank(a)
        worker = Transactions(client, "worker")
        transfer(worker, 1)
        await_ends(b, a, "debits", "credits")
        a.balancer.stalled_topic = topic_id(a, "__consumer_offsets")
        transfer(worker, 2)
        await_values(b, debits=["t1", "t2"], credits=["t1", "t2"])
        a.kill()
        assert "Without an offset" in b.command("link", "failover", "site", "--dry-run").stdout
        saved = pathlib.Path(b.base, "left-out")
        result = json.loads(b.command(*FAILOVER, "--save", str(saved), "-o", "json").stdout)
        cut = [(t["transactional_id"], t["topic"], t["first_offset"]) for t in result["cut_transactions"]]
        assert (cut, result["whole_transactions"]) == ([("worker", "__consumer_offsets", None)], False), result
        assert not list(saved.iterdir())


if __name__ == "__main__":
    main(sys.modules[__name__])

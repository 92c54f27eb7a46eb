"""A standby that is upgraded first keeps transactions whole, although its primary knows nothing of that (see upgrade.py)."""
import json
import sys

from raw_client import Client, Transactions
from standby_node import SiteNode
from standby_roles import balanced, topic_id
from standby_transactions import FAILOVER, await_values, prepare_bank, stored, transfer
from upgrade import files_of

from node import main, wait


class Released(SiteNode):
    def __init__(self, *flags):
        program, self.tool = files_of("0.4.0")
        super().__init__(*flags, env={"WRIT_BINARY": program})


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


if __name__ == "__main__":
    main(sys.modules[__name__])

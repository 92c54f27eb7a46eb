"""Old records during an upgrade from 0.7.0, whose nodes delete them by their timestamps."""
import json
import struct
import sys
import time
import types

from suites import needs
from support.backup_shop import TEAM, WEB
from support.backups import json_of
from support.raw_client import PRODUCE, Client, batch, produce_request
from support.release_commands import run
from support.releases import MAIN, Upgraded

import node

INVALID_TIMESTAMP = 32
NOT_READY = (3, 6, 19)
TOPIC = {"kind": "Topic", "team": "shop", "edition": 2027, "value": {"format": "bytes"}, "partitions": 3, "replicas": 3}


def send_old(c: Upgraded, topic: str) -> set[int]:
    """The error codes for a month-old record in each partition."""
    codes: dict[int, int] = {}

    def is_settled(number: int) -> bool:
        leader = c.partition(topic, number=number)["leader"]
        if leader is None or leader < 0:
            return False
        request = produce_request(None, topic, number, batch([(None, b"old")], int((time.time() - 30 * 86400) * 1000)))
        with Client(types.SimpleNamespace(kafka=c.node(leader)["kafka"])) as client:
            codes[number] = struct.unpack_from(">h", client.send(PRODUCE, 3, request), -22)[0]
        return codes[number] not in NOT_READY

    for number in range(3):
        node.wait(lambda number=number: is_settled(number), seen=codes)
    return set(codes.values())


@needs("0.7.0")
def test_old_records_are_accepted_once_every_node_keeps_them() -> None:
    with Upgraded(3, "0.7.0") as c:
        documents = [TEAM, {**WEB, "principals": ["anonymous"]}, {**TOPIC, "name": "shop.default"},
                     {**TOPIC, "name": "shop.any", "timestamp": {"past": "forever"}}]
        c.writ("apply", "-f", "-", stdin=json.dumps(documents))
        assert send_old(c, "shop.any") == {0}
        for number in 1, 2:
            c.restart(number)
        c.call("term", "3")  # so that upgraded nodes lead
        node.wait(lambda: all(c.partition("shop.any", number=i)["leader"] in (1, 2) for i in range(3)))
        assert send_old(c, "shop.default") == {INVALID_TIMESTAMP} and send_old(c, "shop.any") == {0}

        # Release 0.7.0 gets arrival times from a leader, and finds them in its journal or checkpoint.
        c.upgrade("0.7.0")
        c.call("start", "3", "--wait")
        c.restart(1, "0.7.0", stop="kill")
        node.wait(lambda: all(len(c.partition("shop.any", number=i)["isr"]) == 3 for i in range(3)))
        assert len(c.consume("shop.any")) >= 6

        for number in 1, 3:
            c.restart(number)
        node.wait(lambda: send_old(c, "shop.default") == {0})
        run(MAIN, c, "backup", f"{c.base}/backup")
        [saved] = [t for t in json_of(f"{c.base}/backup")["topics"] if t["name"] == "shop.default"]
        assert all(p["arrivals"][0]["first"] == 0 for p in saved["partitions"]), saved


if __name__ == "__main__":
    node.main(sys.modules[__name__])

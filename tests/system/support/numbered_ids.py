"""Records with numbered IDs, for topics whose contract has once: {header: id}."""
import struct
import time
from collections.abc import Callable, Iterable
from typing import Any

from kafka.record.default_records import DefaultRecordBatchBuilder

import node
from support.raw_client import PRODUCE, RETRIABLE, Client, produce_request

NOT_ENOUGH_REPLICAS = 19


def batch_of_ids(ids: Iterable[int], key: Callable[[int], bytes] = lambda i: b"%d" % i) -> bytes:
    """Each record's value is its ID."""
    builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 1 << 24)
    now_ms = int(time.time() * 1000)
    for index, number in enumerate(ids):
        builder.append(index, now_ms, key(number), b"%d" % number, [("id", b"%d" % number)])
    return bytes(builder.build())


def send_ids(n: Any, topic: str, ids: Iterable[int], key: Callable[[int], bytes] = lambda i: b"%d" % i) -> int:
    """Sends one batch to partition 0 of a single node until it is acknowledged, and returns its offset."""
    request = produce_request(None, topic, 0, batch_of_ids(ids, key))
    results: list[tuple[int, int]] = []
    with Client(n) as client:
        def is_decided() -> bool:
            results.append(struct.unpack_from(">hq", client.send(PRODUCE, 3, request), -22))
            return results[-1][0] not in {*RETRIABLE, NOT_ENOUGH_REPLICAS}
        node.wait(is_decided, seen=lambda: results[-1])
    assert results[-1][0] == 0, results[-1]
    return results[-1][1]

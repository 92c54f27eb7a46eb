"""Writes and reads the records of a compacted topic with kcat."""
from typing import Any

Record = tuple[int, str, str]  # offset, key, value: NULL of a tombstone


def put(n: Any, topic: str, keys: Any, value: str, *more: str) -> None:
    """An empty value is a tombstone."""
    n.produce(topic, [f"k{k}:{value}" for k in keys], "-K:", "-Z", "-X", "batch.num.messages=7", *more)


def read(n: Any, topic: str, at: str = "beginning") -> list[Record]:
    out = n.kcat("-C", "-t", topic, "-o", at, "-e", "-q", "-Z", "-X", "check.crcs=true", "-X",
                 "fetch.wait.max.ms=10", "-f", "%o %k %s\n").stdout
    return [(int(o), k, v) for o, k, v in map(str.split, out.splitlines())]

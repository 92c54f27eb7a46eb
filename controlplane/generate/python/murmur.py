"""The hash by which Kafka's Java client chooses a key's partition."""
from __future__ import annotations

import functools
import struct
from collections.abc import Callable


@functools.lru_cache(256)
def _words(count: int) -> Callable[[bytes], tuple[int, ...]]:
    return struct.Struct(f"<{count}I").unpack_from


def murmur2(key: bytes) -> int:
    """Without the sign bit. The constants are literals, because this runs for each record."""
    state = 0x9747B28C ^ len(key)
    for word in _words(len(key) >> 2)(key):
        mixed = word * 0x5BD1E995 & 0xFFFFFFFF
        state = (state * 0x5BD1E995 ^ (mixed ^ mixed >> 24) * 0x5BD1E995) & 0xFFFFFFFF
    if rest := len(key) & 3:
        state = (state ^ int.from_bytes(key[-rest:], "little")) * 0x5BD1E995 & 0xFFFFFFFF
    state = (state ^ state >> 13) * 0x5BD1E995 & 0xFFFFFFFF
    return (state ^ state >> 15) & 0x7FFFFFFF

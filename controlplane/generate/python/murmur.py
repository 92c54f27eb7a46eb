"""The hash by which Kafka's Java client chooses a key's partition."""
from __future__ import annotations

import functools
import struct
from collections.abc import Callable, Sequence

TOGETHER_MIN = 6  # fewer keys are hashed faster one by one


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


def murmur2_of_all(keys: Sequence[bytes]) -> Sequence[int]:
    """Returns murmur2 of keys that have the same length. Each key has 64 bits of one large integer, so that one operation
    serves all keys. A product of two 32-bit numbers fits there, and the mask removes what a shift brings in from the next key."""
    if len(keys) < TOGETHER_MIN:
        return list(map(murmur2, keys))
    length = len(keys[0])
    padding = bytes(-length % 4)
    words, words_per_key = memoryview(padding.join(keys) + padding).cast("I"), (length + 3) // 4
    ones = int.from_bytes((1).to_bytes(8, "little") * len(keys), "little")
    mask, state, column = ones * 0xFFFFFFFF, ones * (0x9747B28C ^ length), bytearray(8 * len(keys))
    for index in range(words_per_key):
        memoryview(column).cast("I")[::2] = words[index::words_per_key]
        word = int.from_bytes(column, "little")
        if index < length // 4:
            mixed = word * 0x5BD1E995 & mask
            state = (state * 0x5BD1E995 ^ (mixed ^ mixed >> 24 & mask) * 0x5BD1E995) & mask
        else:
            state = (state ^ word) * 0x5BD1E995 & mask
    state = (state ^ state >> 13 & mask) * 0x5BD1E995 & mask
    return struct.unpack(f"<{len(keys)}Q", ((state ^ state >> 15) & ones * 0x7FFFFFFF).to_bytes(len(column), "little"))

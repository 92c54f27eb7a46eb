"""Searches files for a marker, also within compressed record batches and zstd frames at any position."""
import re
import struct
from collections.abc import Iterator
from pathlib import Path

import zstandard
from kafka import codec

HEADER_BYTES, MAGIC_AT = 61, 16
DECODERS = {1: codec.gzip_decode, 2: codec.snappy_decode, 3: codec.lz4_decode}
COMPRESSED_BATCH = re.compile(rb"\x02(?=.{4}\x00([^\x00]))", re.DOTALL)  # the magic byte, the CRC and the attributes
ZSTD_FRAME = re.compile(rb"\x28\xb5\x2f\xfd")
FRAME_MAX_BYTES = 8 << 20


def contents(data: bytes) -> Iterator[bytes]:
    """The data, and everything in it that can be decompressed."""
    yield data
    attempts = [(zstandard.ZstdDecompressor().decompressobj().decompress, m.start(), m.start() + FRAME_MAX_BYTES)
                for m in ZSTD_FRAME.finditer(data)]
    for m in COMPRESSED_BATCH.finditer(data, MAGIC_AT):
        start, decode = m.start() - MAGIC_AT, DECODERS.get(m[1][0] & 7)
        end = start + 12 + struct.unpack_from(">I", data, start + 8)[0]
        if decode and end <= len(data):
            attempts.append((decode, start + HEADER_BYTES, end))
    for decode, start, end in attempts:
        try:
            yield decode(data[start:end])
        except Exception:  # noqa: BLE001, S112 - bytes that only looked like a header; each codec has its own errors
            continue


def count_in(data: bytes, marker: str) -> int:
    return sum(text.count(marker.encode()) for text in contents(data))


def files_with(marker: str, *directories: str | Path) -> list[str]:
    found = []
    for path in sorted(p for directory in directories for p in Path(directory).rglob("*")):
        try:
            if path.is_file() and count_in(path.read_bytes(), marker):
                found.append(str(path))
        except FileNotFoundError:  # a running node has just removed it
            continue
    return found

"""Markers that a test plants as personal data, and a search for them through compression and encodings."""
import base64
import binascii
import re
import urllib.parse
from collections.abc import Iterator

from support.marker_search import contents

STEM = "Zq7pii"
PLACE = re.compile(STEM.encode() + rb"(?:\.([a-z0-9.-]+)@)?")


def marker(place: str) -> str:
    return f"{STEM}.{place}@example.com"


def decoded(data: bytes) -> Iterator[bytes]:
    """Whatever could be base64, hexadecimal, percent-encoded or escaped as in JSON, at every alignment."""
    for run in set(re.findall(rb"[A-Za-z0-9+/_-]{24,}", data)):
        for skip in range(4):
            text = run[skip:] + b"AAA"
            yield base64.b64decode(text[:len(text) // 4 * 4], b"-_")
    for run in set(re.findall(rb"[0-9A-Fa-f]{24,}", data)):
        for skip in range(2):
            yield binascii.unhexlify(run[skip:skip + (len(run) - skip) // 2 * 2])
    if re.search(rb"%[0-9A-F]{2}", data):
        yield urllib.parse.unquote_to_bytes(data)
    if b"\\u00" in data:
        yield re.sub(rb"\\u00([0-9a-fA-F]{2})", lambda m: binascii.unhexlify(m[1]), data)


def forms(data: bytes, depth: int = 2) -> Iterator[bytes]:
    for plain in contents(data):
        yield plain
        for inner in decoded(plain) if depth else ():
            yield from forms(inner, depth - 1)


def find(data: bytes, others: dict[bytes, str] | None = None) -> set[str]:
    """The places whose markers the data has, and the names of those `others` that it has."""
    everything = b"\n".join(forms(data))
    places = {(place or b"a part of a marker").decode() for place in PLACE.findall(everything)}
    return places | {name for text, name in (others or {}).items() if text in everything}

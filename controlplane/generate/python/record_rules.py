"""The rules of a contract that concern a record as a whole. Both kinds of package have this file."""
from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ._values import Invalid


def check_record(topic: Any, key: bytes | None, value: bytes | None, headers: Sequence[tuple[str, bytes | None]], length: int) -> None:
    """Raises Invalid. `topic` is the Topic of either package."""
    if length > topic.most_bytes:
        raise Invalid("record.too-large", "", f"is {length} bytes; at most {topic.most_bytes}")
    if value is None and not topic.deletes:
        raise Invalid("tombstone.forbidden", "", "null values need cleanup: compact or value.tombstones: allow")
    if key is None and topic.key_required:
        raise Invalid("key.required", "", "the contract requires a key")
    for name in topic.headers:
        if not any(n == name and v is not None for n, v in headers):
            raise Invalid("header.missing", name, "the contract requires this header, with a value")

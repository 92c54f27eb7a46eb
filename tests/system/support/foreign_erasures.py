"""Erasures of another cluster, in the form that can be imported."""
import os
from typing import Any


def foreign_erasure(number: int, topics: list[dict[str, Any]]) -> dict[str, Any]:
    """A finished erasure by offsets, in topics of another cluster."""
    return {"id": number, "key": os.urandom(16).hex(), "reference": f"foreign-{number}", "created_ms": number, "done_ms": number + 1,
            "steps": [{"time_ms": number, "not_covered": [], "topics": topics}]}


def foreign_topic(number: int, partitions: int, subject: str = "") -> dict[str, Any]:
    return {"name": f"foreign.{number}", "subject": subject, "id": f"{number + 1:032x}", "origin": f"{number + 1:032x}", "created_ms": 1,
            "partitions": [{"partition": i, "end": 0, "records": 0, "ranges": []} for i in range(partitions)]}

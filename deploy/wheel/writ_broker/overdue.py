"""Finds the records that a service has not answered, from the responses of the admin API."""
from __future__ import annotations

import dataclasses
from collections.abc import Iterator
from typing import Any

from writ_broker.backlog import PAGE_ITEMS, PAGES_MAX, Get


@dataclasses.dataclass(frozen=True, repr=False)
class Overdue:
    """A record without its reply. The members are those of an item of GET /v1/overdue."""

    service: str
    team: str
    topic: str
    partition: int
    offset: int
    id: str | None
    due: str
    cause: str
    certain: bool
    reason: str | None
    group: str | None
    verdict: dict[str, str] | None
    trace_id: str | None

    def __repr__(self) -> str:
        place = f"{self.topic}/{self.partition}@{self.offset}"
        record = place if self.id is None else f"{self.id} at {place}"
        cause = self.cause + ("" if self.certain else " (uncertain)") + (f": {self.reason}" if self.reason else "")
        return f"<{self.service} has not answered {record}: {cause}>"


class NotChecked(RuntimeError):
    """A list would not be the whole truth."""

    def __init__(self, lines: list[str], is_temporary: bool) -> None:
        super().__init__("\n  ".join(["not all replies can be checked:", *lines]))
        self.is_temporary = is_temporary


def _gaps(page: dict[str, Any]) -> Iterator[str]:
    for relation in page["relations"]:
        name = f"{relation['service']}'s replies to {relation['to']}"
        if relation["state"] != "checking" or relation["why"]:
            yield f"{name}: {relation['state']}" + (f": {relation['why']}" if relation["why"] else "")
        if relation["unknown"]:
            yield f"{name}: the outcome of {relation['unknown']} is unknown, because a record or a reply could not be read"


def unanswered(get: Get, service: str | None) -> list[Overdue]:
    """Includes the records that are not due yet."""
    items: list[Overdue] = []
    after = None
    for _ in range(PAGES_MAX):
        page = get("/v1/overdue", service=service, pending="true", limit=PAGE_ITEMS, after=after)
        if not page.get("relations"):
            raise LookupError(f"no Producer {'' if service is None else f'named {service} '}declares replies")
        if not page["complete"] or page["unknown"]:
            is_lasting = page["unknown"] or any(relation["state"] == "stopped" for relation in page["relations"])
            raise NotChecked(list(_gaps(page)), is_temporary=not is_lasting)
        items += (Overdue(**{field.name: item[field.name] for field in dataclasses.fields(Overdue)}) for item in page["items"])
        if not (after := page["next"]):
            return items
    raise OverflowError(f"more than {len(items)} records have no reply")

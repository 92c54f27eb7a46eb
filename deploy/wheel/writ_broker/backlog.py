"""Finds what consumer groups have not finished, from the responses of the admin API."""
from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from typing import Any
from urllib.parse import quote

# GET of a path with query parameters. It returns {} for what does not exist.
Get = Callable[..., dict[str, Any]]
Metrics = Callable[[], str]  # returns the text of /metrics
PAGE_ITEMS = 500
PAGES_MAX = 200


def topic_path(topic: str) -> str:
    return "/v1/topics/" + quote(topic, safe="")


def _retry_topics(get: Get, topic: str, group: str) -> Iterator[tuple[str, dict[str, Any]]]:
    cursor = None
    for _ in range(PAGES_MAX):
        page = get("/v1/topics", prefix=topic + ".retry-", limit=PAGE_ITEMS, cursor=cursor)
        yield from ((item["name"], item["ladder"]) for item in page["items"] if item.get("ladder", {}).get("group") == group)
        if not (cursor := page["next"]):
            return


def _has_delayed_record(metrics: Metrics, retry: dict[str, Any]) -> bool:
    group = retry["group"].replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n")
    series = f'writ_retry_waiting_records{{topic="{retry["topic"]}",group="{group}",rung="{retry["rung"]}"}}'
    return re.search(re.escape(series) + " [1-9]", metrics()) is not None


def _has_record(get: Get, topic: str, partition: int, offset: int) -> bool:
    """The offsets from here on may hold only markers, aborted records and gaps. Neither delayed retries nor the
    records of open transactions are found."""
    page = get(topic_path(topic) + "/records", partition=partition, limit=1, **{"from": offset})
    return bool(page.get("items") or page.get("more"))


def _unfinished(get: Get, metrics: Metrics, group: dict[str, Any]) -> Iterator[str]:
    name = group["name"]
    progress = {(row["topic"], row["partition"]): row for row in group["offsets"]}
    assigned = {share["topic"] for member in group["members"] for share in member["assignment"] or ()}
    topics = assigned | {topic for topic, _ in progress}
    if not topics:
        yield f"{name} has no partitions"
    retry_topics = dict(retry for topic in topics for retry in _retry_topics(get, topic, name))
    for topic in sorted(topics | retry_topics.keys()):
        for log in get(topic_path(topic) + "/offsets").get("items", ()):
            partition = log["partition"]
            row = progress.get((topic, partition), {})
            position = max(row.get("committed") or 0, log["start"])
            if position >= log["end"]:
                continue
            is_delayed = topic in retry_topics and _has_delayed_record(metrics, retry_topics[topic])
            has_lag = (row.get("end") or 0) > position  # this end includes open transactions
            if not (is_delayed or has_lag or _has_record(get, topic, partition, position)):
                continue
            line = f"{name} has not finished offsets {position} to {log['end'] - 1} of {topic}, partition {partition}"
            if not group["members"] and group.get("group_protocol") != "share":
                line += " (the group has no members)"
            elif topic in retry_topics and topic not in assigned:
                line += " (the group does not subscribe to this retry topic)"
            elif is_delayed or group.get("waiting"):
                line += " (max-retry-delay in [tool.writ] shortens the delays of retries)"
            yield line


def backlog(get: Get, metrics: Metrics, names: Sequence[str]) -> list[str]:
    """Returns a line for each thing that the groups have still to do.

    A consumer writes its results and retries before it commits. All commits are read before any topic's end, so a
    record that moves between topics is seen in at least one of them."""
    groups = [get("/v1/groups/" + quote(name, safe="")) for name in names]
    lines: list[str] = []
    for name, group in zip(names, groups):
        if not group:
            lines.append(f"no consumer has joined {name}")
        elif group["state"] not in ("Stable", "Empty"):
            lines.append(f"{name} is rebalancing")
        else:
            lines += _unfinished(get, metrics, group)
    return lines

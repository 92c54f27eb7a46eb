"""Prices orders: takes them from a queue over HTTP, and sends a bill for each.

A bill is sent before its order is acknowledged, so a crash can repeat it. The contract of cafe.bills removes the repeat by
its header order-id.
"""
import collections
import http.client
import json
import os
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
from typing import Any

CENTS = {"espresso": 250, "cappuccino": 380, "tea": 290}
QUEUE = "cafe.orders/queues/cafe.pricing"
ATTEMPTS = 60
nodes = collections.deque(os.environ["WRIT_EVENTS"].split(","))


def post(path: str, body: Any = None, headers: dict[str, str] | None = None) -> Any:
    """Tries the nodes in turn. Giving up at once would use up the order's attempts while one node is down."""
    fields = {"Authorization": "Bearer " + os.environ["WRIT_TOKEN"], "Content-Type": "application/json", **(headers or {})}
    data = b"" if body is None else json.dumps(body).encode()
    for _ in range(ATTEMPTS):
        try:
            with urllib.request.urlopen(urllib.request.Request(f"{nodes[0]}/v1/topics/{path}", data, fields), timeout=20) as response:
                return json.load(response)
        except (OSError, http.client.HTTPException) as error:
            if isinstance(error, urllib.error.HTTPError) and error.code < 500 and error.code != 429:
                raise
        nodes.rotate(-1)
        time.sleep(0.5)
    raise OSError("no node of the cluster responds")


def work(item: Any) -> None:
    order = item["value"]
    if order["item"] not in CENTS:
        post(f"{QUEUE}/reject", {"receipts": [item["receipt"]], "reason": f"{order['item'][:100]} is not on the menu"})
        return
    headers = {h["name"]: h["value"] for h in item["headers"] if h["name"] == "traceparent"}
    query = urllib.parse.urlencode({"key": order["id"], "header": f"order-id:{order['id']}"})
    post(f"cafe.bills/records?{query}", {"order": order["id"], "cents": CENTS[order["item"]] * order["quantity"]}, headers)
    post(f"{QUEUE}/acknowledge", {"receipts": [item["receipt"]]})


def main() -> None:
    while True:
        try:
            for item in post(f"{QUEUE}/take?wait=10s&lock=30s")["items"]:
                work(item)
        except OSError as error:  # the order comes again when its lock lapses
            print(error, file=sys.stderr)
            time.sleep(0.2)


if __name__ == "__main__":
    main()

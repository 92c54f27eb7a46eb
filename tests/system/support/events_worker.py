"""Sends records, and takes and acknowledges them as a queue's worker over HTTP."""
from node import wait


def post(n, group, action, body=None, topic="shop.jobs", **options):
    return n.events("POST", f"/v1/topics/{topic}/queues/{group}/{action}", body, **options)


def served(n, group, action, **options):
    """A node responds 503 while it has no lease, or while a leader changes."""
    replies = []

    def is_served():
        replies.append(post(n, group, action, **options))
        return replies[-1].status != 503
    wait(is_served, seen=replies)
    return replies[-1]


def take(n, group, query="", **options):
    reply = served(n, group, f"take?lock=1h&{query}", **options)
    assert reply.status == 200, reply
    return reply.json["items"]


def take_exactly(n, group, count, query="", **options):
    items = []

    def has_all():
        items.extend(take(n, group, f"max={count - len(items)}&wait=5s&{query}", **options))
        return len(items) >= count
    wait(has_all, seen=items)
    assert len(items) == count, items
    return items


def report(n, group, action, items, **options):
    return post(n, group, action, {"receipts": [item["receipt"] for item in items]}, **options)


def send(n, numbers, query="", topic="shop.jobs"):
    for number in numbers:
        reply = n.events("POST", f"/v1/topics/{topic}/records?{query}", {"n": number})
        assert reply.status < 300, reply


def numbers_of(items):
    return sorted(item["value"]["n"] for item in items)

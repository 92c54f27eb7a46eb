"""What the tests of reading over HTTP share: pages, and a stream that is read with http.client."""
import dataclasses
import json
import os
import subprocess
import urllib.parse
from typing import Any

from node import BINARY
from support.events_node import connect

STREAM = {"Accept": "text/event-stream"}


def path_of(topic: str, **query: Any) -> str:
    """A trailing underscore is dropped from a parameter's name: from_=..."""
    query = {name.rstrip("_"): value for name, value in query.items()}
    return f"/v1/topics/{topic}/records?" + urllib.parse.urlencode(query, doseq=True)


def page(n: Any, topic: str, token: str | None = None, at: int | None = None, **query: Any) -> dict:
    reply = n.events("GET", path_of(topic, **query), token=token, at=at)
    assert reply.status == 200, reply
    return reply.json


def values(n: Any, topic: str, **query: Any) -> list:
    return [item["value"] for item in page(n, topic, **query)["items"]]


def all_pages(n: Any, topic: str, **query: Any) -> list[dict]:
    items = []
    for _ in range(1000):
        got = page(n, topic, **query)
        items += got["items"]
        if not got["more"]:
            return items
        query["cursor"] = got["next"]
    raise AssertionError("the pages do not end")


def writ(n: Any, *words: str, stdin: str = "") -> str:
    done = subprocess.run([BINARY, *words], text=True, input=stdin, capture_output=True, timeout=100, check=False,
                          env=dict(os.environ, WRIT_SERVER=n.me["admin"], WRIT_TOKEN=n.status["token"]))
    assert done.returncode == 0, (words, done.stderr)
    return done.stdout


def apply(n: Any, documents: str, *words: str) -> None:
    writ(n, "apply", "-f", "-", *words, stdin=documents)


@dataclasses.dataclass
class Event:
    name: str
    data: Any
    id: str


class Stream:
    def __init__(self, n: Any, topic: str, headers: dict | None = None, at: int | None = None, **query: Any) -> None:
        self.connection = connect(n.url(at))
        self.connection.request("GET", path_of(topic, **query), headers=STREAM | (headers or {}))
        self.response = self.connection.getresponse()
        assert self.response.status == 200, self.response.read()

    def event(self) -> Event:
        fields = {}
        while (line := self.response.readline().decode()) != "\n":
            assert line, "the stream has ended"
            name, _, value = line[:-1].partition(": ")
            fields[name] = value
        return Event(fields.get("event", ""), json.loads(fields["data"]), fields.get("id", ""))

    def next(self) -> Event:
        """The next event other than progress."""
        while (event := self.event()).name == "progress":
            pass
        return event

    def value(self) -> Any:
        event = self.next()
        assert event.name == "", event
        return event.data["value"]

    def ending(self) -> int:
        event = self.next()
        assert event.name == "end" and self.response.read() == b"", event
        return event.data["status"]

    def close(self) -> None:
        self.response.close()
        self.connection.close()

"""Adoption loses no record silently, and brings back no outdated result of a window."""
import json
import struct
import sys

from suites import suite
from support import raw_client
from support.framework_requests import (
    GOVERNED,
    ID,
    NOT_ENOUGH_REPLICAS,
    POLICY_VIOLATION,
    apply,
    create,
    document,
    policy,
    produce,
    record,
    register,
    send,
    writ,
)

import node

CASE_DEFAULTS = suite("gate")
START, END = struct.pack(">q", 1_800_000_000_000), struct.pack(">q", 1_800_000_060_000)
REPORTER = "connector-dlq-producer-files-0"
ADOPTS = policy("app.", adopt={"team": "data", "mode": "quarantine"})


def test_a_running_sink_keeps_its_dead_letters_until_the_adoption() -> None:
    with node.Node(*GOVERNED) as n:
        apply(n, ADOPTS)
        assert create(n, "app.late")[0] == 0
        assert produce(n, "app.late", (None, b"x"))[0] == POLICY_VIOLATION
        code, message, _ = produce(n, "app.late", (None, b"x"), client=REPORTER)
        assert code == NOT_ENOUGH_REPLICAS and str(message).endswith('TOPIC.dead.GROUP or a name in the Producer\'s "internal".'), (code, message)
        node.wait(lambda: "app.late" in writ(n, "status").stdout)
        assert send(n, "app.late", register(n, "app.late-value", record(ID)) + b"\2") == ""
        assert create(n, "app.never")[0] == 0
        apply(n, policy("app.never", governance="on"))
        assert produce(n, "app.never", (None, b"x"), client=REPORTER)[0] == POLICY_VIOLATION


def test_a_sink_does_not_start_without_a_place_for_dead_letters() -> None:
    def request_as_sink(key: int, version: int, body: bytes) -> bytes:
        request = struct.pack(">hhi", key, version, 1) + raw_client.text("connector-dlq-adminclient-") + body
        with raw_client.Client(n) as c:
            c.socket.sendall(struct.pack(">i", len(request)) + request)
            return c.responses.read(struct.unpack(">i", c.responses.read(4))[0])

    def prepare(name: str) -> bytes:
        """As Connect does. The response to CreateTopics, or nothing if the topic is listed."""
        if name.encode() in request_as_sink(3, 1, struct.pack(">i", -1)):
            return b""
        return request_as_sink(19, 2, struct.pack(">i", 1) + raw_client.text(name) + struct.pack(">ihiii?", 1, 1, 0, 0, 60000, False))

    with node.Node(*GOVERNED) as n:
        apply(n, ADOPTS, policy("app.free", governance="optional", adopt={"team": "data"}))
        assert create(n, "app.existing")[0] == 0
        for name in ("app.new", "app.existing"):
            assert b"set errors.deadletterqueue.topic.name to TOPIC.dead.GROUP" in prepare(name)
        assert n.http("GET", "/v1/topics/app.new")[0] == 404
        assert b"errors.deadletterqueue" not in prepare("app.".ljust(32767, "x")), "not a topic name"
        node.wait(lambda: "app.new" in writ(n, "status").stdout)
        assert prepare("app.free").endswith(b"\0\0\xff\xff") and prepare("app.free") == b""
        apply(n, {"kind": "Topic", "name": "app.existing", "team": "data", "value": {"format": "bytes"}})
        assert prepare("app.existing") == b""
        assert prepare("app.existing.dead.sink").endswith(b"\0\0\xff\xff")
        assert n.http("GET", "/v1/topics/app.existing.dead.sink")[1]["ladder"]["group"] == "sink"


def test_windowed_keys() -> None:
    def redrive(name: str, *flags: str) -> tuple[int, int]:
        done = json.loads(writ(n, "redrive", name, *flags, "-o", "json", code=int(not flags)).stdout)
        return done["accepted"], done.get("kept", 0)

    def records(name: str) -> int:
        return len(writ(n, "read", name, "--from", "start", "-o", "json").stdout.splitlines())

    with node.Node(*GOVERNED) as n:
        apply(n, ADOPTS)
        key, value = register(n, "app.totals-key", record(ID)) + b"\2", register(n, "app.totals-value", record(ID))
        assert create(n, "app.totals")[0] == 0
        for suffix in (START, END + START, b"\xff" + START, b"\xff" * 8):
            assert send(n, "app.totals", value + b"\2", key + suffix) == ""
        assert (records("app.totals"), records("app.totals.quarantine")) == (2, 2)
        writ(n, "topic", "cut", "app.totals.quarantine", "--before", "end", "--accept", "loses-records")

        adopted = document(n, "app.totals")
        strict = {**adopted, "headers": {"required": ["absent"]}}
        for window, plain in (("none", [key]), ("time", [])):
            keys = {"key": {**adopted["key"], "window": window}}
            apply(n, {**strict, **keys})
            for older in (key + START, key + END, *plain):
                assert send(n, "app.totals", value + b"\2", older) == ""
            apply(n, {**adopted, **keys})
            for newer in (key + START, *plain):
                assert send(n, "app.totals", value + b"\4", newer) == ""
            assert redrive("app.totals") == (1 + len(plain), 1)
            assert redrive("app.totals", "--overwrite") == (1, 0)


if __name__ == "__main__":
    node.main(sys.modules[__name__])

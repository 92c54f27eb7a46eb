"""What release 0.2.0 decided about schemas stays decided, and newer state keeps the newer rules."""
import json
import os
import struct
import subprocess
import sys
from collections.abc import Callable
from typing import Any

from suites import needs
from support.backups import Place, writ
from support.releases import CLUSTER_LEVELS, MAIN, Upgraded

import node

TEAM = {"kind": "Team", "name": "shop"}
WEB = {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]}
MILLIS = {"type": "long", "logicalType": "timestamp-millis"}
MICROS = {"type": "long", "logicalType": "timestamp-micros"}
NOTE = {"name": "note", "type": "string", "default": ""}
LEVELS = ("BACKWARD", "BACKWARD_TRANSITIVE", "FULL_TRANSITIVE")


def register(c: Upgraded, subject: str, doc: str | None, query: str = "", **more: Any) -> int:
    option = f' [(confluent.field_meta) = {{doc: "{doc}"}}]' if doc else ""
    schema = f'syntax = "proto3"; import "confluent/meta.proto"; message {subject} {{ string id = 1{option}; }}'
    told: list[Any] = []

    def is_registered() -> bool:
        told[:] = c.http("POST", f"/subjects/{subject}/versions{query}", {"schemaType": "PROTOBUF", "schema": schema, **more})[:2]
        return bool(told[0] == 200)
    node.wait(is_registered, seen=told)
    return int(told[1]["id"])


def order(level: str, placed: Any, *fields: Any, name: str = "") -> dict[str, Any]:
    schema = {"type": "record", "name": "Order", "fields": [{"name": "placed", "type": placed}, *fields]}
    value = {"format": "avro", "schema": schema, "framing": "confluent", "accept": "compatible", "compatibility": level}
    return {"kind": "Topic", "name": f"shop.{name or level}", "team": "shop", "value": value}


def apply_order(c: Upgraded, *what: Any, accept: tuple[str, ...] = (), name: str = "") -> int:
    topic = order(*what, name=name)
    return int(c.http("POST", "/v1/apply", {"documents": [TEAM, WEB, topic], "accept": list(accept)})[0])


def takes_version_1(c: Upgraded, name: str) -> bool:
    path = os.path.join(c.base, "record")
    with open(path, "wb") as f:
        f.write(struct.pack(">bib", 0, c.http("GET", f"/subjects/shop.{name}-value/versions/1")[1]["id"], 2))
    return bool(c.produce(f"shop.{name}", [], path, check=False).returncode == 0)


def fill_with_0_2_0(c: Upgraded) -> Callable[[Upgraded], None]:
    """Returns the check for a later release."""
    normal, plain = register(c, "Normal", "a", "?normalize=true"), register(c, "Plain", "a")
    assert register(c, "Plain", "b") == plain
    for level in LEVELS:
        assert [apply_order(c, level, placed) for placed in ("long", MILLIS)] == [200, 200]
    assert [apply_order(c, "BACKWARD", placed, *more, name="defaults") for placed, more in (("long", []), (MILLIS, [NOTE]))] == [200, 200]
    assert [apply_order(c, LEVELS[1], placed, accept=("breaks-schema",), name="broken") for placed in ("string", MILLIS)] == [200, 200]

    def check(c: Upgraded) -> None:
        assert register(c, "Normal", "a", "?normalize=true") == normal
        assert register(c, "Plain", "a") == register(c, "Plain", "b") == plain
        assert register(c, "Plain", "c", version=2) == register(c, "Plain", "c") != plain
        assert register(c, "Later", None, "?normalize=true") != register(c, "Later", "a", "?normalize=true")
        for level in LEVELS:
            assert apply_order(c, level, MILLIS, NOTE) == 200 and takes_version_1(c, level), level
            assert apply_order(c, level, MICROS, NOTE) != 200, level
        later = json.dumps(order(LEVELS[0], MILLIS, NOTE, {**NOTE, "name": "more"}))
        sampled = c.writ("plan", "-f", "-", "--sample", "10", "-o", "table", stdin=later).stdout
        assert "of the last 1 records the new contract would refuse 0" in sampled, sampled
        assert apply_order(c, LEVELS[1], MILLIS, NOTE, name="broken") != 200
        # A conflict of its own still retires a version.
        required = "BACKWARD", MILLIS, {"name": "note", "type": "string"}
        assert apply_order(c, *required, name="defaults") == 422
        assert apply_order(c, *required, accept=("breaks-schema",), name="defaults") == 200
        assert not takes_version_1(c, "defaults")
    return check


@needs("0.2.0")
def test_from_0_2_0() -> None:
    with Upgraded(1, "0.2.0") as c:
        check = fill_with_0_2_0(c)
        c.restart(1)
        check(c)


@needs("0.2.0", "0.3.0")
def test_from_0_2_0_through_the_next_release() -> None:
    with Upgraded(1, "0.2.0") as c:
        check = fill_with_0_2_0(c)
        first = register(c, "Moved", "a", "?normalize=true")
        c.restart(1, "0.3.0")
        node.wait(lambda: c.levels() == [1, 2])
        moved = register(c, "Moved", "a", "?normalize=true")
        c.restart(1)
        assert register(c, "Moved", "a", "?normalize=true") == moved != first
        node.wait(lambda: c.levels() == [1, 2, CLUSTER_LEVELS["0.7.0"], CLUSTER_LEVELS[MAIN]])
        c.restart(1)
        check(c)


def restored_keeps_decisions(release: str) -> None:
    with Upgraded(1, "0.2.0") as old, Upgraded(1, MAIN) as new, Place() as place:
        check = fill_with_0_2_0(old)
        old.restart(1, release)
        subprocess.run([old.program, "backup", place / "b", "--data", old.data], check=True, timeout=300, stdout=subprocess.DEVNULL)
        writ("restore", place / "b", "--data", new.data)
        new.writ("restore", "--open")
        check(new)


@needs("0.2.0")
def test_a_backup_of_0_2_0() -> None:
    restored_keeps_decisions("0.2.0")


@needs("0.2.0")
def test_a_backup_after_an_upgrade_from_0_2_0() -> None:
    restored_keeps_decisions(MAIN)


@needs("0.3.0")
def test_state_of_0_3_0_keeps_its_rules() -> None:
    with Upgraded(1, "0.3.0") as c:
        node.wait(lambda: c.levels() == [2])
        without = register(c, "Normal", None, "?normalize=true")
        assert [apply_order(c, LEVELS[1], placed, accept=("breaks-schema",)) for placed in ("long", MILLIS)] == [200, 200]
        c.restart(1)
        assert register(c, "Normal", "a", "?normalize=true") != without
        assert apply_order(c, LEVELS[1], MILLIS, NOTE) != 200


if __name__ == "__main__":
    node.main(sys.modules[__name__], jobs=3)

"""Kept records on a production cluster, as a member of a team meets them."""
import base64
import contextlib
import json
import sys
from typing import Any

from suites import needs, suite
from support.billing import (
    DOCUMENTS,
    REFUSED,
    Cluster,
    Writer,
    contract,
    json_value,
    production,
    refusal,
)
from support.events_node import connect, request

from node import main, wait

CASE_DEFAULTS = suite("soak"), needs("confluent")
JOBS, CHECKED, GROUP = "payments.jobs", "shop.checked", "payments-mail"


def apply(c: Cluster, *documents: dict[str, Any]) -> None:
    (c.machines.dir / "more.json").write_text(json.dumps(documents))
    c.writ("administrator", "apply -f more.json")


def work(c: Cluster, action: str, body: Any = None) -> Any:
    login = {"Authorization": "Basic " + base64.b64encode(f"sam:{c.passwords['sam']}".encode()).decode()}
    with contextlib.closing(connect(c.machines.local("https://broker-1:9192"), c.tls)) as connection:
        reply = request(connection, "POST", f"/v1/topics/{JOBS}/queues/{GROUP}/{action}", body, login)
    assert reply.status < 300 or reply.status == 503, reply
    return reply


def take_one(c: Cluster) -> Any:
    items: list[Any] = []

    def has_one() -> bool:
        items.extend(work(c, "take?wait=2s").json.get("items", []))
        return bool(items)
    wait(has_one)
    return items[0]


def redrive_an_old_dead_letter(c: Cluster, billing: Writer) -> None:
    billing.send(JOBS, b'{"job":"greet"}', 0)
    assert work(c, "reject", {"receipts": [take_one(c)["receipt"]]}).status < 300
    wait(lambda: "greet" in c.writ("sam", f"read {JOBS}.dead.{GROUP} --from start || true"))
    wait(lambda: "greet" not in c.writ("sam", f"read {JOBS} --from start"))
    assert "1 record went back" in c.writ("sam", f"redrive {JOBS} --group {GROUP}")
    assert take_one(c)["value"] == {"job": "greet"}


def fill_the_room(c: Cluster, billing: Writer, web: Writer) -> None:
    invalid = refusal("x" * 10_000, why=1)
    apply(c, {"kind": "Quota", "name": "payments", "principal": "team:payments", "storage": "200KiB"})
    wait(lambda: billing.attempt(REFUSED, invalid, 0) is not None)
    wait(lambda: "team payments has no room" in c.writ("sam", "status"), seen=lambda: c.writ("sam", "status"))
    billing.send(REFUSED, refusal("valid"), 0)
    web.send(CHECKED, b"invalid", 0)
    c.writ("sam", f"topic cut {REFUSED}.quarantine --before end --accept loses-records")
    wait(lambda: billing.attempt(REFUSED, invalid, 0) is None)


def test_a_member_looks_after_them() -> None:
    with production() as c:
        web = next(d for d in DOCUMENTS if d["kind"] == "Producer" and d["name"] == "web")
        apply(c, contract(JOBS, json_value(job="string"), retention={"time": "3s"}),
              contract(CHECKED, json_value(), mode="quarantine"), {**web, "topics": ["shop.*"]},
              {"kind": "Grant", "name": "checked", "principals": ["web"], "role": "producer", "topics": [CHECKED]})
        billing = Writer(c, "billing")
        redrive_an_old_dead_letter(c, billing)
        fill_the_room(c, billing, Writer(c, "web"))


if __name__ == "__main__":
    main(sys.modules[__name__])

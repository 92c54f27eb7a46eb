"""A team takes over the topics that a Link has copied, and moves its applications."""
import contextlib
import json
import pathlib
import sys
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.link_node import LinkNode
from support.ports import port_stem
from support.teams import (
    admins,
    apply,
    can,
    grant,
    policy,
    run,
    send,
    set_up,
    team,
    topic,
)

from node import main

CASE_DEFAULTS = suite("gate")


@contextlib.contextmanager
def shared() -> Iterator[LinkNode]:
    with LinkNode() as source, LinkNode("--set", f"listener=inside=127.0.0.1:{port_stem()}1 login=plain") as n:
        for name in "shop.keyed", "shop.app-repartition", "shop.app-reset", "hr.people", "shop_payroll":
            source.new_topic(name, 3)
        source.kcat("-P", "-t", "shop.keyed", "-K", ":", stdin="".join(f"c-{i}:x\n" for i in range(40)))
        source.change("POST", "/subjects/shop.keyed-value/versions", {"schema": '"string"'})
        n.new_topic("shop.older")
        n.link(source, ["shop.keyed", "shop.app-*", "hr.*", "shop_payroll"], registry=source.me["admin"], follow=["schemas"])
        n.await_copy(source, "shop.keyed")
        n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "shop.app-*")
        set_up(n, "ada sam eve app", admins("ada"), team("shop", "sam"), team("other", "eve"), policy("shop.", owner="shop", governance="optional"))
        yield n


def test_the_owner_of_the_prefix_owns_the_copies(n: LinkNode) -> None:
    assert "shop.keyed" in run(n, "sam", "link", "status", "old", "--applications")
    for words in ("status", "old"), ("promote", "old", "--topic", "shop.keyed"), ("promote", "old", "--topic", "shop.keyed", "--when-idle"):
        assert "only an administrator" in run(n, "sam", "link", *words, code=1)
        assert "there is no Link" in run(n, "eve", "link", *words, code=1)
    assert [can(n, "sam", "read", name) for name in ("shop.keyed", "shop.older", "hr.people", "shop_payroll")] == [True, False, False, False]
    assert "needs an administrator" in run(n, "sam", "adopt", "shop.older", "--team", "shop", code=1)
    drafts = pathlib.Path(n.base, "drafts.yaml")
    drafts.write_text(run(n, "sam", "adopt", "shop.keyed", "--team", "shop", "--mode", "shadow"), "utf-8")
    assert "state key.partitioner: crc32" in run(n, "sam", "plan", "-f", str(drafts), "--sample", "100")
    run(n, "sam", "apply", "-f", str(drafts))


def test_an_application_keeps_its_user_and_its_internal_topics(n: LinkNode) -> None:
    apply(n, None, grant("as-in-kafka", "app", operations=["all"], topics=["shop.app-repartition", "shop.app-reset"]))
    assert send(n, "app", "DELETE", "/v1/topics/shop.app-reset?accept=loses-records")[0] == 204
    apply(n, "sam", {"kind": "Producer", "name": "shop.app", "team": "shop", "principals": ["app"], "groups": ["shop.app"], "internal": ["shop.app-*"]})
    assert can(n, "app", "delete", "shop.app-repartition") and not can(n, "app", "create", "shop.app-next-changelog")
    apply(n, "ada", grant("shop.app", "app", operations=["all"], topics=["shop.app-*"]))
    assert can(n, "app", "create", "shop.app-next-changelog")


def test_plans_of_drafts_promise_no_loss_and_no_rejection(n: LinkNode) -> None:
    def plan(document: dict[str, Any]) -> str:
        return json.dumps(send(n, None, "POST", "/v1/plan", {"documents": [document]})[1]["impact"])
    draft = topic("drafts.table", "shop", mode="shadow", retention={"cleanup": "compact"}, timestamp={"past": "forever"})
    assert "deleted minutes later" not in plan(draft)
    apply(n, None, draft)
    assert "violations are only recorded" in plan(policy("drafts.", governance="optional"))


def test_client_settings_move_no_keys(n: LinkNode) -> None:
    def partitioner(*words: str) -> Any:
        return json.loads(n.command("client-config", "json", *words).stdout)["librdkafka"].get("partitioner")
    apply(n, None, topic("shop.new", "shop", partitions=3), grant("moved", "moved", operations=["write"], topics=["hr.*"]),
          grant("native", "native", operations=["write"], topics=["shop.new"]), grant("both", "both", operations=["write"], topics=["*"]))
    assert [partitioner("--user", name) for name in ("moved", "unknown", "native", "both")] == [None, *["murmur2_random"] * 3]
    warned = ["would move" in n.command("client-config", "json", "--user", name).stderr for name in ("unknown", "native", "both")]
    assert warned == [True, False, True] and partitioner("--user", "both", "--topic", "hr.people") is None
    assert partitioner("--user", "both", "--topic", "shop.new") == "murmur2_random"
    n.command("client-config", "java", "--user", "both")
    apply(n, None, topic("shop.any", "shop", partitions=3, key={"partitioner": "any"}),
          topic("shop_payroll", "other", partitions=3, mode="shadow", key={"partitioner": "murmur2"}),
          *(grant(f"also-{i}", f"also-{i}", operations=["write"], topics=["hr.*", name]) for i, name in enumerate(("shop.any", "shop_payroll"))))
    assert [partitioner("--user", f"also-{i}") for i in (0, 1)] == ["murmur2_random"] * 2


if __name__ == "__main__":
    main(sys.modules[__name__])

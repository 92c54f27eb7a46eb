"""An application keeps its state in the topics that its Producer lists in `internal`, and nobody else reaches them."""
import contextlib
import json
import pathlib
import sys
from collections.abc import Iterator
from typing import Any

from confluent_kafka import TopicPartition
from confluent_kafka.admin import (
    AdminClient,
    AlterConfigOpType,
    ConfigEntry,
    ConfigResource,
    NewPartitions,
    NewTopic,
)
from suites import needs
from support.team_member import MemberNode, kafka_login
from support.teams import (
    accept,
    add_login,
    admins,
    apply,
    can,
    consume,
    grant,
    policy,
    refusal,
    request,
    run,
    send,
    set_up,
    team,
    topic,
)
from support.users import writ

from node import Node, main, wait

CASE_DEFAULTS = needs("confluent")
SCHEMA = {"schema": '"string"'}


@contextlib.contextmanager
def shared() -> Iterator[tuple[MemberNode]]:
    with MemberNode("--governance", "on", "--set", "group-initial-rebalance-delay=0ms", "--set", "request-max=8MiB") as n:
        set_up(n, "ada sam bob", admins("ada"), team("other", "bob"), grant("everything", "bob", role="owner", topics=["*"]))
        wait(lambda: send(n, "ada", "POST", "/subjects/ready/versions", SCHEMA)[0] == 200)
        yield (n,)


def found(n: Any, name: str, **fields: Any) -> tuple[str, dict[str, Any]]:
    """A team of sam. Returns its login, and a Producer that is not applied yet."""
    apply(n, None, team(name, "sam"), policy(f"{name}.", owner=name, team_logins=True, **fields))
    login = add_login(n, "sam", f"team/{name}/app")
    return login, {"kind": "Producer", "name": f"{name}.app", "team": name, "principals": [login],
                   "groups": [f"{name}.app"], "internal": [f"{name}.app-*"]}


def error_of(n: Any, who: str, method: str, item: Any) -> str:
    """Of an admin request for one item. Empty: none."""
    client = AdminClient({"bootstrap.servers": n.inside, "log_level": 0, **kafka_login(who)})
    (future,) = getattr(client, method)([item], request_timeout=60).values()
    return str(future.exception() or "")


def create(n: Any, who: str, name: str) -> str:
    return error_of(n, who, "create_topics", NewTopic(name, 1, -1))


def impacts(n: Any, *documents: dict[str, Any]) -> list[str]:
    return [item["code"] for item in send(n, "sam", "POST", "/v1/plan", {"documents": documents})[1]["impact"]]


def test_the_life_of_a_topic(n: Any) -> None:
    """The team has no contract, its Policy adopts topics, and deletions need an approval."""
    app, producer = found(n, "shop", adopt={"team": "shop"}, deletion={"approval": True})
    name, subject = "shop.app-counts", "/subjects/shop.app-counts-value"
    assert "internal: [GROUP-*]" in create(n, app, name) and "list it in" in create(n, "ada", "free-changelog")
    apply(n, "sam", producer)
    assert not create(n, app, name)
    assert send(n, app, "POST", subject + "/versions", SCHEMA)[0] == 200
    n.kcat_as(app, "-P", "-t", name, "-X", "transactional.id=shop.app-1", stdin="one\ntwo\n")
    n.kcat_as(app, "-P", "-t", "shop.app-automatic", stdin="x\n")
    assert consume(n, app, "shop.app", name) == "one\n"
    shorter = ConfigEntry("retention.ms", "3600000", incremental_operation=AlterConfigOpType.SET)
    for method, item in (("describe_configs", ConfigResource("topic", name)), ("create_partitions", NewPartitions(name, 2)),
                         ("incremental_alter_configs", ConfigResource("topic", name, incremental_configs=[shorter])),
                         ("delete_records", TopicPartition(name, 0, 1))):
        assert error_of(n, "bob", method, item) and not error_of(n, app, method, item), method
    for path in subject + "/versions/1", f"/v1/topics/{name}", f"/v1/topics/{name}/records":
        assert send(n, "bob", "GET", path)[0] in (403, 404) and send(n, "sam", "GET", path)[0] == 200, path
    assert "internal topic" in run(n, "ada", "can", "bob", "read", name, code=1)
    assert "shop.app-" not in writ(n, "doctor", check=False).stdout
    assert not error_of(n, app, "delete_topics", name) and send(n, app, "DELETE", subject)[0] == 200
    assert not create(n, app, name)
    apply(n, "sam", grant("shop-no", app, effect="deny", operations=["read"], topics=[name]))
    assert not can(n, app, "read", name) and can(n, app, "write", name)


def test_a_topic_stays_private_until_it_gets_a_contract(n: Any) -> None:
    app, producer = found(n, "maps")
    name = "maps.app-tiles"
    for entry in "maps.other-*", "maps.app*", "*":
        assert "followed by -*" in refusal(n, "sam", {**producer, "internal": [entry]})
    assert "reserves the prefix" in refusal(n, "bob", {**producer, "team": "other"})
    apply(n, "sam", producer)
    assert not create(n, app, name)
    assert '"internal":["maps.app-*"]' in json.dumps(send(n, "sam", "GET", "/v1/producers/maps.app")[1], separators=(",", ":"))
    share = grant("maps-share", "bob", operations=["read"], topics=[name])
    assert "opens" not in impacts(n, share) and "closes" in impacts(n, {**share, "effect": "deny"})
    assert "lacks read on maps.app-tiles, while this internal topic has no contract" in send(n, "sam", "POST", "/v1/plan", {"documents": [share]})[1]["access"][0]["text"]
    assert "no Grant opens" in send(n, "ada", "POST", f"/v1/topics/{name}/access-requests", {"reason": "x"})[1]["detail"]
    assert impacts(n, {**producer, "internal": []}) == ["internal.ends", "access.lost", "access.lost"]  # groups, and transactional IDs
    assert impacts(n, {**producer, "principals": [app, "bob"]}) == ["internal.foreign"]
    apply(n, "sam", {**producer, "internal": []})
    assert [can(n, who, "read", name) for who in ("sam", app, "bob")] == [True, False, False]
    assert {"internal.ends", "opened-by"} <= set(impacts(n, topic(name, "maps")))
    apply(n, "sam", topic(name, "maps"), producer)
    assert can(n, "bob", "read", name) and not can(n, app, "delete", name)


def test_a_user_from_outside_the_team_needs_a_grant_and_the_listing(n: Any) -> None:
    _, producer = found(n, "kept")
    name = "kept.app-by-key-repartition"
    apply(n, "sam", {**producer, "principals": ["bob", "eve"]})
    assert create(n, "bob", name), "a Grant for all topics is too wide"
    apply(n, None, grant("kept-app", "bob", operations=["all"], topics=["kept.app-*"]))
    assert not create(n, "bob", name) and not can(n, "eve", "read", name)
    n.kcat_as("bob", "-P", "-t", name, stdin="one\n")
    assert not error_of(n, "bob", "delete_records", TopicPartition(name, 0, 1))
    rows = send(n, "sam", "GET", f"/v1/topics/{name}/rights")[1]["items"]
    assert [row["principals"] for row in rows if row["document"]["name"] == "kept-app" and row["read"]] == [["bob"]], rows
    apply(n, "sam", producer)
    assert not can(n, "bob", "read", name)


def test_streams_trims_a_repartition_topic_that_has_a_contract(n: Any) -> None:
    _, producer = found(n, "trim")
    apply(n, "sam", topic("trim.ledger-repartition", "trim", retention={"time": "forever"}),
          {**producer, "principals": ["bob"], "internal": [], "topics": ["trim.a-*", "trim.b-*"]})
    n.kcat_as("sam", "-P", "-t", "trim.ledger-repartition", stdin="one\n")
    assert "POLICY_VIOLATION" in error_of(n, "bob", "delete_records", TopicPartition("trim.ledger-repartition", 0, 1)), "bob is no writer"
    for name, time, is_protected in (("a-repartition", "forever", False), ("b-repartition", "7d", True), ("a-changelog", "forever", True)):
        apply(n, "sam", topic(f"trim.{name}", "trim", retention={"time": time}))
        n.kcat_as("sam", "-P", "-t", f"trim.{name}", stdin="one\n")
        assert ("POLICY_VIOLATION" in error_of(n, "bob", "delete_records", TopicPartition(f"trim.{name}", 0, 1))) == is_protected, name


def test_taking_over_needs_an_administrator(n: Any) -> None:
    app, producer = found(n, "old", governance="off")
    assert not create(n, "ada", "old.app-state")
    change = request(n, "sam", producer)
    assert can(n, "bob", "read", "old.app-state") and accept(n, "bob", change) != "done"
    assert accept(n, "ada", change) == "done"
    assert can(n, app, "read", "old.app-state") and not can(n, "bob", "read", "old.app-state")
    assert send(n, "ada", "POST", "/subjects/old.state-value/versions", SCHEMA)[0] == 200
    request(n, "sam", {**producer, "internal": ["old.app-*", "old.state"]})
    assert send(n, "ada", "POST", "/subjects/old.Order/versions", SCHEMA)[0] == 200  # named after a record type
    request(n, "sam", {**producer, "internal": ["old.app-*", "old.Order"]})


def test_a_team_lists_a_topic_that_waits_for_its_own_adoption(n: Any) -> None:
    app, producer = found(n, "sink")
    writer = {**producer, "topics": ["sink.*"], "internal": []}
    apply(n, "sam", {**policy("sink.", adopt={"team": "sink"}), "name": "sink.adopt"}, writer)
    assert not create(n, app, "sink.failed") and can(n, "sam", "delete", "sink.failed")
    apply(n, "sam", {**writer, "internal": ["sink.failed"]})
    n.kcat_as(app, "-P", "-t", "sink.failed", stdin="x\n")


def test_quotas_and_personal_data(n: Any) -> None:
    app, producer = found(n, "crm")
    people = topic("crm.people", "crm", value={"format": "json", "schema": {"type": "object", "properties": {"mail": {"type": "string"}}}},
                   personal={"mode": "label", "fields": ["/mail"]})
    apply(n, None, people, producer, {"kind": "Quota", "name": "crm", "principal": "team:crm", "partitions": 2})
    assert not create(n, app, "crm.app-a") and "Quota" in create(n, app, "crm.app-b")
    listed = run(n, "sam", "personal", "list", "crm.people")
    assert "possibly in crm.app-a" in listed and listed.count("possibly") == 1, listed


def test_the_settings_for_streams_are_within_the_limits(n: Any) -> None:
    def settings(*options: str) -> dict[str, str]:
        lines = run(n, "sam", "client-config", "streams", *options).splitlines()
        return dict(line.split("=", 1) for line in lines if line.startswith(("topic.", "producer.max.")))

    def create_with(name: str, size: int) -> str:
        return error_of(n, app, "create_topics", NewTopic(name, 1, -1, config={"max.message.bytes": size}))

    app, producer = found(n, "sized", limits={"record": "2MiB"})
    apply(n, None, producer, policy("elsewhere.", limits={"record": "1KiB"}))
    written = settings("--user", app)
    assert written == {"producer.max.request.size": str(7 << 20), "topic.max.message.bytes": str((2 << 20) + 4096)}, written
    assert not create_with("sized.app-a-changelog", int(written["topic.max.message.bytes"]))
    assert "a Policy limits" in create_with("sized.app-b-changelog", int(written["topic.max.message.bytes"]) + 1)
    assert settings()["topic.max.message.bytes"] == "1048588"  # for any application
    apply(n, None, policy("sized.app-small", limits={"record": "1536KiB"}))
    assert settings("--user", app)["topic.max.message.bytes"] == str((1536 << 10) + 4096)


def test_backup_and_restore(n: Any) -> None:
    app, producer = found(n, "bank")
    apply(n, "sam", producer)
    n.kcat_as(app, "-P", "-t", "bank.app-state", stdin="x\n")
    where = str(pathlib.Path(n.base, "backup"))
    run(n, "ada", "backup", where)
    assert not error_of(n, app, "delete_topics", "bank.app-state")
    run(n, "sam", "delete", "producer", "bank.app")
    run(n, "ada", "restore", where, "--beside", "--topic", "bank.app-state")
    assert [can(n, who, "read", "bank.app-state") for who in ("sam", "bob")] == [True, False]
    with Node() as other:
        writ(other, "restore", where, "--beside", "--topic", "bank.app-state")
        assert other.http("GET", "/v1/teams/bank")[0] == 200


if __name__ == "__main__":
    main(sys.modules[__name__])

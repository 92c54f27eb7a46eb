"""A team turns on adoption under its own prefix, within the administrators' limits."""
import contextlib
import functools
import json
import pathlib
import re
import sys
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.framework_requests import ID, NOTE, record
from support.ports import port_stem
from support.teams import (
    accept,
    admins,
    apply,
    can,
    grant,
    policy,
    producer,
    refusal,
    request,
    send,
    set_up,
    team,
    topic,
)
from support.users import PASSWORD, user, writ, writ_as

from node import Node, main, wait

CASE_DEFAULTS = suite("gate")
LOGIN = "team/shop/cdc"
Document = dict[str, Any]


@contextlib.contextmanager
def shared() -> Iterator[Node]:
    with Node("--governance", "on", "--set", f"listener=inside={sasl_address()} login=plain") as n:
        set_up(n, "ada sam bob", admins("ada"), team("shop", "sam"), team("billing", "bob"), policy("billing.", owner="billing"),
               policy("shop.", owner="shop", team_logins=True, governance="on", retention={"max": "30d"}, modes=["enforce", "quarantine"]))
        assert send(n, "sam", "PUT", "/v1/users/" + LOGIN.replace("/", "%2F"), {"password": PASSWORD})[0] == 200
        yield n


@functools.cache
def sasl_address() -> str:
    return f"127.0.0.1:{port_stem()}1"


def adopting(prefix: str, name: str = "", **fields: Any) -> Document:
    return {**policy(prefix, **{"adopt": {"team": "shop"}, **fields}), **({"name": name} if name else {})}


def exists(n: Node, name: str) -> bool:
    return send(n, None, "GET", f"/v1/policies/{name}")[0] == 200


def register(n: Node, who: str | None, subject: str, *fields: object) -> int:
    statuses = []

    def is_decided() -> bool:
        statuses.append(send(n, who, "POST", f"/subjects/{subject}/versions", {"schema": json.dumps(record(*fields))})[0])
        return statuses[-1] != 500  # the registry is starting

    wait(is_decided)
    return statuses[-1]


def create_as_login(n: Node, name: str) -> None:
    n.kcat("-b", sasl_address(), "-X", "security.protocol=sasl_plaintext", "-X", "sasl.mechanism=PLAIN", "-X", f"sasl.username={LOGIN}",
           "-X", f"sasl.password={PASSWORD}", "-L", "-t", name, "-X", "allow.auto.create.topics=true")


def test_a_login_creates_the_first_topic(n: Node) -> None:
    apply(n, "sam", producer("shop-cdc", "shop", LOGIN, "shop.cdc.*"))
    assert not can(n, LOGIN, "create", "shop.cdc.rows")
    apply(n, "sam", adopting("shop.", "shop.adopt", proposals="compatible"))  # beside the administrator's Policy for that prefix
    assert can(n, LOGIN, "read", "shop-totals", "group") and not can(n, LOGIN, "create", "shop.other")
    create_as_login(n, "shop.cdc.waits")
    assert send(n, "sam", "GET", "/v1/topics/shop.cdc.waits")[1]["document"] is None
    apply(n, "sam", topic("shop.cdc.waits", "shop"))

    assert register(n, LOGIN, "shop.cdc.rows-value", ID) == 200
    create_as_login(n, "shop.cdc.rows")
    assert send(n, "sam", "GET", "/v1/topics/shop.cdc.rows")[1]["document"]["team"] == "shop"
    assert register(n, LOGIN, "shop.cdc.rows-value", ID, NOTE) == 200
    assert send(n, "sam", "GET", "/subjects/shop.cdc.rows-value/versions")[1] == [1, 2]

    apply(n, None, policy("shop.c", name="reviewed", proposals="review"))
    apply(n, "sam", adopting("shop.cdc.r", proposals="compatible"))
    register(n, LOGIN, "shop.cdc.rows-value", ID, NOTE, NOTE | {"name": "more"})
    assert send(n, "sam", "GET", "/subjects/shop.cdc.rows-value/versions")[1] == [1, 2]
    writ(n, "delete", "policy", "reviewed")
    assert writ_as(n, user("sam"), "delete", "policy", "shop.cdc.r").returncode == 0

    apply(n, "sam", adopting("shop.cdc.lax", adopt={"team": "shop", "mode": "shadow"}))
    create_as_login(n, "shop.cdc.lax")
    assert send(n, None, "GET", "/v1/topics/shop.cdc.lax")[0] == 404

    lent = {"format": "avro", "framing": "confluent", "schema": record(ID)}
    apply(n, None, topic("shop.lent", "billing", value=lent))
    register(n, None, "shop.lent-value", ID, NOTE)
    assert send(n, None, "GET", "/subjects/shop.lent-value/versions")[1] == [1]
    assert writ_as(n, user("sam"), "delete", "policy", "shop.adopt").returncode == 0
    assert not can(n, LOGIN, "create", "shop.cdc.more")


def test_the_rest_is_for_administrators(n: Node) -> None:
    for field, value in (("governance", "off"), ("retention", {"max": "90d"}), ("owner", "shop"), ("defaults", {"partitions": 2}),
                         ("deletion", {"approval": False}), ("personal", {"closed": False})):
        assert f'only an administrator may set \\"{field}\\"' in refusal(n, "sam", adopting("shop.a.", **{field: value}))
    apply(n, None, adopting("shop.given."), policy("shop.wide.pay.", owner="billing"))
    for why, document in (("is not within", adopting("billing.a.", "shop.a")), ("is not within", adopting("", "shop.a")),
                          ("must be shop", adopting("shop.a.", adopt={"team": "billing"})), ("named after it", adopting("shop.a.", "company")),
                          ("an administrator's", adopting("shop.a.", "shop")), ("an administrator's", adopting("shop.given.", proposals="review")),
                          ("prefix-taken", adopting("shop.given.", "shop.again")), ("team billing owns", adopting("shop.wide."))):
        assert why in refusal(n, "sam", document), document
    assert send(n, "sam", "PUT", "/v1/policies/shop.a", adopting("shop.a."))[0] == 201
    assert "is not within" in refusal(n, "bob", adopting("billing.a.", "shop.a", adopt={"team": "billing"}))
    assert "access.denied" in refusal(n, LOGIN, adopting("shop.b."))
    assert [send(n, who, "DELETE", f"/v1/policies/{name}")[0] for who, name in (("bob", "shop.a"), ("sam", "shop.given"), ("sam", "shop"))] == [403] * 3
    apply(n, "ada", adopting("shop.a.", proposals="review"))
    assert "an administrator's" in refusal(n, "sam", adopting("shop.a."))

    apply(n, None, topic("shop.frozen.a", "shop"), grant("frozen", "sam", effect="deny", operations=["alter"], topics=["shop.frozen.a"]))
    assert "a Grant denies" in refusal(n, "sam", policy("shop.frozen.", proposals="compatible"))
    writ(n, "delete", "grant", "frozen")
    apply(n, None, policy("shop.earlier.", governance="optional") | {"name": "earlier"})
    assert register(n, None, "shop.earlier.a-value", ID) == 200
    assert accept(n, "ada", request(n, "sam", adopting("shop.earlier."))) == "done"
    assert "limit.policies" in refusal(n, "sam", *(adopting(f"shop.many{i}.") for i in range(21)))


def test_a_teams_token_applies_and_prunes(n: Node) -> None:
    job = writ_as(n, user("sam"), "token", "add", "team/shop/ci").stdout.strip()
    apply(n, job, adopting("shop.ci.a."), adopting("shop.ci.b."))
    assert send(n, job, "POST", "/v1/apply", {"documents": [adopting("shop.ci.a.")], "prune": True, "scope": "shop.ci."})[0] == 200
    assert exists(n, "shop.ci.a") and not exists(n, "shop.ci.b")
    assert send(n, job, "DELETE", "/v1/policies/shop.ci.a")[0] == 204
    viewer = writ(n, "token", "add", "looks", "--role", "viewer", "--principal", "sam").stdout.strip()
    assert "access.denied" in refusal(n, viewer, adopting("shop.ci.c."))


def test_a_teams_directory_is_compared_with_its_own_policies(n: Node) -> None:
    directory = pathlib.Path(n.base, "billing")
    directory.mkdir()
    own, other = (policy(prefix, adopt={"team": "billing"}) for prefix in ("billing.a.", "billing.b."))
    (directory / "policy.yaml").write_text(json.dumps(own))
    (directory / "team.yaml").write_text(json.dumps(team("billing", "bob")))
    for document, missing in ((own, []), (other, ["billing.b"])):
        apply(n, "bob", document)
        compared = writ_as(n, user("bob"), "diff", "-f", str(directory))
        assert compared.returncode <= 1 and re.findall(r"Policy (\S+)", compared.stdout) == missing, compared


def test_it_ends_with_the_ownership(n: Node) -> None:
    own = adopting("moved.a.", "shop.moved")
    for after in (policy("moved.", owner="billing"), policy("moved."), None):
        apply(n, None, policy("moved.", owner="shop"))
        apply(n, "sam", own)
        if after:
            assert "no longer owns" in refusal(n, None, after, own)
            apply(n, None, after)
        else:
            writ(n, "delete", "policy", "moved")
        assert not exists(n, "shop.moved")


def test_a_backup_keeps_the_author() -> None:
    with Node() as n, Node() as restored:
        set_up(n, "ada sam", admins("ada"), team("shop", "sam"), policy("shop.", owner="shop"))
        apply(n, "sam", adopting("shop.", "shop.adopt"))
        writ(n, "backup", f"{n.base}/saved")
        writ(restored, "restore", f"{n.base}/saved")
        set_up(restored, "ada sam", admins("ada"))
        wait(lambda: send(restored, "sam", "DELETE", "/v1/policies/shop.adopt")[0] == 204)


if __name__ == "__main__":
    main(sys.modules[__name__])

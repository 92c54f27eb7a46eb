"""Webhooks, against receivers on loopback. tests/unit/webhook has the timing, and tests/unit/policy the address guard."""
import base64
import contextlib
import datetime
import hmac
import itertools
import json
import subprocess
import sys
import tempfile
import threading
import urllib.parse
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.events_node import EventsCluster, EventsNode
from support.tls_door import Authority
from support.webhook_receiver import (
    POLICY,
    RESPONSE_BODY,
    Delivery,
    Receiver,
    apply,
    produce,
    status_of,
    writ,
)

from node import BINARY, main, wait

CASE_DEFAULTS = suite("gate")


def is_signed(d: Delivery, secret: str) -> bool:
    text = f"{d.headers['webhook-id']}.{d.headers['webhook-timestamp']}.".encode() + d.body
    mac = hmac.digest(base64.b64decode(secret.strip().removeprefix("whsec_")), text, "sha256")
    return "v1," + base64.b64encode(mac).decode() in d.headers["webhook-signature"].split(" ")


def flow_of(n: EventsNode, topic: str) -> dict[str, Any]:
    return next(iter(n.http("GET", f"/v1/flows?topic={topic}&services=true")[1]["items"][0]["groups"]), {})


def has_state(n: EventsNode, name: str, state: str, reason: str = "") -> None:
    wait(lambda: (s := status_of(n, name))["state"] == state and reason in (s["reason"] or ""), seen=lambda: status_of(n, name))


@contextlib.contextmanager
def shared() -> Iterator[tuple[EventsNode, Receiver]]:
    with Receiver() as r, EventsNode(env={"http_proxy": f"http://127.0.0.1:{r.server_port}", "no_proxy": "127.0.0.1"}) as n:
        yield n, r


def test_delivers_in_each_form(n: EventsNode, r: Receiver) -> None:
    n.make_topic("shop.a", partitions=3, value={"format": "json", "schema": {"type": "object"}}, type="shop.Order")
    produce(n, "shop.a", [-1])
    status, body, _ = n.http("POST", "/v1/apply", {"documents": [r.hook("new", "shop.a")]})
    assert status == 422 and "policy.webhooks" in json.dumps(body), body
    apply(n, POLICY, r.hook("new", "shop.a"), r.hook("all", "shop.a", start="earliest", batch_size=10, format="record"),
          r.hook("one", "shop.a", format="cloudevent", filter={"where": ["/n=7"], "key": ["k7", "k8"]}))
    produce(n, "shop.a", range(40))
    wait(lambda: r.numbers("new") == set(range(40)), seen=lambda: (r.numbers("new"), status_of(n, "new")))
    wait(lambda: {item["value"]["n"] for d in r.of("all") for item in d.json} == set(range(-1, 40)))
    assert max(len(d.json) for d in r.of("all")) <= 10
    wait(lambda: r.of("one") and status_of(n, "one")["lag"] == 0, seen=lambda: status_of(n, "one"))
    for d in r.of("one"):
        assert d.headers["Content-Type"] == "application/cloudevents+json"
        assert (d.json["type"], d.json["id"], d.json["data"]) == ("shop.Order", d.headers["webhook-id"], {"n": 7})
    assert len({d.headers["webhook-id"] for d in r.of("new")}) == 40


def secret_reads(n: EventsNode, result: str = "done") -> list[tuple[str, str]]:
    entries = json.loads(writ(n, "audit", "--action", "webhook.read-secret", "-o", "json"))["items"]
    return [(e["principal"], e["target"]) for e in entries if e["result"] == result]


def test_audits_reads_of_its_secret(n: EventsNode, r: Receiver) -> None:
    n.make_topic("shop.h")
    apply(n, POLICY, r.hook("audited", "shop.h"))
    assert not secret_reads(n)
    for _ in range(2):
        assert n.http("GET", "/v1/webhooks/audited/secret", headers={"Idempotency-Key": "same"})[0] == 200
    wait(lambda: secret_reads(n) == [("admin", "Webhook/audited")] * 2, seen=lambda: secret_reads(n))


def test_rotates_its_secret(n: EventsNode, r: Receiver) -> None:
    def signs(*secrets: str) -> list[bool]:
        writ(n, "webhook", "test", "keyed")
        return [is_signed([d for d in r.of("keyed") if "writ-test" in d.headers][-1], secret) for secret in secrets]

    n.make_topic("shop.g")
    apply(n, POLICY, r.hook("keyed", "shop.g"), r.hook("beside", "shop.g"))
    produce(n, "shop.g", range(3))
    wait(lambda: r.numbers("keyed") == r.numbers("beside") == {0, 1, 2})
    first = writ(n, "webhook", "secret", "keyed")
    assert all(is_signed(d, first) for d in r.of("keyed")) and not is_signed(r.of("beside")[0], first)
    second = writ(n, "webhook", "secret", "keyed", "--rotate")
    assert first != second == writ(n, "webhook", "secret", "keyed") and signs(first, second) == [True, True]
    later = [writ(n, "webhook", "secret", "keyed", "--rotate", "--keep", keep) for keep in ("1h", "1ms")]
    wait(lambda: signs(first, second, *later) == [True, True, False, True])
    third = "whsec_" + base64.b64encode(b"a secret that the receiver already has").decode() + "\n"
    assert writ(n, "webhook", "secret", "keyed", "--set", "--keep", "0s", stdin=third) == third
    assert signs(first, second, third) == [False, False, True]
    produce(n, "shop.g", [40])
    wait(lambda: any(is_signed(d, third) and d.json == {"n": 40} for d in r.of("keyed")))
    shown = n.log() + writ(n, "export")
    for path in ("catalogue", "restore/catalogue", "audit", "webhooks", "webhooks/keyed/status"):
        shown += json.dumps(n.http("GET", "/v1/" + path)[1])
    assert "kind: Webhook" in shown and "webhook.rotate" in shown and "already has" not in shown
    assert not any(secret[6:30] in shown for secret in (first, second, third))


def test_changes_while_it_signs(n: EventsNode, r: Receiver) -> None:
    """Many requests are in flight, so they are signed in batches on other threads."""
    hook = r.hook("many", "shop.f", start="earliest", ordering="key", concurrency=64)
    n.make_topic("shop.f", partitions=2)
    produce(n, "shop.f", range(1500), keys=50)
    apply(n, POLICY, hook)
    secrets = [writ(n, "webhook", "secret", "many"), writ(n, "webhook", "secret", "many", "--rotate", "--keep", "0s")]
    writ(n, "delete", "webhook", "many")
    apply(n, hook)
    secrets.append(writ(n, "webhook", "secret", "many"))
    wait(lambda: r.numbers("many") == set(range(1500)), 120, lambda: status_of(n, "many"))
    assert all(sum(is_signed(d, secret) for secret in secrets) == 1 for d in r.of("many"))
    first = list(dict.fromkeys(d.json["n"] for d in r.of("many")))
    assert all([i for i in first if i % 50 == key] == list(range(key, 1500, 50)) for key in range(50)), first


def test_its_limits_hold_across_changes(n: EventsNode, r: Receiver) -> None:
    started, may_end = [], threading.Event()

    def respond(d: Delivery) -> int:
        started.append(d)
        may_end.wait(120)
        return 200

    n.make_topic("shop.few", partitions=1)
    produce(n, "shop.few", range(8))
    r.respond["/few"] = respond
    for concurrency in 1, 2, 3:
        apply(n, POLICY, r.hook("few", "shop.few", start="earliest", concurrency=concurrency))
        wait(lambda least=concurrency: len(started) >= least)
        assert status_of(n, "few")["in_flight"] == len(started) == concurrency, len(started)
    apply(n, r.hook("few", "shop.few", url=f"http://127.0.0.1:{r.server_port}/other", concurrency=1))
    wait(lambda: len(r.numbers("other")) == 5)
    apply(n, r.hook("few", "shop.few", concurrency=1))
    wait(lambda: status_of(n, "few")["in_flight"] == 3)
    produce(n, "shop.few", [8])
    assert len(started) == 3
    may_end.set()
    wait(lambda: 8 in r.numbers("few"))

    n.make_topic("shop.paced", partitions=1)
    produce(n, "shop.paced", range(2))
    apply(n, r.hook("paced", "shop.paced", start="earliest", rate=1))
    wait(lambda: status_of(n, "paced").get("delivered"))
    apply(n, r.hook("paced", "shop.paced", start="earliest", rate=1, description="changed"))
    wait(lambda: status_of(n, "paced")["lag"] == 0)
    times = [datetime.datetime.fromisoformat(a["time"]).timestamp() for a in status_of(n, "paced")["attempts"]]
    assert all(later - earlier > 0.9 for later, earlier in itertools.pairwise(times)), times


def test_retries_into_dead_letters(n: EventsNode, r: Receiver) -> None:
    n.make_topic("shop.b", retry=["100ms", "100ms"])
    r.respond["/retry"] = lambda d: {1: 500, 2: (307, {"Location": "/elsewhere"})}.get(d.json["n"], 200)
    apply(n, POLICY, r.hook("retry", "shop.b"))
    produce(n, "shop.b", range(5))
    wait(lambda: n.http("GET", "/v1/topics/shop.b.dead.webhook.retry")[0] == 200, seen=lambda: status_of(n, "retry"))
    wait(lambda: sorted({json.loads(v)["n"] for v in n.consume("shop.b.dead.webhook.retry")}) == [1, 2])
    wait(lambda: r.numbers("retry") == {0, 3, 4})
    assert not r.of("elsewhere")
    assert len(r.of("retry", 500)) == 3 and len({d.headers["webhook-id"] for d in r.of("retry", 500)}) == 1
    shown = writ(n, "describe", "webhook", "retry")
    assert "responded 500" in shown and "redirects are not followed" in shown and RESPONSE_BODY.decode() not in shown, shown
    status, body, _ = n.http("POST", "/v1/apply", {"documents": [r.hook("alert", "shop.b.dead.webhook.retry", retry=["1s"])]})
    assert status == 422 and "remove retry" in json.dumps(body), body
    del r.respond["/retry"]
    writ(n, "redrive", "shop.b", "--group", "webhook.retry")
    wait(lambda: r.numbers("retry") == set(range(5)))


def test_a_reset_skips_records_that_were_read_ahead(n: EventsNode, r: Receiver) -> None:
    was_reset, held = threading.Event(), threading.Event()

    def respond(_: Delivery) -> int:
        held.set()
        was_reset.wait(120)
        return 200

    n.make_topic("shop.skip", partitions=1)
    produce(n, "shop.skip", range(16))
    r.respond["/skip"] = respond
    apply(n, POLICY, r.hook("skip", "shop.skip", start="earliest", concurrency=2, rate=1))
    wait(held.is_set)
    writ(n, "group", "reset", "webhook.skip", "--to", "latest", "--execute")
    was_reset.set()
    produce(n, "shop.skip", [16])
    wait(lambda: 16 in r.numbers("skip"))
    assert 15 not in r.numbers("skip"), r.numbers("skip")


def test_lag_and_reset_include_added_partitions(n: EventsNode, r: Receiver) -> None:
    n.make_topic("shop.grown", partitions=1)
    apply(n, POLICY, r.hook("grown", "shop.grown"))
    produce(n, "shop.grown", [0])
    wait(lambda: r.numbers("grown") and status_of(n, "grown")["lag"] == 0)
    writ(n, "webhook", "pause", "grown")
    has_state(n, "grown", "paused")
    n.make_topic("shop.grown", partitions=3)
    produce(n, "shop.grown", range(1, 21))
    wait(lambda: status_of(n, "grown")["lag"] == 20, seen=lambda: status_of(n, "grown"))
    assert "Reset 3 offsets" in writ(n, "group", "reset", "webhook.grown", "--to", "latest", "--execute")
    wait(lambda: status_of(n, "grown")["lag"] == 0, seen=lambda: status_of(n, "grown"))
    wait(lambda: flow_of(n, "shop.grown").get("lag") == 0 and flow_of(n, "shop.grown")["records"] <= 1, seen=lambda: flow_of(n, "shop.grown"))


def test_a_webhook_whose_deliveries_fail_is_failing(n: EventsNode, r: Receiver) -> None:
    n.make_topic("shop.sick")
    r.respond["/sick"] = lambda _: 500
    apply(n, POLICY, r.hook("sick", "shop.sick", retry=["5m", "2h"]))
    has_state(n, "sick", "active")
    produce(n, "shop.sick", [0])
    has_state(n, "sick", "failing", "500")
    wait(lambda: writ(n, "group", "records", "webhook.sick", "-t", "shop.sick").count("waiting") == 1)
    writ(n, "group", "records", "webhook.sick", "-t", "shop.sick", "--give-up", "0:0")
    wait(lambda: [e["action"] for e in n.http("GET", "/v1/audit?target=Group/webhook.sick")[1]["items"]] == ["group.give-up"])
    has_state(n, "sick", "failing")
    wait(lambda: flow_of(n, "shop.sick"))
    flow = flow_of(n, "shop.sick")
    assert (flow["webhook"], flow["team"], flow["service"]) == ("sick", "shop", None), flow
    r.respond["/sick"] = lambda _: 200
    produce(n, "shop.sick", [1])
    has_state(n, "sick", "active")


def test_pauses_and_sends_secret_headers(n: EventsNode, r: Receiver) -> None:
    n.make_topic("shop.p")
    apply(n, POLICY, r.hook("held", "shop.p", rate=100))
    writ(n, "webhook", "pause", "held")
    has_state(n, "held", "paused", "admin has paused it; run")
    n.http("POST", "/v1/webhooks/held/pause", headers={"X-Writ-Reason": "Wartung bis 5 Uhr"})
    has_state(n, "held", "paused", "admin has paused it (Wartung bis 5 Uhr)")
    produce(n, "shop.p", range(3))
    for words in ["status"], ["get", "webhooks"]:
        shown = subprocess.check_output([BINARY, *words, "--server", n.me["admin"], "--token-file", f"{n.data}/token"], stderr=subprocess.STDOUT)
        assert b"held: paused" in shown, shown
    for line in "HOST: a", "A: b\r\nC: d", "A b: c", "A:", ": b", 1:
        assert n.http("PUT", "/v1/webhooks/held/headers", {"headers": [line]})[0] == 422
    cut = subprocess.run([BINARY, "webhook", "headers", "held", "--set", "--server", n.me["admin"], "--token-file", f"{n.data}/token"],
                         input=b"A: b\rC: d\n", capture_output=True, check=False)
    assert cut.returncode == 1 and b"printable ASCII" in cut.stderr, cut
    token = "Bearer " + "private" * 500
    writ(n, "webhook", "headers", "held", "--set", stdin=f"Authorization: {token}\r\n")
    assert token in writ(n, "webhook", "headers", "held") and not r.of("held")
    writ(n, "webhook", "resume", "held")
    writ(n, "webhook", "test", "held")
    wait(lambda: r.numbers("held") == {0, 1, 2})
    assert {d.headers["Authorization"] for d in r.of("held")} == {token}
    assert token[:20] not in n.log() + writ(n, "export") + json.dumps([n.http("GET", "/v1/" + p)[1] for p in ("audit", "restore/catalogue")])
    writ(n, "webhook", "headers", "held", "--clear")
    assert not writ(n, "webhook", "headers", "held")


def test_its_deletion_names_its_group(n: EventsNode, r: Receiver) -> None:
    n.make_topic("shop.x")
    for words in ["delete", "webhook", "brief"], ["apply", "-f", "-", "--prune", "--scope", "brief"]:
        apply(n, POLICY, r.hook("brief", "shop.x"))
        told = subprocess.check_output([BINARY, *words, "--data", n.data], input=json.dumps(POLICY), text=True, stderr=subprocess.STDOUT)
        assert "writ delete group webhook.brief removes it" in told, told


def test_has_its_own_retry(n: EventsNode, r: Receiver) -> None:
    for name, fields in ("slow", {"retry": ["1h"]}), ("none", {}):
        n.make_topic("shop." + name, **fields)
        r.respond["/" + name] = lambda _: 400
        apply(n, POLICY, r.hook(name, "shop." + name, retry=["100ms", "100ms"]))
        produce(n, "shop." + name, [0])
        dead = f"shop.{name}.dead.webhook.{name}"
        wait(lambda dead=dead: n.http("GET", "/v1/topics/" + dead)[0] == 200 and n.consume(dead))
        assert len(r.of(name)) == 3
    del r.respond["/none"]
    writ(n, "redrive", "shop.none", "--group", "webhook.none")
    wait(lambda: r.numbers("none") == {0})


def test_a_record_that_is_given_up_outlasts_its_webhook(n: EventsNode, r: Receiver) -> None:
    n.make_topic("shop.left")
    r.respond["/left"] = lambda _: 400
    apply(n, POLICY, r.hook("left", "shop.left", retry=["1h"]))
    produce(n, "shop.left", [0])
    dead, records = "shop.left.dead.webhook.left", ("group", "records", "webhook.left", "--topic", "shop.left")
    wait(lambda: r.of("left") and "waiting" in writ(n, *records))
    writ(n, "delete", "webhook", "left")
    writ(n, *records, "--give-up", "0:0")
    wait(lambda: n.http("GET", "/v1/topics/" + dead)[0] == 200 and n.consume(dead))


def test_dead_letters_outside_the_filter_stay(n: EventsNode, r: Receiver) -> None:
    n.make_topic("shop.narrow", retry=["100ms"])
    r.respond["/narrow"] = lambda _: 400
    apply(n, POLICY, r.hook("narrow", "shop.narrow"))
    produce(n, "shop.narrow", range(3))
    dead, redrive = "shop.narrow.dead.webhook.narrow", ("redrive", "shop.narrow", "--group", "webhook.narrow")
    wait(lambda: n.http("GET", "/v1/topics/" + dead)[0] == 200 and len(n.consume(dead)) == 3)
    del r.respond["/narrow"]
    apply(n, POLICY, r.hook("narrow", "shop.narrow", filter={"where": ["/n=1"]}))
    told = writ(n, *redrive, "--dry-run")
    assert "widen the filter" in told, told
    assert "2 refused" in writ(n, *redrive, code=1)
    assert sorted(json.loads(v)["n"] for v in n.consume(dead)) == [0, 2]
    wait(lambda: r.numbers("narrow") == {1})
    writ(n, "webhook", "pause", "narrow")
    apply(n, POLICY, r.hook("narrow", "shop.narrow"))
    writ(n, *redrive)
    produce(n, "shop.narrow", [3])  # it has never failed, so it is only skipped
    apply(n, POLICY, r.hook("narrow", "shop.narrow", filter={"where": ["/n=2"]}))
    writ(n, "webhook", "resume", "narrow")
    wait(lambda: r.numbers("narrow") == {1, 2} and status_of(n, "narrow")["lag"] == 0)
    assert [json.loads(v)["n"] for v in n.consume(dead)] == [0]
    assert "filter no longer selects" in writ(n, "read", dead)
    apply(n, POLICY, r.hook("narrow", "shop.narrow"))
    writ(n, *redrive)
    wait(lambda: r.numbers("narrow") == {0, 1, 2})


def test_waits_for_its_endpoint(n: EventsNode, r: Receiver) -> None:
    """The contract's delay is so long that a record which lost an attempt would not arrive."""
    n.make_topic("shop.c", retry=["1h"])
    r.respond["/gone"] = lambda _: 410
    r.respond["/busy"] = lambda _: 200 if r.of("busy") else (429, {"Retry-After": 1})
    with Receiver(listening=False) as down:
        apply(n, POLICY, down.hook("down", "shop.c"), r.hook("gone", "shop.c"), r.hook("busy", "shop.c"))
        produce(n, "shop.c", range(50))
        has_state(n, "down", "paused", "refused")
        wait(lambda: status_of(n, "down")["lag"] == 50, seen=lambda: status_of(n, "down"))
        assert "refused" in writ(n, "webhook", "test", "down", code=1)
        down.listen()
        wait(lambda: down.numbers("down") == r.numbers("busy") == set(range(50)))
    wait(lambda: "webhook.disable" in json.dumps(n.http("GET", "/v1/audit")[1]))
    del r.respond["/gone"]
    n.kill()
    n.start()
    has_state(n, "gone", "disabled", "410")
    writ(n, "webhook", "resume", "gone")
    wait(lambda: r.numbers("gone") == set(range(50)), seen=lambda: status_of(n, "gone"))


def test_its_behaviour_is_exported_only_if_it_differs(n: EventsNode, r: Receiver) -> None:
    n.make_topic("shop.options")
    earlier = {"cloudevent_data": "decoded", "overload": "pause"}
    for stated, shown in (earlier, earlier), ({"cloudevent_data": "stored", "overload": "adapt"}, None):
        apply(n, POLICY, {**r.hook("options", "shop.options"), "behaviour": stated})
        [hook] = [d for d in n.http("GET", "/v1/catalogue")[1]["documents"] if (d["kind"], d["name"]) == ("Webhook", "options")]
        assert hook.get("behaviour") == shown, hook


def test_checks_each_connection(n: EventsNode, r: Receiver) -> None:
    n.make_topic("shop.d")
    apply(n, POLICY, r.hook("literal", "shop.d"))
    for listener in (n.me["admin"], n.me["events"], "http://" + n.kafka):
        apply(n, r.hook("own", "shop.d", url=f"http://127.0.0.1:{urllib.parse.urlsplit(listener).port}/healthz"))
        assert "the cluster's own listeners" in writ(n, "webhook", "test", "own", code=1)
    writ(n, "delete", "webhook", "own")
    # The node's http_proxy is the receiver too. Other requests would use it for this spelling of loopback.
    apply(n, r.hook("named", "shop.d", url=f"http://127.1:{r.server_port}/named"))
    produce(n, "shop.d", [0])
    wait(lambda: r.numbers("named") == {0}, seen=lambda: [d.path for d in r.deliveries[-3:]])
    apply(n, {**POLICY, "webhooks": {"networks": ["127.0.0.2"]}})  # while the connection is open
    produce(n, "shop.d", [1])
    has_state(n, "named", "paused", "is not allowed")
    has_state(n, "literal", "blocked", "is not allowed")
    assert r.numbers("named") == {0}
    apply(n, POLICY)
    wait(lambda: r.numbers("named") == {0, 1})


def call_as(n: EventsNode, user: str, method: str, path: str, body: object = None) -> Any:
    login = "Basic " + base64.b64encode(f"{user}:correct horse".encode()).decode()
    return n.http(method, "/v1/" + path, body, token=False, headers={"Authorization": login})


def check_its_team_manages_records(n: EventsNode, r: Receiver) -> None:
    """Ann may only read the topic, which has no dead letters at first."""
    def perform(path: str, body: object) -> Any:
        status, operation, _ = call_as(n, "ann", "POST", path, body)
        assert status == 202, operation
        wait(lambda: operation.update(call_as(n, "ann", "GET", "operations/" + operation["id"])[1]) or operation["state"] != "running")
        assert operation["state"] == "succeeded", operation
        return operation["result"]

    records, redrives, topic = "groups/webhook.mail/records", "topics/shop.e/redrives", {"topic": "shop.e"}
    perform(records, topic)
    r.respond["/later"] = lambda _: 400
    apply(n, r.hook("later", "shop.e", team="mail", retry=["1h"]))
    produce(n, "shop.e", [2])
    wait(lambda: r.of("later"))
    records = "groups/webhook.later/records"
    wait(lambda: [item["state"] for item in perform(records, topic)["items"]] == ["waiting"])
    assert "responded 400" in perform(records, topic)["items"][0]["reason"]
    assert perform(records, {**topic, "give_up": "0:2"})["count"] == 1
    del r.respond["/later"]
    wait(lambda: n.http("GET", "/v1/topics/shop.e.dead.webhook.later")[0] == 200 and perform(records, topic)["count"] == 0)
    for path, body in (redrives, {}), (redrives, {"group": "webhook.owner"}), (redrives, []), ("groups/webhook.owner/records", topic):
        assert call_as(n, "ann", "POST", path, body)[0] == 403, (path, body)
    assert perform(redrives, {"group": "webhook.later"})["accepted"] == 1
    wait(lambda: r.numbers("later") == {2})
    replay = {"to": "earliest", "execute": True}
    assert call_as(n, "ann", "POST", "groups/webhook.owner/resets", replay)[0] == 403
    perform("groups/webhook.later/resets", replay)
    wait(lambda: r.numbers("later") == {0, 1, 2})


def test_reads_as_its_team(n: EventsNode, r: Receiver) -> None:
    def as_user(user: str, method: str, path: str, body: object = None) -> int:
        return call_as(n, user, method, "webhooks/" + path, body)[0]

    for user in ("ann", "bob"):
        assert n.http("PUT", f"/v1/users/{user}", {"password": "correct horse"})[0] < 300
    for topic in "shop.e", "shop.i":
        n.make_topic(topic)
    apply(n, POLICY, r.hook("kept", "shop.i"))
    grant = {"kind": "Grant", "name": "mail", "principals": ["team:mail"], "operations": ["read"], "topics": ["shop.e"]}
    apply(n, {"kind": "Team", "name": "mail", "members": ["ann"]}, {"kind": "Team", "name": "shop", "members": ["bob"]}, grant,
          {"kind": "Grant", "name": "admins", "principals": ["ada"], "role": "administrator"})
    assert n.http("PUT", "/v1/access", {"access": "on"})[0] == 200
    assert as_user("ann", "PUT", "mail", r.hook("mail", "shop.e")) in (403, 422)
    assert as_user("ann", "PUT", "mail", r.hook("mail", "shop.i", team="mail")) == 422
    assert as_user("ann", "PUT", "mail", r.hook("mail", "shop.e", team="mail")) == 201
    assert as_user("bob", "PUT", "owner", r.hook("owner", "shop.e")) == 201
    apply(n, {"kind": "Grant", "name": "not-bob", "principals": ["bob"], "operations": ["read"], "topics": ["shop.i"], "effect": "deny"})
    assert as_user("bob", "PUT", "detour", r.hook("detour", "shop.i")) in (403, 422)
    assert as_user("bob", "PUT", "kept", r.hook("kept", "shop.i", url=f"http://127.0.0.1:{r.server_port}/moved")) in (403, 422)
    assert [as_user(user, "GET", "mail/secret") for user in ("ann", "bob")] == [200, 403]
    assert [as_user("bob", "POST", "mail/" + what) for what in ("secret", "test", "resume")] == [403] * 3
    assert [as_user("bob", "GET", "mail/status"), as_user("ann", "GET", "kept/status"), as_user("ann", "GET", "kept")] == [200, 404, 404]
    wait(lambda: ("ann", "Webhook/mail") in secret_reads(n))
    assert ("bob", "Webhook/mail") not in secret_reads(n) and ("bob", "Webhook/mail") in secret_reads(n, "refused")
    produce(n, "shop.e", [0])
    wait(lambda: r.numbers("mail") == {0})
    writ(n, "delete", "grant", "mail")
    has_state(n, "mail", "blocked", "lacks the permission")
    assert n.http("PUT", "/v1/access", {"access": "off"})[0] == 200
    assert [w["name"] for w in n.http("GET", "/v1/access/preview")[1]["webhooks"]] == ["mail"]
    assert "The webhook mail would be blocked" in writ(n, "access", "preview")
    assert n.http("PUT", "/v1/access", {"access": "on"})[0] == 200
    has_state(n, "mail", "blocked", "lacks the permission")
    produce(n, "shop.e", [1])
    wait(lambda: r.numbers("owner") == {0, 1})
    assert r.numbers("mail") == {0}
    apply(n, grant)
    wait(lambda: r.numbers("mail") == {0, 1})
    check_its_team_manages_records(n, r)


def test_idle_ones_leave_connections_to_readers() -> None:
    """The gateway has 9 connections to brokers, fewer than there are webhooks."""
    names = [f"w{i}" for i in range(12)]
    with Receiver() as r, EventsNode("--set", "events-max-connections=8") as n:
        n.make_topic("shop.a")
        apply(n, POLICY, *(r.hook(name, "shop.a") for name in names))
        wait(lambda: all(status_of(n, name)["lag"] == 0 for name in names))
        wait(lambda: n.events("GET", "/v1/topics/shop.a/records?from=latest&wait=200ms").status == 200)
        produce(n, "shop.a", [0])
        wait(lambda: all(r.numbers(name) == {0} for name in names))
        assert "waits for a free connection" not in n.log()


def test_https() -> None:
    """The contract's delay is so long that a record which lost an attempt would not arrive."""
    with tempfile.TemporaryDirectory() as directory, Receiver() as r:
        private, unknown = Authority(directory), Authority(directory, "unknown")
        with EventsNode(env={"SSL_CERT_FILE": private.path}) as n:
            n.make_topic("shop.a", retry=["1h"])
            apply(n, POLICY, r.hook("a", "shop.a", url=f"https://127.0.0.1:{r.server_port}/a"))
            produce(n, "shop.a", range(20))
            for certificate, reason in ((unknown.issue("r", "127.0.0.1"), "unable to get local issuer certificate"),
                                        (private.issue("r", "other.example"), "mismatch"),
                                        (private.issue("r", "127.0.0.1", ends_in_s=-60), "certificate has expired")):
                r.use_certificate(certificate)
                assert reason in writ(n, "webhook", "test", "a", code=1)
                writ(n, "webhook", "resume", "a")  # so that the next probe comes soon
                has_state(n, "a", "paused", reason)
                assert reason in writ(n, "describe", "webhook", "a")
            assert not r.deliveries
            r.use_certificate(private.issue("r", "127.0.0.1"))
            wait(lambda: r.numbers("a") == set(range(20)), seen=lambda: status_of(n, "a"))
            secret = writ(n, "webhook", "secret", "a")
            assert all(is_signed(d, secret) for d in r.deliveries)


@suite("soak")
def test_records_behind_many_timeouts() -> None:
    ended = threading.Event()
    with Receiver() as r, EventsNode() as n:
        r.respond["/a"] = lambda d: 200 if d.json["n"] >= 100 or ended.wait(900) else 500
        n.make_topic("shop.a", retry=["3m", "3m", "1h"])
        produce(n, "shop.a", range(150))
        apply(n, POLICY, r.hook("a", "shop.a", start="earliest", timeout="1s"))
        has_state(n, "a", "paused", "timed out")
        wait(lambda: r.numbers("a") == set(range(100, 150)), 750, lambda: status_of(n, "a"))
        ended.set()


def test_a_restored_webhook_waits_for_its_secret() -> None:
    with Receiver() as r, EventsNode() as old, EventsNode() as new:
        old.make_topic("shop.a")
        apply(old, POLICY, r.hook("a", "shop.a"))
        secret = writ(old, "webhook", "secret", "a")
        writ(old, "backup", old.base + "/backup")
        writ(new, "restore", old.base + "/backup")
        writ(new, "restore", "--open")
        wait(lambda: new.http("GET", "/readyz")[0] == 200)
        produce(new, "shop.a", [0])
        has_state(new, "a", "blocked", "has no secret")
        writ(new, "webhook", "headers", "a", "--set", stdin="Authorization: Bearer t\n")
        has_state(new, "a", "blocked", "has no secret")
        writ(new, "webhook", "pause", "a")
        for command in ("secret", "test", "resume"):
            assert "has no secret" in writ(new, "webhook", command, "a", code=1)
        assert not r.deliveries
        assert json.loads(writ(new, "webhook", "secret", "a", "--set", "-o", "json", stdin=secret))["old_until"] is None
        has_state(new, "a", "paused", "run writ webhook resume")
        writ(new, "webhook", "resume", "a")
        wait(lambda: r.numbers("a") == {0}, seen=lambda: status_of(new, "a"))
        assert all(is_signed(d, secret) and d.headers["Authorization"] == "Bearer t" for d in r.deliveries)


def test_another_node_takes_over() -> None:
    """The delivering node is killed in the middle of requests. Keys keep their order, and records their IDs."""
    held, killed = [], threading.Event()

    def respond(d: Delivery) -> int:
        if d.json["n"] < 50 or killed.is_set():
            return 200
        held.append(d)
        killed.wait(300)
        return 500

    with Receiver() as r, EventsCluster() as c:
        c.make_topic("shop.a", partitions=3, min_insync_replicas=2)
        r.respond["/a"] = respond
        apply(c, POLICY, r.hook("a", "shop.a", ordering="key"))
        produce(c, "shop.a", range(200), keys=10)
        wait(lambda: held and all(c.at(i, "GET", "/v1/webhooks/a/status")[1]["state"] == "active" for i in (1, 2, 3)))
        secrets = {}
        for i in (1, 2, 3):  # a read is audited, so it fails while the controller changes
            wait(lambda i=i: secrets.update({i: c.at(i, "GET", "/v1/webhooks/a/secret")[1].get("secret")}) or secrets[i], 120)
        assert len(set(secrets.values())) == 1
        node = status_of(c, "a")["node"]
        c.call("kill", str(node))
        killed.set()
        wait(lambda: r.numbers("a") == set(range(200)), 120, lambda: status_of(c, "a"))
        first = list(dict.fromkeys(d.json["n"] for d in r.of("a", 200)))
        assert all([i for i in first if i % 10 == key] == list(range(key, 200, 10)) for key in range(10)), first
        assert len({(d.json["n"], d.headers["webhook-id"]) for d in r.of("a") + held}) == 200
        wait(lambda: (s := status_of(c, "a"))["lag"] == 0 and s["node"] != node, 120, lambda: status_of(c, "a"))


if __name__ == "__main__":
    main(sys.modules[__name__])

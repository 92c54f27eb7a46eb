"""What the company does again and again, and how often. Each function performs repetition `i` through public interfaces."""
import dataclasses
import json
import random
import time
from collections.abc import Callable

from age_client import LOG, PEOPLE, TEAM, TIERED, contract, limit
from confluent_kafka import ConsumerGroupTopicPartitions, TopicPartition
from confluent_kafka.admin import (
    AlterConfigOpType,
    ConfigEntry,
    ConfigResource,
    ResourceType,
)
from sites import PATIENCE_S

from node import wait

DAYS, HOURS = 365, 365 * 24
SCHEMA_CHANGES = 256
VARIOUS = float("inf")  # what an operation keeps depends on its schemas, or on when erasures are packed
OPERATIONS = []


@dataclasses.dataclass
class Operation:
    perform: Callable
    yearly: int  # at scale 1
    kinds: str = ""  # the keys in state.def of what it writes
    commands: str = ""  # those that make the same requests
    least: int = 2  # repetitions, at any scale
    most: int = 128  # repetitions, at scale 1
    at_once: int = 4
    finish: Callable | None = None  # waits for the work that repetitions have begun
    is_scaled: bool = True
    # The catalogue's rows may grow by less than this with each repetition. The default allows for numbers with more digits.
    row_bytes: float = 50
    kept: float = float("inf")  # so many repetitions leave anything but audit records
    kept_years: float = float("inf")

    @property
    def name(self):
        return self.perform.__name__.replace("_", "-")


def operation(*fields, **more):
    return lambda perform: OPERATIONS.append(Operation(perform, *fields, **more))


def schema(name, added=0):
    """Twenty described fields, about 2 KB, and different for each name."""
    words = ["order", "customer", "amount", "currency", "created", "status", "region", "item", "price", "total", "source", "account", "invoice", "payment", "address", "code"]
    choice = random.Random(name)
    return {"type": "object", "title": name, "additionalProperties": False, "properties": {
        "_".join(choice.sample(words, 3)): {"type": "string", "description": " ".join(choice.sample(words, 6))} for _ in range(20 + added)}}


def key(c, name):
    printed = c.company.writ("key", "new", "--out", c.company.dir / f"age-{name}.key", "-o", "json").stdout
    return {"id": name, "public_key": json.loads(printed)["public_key"]}


@operation(2 * 1000, "TEXT HISTORY VERSION SCHEMA SCHEMA_ID SCHEMA_STARTS", "apply", at_once=1, most=SCHEMA_CHANGES, row_bytes=VARIOUS)
def schema_change(c, i):
    """Twice a year for each contract, so a contract has twenty versions after ten years."""
    names = [f"age.evolving-{number}" for number in range(int(SCHEMA_CHANGES * min(c.company.scale, 1)) // 20 + 1)]
    if i == 0:
        c.apply(*(contract(name, schema(name)) for name in names))
    c.apply(contract(names[i // 20], schema(names[i // 20], 1 + i % 20)))


@operation(3 * DAYS, "TOPIC CONFIG CLAIM PARTITION SUBJECT DELETED DELETED_MASK", "delete, send", row_bytes=VARIOUS)
def deleted_topic(c, i):
    name = f"age.experiment-{i}"
    fields = schema(name)
    c.apply(contract(name, fields, personal={"mode": "mask", "fields": ["/" + min(fields["properties"])]}))
    c.send(name, {})
    c.call("DELETE", f"/v1/topics/{name}?accept=loses-records")


@operation(DAYS, "NEXT_SCHEMA_ID_IN", most=10 * DAYS, row_bytes=VARIOUS)
def registered_schema(c, i):
    """An application registers a subject, at worst in a context of its own, and nobody deletes it.

    Scale 1 plays all ten years, so that the catalogue grows by more than a node's memory varies between two starts."""
    c.register(f":.project-{i}:event", schema(f"event-{i}"))


@operation(DAYS, "PROPOSAL", "proposal refuse", at_once=1, most=16)
def refused_proposal(c, i):
    c.register(LOG + "-value", schema(f"proposed-{i}"), is_rejected=True)
    c.call("POST", f"/v1/proposals/{c.call('GET', '/v1/proposals')['items'][0]['id']}/refuse", {})


@operation(DAYS, "CHANGE ENDED_CHANGE", "change refuse", at_once=1, most=16, row_bytes=150, kept=limit("ENDED_CHANGES_MAX"))
def refused_change(c, _):
    c.call("DELETE", f"/v1/topics/{LOG}?accept=loses-records", is_rejected=True)
    c.call("POST", f"/v1/changes/{c.call('GET', '/v1/changes')['items'][0]['id']}/refuse", {})


@operation(12 * 40, "KEY", "key add, key revoke", least=limit("CATALOGUE_KEYS_PER_PRODUCER_MAX") + 2, row_bytes=180)
def key_rotation(c, i):
    """Monthly for each Producer. One Producer rotates more keys than it can have."""
    c.call("POST", f"/v1/producers/{TEAM}/keys", key(c, f"month-{i}"))
    c.call("POST", f"/v1/producers/{TEAM}/keys/month-{i}/revoke", {"reason": "rotation"})


@operation(100, "TEAM PRODUCER DOCUMENT DELETED_PRODUCER", most=32, row_bytes=270)
def ended_project(c, i):
    name = f"project-{i}"
    c.apply({"kind": "Team", "name": name, "members": [name + "-owner"]},
            {"kind": "Producer", "name": name, "team": name, "topics": [name + ".*"], "keys": [key(c, name)]},
            {"kind": "Grant", "name": name, "principals": [name], "role": "consumer", "topics": [name + ".*"], "groups": [name]})
    for collection in "grants", "producers", "teams":
        c.call("DELETE", f"/v1/{collection}/{name}")


@operation(200, "CREDENTIAL SPONSORS", "user add, user passwd, user remove", most=32)
def former_administrator(c, i):
    name = f"employee-{i}"
    for password in "the first password", "the second password":
        c.call("PUT", f"/v1/users/{name}", {"password": password})
    c.apply({"kind": "Grant", "name": name, "principals": [name], "role": "administrator"})
    c.call("DELETE", f"/v1/grants/{name}")
    c.call("DELETE", f"/v1/users/{name}")


@operation(20 * DAYS, "ACCESS_TOKEN", "token add", most=limit("CATALOGUE_ACCESS_TOKENS_MAX") + 50, kept=limit("CATALOGUE_ACCESS_TOKENS_MAX"),
           row_bytes=160)
def expired_token(c, i):
    c.call("POST", "/v1/tokens", {"name": f"pipeline-{i}", "role": "viewer", "lifetime": "1s"})


@operation(100 * DAYS, "SESSIONS_ENDED", "console", kept=limit("SESSIONS_ENDED_MAX"))
def console_session(c, _):
    browser = {"X-Writ-Console": "1", "Origin": c.company.node(c.controller).admin}
    cookies = c.company.http("POST", "/v1/session", {}, browser, at=c.controller)[2].get_all("Set-Cookie")
    c.call("DELETE", "/v1/session", headers={**browser, "Authorization": None, "Cookie": "; ".join(text.split(";")[0] for text in cookies)})


@operation(50, "POLICY POLICY_RULES", at_once=1, most=32, row_bytes=330)
def policy_change(c, i):
    c.apply({"kind": "Policy", "name": "age-rules", "prefix": "age.ruled.", "rules": [{"name": "bound", "expression": f"value.n != {i}"}]})


@operation(50 * DAYS, "IDEMPOTENCY", kept=limit("CATALOGUE_IDEMPOTENCY_MAX"))
def repeatable_request(c, i):
    """The command line sends an idempotency key with a change."""
    c.company.apply([{"kind": "Team", "name": TEAM, "contact": f"#channel-{i}"}])


@operation(100, "WEBHOOK", "webhook secret, webhook pause", most=16)
def ended_webhook(c, i):
    """Its topic is empty, so it sends nothing."""
    c.apply({"kind": "Webhook", "name": f"partner-{i}", "team": TEAM, "topic": "age.evolving-0", "url": c.company.bucket.endpoint})
    for action in "secret", "pause":
        c.call("POST", f"/v1/webhooks/partner-{i}/{action}", {})
    c.call("DELETE", f"/v1/webhooks/partner-{i}")


@operation(100 * DAYS, commands="group reset", kept_years=14 / DAYS, most=256)
def one_off_group(c, i):
    """It is abandoned, and expires after its topic's retention and `offsets-retention`."""
    c.kafka(lambda admin: admin.alter_consumer_group_offsets([ConsumerGroupTopicPartitions(f"age-notebook-{i}", [TopicPartition(LOG, 0, 0)])]))


@operation(DAYS, "GROUP", most=64, row_bytes=100)
def group_with_settings(c, i):
    entry = ConfigEntry("consumer.session.timeout.ms", "50000", incremental_operation=AlterConfigOpType.SET)
    c.kafka(lambda admin: admin.incremental_alter_configs([ConfigResource(ResourceType.GROUP, f"age-tuned-{i}", incremental_configs=[entry])]))
    c.groups_with_settings.add(i)


def await_erasures(c):
    wait(lambda: all(e["state"] == "awaiting-backups" for e in c.call("GET", "/v1/erasures?state=pending&limit=1000")["items"]), PATIENCE_S)


@operation(200 * DAYS, "ERASURE ERASURE_PACK ERASURE_NODE", "erase", least=32, most=256, at_once=1, finish=await_erasures, is_scaled=False,
           row_bytes=VARIOUS)
def erasure(c, i):
    """It searches all of the company's topics with personal data, and finds one record."""
    c.send(PEOPLE, {"customer": f"former-{i}"})
    request = {"subject": f"former-{i}", "reference": f"request-{i}", "accept": ["loses-records"]}
    end, result = time.monotonic() + PATIENCE_S, {}
    while not result.get("id"):
        search = {"search": result["search"]} if "search" in result else {}
        status, result = c.request("POST", "/v1/erasures", request | search)
        assert status in (200, 202, 409, 503) and time.monotonic() < end, result
        time.sleep(0.1 * (status != 200))


@operation(240 * HOURS, "TIER", kept_years=3, least=1, most=8, at_once=1)
def small_tier_object(c, _):
    """Each of 240 slow partitions uploads one an hour, and keeps it for three years."""
    before = c.tier_commits()
    c.send(TIERED, {"note": "x" * 1000})
    wait(lambda: c.tier_commits() > before, PATIENCE_S)


@operation(HOURS, commands="backup", least=1, most=1, at_once=1, is_scaled=False)
def hourly_backup(c, i):
    c.send(LOG, {"n": i})
    c.back_up()

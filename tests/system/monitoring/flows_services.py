"""Services in GET /v1/flows, writ flows and the AsyncAPI document, with confluent-kafka from PyPI for transactions."""
import base64
import sys
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition
from suites import needs
from support.command_line import apply, writ
from support.events_node import EventsNode

from node import main, wait

CASE_DEFAULTS = needs("confluent")


def services(n: Any, topic: str, kind: str) -> list[Any]:
    item = n.http("GET", f"/v1/flows?topic={topic}&services=true")[1]["items"][0]
    return [(s["name"], s["source"], s["inferred"]) for flow in item[kind] if (s := flow["service"])]


def transform(n: Any, group: str, source: str, target: str) -> None:
    settings = {"bootstrap.servers": n.kafka, "log_level": 0}
    consumer = Consumer({**settings, "group.id": group})
    producer = Producer({**settings, "transactional.id": f"to-{target}"})
    producer.init_transactions(120)
    producer.begin_transaction()
    producer.produce(target, b"1")
    producer.send_offsets_to_transaction([TopicPartition(source, 0, 0)], consumer.consumer_group_metadata(), 120)
    producer.commit_transaction(120)
    consumer.close()


def check_outputs(n: Any) -> None:
    rows = [" ".join(line.split()) for line in writ(n, "flows", "--services").splitlines()]
    assert "cashier shop reads orders group charging document" in rows, rows
    assert "cashier shop writes payments principal anonymous inferred from transaction" in rows, rows
    operations = n.http("GET", "/v1/asyncapi.json?services=true")[1]["operations"].values()
    assert [s["name"] for o in operations for s in o.get("x-writ-services", [])] == ["web"], operations
    assert "x-writ-services" in writ(n, "export", "--asyncapi", "--services")
    for words in ["flows"], ["flows", "-o", "json"], ["export", "--asyncapi"]:
        assert "service" not in writ(n, *words).lower()
    assert "groups" not in writ(n, "get", "producer", "web", "-o", "json")


def test_declared_and_inferred() -> None:
    with EventsNode("--governance", "off", "--set", "groups-partitions=1") as n:
        n.make_topic("shop.mails", writers=("mailer",))
        n.produce("orders", ["1"])
        transform(n, "charging", "orders", "payments")
        transform(n, "picking", "payments", "parcels")
        assert services(n, "orders", "producers") == []
        assert services(n, "orders", "groups") == services(n, "payments", "producers") == [("charging", "transaction", True)]
        assert services(n, "parcels", "producers") == [("picking", "transaction", True)]

        assert n.http("PUT", "/v1/producers/cashier", {"team": "shop", "groups": ["a*b"]})[0] == 422
        apply(n, {"kind": "Producer", "name": "cashier", "team": "shop", "topics": ["shop.mails"], "groups": ["charg*"]})
        assert services(n, "orders", "groups") == [("cashier", "document", False)]

        apply(n, {"kind": "Grant", "name": "r", "principals": ["mailer"], "role": "consumer",
                  "topics": ["payments", "parcels", "shop.mails"], "groups": ["mails"]})
        writ(n, "access", "on", "--accept", "no-administrator")
        assert n.http("PUT", "/v1/users/mailer", {"password": "a long password"})[0] == 200
        login = {"Authorization": "Basic " + base64.b64encode(b"mailer:a long password").decode()}
        sent = n.events("POST", "/v1/topics/shop.mails/records", {}, headers=login, admin=True)
        assert sent.status == 200, sent.json
        assert n.events("GET", "/v1/topics/parcels/records?from=earliest", headers=login, admin=True).status == 200
        wait(lambda: services(n, "parcels", "http_readers") == [("web", "principal", True)])
        check_outputs(n)

        for path in "/v1/flows?services=true", "/v1/producers/cashier":
            seen = n.events("GET", path, headers=login, admin=True)
            assert seen.status == 200 and "charg" not in str(seen.json) and "picking" not in str(seen.json), seen.json


if __name__ == "__main__":
    main(sys.modules[__name__])

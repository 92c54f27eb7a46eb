"""The event in which one team is careless in every way at once."""
import contextlib
import json
import time

from careless_team import TEAM, USER, CarelessTeam, documents, unlimited
from catalogue import ACCOUNTANT, WRITER
from confluent_kafka import Consumer, Producer, TopicPartition
from probes import PULSE, SILENT

# The defaults would take too long to reach. The company's own applications stay far below these limits.
SETTINGS = {"max-connections": 500, "group-memory": "2MiB"}
RATES = {"transactional IDs": 1000, "groups": 30, "producers": 20, "bulk load": 6, "disk": 6, "Kafka connections": 100, "registry connections": 100}
STARTING_S = 30


def start_applications(week):
    """A new transactional producer commits an offset, and a new consumer reads and commits."""
    company, name = week.company, f"shop-newcomer-{time.monotonic_ns()}"
    producer = Producer({**company.client_config(WRITER), "transactional.id": name, "logger": SILENT})
    with contextlib.closing(Consumer({**company.client_config(ACCOUNTANT), "group.id": name, "logger": SILENT})) as consumer:
        producer.init_transactions(STARTING_S)
        producer.begin_transaction()
        producer.send_offsets_to_transaction([TopicPartition(PULSE, 0, 0)], consumer.consumer_group_metadata(), STARTING_S)
        producer.commit_transaction(STARTING_S)
        consumer.subscribe([PULSE])
        message = consumer.poll(STARTING_S)
        assert message and not message.error(), message.error() if message else "a new consumer gets no record"
        consumer.commit(message, asynchronous=False)


def usage_by_team(company):
    return {team["name"]: team.get("usage", {}) for team in json.loads(company.writ("get", "teams", "-o", "json").stdout)}


def not_largest(company):
    """Describes the kinds of usage of which the account does not show the careless team as the largest holder."""
    usage = usage_by_team(company)
    own = usage.pop(TEAM)
    kinds = [kind for kind in ("connections", "groups", "transactional_ids") if own.get(kind, 0) <= max(u.get(kind, 0) for u in usage.values())]
    return kinds and f"{kinds} of {own}"


def remove_unused(company):
    """Describes what is left."""
    company.writ("delete", "unused", f"team:{TEAM}", "--for", "1s", "--accept", "loses-offsets", check=False)
    own = usage_by_team(company)[TEAM]
    return (own["groups"] or own["transactional_ids"]) and own


def careless_team(week):
    company = week.company
    company.add_user(USER)
    company.apply(documents(6))
    with week.findings.attempt("careless-team.quota"):
        company.apply([{"kind": "Quota", "name": TEAM, "principal": f"team:{TEAM}", "storage": "20MiB"}])
    target = company.node()
    other = next(n for n in company.nodes.values() if n is not target)
    with contextlib.closing(CarelessTeam(company.spawn, kafka=[target.kafka], registry=[target.admin.removeprefix("https://")], ca=company.ca,
                                         bootstrap=other.kafka, password=company.passwords[USER], rates=RATES,
                                         leaks_max=1600, id_bytes=960, group_metadata=4000)) as team:
        # No setting lowers the number of producers in a partition.
        week.expect("limits", 180, lambda: set(unlimited(team.counts())) - {"producers"})
        week.expect_writes(5)
        with week.findings.attempt("careless-team.new-applications"):
            start_applications(week)
        with week.findings.attempt("careless-team.probe"):
            assert company.http("GET", "/healthz", at=target.id, timeout=STARTING_S)[0] == 200
        week.expect("account", 15, lambda: not_largest(company))
        week.expect("status", 15, lambda: USER not in (health := json.dumps(week.ask_status())) and health)
        for name, outcomes in team.counts().items():
            week.findings.figure(f"careless-team: {name}", ", ".join(f"{count} {outcome}" for outcome, count in sorted(outcomes.items())))
    week.expect("removal", 30, lambda: remove_unused(company))

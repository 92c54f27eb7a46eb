"""The company's teams, contracts, users, grants and groups, as a function of the seed and the scale."""
import dataclasses
import random

from payloads import FORMATS, SCHEMAS

TEAMS, CONTRACTS, PARTITIONS_PER_CONTRACT, GROUPS = 40, 1000, 6, 500
# The applications' users. All may read every team's topics, but only ACCOUNTANT is cleared for personal data.
WRITER, ANALYST, ACCOUNTANT = USERS = "services", "analyst", "accountant"
RETENTION_S = 300  # longer than any outage, so that every reader must get every record
MASKED = {"index": ["/customer"], "personal": {"mode": "mask", "fields": ["/mail"], "subject": "/customer"}}
TIERED = {"retention": {"time": "3y", "local": "2m"}}
EXPIRING = {"retention": {"time": f"{RETENTION_S}s"}}
ORDERS, HISTORY, PRICES, FILES, DEBITS, CREDITS, SIGNUPS, CLICKS, REVIEWS = (
    "shop." + name for name in ("orders", "history", "prices", "files", "debits", "credits", "signups", "clicks", "reviews"))
QUARANTINE = ".quarantine"
# One topic for each feature that has an application of its own.
SHOP = {
    ORDERS: {**MASKED, "mode": "quarantine", "retry": ["1s"], "rules": [{"name": "counted", "expression": "value.n >= 0"}]},
    HISTORY: {**MASKED, **TIERED},
    PRICES: {"retention": {"cleanup": "compact"}, "compaction": {"max_lag": "1m"}, "key": {"partitioner": "any"}},  # its writers choose
    FILES: {"attachments": {"max_size": "1MiB"}},
    DEBITS: {},
    CREDITS: {},
    SIGNUPS: {"once": {"header": "id"}},
    CLICKS: EXPIRING,
    REVIEWS: {"mode": "quarantine"},
}
# The other topics take these in turn, one for each round of the formats.
VARIANTS = [MASKED, {}, EXPIRING, TIERED, *[{}] * 21]


@dataclasses.dataclass
class Topic:
    name: str
    format: str
    fields: dict
    partitions: int = 1
    is_hot: bool = False

    @property
    def team(self):
        return self.name.split(".")[0]

    @property
    def is_masked(self):
        return "personal" in self.fields

    @property
    def is_tiered(self):
        return "local" in self.fields.get("retention", {})

    @property
    def is_expiring(self):
        return self.fields.get("retention", {}).get("time") == EXPIRING["retention"]["time"]

    @property
    def is_compacted(self):
        return "compaction" in self.fields

    @property
    def has_quarantine(self):
        return self.fields.get("mode") == "quarantine"

    def document(self):
        value = {"format": self.format, **({"schema": SCHEMAS[self.format]} if self.format in SCHEMAS else {})}
        return {"kind": "Topic", "name": self.name, "team": self.team, "partitions": self.partitions, "replicas": 3,
                "min_insync_replicas": 2, "value": value, "derived_topics": "unlisted", **self.fields}


@dataclasses.dataclass
class Catalogue:
    teams: list[str]
    topics: dict[str, Topic]
    groups: dict[str, str]  # the topic that each group reads

    @property
    def partitions(self):
        return [(topic.name, index) for topic in self.topics.values() for index in range(topic.partitions)]

    def documents(self):
        prefixes = [team + ".*" for team in self.teams]
        for team, neighbour in zip(self.teams, prefixes[1:] + prefixes[:1], strict=True):
            yield {"kind": "Team", "name": team, "contact": "#" + team, "members": [team + "-owner"]}
            yield {"kind": "Producer", "name": team + "-services", "team": team, "topics": [team + ".*"], "principals": [WRITER]}
            yield {"kind": "Grant", "name": team + "-reads", "principals": ["team:" + team], "role": "consumer",
                   "topics": [neighbour], "groups": [team + "-*"]}
        yield {"kind": "Grant", "name": "readers", "principals": list(USERS), "role": "consumer", "topics": ["*"], "groups": ["*"]}
        yield {"kind": "Grant", "name": "cashier", "principals": [WRITER], "role": "producer", "topics": ["shop.*"],
               "transactional_ids": ["shop-*"]}
        yield {"kind": "Grant", "name": "clearance", "principals": [ACCOUNTANT], "topics": ["*"], "personal": True}
        yield from (topic.document() for topic in self.topics.values())


def generate(seed, scale):
    choice = random.Random(seed)
    teams = ["shop", *(f"team{number}" for number in range(1, max(3, round(TEAMS * scale))))]
    others = []
    for number in range(max(2 * len(FORMATS), round(CONTRACTS * scale) - len(SHOP))):
        form, fields = FORMATS[number % len(FORMATS)], VARIANTS[number // len(FORMATS) % len(VARIANTS)]
        name = f"{teams[1 + number % (len(teams) - 1)]}.{form}-{number}"
        others.append(Topic(name, form, {} if form == "bytes" and fields is MASKED else fields))
    topics = [Topic(name, "json", fields, 3, name in (HISTORY, CLICKS)) for name, fields in SHOP.items()] + others
    for topic in choice.sample(others, max(1, len(topics) // 20 - 2)):
        topic.is_hot = True
    spare = round(CONTRACTS * PARTITIONS_PER_CONTRACT * scale) - sum(topic.partitions for topic in topics)
    for topic in choice.choices(others, [3 if topic.is_hot else 1 for topic in others], k=max(0, spare)):
        topic.partitions += 1
    read = [topic.name for topic in others if not topic.is_tiered]
    groups = {f"{choice.choice(teams)}-job-{number}": choice.choice(read) for number in range(max(4, round(GROUPS * scale)))}
    return Catalogue(teams, {topic.name: topic for topic in topics}, groups)


def install(company):
    """Creates everything but the groups, which exist once the traffic has committed their offsets."""
    catalogue = generate(company.seed, company.scale)
    for user in *USERS, *(team + "-owner" for team in catalogue.teams):
        company.add_user(user)
    company.apply(list(catalogue.documents()))
    return catalogue

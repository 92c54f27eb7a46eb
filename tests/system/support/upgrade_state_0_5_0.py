"""The state that release 0.5.0 added to a data directory and to a backup, for the tests in upgrade.py.

standby_transactions_upgrade.py has the state of a pair of sites."""
import json
import pathlib
import subprocess
from typing import Any

import node
from support.browser_sessions import PASSWORD
from support.foreign_erasures import foreign_erasure, foreign_topic
from support.upgrade_state_0_4_0 import OBJECTS, StateOf040, pair

MIA, BEN = (f"{name}:{PASSWORD}" for name in ("mia", "ben"))
PERSON = {"n": 0, "user": "ann@example.com"}
LOSES = ("--accept", "loses-records")


def market_policy(retention: str) -> dict[str, Any]:
    return {"kind": "Policy", "name": "market", "prefix": "market.", "owner": "market", "discoverable": True, "team_logins": True,
            "flush": ["sync"], "safeguards": {"permissions": True, "schemas": True, "changes": True}, "defaults": {"retention": {"time": retention}}}


def market_topic(name: str, *fields: str, **more: Any) -> dict[str, Any]:
    schema = {"type": "object", "properties": {field: {"type": "number"} for field in fields}}
    return {"kind": "Topic", "name": f"market.{name}", "team": "market", "value": {"format": "json", "schema": schema}, **more}


class StateOf050:
    """Extends the state of 0.4.0, and uses its client and the source of its Link."""

    def __init__(self, earlier: StateOf040) -> None:
        self.earlier, self.source = earlier, earlier.source
        self.ok, self.read, self.topic = earlier.ok, earlier.read, earlier.topic
        self.directory = pathlib.Path(self.c.base)
        self.with_secrets = "--secrets", "--passphrase-file", str(self.directory / "passphrase")
        self.made: dict[str, Any] = {}

    @property
    def c(self) -> Any:
        return self.earlier.c

    def run(self, *words: str, login: str | None = None, stdin: str = "", code: int = 0) -> str:
        """Runs the command that is installed on the nodes. With an empty login, it uses the chosen context."""
        target = {} if login == "" else {"WRIT_SERVER": self.c.me["admin"], "WRIT_TOKEN": login or self.c.status["token"]}
        done = subprocess.run([self.c.program, *words], env={"HOME": str(self.directory), **target}, input=stdin, text=True,
                              capture_output=True, timeout=300, check=False)
        assert done.returncode == code, done
        return done.stderr if code else done.stdout

    def apply_as(self, login: str | None, *documents: dict[str, Any], code: int = 0) -> str:
        return self.run("apply", "-f", "-", login=login, stdin=json.dumps(documents), code=code)

    def send(self, name: str, value: dict[str, Any], key: str = "k1") -> Any:
        return self.ok("POST", f"/v1/topics/shop.{name}/records?key={key}", value)["records"][0]

    def fill(self) -> None:
        (self.directory / "passphrase").write_text(PASSWORD)
        self.c.apply_at_new_level([{"kind": "Grant", "name": "clients", "principals": ["anonymous"], "operations": ["all"],
                                    "topics": ["*"], "groups": ["*"], "transactional_ids": ["*"]}])
        self.run("access", "on", "--accept", "no-administrator")  # masks need it
        self.fill_contracts()
        self.fill_teams()
        self.fill_link()
        self.fill_hold()
        self.fill_erasures()
        self.run("context", "add", "own", "--server", self.c.me["admin"], "--user", "mia", "--password-file", "-", "--use", stdin=PASSWORD)

    def fill_contracts(self) -> None:
        names = [f"shop.{name}" for name in ("shown", "options", "unsynced", "customers", "typed", "held")]
        self.c.apply_at_new_level([
            {"kind": "Producer", "name": "tills", "team": "shop", "principals": ["admin", "anonymous"], "topics": names},
            {"kind": "Policy", "name": "shown", "prefix": "shop.shown", "personal": {"closed": True}},
            self.topic("shown", stale="refuse", personal={"mode": "mask", "show": ["/n"], "pseudonyms": {"/user": "email", "key": "customer"}}),
            self.topic("options", value={**OBJECTS, "accept": "compatible", "fallback": "none"}, partitions=3, mode="quarantine",
                       derived_topics="unlisted", key={"partitioner": "crc32"}, timestamp={"future": "30d"}, signing={"foreign": "ignore"},
                       behaviour={"decoding": "writer"}),
            self.topic("unsynced", **({"flush": "replicated", "min_insync_replicas": 2} if len(self.c.status["nodes"]) > 1 else {})),
            self.topic("customers", personal={"mode": "label", "fields": ["/user"], "subjects": {"/n": "customer", "/user": "email"}}),
            self.topic("typed", value={**pair("n"), "framing": "confluent", "subjects": "record"}),
            self.topic("held")])
        self.send("shown", PERSON)
        self.made["pseudonyms"] = self.masked()
        assert len(self.made["pseudonyms"]) == 1 and "ann@" not in self.made["pseudonyms"][0], self.made
        self.made["partition"] = self.send("options", {"n": 0})["partition"]
        self.made["record type"] = self.record_type_id()
        self.c.produce("shop.unsynced", ['{"n": 0}'])
        self.c.topics += names[:4]

    def masked(self) -> list[str]:
        return list(self.c.kcat("-C", "-t", "shop.shown", "-e", "-q", "-f", "%k %s\n").stdout.splitlines())

    def record_type_id(self) -> int:
        return int(self.ok("POST", "/subjects/Pair/versions", {"schema": json.dumps(pair("n")["schema"])})["id"])

    def request_access(self, name: str) -> str:
        """Returns the number of the pending change."""
        self.run("access", "request", name, "--reason", "invoices", login=BEN)
        return str(self.ok("GET", "/v1/changes")["items"][-1]["id"])

    def fill_teams(self) -> None:
        for name in "mia", "ben":
            self.ok("PUT", f"/v1/users/{name}", {"password": PASSWORD})
        self.apply_as(None, {"kind": "Team", "name": "market", "members": ["mia"]}, {"kind": "Team", "name": "billing", "members": ["ben"]},
                      market_policy("90d"), market_topic("sales", "total"),
                      market_topic("former", "total", deprecated={"successor": "market.sales", "sunset": "2099-06-30"}))
        self.apply_as(None, market_policy("10d"), market_topic("sales", "total", "tax"))
        self.made["login"] = "team/market/web:" + self.run("user", "add", "team/market/web", login=MIA).strip()
        self.run("change", "accept", self.request_access("market.sales"), login=MIA)
        self.apply_as(None, {"kind": "Producer", "name": "invoices", "team": "billing", "reads": [{"topic": "market.sales", "fields": ["/total"]}]})
        self.made["request"] = self.request_access("market.former")
        self.run("doctor", "accept", "topic.deprecated", "market.former", "--reason", "moves next year")

    def follow(self, *fields: str) -> None:
        """Registers a version at the source, and waits for it and for the source's Quota."""
        schema = pair(*fields)["schema"]
        for field in schema["fields"]:
            field["default"] = 0
        number = self.source.change("POST", "/subjects/followed-value/versions", {"schema": json.dumps(schema)})["id"]
        node.wait(lambda: self.c.http("GET", "/subjects/followed-value/versions/latest")[1]["id"] == number and self.followed_quota(),
                  120, lambda: self.ok("GET", "/v1/links/ruled/status"))

    def followed_quota(self) -> str:
        return str(self.ok("GET", "/v1/quotas?prefix=link.")["items"][0]["name"])

    def fill_link(self) -> None:
        self.source.produce("followed", ['{"n": 0}'])
        self.source.change("PUT", "/schemas/reserved-ids", {"maxId": 500})
        self.source.change("PUT", "/v1/quotas/lake", {"principal": "lake", "fetch": "2MiB"}, (201,))
        self.apply_as(None, {"kind": "Policy", "name": "followed", "prefix": "followed", "governance": "optional"},
                      {"kind": "Link", "name": "ruled", "source": {"servers": [self.source.kafka], "tls": "off"}, "topics": ["followed*"],
                       "exclude": ["followed-not"], "start": "2020-01-01", "producers": "wait", "follow": ["quotas", "schemas"],
                       "registry": self.source.me["admin"]})
        self.run("link", "secret", "ruled", "--registry", stdin="admin:" + self.source.status["token"])
        self.follow("n")

    def fill_hold(self) -> None:
        self.send("held", {"n": 0})
        self.run("backup", str(self.directory / "held"), "--topic", "shop.held")
        self.run("delete", "topic", "shop.held", "--now", *LOSES)
        self.run("restore", str(self.directory / "held"), "--beside", "--topic", "shop.held", "--hold")

    def erase(self, kind: str, *ids: str) -> None:
        self.run("erase", "--subjects", "-", "--kind", kind, "--reference", f"DSR-{kind}", *LOSES, stdin="\n".join(ids))

    def fill_erasures(self) -> None:
        self.c.produce("shop.customers", [json.dumps({"n": n, "user": f"{n}@example.com"}) for n in range(4)])
        self.erase("email", "0@example.com", "1@example.com")

    def summarize_erasures(self) -> None:
        """Later erasures with many partitions turn the earlier ones into summaries. That is too slow to be a part of fill()."""
        topics = [foreign_topic(i, 1000) for i in range(50)]
        for number in range(100, 105):
            self.ok("POST", "/v1/erasures/import", {"format": 1, "erasures": [foreign_erasure(number, topics)]})
        node.wait(lambda: any(entry["detail"]["summarized"] for entry in self.ok("GET", "/v1/audit?action=erasure.archived")["items"]))

    def go_on_after_restore(self) -> None:
        """What a backup contains."""
        self.send("shown", PERSON)
        assert self.masked() == self.made["pseudonyms"] * 2
        assert self.send("options", {"n": 1})["partition"] == self.made["partition"]
        assert "shop.options.quarantine" not in self.c.kcat("-L").stdout
        assert self.record_type_id() == self.made["record type"]
        assert self.ok("GET", "/v1/erasures/2")["reference"] == "DSR-email"
        self.erase("customer", "2")
        assert self.read("shop.customers") == [3]

        self.run("diff", "-f", "-", stdin=json.dumps(market_topic("sales", "total", "tax")))  # with the default that it was created with
        assert "owner.required" in self.apply_as(BEN, market_topic("taken", "total", team="billing"), code=1)
        assert "reverts-schema" in self.apply_as(MIA, market_topic("sales", "total"), code=1)
        assert "breaks-reader" in self.apply_as(MIA, market_topic("sales", "sum", "tax"), code=1)
        self.run("can", "ben", "read", "market.sales")
        assert "team/market/web" in self.run("whoami", login=self.made["login"])
        assert "moves next year" in self.run("doctor", "--accepted")
        assert "belongs to the link" in self.run("delete", "quota", self.followed_quota(), code=1)

    def go_on(self) -> None:
        assert self.earlier.earlier.events("GET", "/v1/restore/hold").json["held"]
        self.run("restore", "--open")
        assert self.read("shop.held") == [0]
        self.go_on_after_restore()
        self.run("change", "accept", self.made["request"], login=MIA)
        self.run("can", "ben", "read", "market.former")
        assert json.loads(self.run("whoami", "-o", "json", login=""))["principal"] == "mia"
        self.c.produce("shop.unsynced", ['{"n": 1}'])
        assert self.read("shop.unsynced") == [0, 1]
        self.follow("n", "m")

"""The team `age`, whose topics the recurring operations use, and its connections to the company."""
import functools
import http.client
import json
import re
import threading
import time

from confluent_kafka.admin import AdminClient
from paths import ROOT
from sites import PATIENCE_S

from node import parse, wait

TEAM, LOG, PEOPLE, TIERED = "age", "age.log", "age.people", "age.tiered"


@functools.cache
def _constants():
    sources = [path for module in ("catalogue", "decide") for path in (ROOT / "controlplane" / module).rglob("*.[ch]")]
    return {name: int(number) << int(shift or 0) for path in sources
            for name, number, shift in re.findall(r"\b([A-Z_]+) = (\d+)(?: << (\d+))?(?:,| })", path.read_text())}


def limit(name):
    """The value of one of the catalogue's constants."""
    return _constants()[name]


def contract(name, schema=None, **fields):
    return {"kind": "Topic", "name": name, "team": TEAM, "partitions": 1, "replicas": 3, "min_insync_replicas": 2,
            "value": {"format": "json", "schema": schema or {"type": "object", "properties": {"customer": {"type": "string"}}}}, **fields}


class Client:
    def __init__(self, company):
        self.company, self.local, self.backup = company, threading.local(), company.dir / "age-backup"
        self.admin, self.groups_with_settings = AdminClient({**company.client_config(), "log_level": 0}), set()
        self.controller = None
        self.apply({"kind": "Team", "name": TEAM},
                   {"kind": "Producer", "name": TEAM, "team": TEAM, "topics": ["age.*"], "principals": ["admin"]},
                   {"kind": "Policy", "name": "age-approval", "prefix": LOG, "deletion": {"approval": True}},
                   # What a deleted topic leaves is measured after its grace period. The generated schemas need not be compatible.
                   {"kind": "Policy", "name": "age", "prefix": "age.", "webhooks": {"networks": ["127.0.0.1/32"]},
                    "deletion": {"grace": "0s"}, "defaults": {"value": {"compatibility": "NONE"}}},
                   contract(LOG), contract(TIERED, retention={"time": "3y", "local_bytes": 1}),
                   contract(PEOPLE, index=["/customer"], personal={"mode": "label", "fields": ["/customer"], "subject": "/customer"}))
        self.send(LOG, {})

    def find_controller(self):
        """Any other node would add an idempotency key to the requests that it forwards."""
        number = self.call("GET", "/v1/status?scope=node")["controller"]
        if number != self.controller and number in self.company.nodes:
            self.controller, self.local = number, threading.local()

    def request(self, method, path, body=None, headers=None):
        fields = {"Authorization": f"Bearer {self.company.token}", "Content-Type": "application/json", **(headers or {})}
        request = method, path, None if body is None else json.dumps(body), {name: value for name, value in fields.items() if value}
        if not hasattr(self.local, "connection"):
            self.local.connection = self.company.connect(self.controller)
        try:
            self.local.connection.request(*request)
            response = self.local.connection.getresponse()
            return response.status, parse(response.read())
        except (OSError, http.client.HTTPException) as error:
            self.local.connection.close()
            return 503, {"detail": repr(error)}

    def call(self, method, path, body=None, headers=None, is_rejected=False):
        """Sends no idempotency key, because its stored result would count as growth. A repeated request may therefore find its work done."""
        end, done_before = time.monotonic() + PATIENCE_S, ()
        while (response := self.request(method, path, body, headers))[0] in (429, 503) and time.monotonic() < end:
            done_before = 404, 409
            time.sleep(0.2)
        status, result = response
        assert status // 100 == (4 if is_rejected else 2) or status in done_before, f"{method} {path}: {status} {str(result)[:600]}"
        return result

    def items(self, path):
        page = self.call("GET", path + "?limit=1000")
        yield from page["items"]
        while page.get("next"):
            page = self.call("GET", f"{path}?limit=1000&cursor={page['next']}")
            yield from page["items"]

    def apply(self, *documents):
        self.call("POST", "/v1/apply", {"documents": documents})

    def register(self, subject, schema, **options):
        self.call("POST", f"/subjects/{subject}/versions", {"schemaType": "JSON", "schema": json.dumps(schema)}, **options)

    def send(self, topic, value):
        self.call("POST", f"/v1/topics/{topic}/records", value)

    def kafka(self, request):
        wait(lambda: not any(future.exception() for future in request(self.admin).values()), PATIENCE_S)

    def tier_commits(self):
        return len(self.call("GET", "/v1/audit?action=tier.commit&limit=1000")["items"])

    def back_up(self):
        self.company.writ("backup", self.backup, "--topic", LOG)

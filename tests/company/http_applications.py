"""The applications that use HTTP: a sender, periodic jobs, a queue's worker, a paging reader and a webhook's receiver."""
import base64
import concurrent.futures
import http.client
import json
import random
import time
import zlib

import paths  # noqa: F401
from accounting import Commit
from application import PATIENCE_S, Application
from books import seen_by_http
from catalogue import ANALYST, FILES, ORDERS, SIGNUPS, WRITER
from support.events_node import request
from support.webhook_receiver import POLICY, Receiver

QUEUE, DEAD_LETTERS = f"/v1/topics/{ORDERS}/queues/packers", ORDERS + ".dead.packers"


class Session:
    """As a client behind a load balancer would, it tries any node until one gives a final response."""

    def __init__(self, site, user, listener="events"):
        self.site, self.listener, self.connection = site, listener, None
        self.login = {"Authorization": "Basic " + base64.b64encode(f"{user}:{site.passwords[user]}".encode()).decode()}

    def call(self, method, path, body=None, headers=None, statuses=(200, 201)):
        end = time.monotonic() + PATIENCE_S
        while time.monotonic() < end:
            self.connection = self.connection or self.site.connect(random.choice([*self.site.serving] or [None]), self.listener, timeout=20)
            try:
                reply = request(self.connection, method, path, body, {**self.login, **(headers or {})})
                if reply.status < 500 and reply.status != 429:
                    assert reply.status in statuses, (method, path, reply)
                    return reply
            except (OSError, http.client.HTTPException) as error:
                reply = error
            self.connection.close()
            self.connection = None
            time.sleep(0.2)
        raise AssertionError(f"no node has served {method} {path}: {reply}")


class Checkout(Application):
    """Sends orders, a record with an attachment, and the same record twice to a topic that stores it once."""
    period_s = 0.5

    def __init__(self, traffic):
        super().__init__(traffic)
        self.session = Session(self.company, WRITER)

    def step(self):
        self._send(ORDERS)
        if self.steps % 10 == 0:
            self._send(SIGNUPS, copies=2)
            content = self.choice.randbytes(50000)
            stored = self.session.call("PUT", f"/v1/topics/{FILES}/objects", content).json
            record = self._send(FILES, {"Writ-Object": stored["reference"]})
            self.books.attachments[record.n] = stored["path"], zlib.crc32(content)

    def _send(self, topic, headers=None, copies=1):
        record, value = self.books.new(*self.any_partition(topic), producer=self.name)
        body = {"key": record.key.decode(), "value_base64": base64.b64encode(value).decode(), "partition": record.partition,
                "time": record.timestamp_ms, "headers": {"id": str(record.n)}}
        for copy in range(copies):
            reply = self.session.call("POST", f"/v1/topics/{topic}/records?envelope=true", body,
                                      {"Idempotency-Key": f"{record.n}-{copy}", **(headers or {})})
            if not copy:
                self.books.acknowledge(record, reply.json["records"][0]["offset"])
        return record


class Jobs(Application):
    """The catalogue's groups read a page and commit, in turn. A Kafka consumer for each would need more processor time than the nodes."""
    period_s, first_round_threads = 0.25, 4

    def __init__(self, traffic):
        super().__init__(traffic)
        self.session, self.groups = Session(self.company, ANALYST), list(self.catalogue.groups)

    def step(self):
        if self.steps:
            self._work(self.session, [self.groups[self.steps % len(self.groups)]])
        else:
            with concurrent.futures.ThreadPoolExecutor(count := self.first_round_threads) as pool:
                list(pool.map(lambda i: self._work(Session(self.company, ANALYST), self.groups[i::count]), range(count)))

    def _work(self, session, groups):
        for group in groups:
            path = "/v1/topics/" + self.catalogue.groups[group]
            page = session.call("GET", f"{path}/records?group={group}&limit=10").json
            for stored in session.call("POST", path + "/commits", {"group": group, "cursor": page["next"]}).json["offsets"]:
                self.books.commits[group, stored["partition"]].append(Commit(stored["offset"], time.monotonic()))


class OrderReader(Application):
    """Has no clearance. A record enters `seen` when its processing has ended, or if it discloses something."""
    names = frozenset([ORDERS])

    def __init__(self, traffic):
        super().__init__(traffic)
        self.session, self.seen, self.cursor = Session(self.company, ANALYST), [], "from=earliest"

    def next_page(self, topic, statuses=(200,)):
        reply = self.session.call("GET", f"/v1/topics/{topic}/records?limit=1000&{self.cursor}", statuses=statuses)
        if reply.status != 200:
            return []
        self.cursor = "cursor=" + reply.json["next"]
        return list(map(seen_by_http, reply.json["items"]))


class Pager(OrderReader):
    def step(self):
        self.seen += self.next_page(ORDERS)


class Packer(OrderReader):
    """Releases some records, which must come again, and rejects some, which must become dead letters."""

    def step(self):
        receipts = {}
        for item in self.session.call("POST", QUEUE + "/take?max=500&lock=10s").json["items"]:
            got = seen_by_http(item)
            action = "reject" if got.offset % 20 == 1 else "release" if got.offset % 10 == 0 and item["attempt"] == 1 else "acknowledge"
            receipts.setdefault(action, []).append(item["receipt"])
            if action == "acknowledge" or got.has_secret:
                self.seen.append(got)
        for action, some in receipts.items():
            self.session.call("POST", f"{QUEUE}/{action}", {"receipts": some}, statuses=(200, 409))
        for letter in self.next_page(DEAD_LETTERS, (200, 404)):
            original = next((r for r in reversed(self.books.sent) if r.n == letter.n), letter)
            self.seen.append(letter._replace(topic=ORDERS, partition=original.partition, offset=original.offset))


class Mailer(OrderReader):
    """Receives a webhook, and fails the first delivery of every tenth record."""

    def __init__(self, traffic):
        super().__init__(traffic)
        self.receiver, self.failed = Receiver(), set()
        self.receiver.respond["/mailer"] = self._respond
        self.company.apply([POLICY, self.receiver.hook("mailer", ORDERS, start="earliest", format="record", retry=["1s"] * 9, timeout="15s")])

    def _respond(self, delivery):
        got = seen_by_http(json.loads(delivery.body))
        if got.offset % 10 == 0 and got.n not in self.failed and not got.has_secret:
            self.failed.add(got.n)
            return 500
        self.seen.append(got)
        return 200

    def step(self):
        self.receiver.deliveries.clear()

    def finish(self):
        self.receiver.shutdown()
        self.receiver.server_close()

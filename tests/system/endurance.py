"""endurance.py [--minutes N] [--seed N]: all features run together on three nodes and a standby, while nodes are killed.

Nothing that was acknowledged may be missing, and memory, descriptors and disk use must level off. Node 1 is only
frozen and the standby is left running, because a restart would hide their growth."""
import argparse
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import random
import statistics
import tempfile
import threading
import time

from link_node import LinkNode
from standby_node import SiteCluster, SiteNode, pair
from tier_endurance import MIB, allocated
from webhook_receiver import POLICY, Receiver, apply

import node

ORDERS, HISTORY, PRICES, FILES, PAYMENTS, LINKED = ("shop.orders", "shop.history", "shop.prices", "shop.files", "shop.payments", "old.clicks")
QUEUE = f"/v1/topics/{ORDERS}/queues/packers"
RETENTION = {"time": "5m"}  # the shortest that takes effect
PADDING = "x" * 1000
FAULT_EVERY_S, SAMPLE_EVERY_S = 40, 10
# How each third of the run is summarized. Connections pile up for moments during a fault, whereas a leak raises every sample.
LEVEL = {"memory": max, "descriptors": statistics.median_high, "disk": max}
# The level of the last third may exceed that of the second by this share and this amount.
TOLERANCE = {"memory": (0.1, 4 * MIB), "descriptors": (0.1, 10), "disk": (0.1, 40 * MIB)}
ORDER_SCHEMA = {"type": "object", "required": ["n", "customer"],
                "properties": {"n": {"type": "integer"}, "customer": {"type": "string"}, "mail": {"type": "string"}}}


def install(primary, source, receiver):
    durable = {"min_insync_replicas": 2, "retention": RETENTION}
    apply(primary, {"kind": "Team", "name": "shop"},
          {"kind": "Grant", "name": "applications", "principals": ["anonymous", "team:shop"], "operations": ["read", "write"],
           "topics": ["shop.*", "old.*"], "groups": ["*"], "transactional_ids": ["*"]},
          {"kind": "Grant", "name": "site", "principals": ["site"], "topics": ["*"], "personal": True})
    primary.command("access", "on", "--accept", "no-administrator")
    primary.make_topic(ORDERS, 3, value={"format": "json", "schema": ORDER_SCHEMA}, index=["/customer"], retry=["1s"],
                       rules=[{"name": "counted", "expression": "value.n >= 0"}], mode="quarantine",
                       personal={"mode": "mask", "fields": ["/mail"], "subject": "/customer"}, **durable)
    primary.make_topic(HISTORY, 2, min_insync_replicas=2, retention={**RETENTION, "local": "10s"})
    primary.make_topic(PRICES, min_insync_replicas=2, retention={"cleanup": "compact"}, compaction={"max_lag": "1m"})
    primary.make_topic(FILES, attachments={"max_size": "1MiB", "unused": "1m"}, **durable)
    primary.make_topic(PAYMENTS, 2, once={"header": "id", "window": "1m"}, **durable)
    apply(primary, POLICY, receiver.hook("mailer", ORDERS, start="earliest"),
          {"kind": "Policy", "name": "old", "prefix": "old.", "governance": "optional"})
    source.new_topic(LINKED, settings={"retention.ms": "300000"})
    primary.link(source, ["old.*"])


class Load:
    """Each public method is one step of one application, which is repeated until the end."""

    def __init__(self, primary, source, backups):
        self.primary, self.source, self.backups = primary, source, backups
        self.ordered, self.packed, self.streamed = set(), set(), set()
        self.cursor, self.erasures = "from=earliest", 0

    def _request(self, method, path, body=None, headers=None):
        """As a client behind a load balancer would, it tries any node until one gives a final response."""
        end = time.monotonic() + 180
        while time.monotonic() < end:
            with contextlib.suppress(OSError, http.client.HTTPException):
                reply = self.primary.events(method, path, body, headers, at=random.randint(1, 3))
                if reply.status < 500 and reply.status != 429:
                    assert reply.status < 300 or reply.problem == (409, "receipt.expired"), (method, path, reply)
                    return reply
            time.sleep(0.2)
        raise AssertionError(f"no node has served {method} {path}")

    def _send(self, topic, body, headers=None):
        self._request("POST", f"/v1/topics/{topic}/records", body, {"Idempotency-Key": os.urandom(8).hex(), **(headers or {})})

    def _kcat(self, *args, lines=()):
        return self.primary.kcat("-E", "-q", *args, stdin="".join(line + "\n" for line in lines), check=False, timeout=300)

    def order(self, step):
        numbers = range(step * 20, step * 20 + 20)
        orders = [{"n": n, "customer": f"c-{n}", "mail": "hidden@example.org"} for n in numbers]
        self._send(ORDERS, "\n".join(map(json.dumps, orders)), {"Content-Type": "application/x-ndjson"})
        self.ordered.update(numbers)

    def pack(self, step):
        items = self._request("POST", QUEUE + "/take?max=200&wait=500ms&lock=10s").json["items"]
        assert not any("mail" in item["value"] for item in items), items
        failing = [item for item in items if item["value"]["n"] % 50 == 0 and item["attempt"] == 1]
        hopeless = [item for item in items if item["value"]["n"] % 500 == 1]
        done = [item for item in items if item not in failing + hopeless]
        for action, some in ("release", failing), ("reject", hopeless), ("acknowledge", done):
            if some:
                self._request("POST", f"{QUEUE}/{action}", {"receipts": [item["receipt"] for item in some]})
        self.packed.update(item["value"]["n"] for item in items)

    def stream(self, step):
        page = self._request("GET", f"/v1/topics/{ORDERS}/records?limit=1000&{self.cursor}").json
        self.streamed.update(item["value"]["n"] for item in page["items"])
        self.cursor = "cursor=" + page["next"]

    def write_history(self, step):
        self._kcat("-P", "-t", HISTORY, "-z", "none", "-Xenable.idempotence=true", lines=[PADDING] * 500)
        self._kcat("-P", "-t", PRICES, "-K", "|", "-Xenable.idempotence=true", lines=[f"{k}|{PADDING}" for k in range(200)])
        self._kcat("-P", "-t", ORDERS, "-Xacks=all", lines=['{"n": -1, "customer": "nobody"}'])  # is quarantined
        self._kcat("-P", "-t", PRICES, "-Xacks=all", lines=["without a key"])  # is rejected
        self.source.produce(LINKED, [PADDING] * 100)

    def read_history(self, step):
        self._kcat("-C", "-t", HISTORY, "-o", "beginning", "-c", "5000", "-e", "-f", "")

    def pay(self, step):
        for _ in range(2):
            self._kcat("-P", "-t", PAYMENTS, "-Xtransactional.id=cashier", "-H", f"id={step}", lines=[str(step)])
        self._kcat("-Xauto.offset.reset=earliest", "-e", "-f", "", "-G", "ledger", PAYMENTS)

    def attach(self, step):
        reference = self._request("PUT", f"/v1/topics/{FILES}/objects", os.urandom(50000)).json
        self._send(FILES, b"{}", {"Writ-Object": reference["reference"]})
        assert len(self._request("GET", reference["path"]).body) == 50000

    def operate(self, step):
        """These commands may fail while a node is down."""
        for words in ("status",), ("flows",), ("trace", f"c-{step * 1000}"), ("rejections",), ("backup", self.backups):
            self.primary.command(*words, code=None)
        self._request("GET", f"/v1/topics/{LINKED}/records?limit=10")

    def erase(self, step):
        self._send(ORDERS, {"n": 0, "customer": f"leaving-{step}"})
        done = self.primary.command("erase", "--subject", f"leaving-{step}", "--reference", f"request-{step}", "--accept", "loses-records",
                                    "--no-wait", code=None)
        self.erasures += done.returncode == 0


PERIODS_S = {Load.order: 0.5, Load.pack: 0.5, Load.stream: 2, Load.write_history: 3, Load.read_history: 20, Load.pay: 5,
             Load.attach: 3, Load.operate: 45, Load.erase: 150}


def repeat(ended, period_s, action):
    try:
        for step in itertools.count():
            began = time.monotonic()
            action(step)
            if ended.wait(max(0, began + period_s - time.monotonic())):
                return
    finally:
        ended.set()


def disturb(primary, choice):
    victim = choice.choice(("1", "2", "3"))
    primary.call("stop" if victim == "1" else choice.choice(("kill", "kill", "term")), victim)
    time.sleep(5)
    primary.call(*(("cont", victim) if victim == "1" else ("start", victim, "--wait")))


def resources(primary, standby):
    found = {}
    for name, site in ("node 1", primary), ("the standby", standby):
        found["memory", name] = site.private_bytes()
        found["descriptors", name] = len(os.listdir(f"/proc/{site.pid()}/fd"))
        found["disk", "the tier of " + name] = allocated(f"{site.dir}/tier")
    for n in primary.status["nodes"]:
        found["disk", f"node {n['id']}"] = allocated(n["data"])
    found["disk", "the standby"] = allocated(standby.data)
    return found


def growing(samples):
    """Prints the level of each third, and returns the resources that still grow."""
    third, names = len(samples) // 3, []
    for kind, name in sorted(samples[0]):
        levels = [LEVEL[kind](sample[kind, name] for sample in samples[at:at + third]) for at in (0, third, len(samples) - third)]
        print(f"{kind} of {name}: " + ", ".join(str(p) if kind == "descriptors" else f"{p / MIB:.0f} MiB" for p in levels))
        share, amount = TOLERANCE[kind]
        if levels[2] > levels[1] * (1 + share) + amount:
            names.append(f"{kind} of {name}")
    return names


def check_delivery(load, receiver):
    for step, received in (load.pack, lambda: load.packed), (load.stream, lambda: load.streamed), (lambda _: None, lambda: receiver.numbers("mailer")):
        node.wait(lambda step=step, received=received: step(0) or received() >= load.ordered, 180,
                  lambda received=received: sorted(load.ordered - received())[:20])


def check_recent_records(site):
    """kcat may fail during a fault, so this shows that its producers have worked until the end."""
    for topic in ORDERS, ORDERS + ".quarantine", ORDERS + ".dead.packers", HISTORY, PRICES, FILES, PAYMENTS, LINKED:
        node.wait(lambda topic=topic: site.http("GET", f"/v1/topics/{topic}/records?from=3m&limit=1")[1]["items"], seen=topic)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=30, help="below 25, growth is only printed")
    parser.add_argument("--seed", type=int, default=1)
    args = parser.parse_args()
    choice, ended, samples, faults = random.Random(args.seed), threading.Event(), [], []
    with (tempfile.TemporaryDirectory() as backups, Receiver() as receiver, LinkNode() as source,
          pair(SiteCluster, SiteNode, "--governance", "on", "--tier") as (primary, standby),
          concurrent.futures.ThreadPoolExecutor(len(PERIODS_S) + 2) as pool):
        install(primary, source, receiver)
        load = Load(primary, source, backups + "/nightly")
        tasks = [pool.submit(repeat, ended, period_s, action.__get__(load)) for action, period_s in PERIODS_S.items()]
        tasks.append(pool.submit(repeat, ended, SAMPLE_EVERY_S, lambda _: samples.append(resources(primary, standby))))
        tasks.append(pool.submit(repeat, ended, FAULT_EVERY_S, lambda step: step and faults.append(disturb(primary, choice))))
        try:
            ended.wait(args.minutes * 60)
        finally:
            ended.set()
        for task in tasks:
            task.result()
        print(f"{len(load.ordered)} orders, {len(faults)} faults, {load.erasures} erasures")
        still_growing = growing(samples)
        check_delivery(load, receiver)
        node.wait(lambda: {e["state"] for e in primary.http("GET", "/v1/erasures")[1]["items"]} == {"done"}, 300)
        for site in primary, standby:
            site.command("audit", "verify")
        check_recent_records(primary)
        standby.await_health("healthy")
        primary.command("backup", load.backups)
        assert not still_growing or args.minutes < 25, still_growing


if __name__ == "__main__":
    main()

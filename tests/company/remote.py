"""A standby site and the source of a migration, each 100 ms away."""
import contextlib
import queue
import socket
import threading
import time
from pathlib import Path

from confluent_kafka import Producer
from probes import PULSE, SILENT, read
from sites import PATIENCE_S, Site, settings_text
from support.ports import port_stem
from support.site_proxy import Balancer

from node import wait

ROUND_TRIP_S, PIECES_IN_FLIGHT_MAX = 0.1, 256
LEGACY = "legacy.events"


def carry_late(source, sink):
    """Delays each piece without holding back the next one, as distance does."""
    pieces = queue.Queue(PIECES_IN_FLIGHT_MAX)

    def receive():
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                pieces.put((time.monotonic() + ROUND_TRIP_S / 2, data))
        pieces.put(None)

    threading.Thread(target=receive, daemon=True).start()
    for due, data in iter(pieces.get, None):
        time.sleep(max(0, due - time.monotonic()))
        with contextlib.suppress(OSError):
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


class LongLine(Balancer):
    def _serve(self, client, _turn):
        host, port = self.targets[0].removeprefix("https://").split(":")
        with client, contextlib.suppress(OSError), socket.create_connection((host, int(port))) as server:
            for end in client, server:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            requests = threading.Thread(target=carry_late, args=(client, server), daemon=True)
            requests.start()
            carry_late(server, client)
            requests.join()


def from_afar(company, address):
    return company.stack.enter_context(LongLine([address])).address


def link(site, name, secret, source, **more):
    site.apply([{"kind": "Link", "name": name, "source": {**source, "tls": {"ca": Path(site.ca).read_text()}}, **more}])
    site.writ("link", "secret", name, stdin=secret)


class Standby(Site):
    def __init__(self, company):
        super().__init__(company, "standby", {**company.settings, "tier-store": "s3://bucket/standby"})
        self.plan("abc")
        self.form("--standby")
        token = company.writ("token", "add", "site", "--role", "standby", "--expires", "never").stdout.strip()
        company.apply([{"kind": "Grant", "name": "site", "principals": ["site"], "topics": ["*"], "personal": True}])
        for here, there in (self, company), (company, self):
            link(here, "site", token, {"kind": "writ", "servers": ["https://" + from_afar(company, n.admin) for n in there.nodes.values()]})
            wait(lambda: "site" in self.writ("token", "list").stdout, PATIENCE_S, lambda: self.get("/v1/links/site/status"))

    def missing_records(self, week):
        return read(self, PULSE, week.probes.acknowledged[PULSE])


class Source(Site):
    """A Writ node without governance stands for Kafka. An application writes to it throughout the week."""

    def __init__(self, company):
        super().__init__(company, "source", {"governance": "off", "default-partitions": 6})
        self.passwords, self.acknowledged, self.ended = {}, set(), threading.Event()
        node = self.nodes[self.plan("a")[0]]
        node.kafka, admin = (f"127.0.0.1:{port_stem()}{n}" for n in (1, 2))  # the company's certificates have this address too
        node.admin, address = f"https://{admin}", from_afar(company, node.kafka)
        keys = company.nodes[1].data.with_suffix(".root") / "etc/writ"
        (token_file := self.dir / "source.token").write_text(self.token)
        node.config.write_text(settings_text({
            "data": node.data, "admin-token-file": token_file, "kafka-listen": "off", "admin-listen": admin, "admin-tls": "on",
            "listener": f"company={node.kafka} tls=on login=scram-sha-512 advertise={address}",
            "tls-certificate": keys / "tls.crt", "tls-key": keys / "tls.key", **self.settings}))
        self.start(node.id)
        self.add_user("operator")
        self.apply([{"kind": "Grant", "name": "operators", "principals": ["operator"], "role": "administrator"}])
        self.writ("access", "on")
        threading.Thread(target=self._write, daemon=True).start()
        wait(lambda: self.acknowledged, PATIENCE_S)
        login = {"mechanism": "scram-sha-512", "user": "operator"}
        link(company, "old", self.passwords["operator"], {"kind": "kafka", "servers": [address], "login": login}, topics=["legacy.*"])

    def _write(self):
        producer = Producer({**self.client_config(), "logger": SILENT})
        while not self.ended.wait(0.1):
            producer.produce(LEGACY, str(time.time()), on_delivery=lambda e, m: e or self.acknowledged.add((m.partition(), m.value())))
            producer.poll(0)

    def missing_records(self, week):
        self.ended.set()
        return read(week.company, LEGACY, set(self.acknowledged))

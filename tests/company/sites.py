"""A cluster of real nodes on modelled disks, with TLS and logins, and the ways to reach it."""
import contextlib
import http.client
import json
import os
import secrets
import signal
import time

import disks

from node import BINARY, ELECTION_CODES, parse, port_stem, wait

DISK_BYTES, VOTERS, PATIENCE_S = 64 << 30, 3, 180


class Node:
    def __init__(self, site, number, rack):
        self.id, self.rack, self.process = number, rack, None
        self.data = site.dir / f"{site.name}-{number}"
        self.log, self.config = self.data.with_suffix(".log"), self.data.with_suffix(".conf")
        self.disk, self.env = disks.create(self.data, DISK_BYTES)
        self.kafka, admin, events, self.peer, replica, _ = (f"127.0.0.1:{stem}{n}" for stem in (port_stem(), port_stem()) for n in (1, 2, 3))
        self.admin, self.events = f"https://{admin}", f"https://{events}"
        self.command = [BINARY, "serve", "--config", self.config]
        self.settings = {"data": self.data, "node": number, "rack": rack, "kafka-listen": "off",
                         "listener": f"company={self.kafka} tls=on login=scram-sha-512,plain",
                         "admin-listen": admin, "admin-tls": "on", "events-listen": f"{events} tls=on",
                         "peer-listen": self.peer, "replica-listen": replica,
                         "tls-certificate": site.dir / "tls/server.crt", "tls-key": site.dir / "tls/server.key", **site.settings}
        self.env["WRIT_CA"] = site.ca

    @property
    def pid(self):
        return self.process.pid if self.process and self.process.poll() is None else None

    def log_tail(self):
        return " | ".join(self.log.read_text(errors="replace").splitlines()[-3:])


class Site:
    """`at` is a node's ID. The default is a running node with a healthy disk."""

    def __init__(self, company, name, settings):
        self.supervisor, self.dir, self.ca, self.tls = company.supervisor, company.dir, company.ca, company.tls
        self.bucket, self.passwords, self.spawn = company.bucket, company.passwords, company.supervisor.spawn
        self.name, self.settings, self.nodes, self.disk, self.serving = name, settings, {}, {}, set()
        self.token = secrets.token_urlsafe(32)

    def plan(self, racks):
        """Defines a further node for each letter, and returns their IDs."""
        numbers = [max(self.disk, default=0) + 1 + i for i in range(len(racks))]
        for number, rack in zip(numbers, racks, strict=True):
            self.nodes[number] = Node(self, number, rack)
            self.disk[number] = self.nodes[number].disk
        return numbers

    def form(self, *init_options):
        """Starts the planned nodes. The first three vote, whatever their racks."""
        voters, bundles = list(self.nodes)[:VOTERS], self.dir / f"{self.name}-bundles"
        (token_file := self.dir / f"{self.name}.token").write_text(self.token)
        self.writ("init", *init_options, "--token-file", token_file, "--out", bundles,
                  "--voters", ",".join(f"{i}@{self.nodes[i].peer}" for i in voters))
        for number in voters:
            self.nodes[number].settings["bundle"] = bundles / f"node-{number}.bundle"
        self.start(*voters)
        self.join(*list(self.nodes)[VOTERS:])

    def join(self, *numbers):
        for number in numbers:
            token = self.change("POST", "/v1/join-tokens", {"node": number})["token"]
            self.nodes[number].settings |= {"join": self.node().admin, "join-token": token}
        self.start(*numbers)

    def start(self, *numbers):
        """Returns when the nodes are ready."""
        for n in map(self.nodes.get, numbers):
            n.config.write_text("".join(f"{key}: {json.dumps(str(value))}\n" for key, value in n.settings.items()))
            self.supervisor.start(n)
        for n in map(self.nodes.get, numbers):
            wait(lambda n=n: self.has_started(n.id), PATIENCE_S, n.log_tail)
            self.serving |= {n.id}

    def has_started(self, number):
        status, reasons, _ = self.http("GET", "/readyz", at=number, timeout=10)
        return status == 200 or "restore" in str(reasons)

    def stop(self, *numbers, how=signal.SIGTERM):
        self.serving -= set(numbers)
        for number in numbers:
            self.supervisor.stop(self.nodes[number], how)

    def kill(self, *numbers):
        self.stop(*numbers, how=signal.SIGKILL)

    def node(self, at=None):
        return self.nodes[at] if at else max(self.nodes.values(), key=lambda n: (n.id in self.serving, n.disk.is_healthy))

    @property
    def bootstrap(self):
        return ",".join(n.kafka for n in self.nodes.values())

    def environment(self, at=None):
        return {"WRIT_SERVER": self.node(at).admin, "WRIT_TOKEN": self.token, "WRIT_CA": self.ca, **self.bucket.env}

    def writ(self, *words, stdin="", check=True, at=None, timeout=300, token=None):
        done = self.supervisor.run([BINARY, *words], {**self.environment(at), "WRIT_TOKEN": token or self.token}, stdin, timeout)
        assert not (check and done.returncode), f"writ {' '.join(map(str, words))}: {done.stdout[-500:]} {done.stderr[-1000:]}"
        return done

    def connect(self, at=None, listener="admin", timeout=120):
        return http.client.HTTPSConnection(getattr(self.node(at), listener).removeprefix("https://"), timeout=timeout, context=self.tls)

    def http(self, method, path, body=None, headers=None, token=None, **where):
        """Returns the status, the parsed body and the headers. `where` is for connect()."""
        fields = {"Authorization": f"Bearer {token or self.token}", "Content-Type": "application/json", **(headers or {})}
        with contextlib.closing(self.connect(**where)) as connection:
            connection.request(method, path, json.dumps(body) if isinstance(body, (dict, list)) else body, fields)
            response = connection.getresponse()
            return response.status, parse(response.read()), response.headers

    def events(self, *request, **options):
        return self.http(*request, listener="events", **options)

    def change(self, method, path, body=None, **options):
        """Expects success, and returns the body. A request that an election has interrupted is repeated."""
        once, end = {"Idempotency-Key": os.urandom(8).hex()}, time.monotonic() + PATIENCE_S
        while True:
            status, result, _ = self.http(method, path, body, once, **options)
            if status != 503 or result.get("code") not in (*ELECTION_CODES, "starting") or time.monotonic() > end:
                assert status // 100 == 2, f"{method} {path}: {status} {str(result)[:1500]}"
                return result
            time.sleep(0.2)

    def get(self, path, **options):
        return self.change("GET", path, **options)

    def apply(self, documents, **more):
        return self.change("POST", "/v1/apply", {"documents": documents, **more})

    def add_user(self, user):
        self.passwords[user] = self.writ("user", "add", user).stdout.strip()

    def client_config(self, user="operator"):
        """For librdkafka. A user that does not exist yet is created, without permissions."""
        if user not in self.passwords:
            self.add_user(user)
        return {"bootstrap.servers": self.bootstrap, "security.protocol": "sasl_ssl", "ssl.ca.location": self.ca,
                "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": user, "sasl.password": self.passwords[user]}

    def secure(self):
        self.add_user("operator")
        self.apply([{"kind": "Grant", "name": "operators", "principals": ["operator"], "role": "administrator"}])
        self.writ("access", "on")

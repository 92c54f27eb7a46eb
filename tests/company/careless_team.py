"""The applications of a careless team, as one process of low priority. The company and tests/bench/run_careless start it.

They speak Kafka's protocol directly, because real clients would need more processor time than the nodes. Each pattern runs at a
fixed rate, and goes on when it is refused.
"""
import base64
import collections
import concurrent.futures
import contextlib
import functools
import gzip
import hashlib
import hmac
import itertools
import json
import os
import resource
import select
import socket
import ssl
import struct
import subprocess
import sys
import threading
import time
import types

TEAM, USER = "ads", "ads-jobs"
EVENTS, ARCHIVE, DUMP = TOPICS = "ads.events", "ads.archive", "ads.dump"
PRODUCE, METADATA, OFFSET_COMMIT, FIND_COORDINATOR, SASL_HANDSHAKE, INIT_PRODUCER_ID, SASL_AUTHENTICATE = 0, 3, 8, 10, 17, 22, 36
GROUP_KEY, TRANSACTION_KEY, GZIP = 0, 1, 1
ROUND_S, TIMEOUT_S, NICENESS, OPENERS = 0.1, 10, 5, 10
ARCHIVE_PARTITIONS, OLD_RECORDS, OLD_AGE_S, DUMP_BYTES = 6, 1000, 30 * 86400, 100_000
# What a pattern meets at its limit. Other errors come from elections. The bulk load is only delayed.
REFUSALS = {"transactional IDs": "error 15", "groups": "error 15", "producers": "error 19", "disk": "error 44",
            "Kafka connections": "closed by the node", "registry connections": "closed by the node"}
CLICKS = {"type": "array", "items": {"type": "object", "required": ["user"], "properties": {
    "user": {"type": "integer"}, "page": {"type": "string", "pattern": "^/[a-z/0-9]+$"}}}}


def documents(partitions):
    """`partitions` is the number for EVENTS, in all of which each throwaway group and producer leaves its state."""
    def topic(name, count, value):
        return {"kind": "Topic", "name": name, "team": TEAM, "partitions": count, "replicas": 3, "min_insync_replicas": 2,
                "value": value, "retention": {"time": "1y"}, "timestamp": {"past": "90d"}}

    return [{"kind": "Team", "name": TEAM, "contact": "#" + TEAM, "members": [USER]},
            {"kind": "Producer", "name": USER, "team": TEAM, "topics": ["ads.*"], "principals": [USER]},
            {"kind": "Grant", "name": "ads-writes", "principals": [USER], "role": "producer", "topics": ["ads.*"], "transactional_ids": ["ads-*"]},
            {"kind": "Grant", "name": "ads-reads", "principals": [USER], "role": "consumer", "topics": ["ads.*"], "groups": ["ads-*"]},
            topic(EVENTS, partitions, {"format": "bytes"}), topic(DUMP, 3, {"format": "bytes"}),
            topic(ARCHIVE, ARCHIVE_PARTITIONS, {"format": "json", "schema": CLICKS})]


def unlimited(counts):
    """The patterns that have not met their refusal yet."""
    return [name for name, refusal in REFUSALS.items() if refusal not in counts[name]]


class CarelessTeam:
    """Starts the process.

    kafka, registry: the addresses to which it leaks connections. bootstrap: that of another node.
    ca: of TLS, or None. rates: for each pattern of PATTERNS, its attempts a second.
    leaks_max: the most connections to leak, for each of the two patterns that do.
    id_bytes, group_metadata: the length of a transactional ID's random part, and of each offset's metadata.
    """

    def __init__(self, spawn=subprocess.Popen, **plan):
        self.process = spawn([sys.executable, "-B", "-c", "import careless_team; careless_team.main()"], cwd=os.path.dirname(__file__),
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        print(json.dumps(plan), file=self.process.stdin, flush=True)

    def counts(self):
        """For each pattern, how many attempts were "accepted", and how many were refused with each error."""
        print(file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())

    def close(self):
        self.process.kill()
        self.process.communicate()


def text(value):
    return struct.pack(">h", len(value)) + value.encode()


def sized(data):
    return struct.pack(">i", len(data)) + data


def array(items):
    return struct.pack(">i", len(items)) + b"".join(items)


def varint(number):
    rest, out = number << 1, b""
    while rest > 127:
        out, rest = out + bytes([rest & 127 | 128]), rest >> 7
    return out + bytes([rest])


CRC_TABLE = [functools.reduce(lambda crc, _: crc >> 1 ^ 0x82F63B78 * (crc & 1), range(8), byte) for byte in range(256)]


def batch(values, producer_id=-1, codec=0, age_s=0):
    records = [b"\0\0" + varint(n) + b"\1" + varint(len(value)) + value + b"\0" for n, value in enumerate(values)]
    data, time_ms = b"".join(varint(len(record)) + record for record in records), int((time.time() - age_s) * 1000)
    first = -1 if producer_id < 0 else 0
    body = struct.pack(">hiqqqhii", codec, len(values) - 1, time_ms, time_ms, producer_id, first, first, len(values))
    body += gzip.compress(data) if codec == GZIP else data
    crc = 0xFFFFFFFF
    for byte in body:
        crc = CRC_TABLE[(crc ^ byte) & 255] ^ crc >> 8
    return struct.pack(">qiibI", 0, len(body) + 9, -1, 2, crc ^ 0xFFFFFFFF) + body


class Response:
    def __init__(self, data):
        self.data, self.at = data, 4

    def take(self, layout):
        values = struct.unpack_from(">" + layout, self.data, self.at)
        self.at += struct.calcsize(">" + layout)
        return values

    def items(self):
        return range(self.take("i")[0])

    def text(self):
        return self.take(f"{max(0, self.take('h')[0])}s")[0].decode()

    def numbers(self):
        return self.take(f"{self.take('i')[0]}i")

    def error(self, at):
        return struct.unpack_from(">h", self.data, at)[0]


@functools.cache
def tls_context(ca):
    return ssl.create_default_context(cafile=ca)


def connect(plan, address):
    host, port = address.split(":")
    plain = socket.create_connection((host, int(port)), TIMEOUT_S)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return tls_context(plan.ca).wrap_socket(plain, server_hostname=host) if plan.ca else plain


@functools.cache
def client_key(password, salt, iterations):
    return hmac.digest(hashlib.pbkdf2_hmac("sha512", password.encode(), base64.b64decode(salt), int(iterations)), b"Client Key", "sha512")


class Connection:
    """To a Kafka listener, with a login by SCRAM-SHA-512."""

    def __init__(self, plan, address):
        self.socket = connect(plan, address)
        try:
            self.call(SASL_HANDSHAKE, 1, [text("SCRAM-SHA-512")])
            first = f"n={USER},r={os.urandom(8).hex()}"
            challenge = self._authenticate("n,," + first)
            fields = dict(field.split("=", 1) for field in challenge.split(","))
            key, final = client_key(plan.password, fields["s"], fields["i"]), f"c=biws,r={fields['r']}"
            signature = hmac.digest(hashlib.sha512(key).digest(), f"{first},{challenge},{final}".encode(), "sha512")
            proof = (int.from_bytes(key) ^ int.from_bytes(signature)).to_bytes(len(key))
            self._authenticate(f"{final},p={base64.b64encode(proof).decode()}")
        except OSError:
            self.socket.close()
            raise

    def _authenticate(self, message):
        response = self.call(SASL_AUTHENTICATE, 0, [sized(message.encode())])[0]
        if response.take("h")[0]:
            raise ConnectionRefusedError(response.text())
        response.text()
        return response.data[response.at + 4:].decode()

    def _read(self, size):
        data = b""
        while len(data) < size:
            if not (more := self.socket.recv(size - len(data))):
                raise ConnectionResetError
            data += more
        return data

    def send(self, key, version, bodies):
        header = struct.pack(">hhi", key, version, 0) + text(TEAM)
        self.socket.sendall(b"".join(sized(header + body) for body in bodies))

    def receive(self, count):
        return [Response(self._read(int.from_bytes(self._read(4)))) for _ in range(count)]

    def call(self, key, version, bodies):
        self.send(key, version, bodies)
        return self.receive(len(bodies))


class Pattern(threading.Thread):
    def __init__(self, plan, rate):
        super().__init__(daemon=True)
        self.plan, self.rate, self.counts, self.numbers = plan, rate, collections.Counter(), itertools.count()
        self.connections, self.leaders, self.leaders_at = {}, {}, 0

    def attempt(self, count):
        raise NotImplementedError

    def run(self):
        due = 0
        while True:
            began, due = time.monotonic(), due % 1 + self.rate * ROUND_S
            if due >= 1:
                with self.using(self.plan.bootstrap):
                    self.attempt(int(due))
            time.sleep(max(0, began + ROUND_S - time.monotonic()))

    @contextlib.contextmanager
    def using(self, address):
        """A node that refuses the team's connections does not stop the pattern on the others."""
        try:
            yield
        except OSError as error:
            self.counts[type(error).__name__] += 1
            if address in self.connections:
                self.connections.pop(address).socket.close()

    def note(self, errors):
        self.counts.update(f"error {error}" if error else "accepted" for error in errors)

    def at(self, address=None):
        address = address or self.plan.bootstrap
        if address not in self.connections:
            self.connections[address] = Connection(self.plan, address)
        return self.connections[address]

    def call(self, key, version, bodies):
        """`bodies` has a list for each address. The nodes work at the same time."""
        responses = []
        for address, some in bodies.items():
            with self.using(address):
                self.at(address).send(key, version, some)
        for address in bodies.keys() & self.connections.keys():
            with self.using(address):
                responses += self.connections[address].receive(len(bodies[address]))
        return responses

    def ask_coordinators(self, key_type, names, key, version, rest):
        bodies = collections.defaultdict(list)
        for name, response in zip(names, self.at().call(FIND_COORDINATOR, 1, [text(name) + bytes([key_type]) for name in names]), strict=True):
            (_, error), _, _, host, (port,) = response.take("ih"), response.text(), response.take("i"), response.text(), response.take("i")
            if not error:
                bodies[f"{host}:{port}"].append(text(name) + rest)
        return self.call(key, version, bodies)

    def led(self, topic):
        """The partitions that each address leads."""
        if time.monotonic() > self.leaders_at + 2:
            response, addresses = self.at().call(METADATA, 1, [array([text(topic)])])[0], {}
            for _ in response.items():
                (node,), host, (port,), _ = response.take("i"), response.text(), response.take("i"), response.text()
                addresses[node] = f"{host}:{port}"
            response.take("iih"), response.text(), response.take("b")
            self.leaders, self.leaders_at = collections.defaultdict(list), time.monotonic()
            for _ in response.items():
                (_, partition, leader), _, _ = response.take("hii"), response.numbers(), response.numbers()
                if leader in addresses:
                    self.leaders[addresses[leader]].append(partition)
        return self.leaders

    def produce(self, topic, batches):
        """Sends each batch to every partition."""
        def request(partitions, records):
            data = array([struct.pack(">i", partition) + sized(records) for partition in partitions])
            return struct.pack(">hhi", -1, -1, TIMEOUT_S * 1000) + array([text(topic) + data])

        bodies = {address: [request(partitions, records) for records in batches] for address, partitions in self.led(topic).items()}
        for response in self.call(PRODUCE, 3, bodies):
            response.take("i"), response.text()
            self.note(response.take("ihqq")[1] for _ in response.items())


class TransactionalIds(Pattern):
    """A new one for each checkpoint and subtask."""

    def attempt(self, count):
        names = [f"ads-{os.urandom(self.plan.id_bytes // 2).hex()}-{n % 24}-{n // 24}" for n in itertools.islice(self.numbers, count)]
        self.note(r.error(8) for r in self.ask_coordinators(TRANSACTION_KEY, names, INIT_PRODUCER_ID, 1, struct.pack(">i", 60000)))


class Groups(Pattern):
    """A new one for each run of a job."""

    def attempt(self, count):
        offsets = [struct.pack(">iq", p, 0) + text("m" * self.plan.group_metadata) for some in self.led(EVENTS).values() for p in some]
        rest = struct.pack(">ihq", -1, 0, -1) + array([text(EVENTS) + array(offsets)])
        names = [f"ads-{os.urandom(18).hex()}" for _ in range(count)]
        self.note(r.error(-2) for r in self.ask_coordinators(GROUP_KEY, names, OFFSET_COMMIT, 2, rest))


class Producers(Pattern):
    """A new idempotent one for each message to all partitions. It counts the batches."""

    def attempt(self, count):
        given = [r.take("ihq")[1:] for r in self.at().call(INIT_PRODUCER_ID, 1, [struct.pack(">hi", -1, 0)] * count)]
        self.note(error for error, _ in given if error)
        self.produce(EVENTS, [batch([b"x"], producer_id) for error, producer_id in given if not error])


class BulkLoad(Pattern):
    """Compressed batches of 1 MB of old records, which come in bursts of a second's worth. It counts the batches."""

    def __init__(self, plan, rate):
        super().__init__(plan, 1)
        clicks = json.dumps([{"user": n, "page": f"/products/{n}"} for n in range(27)]).encode()
        self.burst = [batch([clicks] * OLD_RECORDS, codec=GZIP, age_s=OLD_AGE_S)] * max(1, round(rate / ARCHIVE_PARTITIONS))

    def attempt(self, count):
        self.produce(ARCHIVE, self.burst * count)


class DiskFiller(Pattern):
    """Batches of DUMP_BYTES."""

    def __init__(self, plan, rate):
        super().__init__(plan, rate / 3)
        self.records = batch([os.urandom(DUMP_BYTES)])

    def attempt(self, count):
        self.produce(DUMP, [self.records] * count)


class Leak(Pattern):
    """Opens connections, and closes one only after the node has."""

    def __init__(self, plan, rate):
        super().__init__(plan, rate)
        self.leaked, self.hangups, self.pool = {}, select.epoll(), concurrent.futures.ThreadPoolExecutor(OPENERS)

    def open(self, number):
        raise NotImplementedError

    def attempt(self, count):
        for descriptor, _ in self.hangups.poll(0):
            self.leaked.pop(descriptor).close()
            self.counts["closed by the node"] += 1
        for opening in [self.pool.submit(self.open, next(self.numbers)) for _ in range(min(count, self.plan.leaks_max - len(self.leaked)))]:
            try:
                opened = opening.result()
            except (ConnectionError, ssl.SSLError):
                self.counts["closed by the node"] += 1
                continue
            except TimeoutError:
                self.counts["TimeoutError"] += 1
                continue
            self.leaked[opened.fileno()] = opened
            self.hangups.register(opened, select.EPOLLRDHUP)
            self.counts["accepted"] += 1


class KafkaConnections(Leak):
    def open(self, number):
        return Connection(self.plan, self.plan.kafka[number % len(self.plan.kafka)]).socket


class RegistryConnections(Leak):
    def open(self, number):
        address = self.plan.registry[number % len(self.plan.registry)]
        credential = base64.b64encode(f"{USER}:{self.plan.password}".encode()).decode()
        with contextlib.ExitStack() as stack:
            opened = stack.enter_context(connect(self.plan, address))
            opened.sendall(f"GET /schemas/types HTTP/1.1\r\nHost: {address}\r\nAuthorization: Basic {credential}\r\n\r\n".encode())
            if not opened.recv(4096).startswith(b"HTTP/1.1 200"):
                raise ConnectionRefusedError
            stack.pop_all()
        return opened


PATTERNS = {"transactional IDs": TransactionalIds, "groups": Groups, "producers": Producers, "bulk load": BulkLoad,
            "disk": DiskFiller, "Kafka connections": KafkaConnections, "registry connections": RegistryConnections}


def main():
    os.nice(NICENESS)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    plan = types.SimpleNamespace(**json.loads(sys.stdin.readline()))
    patterns = {name: PATTERNS[name](plan, rate) for name, rate in plan.rates.items()}
    for pattern in patterns.values():
        pattern.start()
    for _ in sys.stdin:
        assert all(pattern.is_alive() for pattern in patterns.values())
        print(json.dumps({name: dict(pattern.counts) for name, pattern in patterns.items()}), flush=True)

"""Debian's servers, each on free loopback ports in a temporary directory, and a client for each."""
import contextlib
import importlib
import os
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
import uuid
from collections.abc import Iterator
from typing import Any

from governed import CANNOT, JAVA, PATIENCE_S, ROOT, Scene, postgres
from support.ports import free_port

SAMPLES = ROOT / "deploy/samples/connectors"
HOST = "127.0.0.1"
NOTE = b'{"id": "note", "note": "%s", "total": 1}'  # in the order of PostgreSQL's jsonb
INVALID = (b'{"id": "bad", "total": -1}', NOTE % (b"x" * 9_990_000))
OVERSIZED = NOTE % (b"x" * 11_000_000)  # more than the connector can send
TRACEPARENT = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"


def need(program: str, module: str) -> Any:
    """The module of the server's Python client."""
    with contextlib.suppress(ImportError):
        if shutil.which(program):
            return importlib.import_module(module)
    print(f"skipped: {program} or Python's {module} is missing; run deploy/install-packages connectors")
    sys.exit(CANNOT)


def trace_of(body: bytes) -> dict[str, str]:
    """The headers of a message. Only one has a trace."""
    return {"traceparent": TRACEPARENT} if b'"n-0"' in body else {}


def is_open(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((HOST, port)) == 0


class Relay:
    """Forwards the connector's connections to the server. While `mute` is set, what the connector sends is dropped."""

    def __init__(self, port: int) -> None:
        self.mute = False
        self.connections: list[socket.socket] = []
        self.silent: set[socket.socket] = set()  # connections to the server that are mute for good
        self.listener = socket.create_server((HOST, 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, args=(port,), daemon=True).start()

    def accept(self, port: int) -> None:
        while True:
            near = self.listener.accept()[0]
            try:
                far = socket.create_connection((HOST, port))
            except OSError:
                near.close()
                continue
            self.connections.append(far)
            for way in (near, far, True), (far, near, False):
                threading.Thread(target=self.copy, args=way, daemon=True).start()

    def disconnect(self) -> None:
        while self.connections:
            with contextlib.suppress(OSError):
                self.connections.pop().shutdown(socket.SHUT_RDWR)

    def copy(self, source: socket.socket, target: socket.socket, from_connector: bool) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if not (from_connector and self.mute) and target not in self.silent:
                    target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


class Server:
    """The source "orders" and the destination "invoices" of a sample."""
    has_ids = True
    backlog = 0  # further messages that arrive while the connector is dead
    invalid: tuple[bytes, ...] = (*INVALID, b"", b"\xac\xed not JSON", NOTE % "café".encode("latin-1"))
    url: str  # for the connector

    def __init__(self, scene: Scene, stack: contextlib.ExitStack) -> None:
        self.scene, self.stack, self.directory, self.port = scene, stack, scene.directory, free_port()
        self.relay = Relay(self.port)
        self.log = scene.work / f"{scene.name}-server.log"
        self.log.write_text("")
        self.arrived: list[bytes] = []
        self.traces: set[str | None] = set()  # of the delivered messages
        self.process: subprocess.Popen[bytes] | None = None
        self.start()

    def start(self) -> None:
        raise NotImplementedError

    def publish(self, bodies: list[bytes]) -> None:
        raise NotImplementedError

    def delivered(self) -> list[bytes]:
        return list(self.arrived)

    def spawn(self, port: int, *words: str, **env: str) -> None:
        with self.log.open("a") as log:
            process = subprocess.Popen(words, cwd=self.directory, env={**os.environ, **env}, stdin=subprocess.DEVNULL,
                                       stdout=log, stderr=log, process_group=0)
        self.process = process
        self.stack.callback(self.end, process)
        deadline = time.monotonic() + PATIENCE_S
        while not is_open(port):
            assert process.poll() is None and time.monotonic() < deadline, f"{words[0]} has not started; see {log.name}"
            time.sleep(0.5)

    @staticmethod
    def end(process: subprocess.Popen[bytes]) -> None:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    @contextlib.contextmanager
    def unacknowledged(self) -> Iterator[None]:
        """What is published inside is delivered again to the next connector."""
        self.relay.mute = True
        yield
        self.relay.mute = False

    def oversize(self) -> None:
        """Publishes OVERSIZED, and checks that the server rejects it or keeps it."""
        raise NotImplementedError

    def reuse_id(self) -> None:
        """Gives the next message the ID of an earlier one, if the server can legitimately do that."""

    def publish_alike(self, bodies: list[bytes]) -> None:
        """Publishes different messages whose IDs a connector could confuse, if the server has such IDs."""
        self.publish(bodies)

    def fall_silent(self) -> None:
        """Leaves a request of the connector without a response, if the protocol has no heartbeat."""

    def serve(self) -> None:
        """Starts the process and connects the client."""
        raise NotImplementedError

    def restart(self) -> None:
        assert self.process
        self.end(self.process)
        self.scene.until("the server has ended", lambda: not is_open(self.port))  # RabbitMQ is a child of that process
        self.serve()


class PostgreSQL(Server):
    invalid = (*INVALID, b"null")

    def start(self) -> None:
        self.port, self.sql = self.stack.enter_context(postgres("shop"))
        self.sql((SAMPLES / "postgresql.sql").read_text())
        self.sql("""CREATE DOMAIN currency AS char(3) NOT NULL DEFAULT 'EUR';
            ALTER TABLE invoices ADD traceparent text, ADD created timestamptz NOT NULL DEFAULT now(),
            ADD number int GENERATED ALWAYS AS IDENTITY, ADD twice numeric GENERATED ALWAYS AS (2 * total) STORED,
            ADD currency currency, ALTER note SET DEFAULT 'none'""")
        assert self.sql("""BEGIN; CALL upsert_invoice('{"id": "a", "total": 1, "note": null}', NULL); SELECT note FROM invoices;
            CALL upsert_invoice('{"id": "a", "total": 2}', NULL); SELECT note, number, twice FROM invoices; ROLLBACK""") == "\nnone|1|4\n"
        log = self.sql("""BEGIN; ALTER TABLE invoices ADD customerId text;
            CALL upsert_invoice('{"id": "a", "total": 1, "twice": 7, "customerId": "c"}', NULL); ROLLBACK; SELECT pg_read_file('log')""")
        assert log.count("are not stored") == 1 and 'are not stored: twice, "customerId"\n' in log, log
        self.relay = Relay(self.port)
        self.url = f"jdbc:postgresql://{HOST}:{self.relay.port}/shop"

    def fall_silent(self) -> None:
        self.relay.mute = True
        time.sleep(3)  # many polls
        self.relay.mute = False

    def publish(self, bodies: list[bytes]) -> None:
        self.sql("INSERT INTO outbox (key, payload, traceparent) VALUES " + ", ".join(
            f"('k', '{body.decode()}', {repr(TRACEPARENT) if trace_of(body) else 'NULL'})" for body in bodies))

    def delivered(self) -> list[bytes]:
        rows = self.sql("SELECT to_json(i) FROM (SELECT id, total, note FROM invoices) i").encode().splitlines()
        self.traces = {line or None for line in self.sql("SELECT traceparent FROM invoices").splitlines()}
        return rows

    @contextlib.contextmanager
    def unacknowledged(self) -> Iterator[None]:
        self.sql("""CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''no commit''; END';
            CREATE CONSTRAINT TRIGGER fail AFTER DELETE ON outbox INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fail()""")
        yield
        self.sql("DROP FUNCTION fail CASCADE")

    def oversize(self) -> None:
        self.sql(f"""DO $$ BEGIN INSERT INTO outbox (key, payload) VALUES ('k', '{OVERSIZED.decode()}'); RAISE 'accepted';
            EXCEPTION WHEN check_violation THEN END $$""")

    def restart(self) -> None:
        """When one of its processes crashes, PostgreSQL ends all others and recovers."""
        def checkpointer() -> str:
            with contextlib.suppress(subprocess.CalledProcessError):
                return self.sql("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
            return ""

        old = checkpointer()
        os.kill(int(old), signal.SIGKILL)
        self.scene.until("PostgreSQL has recovered", lambda: checkpointer() not in ("", old))


class Redis(Server):
    next_id = b"*"

    def start(self) -> None:
        self.module = need("redis-server", "redis")
        self.serve()
        self.client.xgroup_create("orders", "writ", "0", mkstream=True)
        self.url = f"redis://{HOST}:{self.relay.port}"

    def fall_silent(self) -> None:
        self.relay.silent.update(self.relay.connections)

    def serve(self) -> None:
        self.spawn(self.port, "redis-server", "--bind", HOST, "--port", str(self.port), "--appendonly", "yes",
                   "--appendfsync", "always")
        self.client = self.module.Redis(HOST, self.port)

    def publish(self, bodies: list[bytes]) -> None:
        for body in bodies:
            self.client.xadd("orders", {"payload": body, **trace_of(body)}, id=self.next_id)
            self.next_id = b"*"

    def reuse_id(self) -> None:
        self.next_id = self.client.xrevrange("orders", count=1)[0][0]
        self.client.pipeline().delete("orders").xgroup_create("orders", "writ", "0", mkstream=True).execute()

    def delivered(self) -> list[bytes]:
        entries = [fields for _, fields in self.client.xrange("invoices")]
        self.traces = {fields[b"traceparent"].decode() if b"traceparent" in fields else None for fields in entries}
        return [fields[b"payload"] for fields in entries]

    @contextlib.contextmanager
    def unacknowledged(self) -> Iterator[None]:
        self.client.execute_command("ACL SETUSER default -xack")
        yield
        self.client.execute_command("ACL SETUSER default +xack")

    def oversize(self) -> None:
        """It stays pending, ahead of the entries that are pending when the connector is killed."""
        self.publish([OVERSIZED])
        self.scene.until("an oversized entry is reported", lambda: "RecordTooLargeException" in self.scene.log.read_text())
        assert self.client.xpending("orders", "writ")["pending"]

    def restart(self) -> None:
        super().restart()
        self.scene.until("Redis has loaded its data", lambda: not self.client.info()["loading"])
        known = len(self.scene.log.read_text())
        self.client.execute_command("ACL SETUSER default -xreadgroup")
        self.scene.until("the reader gets an error", lambda: "NOPERM" in self.scene.log.read_text()[known:])
        self.client.execute_command("ACL SETUSER default +xreadgroup")


class RabbitMQ(Server):
    program = "/usr/lib/rabbitmq/bin/rabbitmq-server"

    def start(self) -> None:
        self.pika, self.epmd = need(self.program, "pika"), free_port()
        self.spawn(self.epmd, "epmd", "-address", HOST, "-port", str(self.epmd))
        shutil.copy(SAMPLES / "rabbitmq.conf", self.directory / "config_file.conf")
        self.serve()
        self.channel.queue_declare("orders", durable=True)
        self.declared = False
        self.url = f"amqp://guest:guest@{HOST}:{self.relay.port}"

    def serve(self) -> None:
        own = str(self.directory)
        files = {f"RABBITMQ_{name}": f"{own}/{name.lower()}" for name in
                 ("CONF_ENV_FILE", "CONFIG_FILE", "ADVANCED_CONFIG_FILE", "ENABLED_PLUGINS_FILE", "MNESIA_BASE", "LOG_BASE")}
        self.spawn(self.port, self.program, **files, HOME=own, ERL_EPMD_ADDRESS=HOST, ERL_EPMD_PORT=str(self.epmd),
                   ERL_FLAGS="+S 1 +sbwt none +sbwtdcpu none +sbwtdio none -kernel inet_dist_use_interface {127,0,0,1}",
                   RABBITMQ_NODENAME="writ@localhost", RABBITMQ_NODE_IP_ADDRESS=HOST, RABBITMQ_NODE_PORT=str(self.port),
                   RABBITMQ_DIST_PORT=str(free_port()))
        self.connection = self.pika.BlockingConnection(self.pika.ConnectionParameters(HOST, self.port, heartbeat=0,
                                                                                      stack_timeout=PATIENCE_S))
        self.open_channel()

    def open_channel(self) -> None:
        self.channel = self.connection.channel()
        self.channel.confirm_delivery()

    def oversize(self) -> None:
        with contextlib.suppress(self.pika.exceptions.ChannelClosedByBroker):
            self.publish([OVERSIZED])
        assert self.channel.is_closed
        self.open_channel()

    def publish(self, bodies: list[bytes]) -> None:
        for body in bodies:
            kind = "application/x-java-serialized-object" if body.startswith(b"\xac") else "text/plain"
            self.channel.basic_publish("", "orders", body, self.pika.BasicProperties(
                content_type=kind, delivery_mode=2, message_id=str(uuid.uuid4()) if body else None, headers=trace_of(body)))

    def publish_alike(self, bodies: list[bytes]) -> None:
        """Two IDs that are not UTF-8, and a batch as Spring's BatchingRabbitTemplate writes it."""
        batch = b"".join(len(body).to_bytes(4, "big") + body for body in bodies[2:])
        for name, body, headers in (b"\x80", bodies[0], {}), (b"\x81", bodies[1], {}), ("b", batch, {"springBatchFormat": "lengthHeader4"}):
            self.channel.basic_publish("", "orders", body, self.pika.BasicProperties(delivery_mode=2, message_id=name, headers=headers))

    def delivered(self) -> list[bytes]:
        if not self.declared:  # The first records find no queue, and must not be lost.
            self.scene.until("a missing queue is reported", lambda: "returned by the broker" in self.scene.log.read_text())
            self.declared = self.channel.queue_declare("invoices", durable=True)
        while (message := self.channel.basic_get("invoices", auto_ack=True))[0]:
            assert message[1].message_id.startswith("rabbitmq.invoices/") and message[1].delivery_mode == 2, message
            assert message[1].content_type == "application/json", message
            self.traces.add((message[1].headers or {}).get("traceparent"))
            self.arrived.append(message[2])
        return super().delivered()


class ActiveMQ(Server):
    def start(self) -> None:
        self.stomp = need("activemq", "stomp")
        self.dead: list[bytes] = []
        self.serve()
        self.url = f"failover:(tcp://{HOST}:{self.relay.port})"

    def serve(self) -> None:
        port = free_port()
        self.spawn(port, *JAVA, "-Dactivemq.home=/usr/share/activemq", f"-Dactivemq.base={self.directory}", "-jar",
                   "/usr/share/activemq/bin/activemq.jar", "start",
                   f"broker:(tcp://{HOST}:{self.port},stomp://{HOST}:{port})?useJmx=false")
        self.client = self.stomp.Connection([(HOST, port)], auto_decode=False)
        self.client.set_listener("", self)
        self.client.connect(wait=True)
        self.client.subscribe("/queue/invoices", "1")
        self.client.subscribe("/queue/ActiveMQ.DLQ", "dead")

    def oversize(self) -> None:
        self.publish([OVERSIZED])
        self.scene.until("an oversized message is a dead letter", lambda: OVERSIZED in self.dead)

    def on_message(self, frame: Any) -> None:
        if frame.headers["subscription"] == "dead":
            self.dead.append(frame.body)
        elif frame.headers["record"].startswith("activemq.invoices/") and frame.headers["persistent"] == "true":
            self.traces.add(frame.headers.get("traceparent"))
            self.arrived.append(frame.body)

    def publish(self, bodies: list[bytes]) -> None:
        for n, body in enumerate(bodies):
            self.client.send("/queue/orders", body, persistent="true", JMSXGroupID="customer-7", **trace_of(body),
                             headers={"amq-msg-type": "text" if n % 2 and body.startswith(b"{") else "bytes"})


class Mosquitto(Server):
    has_ids = False
    backlog = 1000  # Mosquitto's default limit
    program = "/usr/sbin/mosquitto"

    def start(self) -> None:
        self.mqtt = need(self.program, "paho.mqtt.client")
        own = f"listener {self.port} {HOST}\nallow_anonymous true\nlog_type error\nlog_type notice\nlog_type subscribe\n"
        own += "acl_file acl\nuser root\n"  # If root starts it, it must still be able to read this directory.
        (self.directory / "acl").write_text("topic readwrite orders/#\ntopic read invoices/#\n")
        self.permitted = False
        (self.directory / "mosquitto.conf").write_text((SAMPLES / "mosquitto.conf").read_text() + own)
        self.serve()
        session = self.subscriber("orders/#", "writ-1-in")  # as if the connector had run before
        session.disconnect()
        session.loop_stop()
        self.url = f"tcp://{HOST}:{self.relay.port}"

    def subscriber(self, topics: str, name: str, protocol: int | None = None) -> Any:
        client = self.mqtt.Client(name, protocol=protocol) if protocol else self.mqtt.Client(name, clean_session=False)
        subscribed = threading.Event()
        client.on_subscribe = lambda *_: subscribed.set()
        client.connect(HOST, self.port, keepalive=3600)
        client.subscribe(topics, qos=1)
        client.loop_start()
        assert subscribed.wait(PATIENCE_S)
        return client

    def serve(self) -> None:
        self.spawn(self.port, self.program, "-c", "mosquitto.conf")
        self.client = self.subscriber("invoices/+", "test", self.mqtt.MQTTv5)
        self.client.on_message = self.receive
        self.stack.callback(self.client.disconnect)

    def delivered(self) -> list[bytes]:
        if not self.permitted:  # The first records are rejected, and must not be lost.
            self.scene.until("a rejected record is reported", lambda: "reason code 135" in self.scene.log.read_text())
            (self.directory / "acl").write_text("topic readwrite #\n")
            assert self.process
            self.process.send_signal(signal.SIGHUP)
            self.permitted = True
        return super().delivered()

    def receive(self, _client: Any, _data: Any, message: Any) -> None:
        self.traces.add(dict(getattr(message.properties, "UserProperty", ())).get("traceparent"))
        self.arrived.append(message.payload)

    def properties(self, body: bytes) -> Any:
        """A connector that copied all user properties would take `key` as the record's key."""
        properties = self.mqtt.Properties(self.mqtt.PUBLISH >> 4)
        properties.UserProperty = [("key", "Grüße, 世界 🙂"), *trace_of(body).items()]
        return properties

    def oversize(self) -> None:
        publisher = self.subscriber("unused", "large")
        publisher.publish("orders/shop", OVERSIZED, qos=1)
        self.scene.until("an oversized message is rejected", lambda: "oversize packet" in self.log.read_text())
        publisher.disconnect()
        publisher.loop_stop()

    def restart(self) -> None:
        """Without persistence, Mosquitto forgets the connector's subscription."""
        self.client.disconnect()
        known = len(self.log.read_text())
        super().restart()
        self.scene.until("the connector has subscribed again", lambda: "writ-1-in 1 orders/#" in self.log.read_text()[known:])

    def publish(self, bodies: list[bytes]) -> None:
        for sent in [self.client.publish("orders/shop", body, qos=1, properties=self.properties(body)) for body in bodies]:
            sent.wait_for_publish()


SERVERS = {server.__name__.lower(): server for server in (PostgreSQL, Redis, RabbitMQ, ActiveMQ, Mosquitto)}

"""kaskade, a console for Kafka in the terminal: it shows what serializers have written, by the schemas that it reads
from the registry (README.md, "Clients of the registry")."""
import contextlib
import fcntl
import os
import pty
import select
import struct
import sys
import termios
import time
from typing import Any

import pyte
from confluent_kafka import Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from orders import ID, JSON, TOTAL, avro, files_order_class, order_class
from steps import (
    BOOTSTRAP,
    PASSWORD,
    PREFIX,
    USER,
    Skip,
    check,
    hurt,
    say,
    step,
    words_of,
)

URLS = os.environ["CLIENTS_REGISTRY"].split(",")
ROWS, COLUMNS = 40, 200
PROTOBUF = {"use.deprecated.format": False}
# With --login: the same user at the listener with TLS and at the registry.
KAFKA = words_of("KCAT_CONFIG")
REGISTRY = {"basic.auth.user.info": f"{USER}:{PASSWORD}"} if USER else {}


def shown(topic: str, offset: int, urls: list[str], *texts: str) -> str:
    """Opens the console on a topic, as one types it, until the texts stand on the screen; what it shows of the first
    one's value."""
    words = [os.path.join(os.path.dirname(sys.executable), "kaskade"), "consumer", "-b", BOOTSTRAP, "-t", topic,
             "--partition", f"0:{offset}", "-v", "registry", "--registry", "url=" + ",".join(urls)]
    for option, settings in (("--kafka", KAFKA), ("--registry", REGISTRY)):
        words += [word for name, value in settings.items() for word in (option, f"{name}={value}")]
    screen = pyte.Screen(COLUMNS, ROWS)
    stream, end = pyte.ByteStream(screen), time.monotonic() + 60
    child, terminal = pty.fork()
    if child == 0:
        os.execve(words[0], words, {**os.environ, "TERM": "xterm-256color"})
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", ROWS, COLUMNS, 0, 0))
    try:
        while not all(any(text in line for line in screen.display) for text in texts):
            check(time.monotonic() < end, "the screen shows: " + " / ".join(" ".join(screen.display).split()))
            if select.select([terminal], [], [], 0.2)[0]:
                stream.feed(os.read(terminal, 65536))
        return next(line[line.index("{"):line.rindex("}") + 1] for line in screen.display if texts[0] in line)
    finally:
        os.write(terminal, b"\x03")
        with contextlib.suppress(OSError):  # the terminal is gone when it has ended
            while select.select([terminal], [], [], 10)[0]:
                os.read(terminal, 65536)
        os.waitpid(child, 0)


def write(topic: str, serializer: Any, value: Any) -> int:
    """Sends one value; its offset."""
    stored: list[Any] = []
    producer = Producer({**KAFKA, "bootstrap.servers": BOOTSTRAP})
    data = serializer(value, SerializationContext(topic, MessageField.VALUE))
    producer.produce(topic, data, partition=0, on_delivery=lambda e, m: stored.append(e or m.offset()))
    producer.flush(30)
    check(stored and isinstance(stored[0], int), f"not stored: {stored}")
    return int(stored[0])


def client() -> SchemaRegistryClient:
    return SchemaRegistryClient({**REGISTRY, "url": ",".join(URLS)})


def shows(topic: str, serializer: Any, value: Any) -> str:
    return "shows " + shown(topic, write(topic, serializer, value), URLS[1:], PREFIX + "x")


VALUE = {"id": PREFIX + "x", "total": 9.5}
step("avro")(lambda: shows(PREFIX + "avro", AvroSerializer(client(), avro(ID, TOTAL)), VALUE))
step("json")(lambda: shows(PREFIX + "json", JSONSerializer(JSON, client()), VALUE))


@step("protobuf")
def _protobuf() -> str:
    order = order_class()
    return shows(PREFIX + "protobuf", ProtobufSerializer(order, client(), PROTOBUF), order(**VALUE))


for name in ("latest", "evolve"):
    say(name, skip="it only reads")
step("contract")(lambda: shows(os.environ["CLIENTS_AVRO_TOPIC"], AvroSerializer(client(), avro(ID, TOTAL)), VALUE))


@step("files")
def _files() -> str:
    order = files_order_class()
    latest = {**PROTOBUF, "auto.register.schemas": False, "use.latest.version": True}
    return shows(os.environ["CLIENTS_FILES_TOPIC"], ProtobufSerializer(order, client(), latest),
                 order(id=PREFIX + "x", total={"amount": 9.5}))


say("administration", skip="it only reads")


@step("node-killed")
def _node_killed() -> str:
    if not PREFIX:
        raise Skip("no cluster of our own")
    topic = PREFIX + "killed"
    offset = write(topic, AvroSerializer(client(), avro(ID, TOTAL)), VALUE)
    killed = int(hurt("kill", topic))
    began = time.monotonic()
    shown(topic, offset, URLS[killed - 1:] + URLS[:killed - 1], PREFIX + "x")
    took_s = time.monotonic() - began
    hurt("start")
    return f"node {killed} killed, whose registry is named first: the record is shown within {took_s:.1f} s"

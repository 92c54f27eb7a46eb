"""What the topics' modules stand on: values are checked and signed as their contracts ask, before they are
sent. Made by `writ generate python`; pyproject.toml lists what it needs.

    with Producer("127.0.0.1:9092", key_file="shop.key") as producer:
        producer.send(orders.TOPIC, orders.Order(id="o-1"), key="o-1")
    for record in Consumer("127.0.0.1:9092", "billing", orders.TOPIC):
        print(record.value.id)

Where values name their schema (a contract's framing), give both registry="http://node1:9192,http://node2:9192".
To log in there, use "https://user:password@node1:9192", or a dictionary with the settings of Confluent's client.
"""
from __future__ import annotations

import contextlib
import dataclasses
import datetime
import functools
import importlib
import threading
import typing
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, Generic, TypeVar

import confluent_kafka

from ._acceptance import acceptor
from ._buffer import FLUSH_S, Buffer
from ._buffer import NotSent as NotSent  # noqa: PLC0414 (exported)
from ._database import Database
from ._dispatch import Dispatcher
from ._fields import Fields as Fields  # noqa: PLC0414 (exported)
from ._fields import hide_from_pydantic
from ._json_format import Typing, parse_with_decimals, serialize
from ._messages import Messages
from ._progress import Progress
from ._record_rules import check_record
from ._sending import Outgoing
from ._sign import SIGNATURE_HEADER, Signer
from ._tables import OUTBOX_ID_HEADER
from ._values import Invalid as Invalid  # noqa: PLC0414 (exported)
from ._values import _classes, _fields_of
from ._values import _kept as _kept  # noqa: PLC0414 (values that release 0.4.0 has pickled name it)

T = TypeVar("T")
F = TypeVar("F", bound=Callable[..., object])
_NO_DATABASE = object()  # a sessionmaker that is still None must not turn the inbox off
_EPOCH = datetime.datetime.fromisoformat("1970-01-01T00:00:00+00:00")
_PARTS = (bytes, str, type(None))  # of a record
_MILLISECOND = datetime.timedelta(milliseconds=1)
Headers = Mapping[str, str | bytes] | Sequence[tuple[str, str | bytes | None]]
RegistrySettings = str | Mapping[str, str]
Time = datetime.time  # for the topics' modules, whose classes may have a field named time


@dataclasses.dataclass(kw_only=True)
class Object(Fields):  # type: ignore[misc,unused-ignore]
    """A JSON object. extra_ has the members for which the class has no field, and optional members that are null, so
    that they are written again. It takes no part in comparisons, repr or dataclasses.asdict."""

    if typing.TYPE_CHECKING:
        extra_: dict[str, Any] = dataclasses.field(default_factory=dict)
    else:
        extra_: dataclasses.InitVar = None

        def __post_init__(self, extra_: Mapping[str, Any] | None) -> None:
            self.extra_ = dict(extra_ or {})


hide_from_pydantic(Object, "extra_")


@dataclasses.dataclass(frozen=True)
class Topic(Generic[T]):
    """One topic's contract, and the type of its values."""

    name: str
    type: Any
    format: str = "json"
    framing: str = "none"
    schema: str = "true"
    formats_count: bool = False
    key_required: bool = False
    key_text: bool = False
    headers: tuple[str, ...] = ()
    signed: bool = False
    signed_headers: tuple[str, ...] = ()
    most_bytes: int = 1 << 20
    deletes: bool = False
    key: Topic[Any] | None = None  # where keys have a schema: their type, format and framing
    partitioner: str | None = None
    messages: Messages | None = None  # where the type alone does not identify a message
    resolvable: bool = dataclasses.field(default=False, repr=False, compare=False)  # value.accept
    once_header: str = ""
    once_signature: bool = False
    once_cloudevent: bool = False
    compacted: bool = False

    def __getstate__(self) -> dict[str, Any]:
        return dict(_fields_of(self))

    def encode(self, value: T) -> bytes:
        """The record's value. Raises Invalid where the cluster would refuse it."""
        if self.format == "avro":
            return typing.cast(bytes, self._avro.encode(value))
        if self.format != "json":
            return value  # type: ignore[return-value]
        data: bytes = serialize(value)
        if not self._accepts(data):
            self._typing.check(parse_with_decimals(data))
        return data

    def decode(self, data: bytes, written: str | None = None, headers: Sequence[tuple[str, bytes | None]] | None = None) -> T:
        """What encode was given. Raises Invalid for a value that is not of the type. written: the schema that an
        Avro value names, if it is another one. headers: the record's, which can identify its message."""
        value: Any = self._typing.read_text(data) if self.format == "json" and not self.messages else None
        if self.format not in ("avro", "json"):
            value = data
        elif value is None:
            try:
                value = self._avro.decode(data, written) if self.format == "avro" else parse_with_decimals(data)
            except ValueError as error:
                raise Invalid("payload.malformed", "", str(error)) from None
            if self.format == "json":
                value = self._typing.read(value, self.messages, headers or ())
            elif self.messages:
                value = self.messages.identify(value, headers or ())
        typed: T = value
        return typed

    @functools.cached_property
    def _avro(self) -> Any:
        return importlib.import_module("._avro_codec", __package__).Codec(self.schema, _classes(self.type, []), resolvable=self.resolvable)

    @functools.cached_property
    def _typing(self) -> Typing:
        return Typing(self.type, self.schema, formats_count=self.formats_count)

    @functools.cached_property
    def _accepts(self) -> Callable[[bytes], bool]:
        accepts: Callable[[bytes], bool] = acceptor(self.schema, self.formats_count)
        return accepts

    def check(self, data: Any) -> None:
        """Raises Invalid where JSON breaks the schema; data as json.loads gives it."""
        with contextlib.suppress(ValueError):  # it has no text
            if self._accepts(serialize(data)):
                return
        self._typing.check(data)


# ---- Records ----

def _registry(settings: RegistrySettings | None, kafka: Mapping[str, Any]) -> Any:
    settings = settings or getattr(kafka, "schema_registry", None)  # the pytest fixture's writ.config() has it
    return importlib.import_module("._registry", __package__).Registry(settings, kafka) if settings else None


def _needs_registry(topic: Topic[Any], part: str = "value") -> ValueError:
    return ValueError(f"the {part}s of {topic.name} name their schema: give registry=, the address of the cluster's "
                      "schema registry")


def _bytes(value: str | bytes | None) -> bytes | None:
    return value.encode() if isinstance(value, str) else value


@contextlib.contextmanager
def _of_key() -> Iterator[None]:
    """What is wrong with a key has a code of its own."""
    try:
        yield
    except Invalid as error:
        if not error.code.startswith("payload."):
            raise
        raise Invalid("key.invalid", error.path, "the key: " + error.why) from None


def _headers_of(given: Headers) -> list[tuple[str, bytes | None]]:
    """An inbox would take a new record with a copied identity for a repeat."""
    return [(name, _bytes(v)) for name, v in (given.items() if isinstance(given, Mapping) else given)
            if name not in (OUTBOX_ID_HEADER, "writ-inbox-id")]


def _key_of(topic: Topic[Any], key: object, headers: list[tuple[str, bytes | None]], encode: Callable[..., bytes]) -> bytes | None:
    if key is None:
        return None
    if topic.key:
        with _of_key():
            key = encode(topic.key, "key", key, headers)
    elif topic.key_text and isinstance(key, bytes) and key.decode(errors="ignore").encode() != key:
        raise Invalid("key.invalid", "", "the key is not UTF-8 text")
    if isinstance(key, bytes):
        return key
    if isinstance(key, str):
        return key.encode()
    raise TypeError(f"a key of {topic.name} is a text or bytes, not {type(key).__name__}")


class Producer(contextlib.AbstractContextManager["Producer"]):
    """Sends values to topics. servers: "host:port,..." or the settings of confluent-kafka's Producer. Without a
    key_file (`writ key new --out`) or signer, records are not signed. May be shared by threads."""

    def __init__(self, servers: str | Mapping[str, Any], key_file: str | None = None, *,
                 signer: Signer | None = None, registry: RegistrySettings | None = None) -> None:
        own = {"bootstrap.servers": servers} if isinstance(servers, str) else servers
        self._buffer = Buffer(own, self)
        self._signer = Signer.from_file(key_file) if key_file else signer
        self._registry = _registry(registry, own)
        self._blocks = 0  # open with blocks
        self._lock = threading.Lock()

    def send(self, topic: Topic[T], value: T | None, key: object = None, headers: Headers = ()) -> None:
        """Takes a record, and sends it in the background. value None: a tombstone. key: a value of the keys'
        schema, or without one a text or bytes. Raises Invalid, and sends nothing, where the cluster would refuse it;
        what the cluster refuses all the same is told by flush."""
        sent = _headers_of(headers) if headers else []
        if topic.messages:
            topic.messages.add_headers(value, sent)
        key_data = key if type(key) is bytes and not (topic.key or topic.key_text) else _key_of(topic, key, sent, self._encode)
        data = None if value is None else topic.encode(value) if topic.framing == "none" else self._encode(topic, "value", value, sent)
        if not isinstance(data, _PARTS) or (sent and not all(isinstance(v, _PARTS) for _, v in sent)):
            raise TypeError(f"the value and the headers of {topic.name} must be bytes or text")
        record = Outgoing(topic.name, key_data, data if type(data) is bytes else _bytes(data), sent)
        check_record(topic, key_data, record.value, sent, record.length)
        if topic.signed and not self._signer:
            raise Invalid("signature.missing", "", f"the contract requires a signature in the header {SIGNATURE_HEADER}")
        if self._signer:
            record.add_header(SIGNATURE_HEADER, self._signer.sign(topic.name, key_data, data, sent, topic.signed_headers))
        self._buffer.add(record, (topic, value, key, headers), topic.partitioner)

    def _encode(self, topic: Topic[Any], part: str, value: object, headers: list[tuple[str, bytes | None]]) -> bytes:
        data = topic.encode(value)
        if topic.framing == "none":
            return data
        if not self._registry:
            raise _needs_registry(topic, part)
        return bytes(self._registry.add(topic.name, part, topic.format, topic.schema, topic.framing, data, headers))

    def flush(self, timeout: float = FLUSH_S) -> None:
        """Waits until all is stored. Raises NotSent with the records of this thread or task that the cluster has refused
        since its last flush, or TimeoutError. The Producer's creator, and a caller that has sent nothing, also get
        those of callers that never flush."""
        self._buffer.flush(timeout)

    def __enter__(self) -> Producer:  # noqa: PYI034 (Self needs Python 3.11)
        with self._lock:
            self._blocks += 1
        return self

    def __exit__(self, kind: object, value: object, trace: object) -> None:
        with self._lock:
            self._blocks = max(self._blocks - 1, 0)
            is_last = not self._blocks
        if kind is None:
            self._buffer.flush(FLUSH_S, is_last)
        else:  # the application's exception must remain the one that is raised
            self._buffer.leave_block(value, is_last)


class _Cached(Generic[T]):
    """As functools.cached_property, without the lock that it has before Python 3.12."""

    def __init__(self, compute: Callable[[Any], T], name: str = "") -> None:
        self._compute, self._name, self.__doc__ = compute, name or compute.__name__, compute.__doc__

    def __get__(self, instance: Any, _kind: object = None) -> T:
        if instance is None:
            return self  # type: ignore[return-value]
        value = instance.__dict__[self._name] = self._compute(instance)
        return value


@dataclasses.dataclass(frozen=True)
class Record(Generic[T]):
    """One record as it was read. value is read when it is asked for, and raises Invalid where it is not of the
    topic's type, as values from before a change of the contract may be."""

    topic: Topic[T]
    partition: int
    offset: int
    time: datetime.datetime
    key: bytes | None
    data: bytes | None
    headers: tuple[tuple[str, bytes | None], ...]
    registry: Any = dataclasses.field(default=None, repr=False, compare=False)

    @_Cached
    def value(self) -> T:
        """The value; a tombstone has none and raises Invalid (data is None)."""
        if self.data is None:
            raise Invalid("payload.invalid", "", "the value is null")
        if self.topic.framing == "none":
            return self.topic.decode(self.data, None, self.headers)
        return self._decode(self.topic, "value", self.data)

    @_Cached
    def typed_key(self) -> Any:
        """The key as a value of the keys' schema; without one, key."""
        if self.key is None or self.topic.key is None:
            return self.key
        with _of_key():
            return self._decode(self.topic.key, "key", self.key)

    def _decode(self, topic: Topic[T], part: str, data: bytes) -> T:
        if topic.framing == "none":
            return topic.decode(data, None, self.headers)
        if topic.format == "avro" and not self.registry:
            raise _needs_registry(topic, part)
        name, data = importlib.import_module("._registry", __package__).split(part, topic.framing, data, self.headers)
        return topic.decode(data, self.registry.schema(name) if topic.format == "avro" else None, self.headers)


def _time(record: Any) -> datetime.datetime:
    milliseconds: int = record._timestamp_ms
    return _EPOCH + _MILLISECOND * milliseconds


Record.time = _Cached(_time, "time")  # type: ignore[misc,assignment,unused-ignore]  # in the class, it would be the field's default


class Consumer(contextlib.AbstractContextManager["Consumer[T]"], Generic[T]):
    """Reads a topic as a member of a consumer group, from its beginning when the group is new. servers: as for
    Producer. Ends when it is closed. A record is committed once it is handled: at commit, or when its iterator is
    resumed; if poll has returned it, when the next one is asked for or the with block ends without an exception. Any
    other record is delivered again, and RuntimeError is raised when it is left for the third time in a row."""

    def __init__(self, servers: str | Mapping[str, Any], group: str, topic: Topic[T] | None = None, *,
                 registry: RegistrySettings | None = None) -> None:
        own = {"bootstrap.servers": servers} if isinstance(servers, str) else servers
        self._registry = _registry(registry, own)
        self._topics: dict[str, Topic[Any]] = {}
        if topic:
            self._add_topic(topic)
        self._client = confluent_kafka.Consumer({"auto.offset.reset": "earliest", **own, "group.id": group,
                                                 "enable.auto.offset.store": False})
        if topic:
            self._client.subscribe([topic.name])
        self._topic = topic  # None if the records can be of several
        self._has_bytes = topic is not None and topic.format not in ("avro", "json") and topic.framing == "none"  # as its values
        self._progress = Progress(self._client, str(own.get("enable.auto.commit", True)).lower() in ("true", "t", "1"))
        self._dispatcher = Dispatcher(self._client, self._progress, group)
        self._closed = False

    def _add_topic(self, topic: Topic[Any]) -> None:
        if not self._registry and topic.framing != "none" and topic.format == "avro":
            raise _needs_registry(topic)
        self._topics[topic.name] = topic

    def on(self, *topics: Topic[Any], database: object = _NO_DATABASE) -> Callable[[F], F]:
        """Decorates the handler that run calls for these topics: handler(event) or handler(event, record). With a
        database, such as a sessionmaker or django.db.connection, it is handler(event, db) or handler(event, db, record),
        and what it does in the transaction db takes effect once for each event."""
        store = None if database is _NO_DATABASE else Database(database)

        def register(handler: F) -> F:
            if not topics:
                raise TypeError("a handler needs at least one topic")
            for topic in topics:
                self._dispatcher.add(topic, handler, store)
                self._add_topic(topic)
            return handler
        return register

    def run(self) -> None:
        """Calls the handlers until stop is called. Raises a handler's exception, and its record is delivered again."""
        if self._topics and (not self._topic or len(self._topics) > 1):
            self._topic, self._has_bytes = None, False
            self._client.subscribe(list(self._topics))
        self._dispatcher.run(list(self._topics), self._next)

    def stop(self) -> None:
        """Makes run return once the running handler has finished. A handler or another thread may call it."""
        self._dispatcher.stopping.set()

    def poll(self, timeout: float = 1) -> Record[T] | None:
        """The next record, or None when there was none in time."""
        return self._next(None, timeout)

    def _next(self, iterator: object, timeout: float) -> Record[T] | None:
        message = self._progress.next(iterator, timeout)
        if message is None:
            return None
        record: Record[T] = object.__new__(Record)  # a frozen class's __init__ takes longer than the client's poll
        fields, topic = record.__dict__, self._topic or self._topics[message.topic()]
        fields["topic"], fields["partition"], fields["offset"] = topic, message.partition() or 0, message.offset() or 0
        fields["_timestamp_ms"], fields["key"], fields["data"] = message.timestamp()[1], message.key(), message.value()
        fields["headers"], fields["registry"] = tuple(message.headers() or ()), self._registry
        if self._has_bytes and fields["data"] is not None:
            fields["value"] = fields["data"]
        return record

    def __iter__(self) -> Iterator[Record[T]]:
        iterator = object()
        while not self._closed:
            if (record := self._next(iterator, 1)) is not None:
                yield record

    def commit(self) -> None:
        """Declares all records so far as handled, and waits until the group has stored that."""
        self._progress.commit()

    def close(self) -> None:
        """Commits the records that were handled, and leaves the group."""
        self._closed = True
        self._progress.close()

    def __exit__(self, kind: object = None, *_: object) -> None:
        try:
            self._progress.end_block(has_failed=kind is not None)
        finally:
            self.close()

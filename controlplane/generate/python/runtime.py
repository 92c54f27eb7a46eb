"""What the topics' modules stand on: values are checked and signed as their contracts ask, before they are
sent. Made by `writ generate python`; needs confluent-kafka, jsonschema and cryptography.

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
import itertools
import json
import re
import sys
import threading
import types
import typing
import unicodedata
from collections.abc import Iterable, Iterator, Mapping, Sequence
from decimal import Decimal
from fractions import Fraction
from typing import Any, Generic, Literal, TypeVar, Union

import confluent_kafka
import jsonschema  # type: ignore[import-untyped,unused-ignore]

from ._fields import Fields as Fields  # noqa: PLC0414 (exported)
from ._fields import hide_from_pydantic
from ._outbox import FLUSH_S, Outbox, Unsent
from ._outbox import NotSent as NotSent  # noqa: PLC0414 (exported)
from ._progress import Progress
from ._sending import Outgoing
from ._sign import SIGNATURE_HEADER, Signer

T = TypeVar("T")
_DIGITS_MAX = 4000  # of a number that becomes an int
_EPOCH = datetime.datetime.fromisoformat("1970-01-01T00:00:00+00:00")
Headers = Mapping[str, str | bytes] | Sequence[tuple[str, str | bytes | None]]
RegistrySettings = str | Mapping[str, str]
Time = datetime.time  # for the topics' modules, whose classes may have a field named time


class Invalid(ValueError):
    """The cluster would refuse it: code, place (a JSON Pointer) and words are those of Writ's own refusals."""

    def __init__(self, code: str, path: str, why: str) -> None:
        super().__init__(f"{code} at {path}: {why}" if path else f"{code}: {why}")
        self.code, self.path, self.why = code, path, why


# ---- Values of classes as JSON has them, and back ----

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


def _converted(kind: Any, base: Any, value: Any) -> Any:
    return kind(*base.__reduce__(value)[1]) if issubclass(base, (datetime.date, datetime.time)) else kind(value)


@functools.cache
def _keeping(base: type) -> type:
    def reduce(self: Any, _protocol: int) -> Any:
        return _kept, (_converted(base, base, self), self._written)
    return type(base.__name__, (base,), {"_written": None, "__reduce_ex__": reduce})


def _kept(value: Any, written: Any) -> Any:
    """An equal value that remembers how it was written, where its type cannot: the digits of a number, the text of a
    time, the branch of a union. Values that are computed from it do not."""
    base: Any = type(value)
    found = _converted(_keeping(base), base, value)
    found._written = written
    return found


@functools.cache
def _hints(kind: type) -> dict[str, Any]:
    return typing.get_type_hints(kind)


def _name(field: dataclasses.Field[Any]) -> str:
    return str(field.metadata.get("name", field.name))


def _plain(value: Any) -> Any:
    """Members that are None and may be missing are left out."""
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        members = ((f, getattr(value, f.name)) for f in dataclasses.fields(value))
        found = {_name(f): _plain(v) for f, v in members if v is not None or f.default is not None}
        return found | {name: _plain(v) for name, v in getattr(value, "extra_", {}).items() if name not in found}
    if getattr(value, "_written", None) is not None and isinstance(value, (float, datetime.date)):
        return typing.cast(Any, value)._written
    if isinstance(value, datetime.datetime):
        if value.tzinfo is None:
            raise Invalid("payload.invalid", "", f"{value} has no time zone")
        return value.isoformat().replace("+00:00", "Z")
    if isinstance(value, datetime.date):
        return value.isoformat()
    if isinstance(value, Mapping):
        return {str(k): _plain(v) for k, v in value.items()}
    if isinstance(value, (list, tuple)):
        return [_plain(v) for v in value]
    return value


def _text(value: Any) -> str:
    """JSON in which decimals keep their digits, as json.dumps cannot write them."""
    if isinstance(value, Decimal) and value.is_finite():
        return str(value)
    if isinstance(value, dict):
        return "{" + ",".join(f"{json.dumps(k, ensure_ascii=False)}:{_text(v)}" for k, v in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ",".join(map(_text, value)) + "]"
    try:
        return json.dumps(value, ensure_ascii=False, allow_nan=False)
    except (TypeError, ValueError) as error:
        raise Invalid("payload.malformed", "", str(error)) from None


class _Unfit(Exception):
    """A value is not of the type that was tried."""


def _classes(kind: Any, found: list[Any]) -> list[Any]:
    """All generated classes that a type leads to."""
    if dataclasses.is_dataclass(kind) and isinstance(kind, type) and kind not in found:
        found.append(kind)
        for field in dataclasses.fields(kind):
            _classes(_hints(kind)[field.name], found)
    for argument in typing.get_args(kind):
        _classes(argument, found)
    return found


def _typed_class(kind: type, data: Any, lenient: bool) -> Any:
    if not isinstance(data, dict):
        raise _Unfit
    given, extra = {}, dict(data)
    for field in dataclasses.fields(kind):
        name = _name(field)
        if name in data:
            given[field.name] = _typed(_hints(kind)[field.name], data[name], lenient)
            if data[name] is not None or field.default is not None:
                del extra[name]
        elif field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING:
            raise _Unfit
    return kind(**given, extra_=extra) if issubclass(kind, Object) else kind(**given)


def _typed_choice(choices: Sequence[Any], data: Any, lenient: bool) -> Any:
    """The first type that fits, and rather one that knows all members or is the data's own."""
    def distance(kind: Any) -> int:
        if dataclasses.is_dataclass(kind) and isinstance(data, dict):
            return len(data.keys() - {_name(f) for f in dataclasses.fields(kind)})
        return int((kind is float and isinstance(data, int)) or (kind is int and isinstance(data, Decimal)) or
                   (kind is datetime.datetime and datetime.date in choices))
    for leniently in (False, True) if lenient else (False,):
        for kind in sorted(choices, key=distance):
            with contextlib.suppress(_Unfit):
                return _typed_strictly(kind, data, leniently)
    raise _Unfit


def _typed_time(kind: Any, data: Any) -> Any:
    try:
        text = re.sub(r"\.(\d+)", lambda digits: "." + digits[1][:6].ljust(6, "0"), data).upper()
        value = kind.fromisoformat(text[:-1] + "+00:00" if text[-1] == "Z" else text)
    except (TypeError, ValueError, IndexError):
        raise _Unfit from None
    usual = value.isoformat().replace("+00:00", "Z") == data and getattr(value, "tzinfo", True) is not None
    return value if usual else _kept(value, data)


def _is_integer(data: Any) -> bool:
    if isinstance(data, Decimal):
        return data == data.to_integral_value()
    return (isinstance(data, int) and not isinstance(data, bool)) or (isinstance(data, float) and data.is_integer())


def _typed_number(kind: Any, data: Any) -> Any:
    if not isinstance(data, (int, Decimal)) or isinstance(data, bool):
        raise _Unfit
    if kind is float:
        value = float(Decimal(data))
        return value if repr(value) == str(data) else _kept(value, data)
    if kind is int and (not _is_integer(data) or Decimal(data).adjusted() >= _DIGITS_MAX):
        raise _Unfit
    return kind(data)


def _typed_scalar(kind: Any, data: Any) -> Any:
    if kind in (datetime.datetime, datetime.date):
        return _typed_time(kind, data)
    if kind in (int, float, Decimal):
        return _typed_number(kind, data)
    if kind in (str, bool, bytes, type(None)) and not isinstance(data, kind):
        raise _Unfit
    return data


def _typed_strictly(kind: Any, data: Any, lenient: bool) -> Any:
    origin, arguments = typing.get_origin(kind), typing.get_args(kind)
    if origin in (Union, types.UnionType):
        return _typed_choice(arguments, data, lenient)
    if origin is Literal:
        for literal in arguments:
            if data == literal and isinstance(data, bool) == isinstance(literal, bool):
                return literal
        raise _Unfit
    if origin is list:
        if not isinstance(data, list):
            raise _Unfit
        return [_typed(arguments[0], item, lenient) for item in data]
    if origin is dict:
        if not isinstance(data, dict):
            raise _Unfit
        return {name: _typed(arguments[1], item, lenient) for name, item in data.items()}
    if dataclasses.is_dataclass(kind) and isinstance(kind, type):
        return _typed_class(kind, data, lenient)
    return _typed_scalar(kind, data)


def _typed(kind: Any, data: Any, lenient: bool) -> Any:
    """lenient: the data is valid, so a part that its annotation does not describe stays as JSON has it."""
    try:
        return _typed_strictly(kind, data, lenient)
    except _Unfit:
        if lenient:
            return data
        raise


def _multiple_of(validator: Any, step: Any, data: Any, _schema: Any) -> Iterator[Any]:
    """Exact, where jsonschema's own fails on decimals with many digits."""
    if validator.is_type(data, "number") and abs(Decimal(str(data)).adjusted()) < _DIGITS_MAX and (
            Fraction(str(data)) % Fraction(str(step))):
        yield jsonschema.ValidationError(f"must be multiple of {step}")


# ---- JSON Schema's patterns are ECMA-262's; jsonschema hands them to Python's re ----

_TOKEN = re.compile(r"\\[pPu]\{[^}]*\}|\\u[dD][89abAB]..\\u[dD][c-fC-F]..|\\k<[^>]*>|\\c[A-Za-z]|\\.|.", re.DOTALL)
_SPACES = "\t\n\v\f\r\u2028\u2029\ufeff"  # and the category Zs
_CATEGORY = re.compile(r"\\[pP]\{(?:gc=|General_Category=)?(L[ultmo]?|M[nce]?|N[dlo]?|P[cdseifo]?|S[mcko]?|Z[slp]?"
                       r"|C[cfson]?)\}")


@functools.cache
def _ranges(category: str, more: str, wanted: bool) -> str:
    """For a class: the characters that are of a category or in more, or all others."""
    def is_in(code: int) -> bool:
        return unicodedata.category(chr(code)).startswith(category) or chr(code) in more
    runs = (list(run) for found, run in itertools.groupby(range(sys.maxunicode + 1), is_in) if found == wanted)
    return "".join(f"\\U{run[0]:08x}-\\U{run[-1]:08x}" for run in runs)


def _escape(token: str, in_class: bool) -> str:
    category = _CATEGORY.fullmatch(token)
    if category or token in (r"\s", r"\S"):
        ranges = _ranges(category[1] if category else "Zs", "" if category else _SPACES, token[1].islower())
        return ranges if in_class else f"[{ranges}]"
    if token.startswith(r"\u{"):
        return r"\U" + token[3:-1].lstrip("0").zfill(8)
    if token.startswith(r"\u") and len(token) > 2:  # a pair of surrogates
        return str(json.loads(f'"{token}"'))
    if token.startswith(r"\k<"):
        return f"(?P={token[3:-1]})"
    return f"\\x{ord(token[2]) % 32:02x}" if token.startswith(r"\c") and len(token) > 2 else token


class _Pattern(str):
    """A pattern as re reads it; in words it is the schema's own. What re has no way to say stays, and raises
    re.error when it is used."""

    __slots__ = ("own",)
    own: str

    def __format__(self, _: str) -> str:
        return self.own


def _pattern(own: str) -> _Pattern:
    out: list[str] = []
    begun = None  # where in out the class at hand begins
    for token in _TOKEN.findall(own):
        if token[0] == "\\":
            out.append(_escape(token, begun is not None))
        elif begun is None:
            begun = len(out) if token == "[" else None
            if out[-3:] == ["(", "?", "<"] and token not in "=!":
                out[-1] = "P<"
            out.append({"$": r"\Z", ".": r"[^\n\r\u2028\u2029]"}.get(token, token))
        elif token == "]":
            whole = "".join(out[begun:]) + "]"
            out[begun:], begun = [{"[]": "(?!)", "[^]": "(?s:.)"}.get(whole, whole)], None
        else:
            out.append("\\" + token if token in "[&~|" else token)
    pattern = _Pattern(f"(?a:{''.join(out)})")
    pattern.own = own
    return pattern


class _ByPattern(dict[str, Any]):
    """patternProperties, into which a $ref leads by the schema's own pattern."""

    def __missing__(self, own: str) -> Any:
        return dict(self)[_pattern(own)]


def _for_re(schema: Any) -> Any:
    """The schema with its patterns translated."""
    if isinstance(schema, list):
        return [_for_re(item) for item in schema]
    if not isinstance(schema, dict):
        return schema
    found = dict(schema)
    for word, value in schema.items():
        if word == "pattern" and isinstance(value, str):
            found[word] = _pattern(value)
        elif word == "patternProperties" and isinstance(value, dict):
            found[word] = _ByPattern({_pattern(name): _for_re(v) for name, v in value.items()})
        elif word in ("properties", "$defs", "definitions", "dependentSchemas", "dependencies") and isinstance(value, dict):
            found[word] = {name: _for_re(v) for name, v in value.items()}  # names, not keywords
        elif word not in ("const", "enum"):
            found[word] = _for_re(value)
    return found


# ---- JSON Schema's verdicts in Writ's words ----

_TYPES = ("null", "boolean", "integer", "number", "string", "array", "object")
# In the order in which Writ tells what is wrong in one place.
_WORDS = {
    "false": "is not allowed here", "type": "", "enum": "must be equal to one of the allowed values",
    "const": "must be equal to constant", "minimum": "must be >= {0}", "maximum": "must be <= {0}",
    "exclusiveMinimum": "must be > {0}", "exclusiveMaximum": "must be < {0}", "multipleOf": "must be multiple of {0}",
    "minLength": "must NOT have fewer than {0} characters", "maxLength": "must NOT have more than {0} characters",
    "pattern": 'must match pattern "{0}"', "format": 'must match format "{0}"',
    "required": "must have required property '{1}'", "additionalProperties": "must NOT have additional property '{1}'",
    "unevaluatedProperties": "must NOT have unevaluated property '{1}'",
    "minProperties": "must NOT have fewer than {0} properties", "maxProperties": "must NOT have more than {0} properties",
    "dependentRequired": "must have property '{1}'", "items": "must NOT have more items",
    "unevaluatedItems": "must NOT have unevaluated items", "minItems": "must NOT have fewer than {0} items",
    "maxItems": "must NOT have more than {0} items", "uniqueItems": "must NOT have duplicate items",
    "contains": "must contain at least 1 valid item(s)", "not": "must NOT be valid",
    "anyOf": "must match a schema in anyOf", "oneOf": "must match exactly one schema in oneOf"}


def _pointer(path: Iterable[Any]) -> str:
    return "".join("/" + str(p).replace("~", "~0").replace("/", "~1") for p in path)


def _place(data: Any, path: Sequence[Any]) -> list[int]:
    """Where it stands in the text: what comes first is told first."""
    place = []
    for step in path:
        place.append(step if isinstance(data, list) else list(data).index(step))
        data = data[step]
    return place


def _named(error: Any) -> str:
    """The property that an error is about."""
    if error.validator == "required":
        return next((str(n) for n in error.validator_value if n not in error.instance), "")
    known = error.schema.get("properties", {}) if isinstance(error.schema, dict) else {}
    return next((str(n) for n in error.instance if n not in known), "") if isinstance(error.instance, dict) else ""


def _words(error: Any) -> str:
    if error.validator == "type":
        asked = [error.validator_value] if isinstance(error.validator_value, str) else error.validator_value
        return "must be " + " or ".join(t for t in _TYPES if t in asked)
    words = _WORDS.get(error.validator or "false")
    return words.format(error.validator_value, _named(error)) if words else str(error.message)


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

    def encode(self, value: T) -> bytes:
        """The record's value. Raises Invalid where the cluster would refuse it."""
        if self.format == "avro":
            return typing.cast(bytes, self._avro.encode(value))
        if self.format != "json":
            return typing.cast(bytes, value)
        text = _text(_plain(value))
        self.check(json.loads(text, parse_float=Decimal))
        return text.encode()

    def decode(self, data: bytes, written: str | None = None) -> T:
        """What encode was given. Raises Invalid for a value that is not of the type. written: the schema that an
        Avro value names, if it is another one."""
        try:
            if self.format == "avro":
                return typing.cast(T, self._avro.decode(data, written))
            if self.format != "json":
                return typing.cast(T, data)
            plain = json.loads(data, parse_float=Decimal)
        except ValueError as error:
            raise Invalid("payload.malformed", "", str(error)) from None
        with contextlib.suppress(_Unfit):
            return typing.cast(T, _typed(self.type, plain, False))
        self.check(plain)
        return typing.cast(T, _typed(self.type, plain, True))

    @functools.cached_property
    def _avro(self) -> Any:
        return importlib.import_module("._avro", __package__).Codec(self.schema, _classes(self.type, []))

    @functools.cached_property
    def _validator(self) -> Any:
        schema = _for_re(json.loads(self.schema, parse_float=Decimal))
        kind = jsonschema.validators.validator_for(schema, default=jsonschema.Draft202012Validator)
        if isinstance(schema, dict):
            schema.pop("$schema", None)  # or a reference to the root would return to jsonschema's own class
        checker = kind.TYPE_CHECKER.redefine("integer", lambda _, data: _is_integer(data))
        extend: Any = jsonschema.validators.extend
        kind = extend(kind, {"multipleOf": _multiple_of}, type_checker=checker)
        return kind(schema, format_checker=kind.FORMAT_CHECKER if self.formats_count else None)

    def check(self, data: Any) -> None:
        """Raises Invalid where JSON breaks the schema; data as json.loads gives it."""
        errors = []
        with contextlib.suppress(re.error):  # a pattern that re cannot read: the cluster judges the rest
            for error in self._validator.iter_errors(data):
                errors.append(error)  # noqa: PERF402 (those before such a pattern are kept)
        if errors:
            rules = list(_WORDS)
            first = min(errors, key=lambda e: (_place(data, e.absolute_path),
                                               rules.index(e.validator) if e.validator in rules else -1))
            raise Invalid("payload.invalid", _pointer(first.absolute_path), _words(first))


# ---- Records ----

def _registry(settings: RegistrySettings | None, kafka: Mapping[str, Any]) -> Any:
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


class Producer(contextlib.AbstractContextManager["Producer"]):
    """Sends values to topics. servers: "host:port,..." or the settings of confluent-kafka's Producer. Without a
    key_file (`writ key new --out`) or signer, records are not signed. May be shared by threads."""

    def __init__(self, servers: str | Mapping[str, Any], key_file: str | None = None, *,
                 signer: Signer | None = None, registry: RegistrySettings | None = None) -> None:
        own = {"bootstrap.servers": servers} if isinstance(servers, str) else servers
        self._outbox = Outbox(own)
        self._signer = Signer.from_file(key_file) if key_file else signer
        self._registry = _registry(registry, own)
        self._blocks = 0  # open with blocks
        self._lock = threading.Lock()

    def send(self, topic: Topic[T], value: T | None, key: object = None, headers: Headers = ()) -> None:
        """Takes a record, and sends it in the background. value None: a tombstone. key: a value of the keys'
        schema, or without one a text or bytes. Raises Invalid, and sends nothing, where the cluster would refuse it;
        what the cluster refuses all the same is told by flush."""
        pairs = headers.items() if isinstance(headers, Mapping) else headers
        sent = [(name, _bytes(v)) for name, v in pairs]
        key_data = self._key(topic, key, sent)
        data = None if value is None else self._encode(topic, "value", value, sent)
        if not all(isinstance(part, (bytes, str, type(None))) for part in (data, *(v for _, v in sent))):
            raise TypeError(f"the value and the headers of {topic.name} must be bytes or text")
        self._check(topic, key_data, data, sent)
        if self._signer:
            signature = self._signer.sign(topic.name, key_data, data, sent, topic.signed_headers)
            sent.append((SIGNATURE_HEADER, signature))
        self._outbox.add(Outgoing(topic.name, key_data, _bytes(data), sent), Unsent(topic, value, key, headers),
                         topic.partitioner)

    def _encode(self, topic: Topic[Any], part: str, value: object, headers: list[tuple[str, bytes | None]]) -> bytes:
        data = topic.encode(value)
        if topic.framing == "none":
            return data
        if not self._registry:
            raise _needs_registry(topic, part)
        return bytes(self._registry.add(topic.name, part, topic.format, topic.schema, topic.framing, data, headers))

    def _key(self, topic: Topic[Any], key: object, headers: list[tuple[str, bytes | None]]) -> bytes | None:
        if key is None:
            return None
        if topic.key:
            with _of_key():
                return self._encode(topic.key, "key", key, headers)
        if not isinstance(key, (str, bytes)):
            raise TypeError(f"a key of {topic.name} is a text or bytes, not {type(key).__name__}")
        if topic.key_text and isinstance(key, bytes) and key.decode(errors="ignore").encode() != key:
            raise Invalid("key.invalid", "", "the key is not UTF-8 text")
        return _bytes(key)

    def _check(self, topic: Topic[Any], key: bytes | None, data: bytes | None,
               headers: list[tuple[str, bytes | None]]) -> None:
        size = len(key or b"") + len(data or b"") + sum(len(n.encode()) + len(v or b"") for n, v in headers)
        if size > topic.most_bytes:
            raise Invalid("record.too-large", "", f"is {size} bytes; at most {topic.most_bytes}")
        if data is None and not topic.deletes:
            raise Invalid("tombstone.forbidden", "", "null values need cleanup: compact or value.tombstones: allow")
        if key is None and topic.key_required:
            raise Invalid("key.required", "", "the contract requires a key")
        for name in topic.headers:
            if not any(n == name and v is not None for n, v in headers):
                raise Invalid("header.missing", name, "the contract requires this header, with a value")
        if topic.signed and not self._signer:
            raise Invalid("signature.missing", "", f"the contract requires a signature in the header {SIGNATURE_HEADER}")

    def flush(self, timeout: float = FLUSH_S) -> None:
        """Waits until all is stored. Raises NotSent with the records of this thread or task that the cluster has refused
        since its last flush, or TimeoutError. The Producer's creator, and a caller that has sent nothing, also get
        those of callers that never flush."""
        self._outbox.flush(timeout)

    def __enter__(self) -> Producer:  # noqa: PYI034 (Self needs Python 3.11)
        with self._lock:
            self._blocks += 1
        return self

    def __exit__(self, kind: object, value: object, trace: object) -> None:
        with self._lock:
            self._blocks = max(self._blocks - 1, 0)
            is_last = not self._blocks
        if kind is None:
            self._outbox.flush(FLUSH_S, is_last)
        else:  # the application's exception must remain the one that is raised
            self._outbox.log_rest(is_last)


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

    @functools.cached_property
    def value(self) -> T:
        """The value; a tombstone has none and raises Invalid (data is None)."""
        if self.data is None:
            raise Invalid("payload.invalid", "", "the value is null")
        return self._decode(self.topic, "value", self.data)

    @functools.cached_property
    def typed_key(self) -> Any:
        """The key as a value of the keys' schema; without one, key."""
        if self.key is None or self.topic.key is None:
            return self.key
        with _of_key():
            return self._decode(self.topic.key, "key", self.key)

    def _decode(self, topic: Topic[T], part: str, data: bytes) -> T:
        if topic.framing == "none":
            return topic.decode(data)
        if topic.format == "avro" and not self.registry:
            raise _needs_registry(topic, part)
        name, data = importlib.import_module("._registry", __package__).split(part, topic.framing, data, self.headers)
        return topic.decode(data, self.registry.schema(name) if topic.format == "avro" else None)


class Consumer(contextlib.AbstractContextManager["Consumer[T]"], Generic[T]):
    """Reads a topic as a member of a consumer group, from its beginning when the group is new. servers: as for
    Producer. Ends when it is closed. A record is committed once it is handled: at commit, or when its iterator is
    resumed; if poll has returned it, when the next one is asked for or the with block ends without an exception. Any
    other record is delivered again, and RuntimeError is raised when it is left for the third time in a row."""

    def __init__(self, servers: str | Mapping[str, Any], group: str, topic: Topic[T], *,
                 registry: RegistrySettings | None = None) -> None:
        if not registry and topic.framing != "none" and topic.format == "avro":
            raise _needs_registry(topic)
        own = {"bootstrap.servers": servers} if isinstance(servers, str) else servers
        self._registry = _registry(registry, own)
        self._client = confluent_kafka.Consumer({"auto.offset.reset": "earliest", **own, "group.id": group,
                                                 "enable.auto.offset.store": False})
        self._client.subscribe([topic.name])
        self._topic = topic
        self._progress = Progress(self._client, str(own.get("enable.auto.commit", True)).lower() in ("true", "t", "1"))
        self._closed = False

    def poll(self, timeout: float = 1) -> Record[T] | None:
        """The next record, or None when there was none in time."""
        return self._next(None, timeout)

    def _next(self, iterator: object, timeout: float) -> Record[T] | None:
        message = self._progress.next(iterator, timeout)
        if message is None:
            return None
        time = _EPOCH + datetime.timedelta(milliseconds=message.timestamp()[1])
        headers: Any = message.headers() or ()
        return Record(self._topic, message.partition() or 0, message.offset() or 0,
                      time, _bytes(message.key()), _bytes(message.value()), tuple((n, _bytes(v)) for n, v in headers),
                      self._registry)

    def __iter__(self) -> Iterator[Record[T]]:
        iterator = object()
        while not self._closed:
            if record := self._next(iterator, 1):
                yield record

    def commit(self) -> None:
        """Declares all records so far as handled, and waits until the group has stored that."""
        self._progress.commit()

    def close(self) -> None:
        """Commits the records that were handled, and leaves the group."""
        self._closed = True
        try:
            self._progress.abandon(has_failed=sys.exc_info()[0] is not None)
        finally:
            self._client.close()

    def __exit__(self, kind: object = None, *_: object) -> None:
        try:
            if kind is None and self._progress.iterator is None:
                self._progress.handled()
        finally:
            self.close()

"""Any Kafka request and response, by the declarations in node/wire. Messages are dictionaries."""
import base64
import dataclasses
import pathlib
import re
import socket
import struct
from collections.abc import Callable
from typing import Any, Self

import node
from support.share_worker import Reader

WIRE = pathlib.Path(node.ROOT, "node", "wire")
NUMBERS = {"BOOL": "?", "INT8": "b", "INT16": "h", "UINT16": "H", "INT32": "i", "INT64": "q", "FLOAT64": "d"}
Message = dict[str, Any]


@dataclasses.dataclass
class Field:
    name: str
    type: str  # a primitive type, or the name of a struct
    versions: range
    tag: int | None
    is_list: bool
    is_optional: bool  # a struct behind a byte that says whether it is there
    default: Any = None


@dataclasses.dataclass
class Api:
    key: int
    name: str
    prefix: str  # of its structs
    versions: range
    flexible_from: int


def macros(text: str) -> list[tuple[str, list[str]]]:
    text = re.sub(r'/\*.*?\*/|"(?:\\.|[^"\\])*"', "", text, flags=re.DOTALL)
    text = re.sub(r"\b(FROM|BETWEEN|NULL_FROM|TAG)\(([^()]*)\)", lambda m: m[2].replace(",", " "), text)
    return [(name, [word.strip() for word in words.split(",")]) for name, words in re.findall(r"(\w+)\(([^()]*)\)", text)]


def parse_field(macro: str, words: list[str]) -> Field:
    first, last = [*map(int, words[2].split()), 32767][:2]
    tag = "" if macro == "OBJECT_OR_NULL" else words[3 if macro == "OBJECT" else 4]
    field = Field(words[1], words[0], range(first, last + 1), int(tag) if tag.isdigit() else None,
                  macro in ("ARRAY", "OBJECTS"), macro == "OBJECT_OR_NULL")
    if field.is_list:
        field.default = []
    elif macro == "VALUE":
        named = {"EMPTY": b"", "IS_NULL": None, "ZERO_ID": bytes(16), "true": 1, "INT32_MAX": 2**31 - 1, "INT64_MAX": 2**63 - 1}
        field.default = named.get(words[5], int(words[5]) if re.fullmatch(r"-?\d+", words[5]) else 0)
    return field


def read_structs() -> dict[str, list[Field]]:
    structs: dict[str, list[Field]] = {}
    for path in sorted(set(WIRE.glob("def/*.def")) - {WIRE / "def" / "all.def"}):
        for macro, words in macros(path.read_text()):
            if macro == "STRUCT":
                fields = structs[words[0]] = []
            elif macro != "END":
                fields.append(parse_field(macro, words))
    return structs


def read_apis(wire: pathlib.Path = WIRE) -> dict[str, Api]:
    rows = re.findall(r'^API\((\d+),\s*\w+,\s*(\w+),\s*"(\w+)",' + r"\s*(\d+)," * 6, (wire / "api.def").read_text(), re.MULTILINE)
    return {name: Api(int(key), name, prefix, range(int(served), int(last) + 1), int(flexible))
            for key, prefix, name, _, last, served, _, _, flexible in rows}


STRUCTS, APIS = read_structs(), read_apis()


def varint(n: int) -> bytes:
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def example(name: str, choose: Callable[[str, Field], Any]) -> Message:
    """A struct with one item in each list. choose(struct, field) gives a value, or None for the field's default."""
    message = {}
    for f in STRUCTS[name]:
        value = example(f.type, choose) if f.type in STRUCTS else choose(name, f)
        if value is not None and f.tag is None and not f.is_optional:
            message[f.name] = [value] if f.is_list else value
    return message


@dataclasses.dataclass
class Codec:
    version: int
    flexible: bool

    def put_length(self, n: int, layout: str) -> bytes:
        return varint(n + 1) if self.flexible else struct.pack(layout, n)

    def put_value(self, kind: str, value: Any) -> bytes:
        if kind in STRUCTS:
            return self.put_struct(kind, value or {})
        if kind in NUMBERS:
            return struct.pack(">" + NUMBERS[kind], value)
        if kind == "UUID":
            return bytes(value)
        data = value.encode() if isinstance(value, str) else value
        return self.put_length(-1 if data is None else len(data), ">h" if kind == "STRING" else ">i") + (data or b"")

    def put_field(self, f: Field, value: Any) -> bytes:
        if f.is_list:
            count = -1 if value is None else len(value)
            return self.put_length(count, ">i") + b"".join(self.put_value(f.type, item) for item in value or [])
        return b"\xff" if f.is_optional else self.put_value(f.type, value)

    def put_struct(self, name: str, message: Message) -> bytes:
        fields = [f for f in STRUCTS[name] if self.version in f.versions]
        out = b"".join(self.put_field(f, message.get(f.name, f.default)) for f in fields if f.tag is None)
        tagged = sorted((f.tag, self.put_field(f, message[f.name])) for f in fields if f.tag is not None and f.name in message)
        if self.flexible:
            out += varint(len(tagged)) + b"".join(varint(tag) + varint(len(data)) + data for tag, data in tagged)
        return out

    def take_length(self, r: Reader, layout: str) -> int:
        return r.count() if self.flexible else max(r.fixed(layout)[0], 0)

    def take_value(self, r: Reader, kind: str) -> Any:
        if kind in STRUCTS:
            return self.take_struct(r, kind)
        if kind in NUMBERS:
            return r.fixed(NUMBERS[kind])[0]
        return r.raw(16 if kind == "UUID" else self.take_length(r, "h" if kind == "STRING" else "i"))

    def take_field(self, r: Reader, f: Field) -> Any:
        if f.is_list:
            return [self.take_value(r, f.type) for _ in range(self.take_length(r, "i"))]
        return None if f.is_optional and r.fixed("b")[0] < 0 else self.take_value(r, f.type)

    def take_struct(self, r: Reader, name: str) -> Message:
        fields = [f for f in STRUCTS[name] if self.version in f.versions]
        message = {f.name: self.take_field(r, f) for f in fields if f.tag is None}
        for _ in range(take_varint(r) if self.flexible else 0):
            tag, data = take_varint(r), Reader(r.raw(take_varint(r)))
            message |= {f.name: self.take_field(data, f) for f in fields if f.tag == tag}
        return message


def take_varint(r: Reader) -> int:
    byte = r.raw(1)[0]
    return byte if byte < 128 else byte & 127 | take_varint(r) << 7


class Connection:
    """To the listener for clients or, with a token or USER:PASSWORD, through the admin listener. `received` has the last
    response's bytes, and `source` is the client's own address."""

    def __init__(self, n: node.Node, token: str | None = None, query: str = "", address: str = "", source: str = "") -> None:
        host, port = (n.me["admin"].removeprefix("http://") if token else address or n.kafka).split(":")
        self.socket = socket.create_connection((host, int(port)), 120, (source, 0) if source else None)
        self.responses = self.socket.makefile("rb")
        self.received = b""
        if token:
            field = f"Basic {base64.b64encode(token.encode()).decode()}" if ":" in token else f"Bearer {token}"
            self.socket.sendall(f"POST /v1/kafka{query} HTTP/1.1\r\nHost: {host}:{port}\r\nAuthorization: {field}\r\n"
                                "Connection: Upgrade\r\nUpgrade: kafka\r\nContent-Length: 0\r\n\r\n".encode())
            head = list(iter(lambda: self.responses.readline().strip(), b""))
            if b" 101 " not in head[0]:
                self.__exit__()
                raise (PermissionError if b" 403 " in head[0] else AssertionError)(head)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *what: object) -> None:
        self.responses.close()
        self.socket.close()

    def call(self, name: str, request: Message, version: int | None = None) -> Message:
        """In the newest version, unless another is given."""
        api = APIS[name]
        version = api.versions[-1] if version is None else version
        codec = Codec(version, version >= api.flexible_from)
        data = struct.pack(">hhih4s", api.key, version, 1, 4, b"test") + b"\0" * codec.flexible
        data += codec.put_struct(api.prefix + "_request", request)
        self.socket.sendall(struct.pack(">i", len(data)) + data)
        size = self.responses.read(4)
        if not size:
            raise ConnectionError(f"{name} v{version} has closed the connection")
        self.received = self.responses.read(struct.unpack(">i", size)[0])
        return codec.take_struct(Reader(self.received[4 + (codec.flexible and name != "ApiVersions"):]), api.prefix + "_response")

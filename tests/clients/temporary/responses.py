"""Finds the error codes in a response, by the declarations in node/wire, and reads the manual's table of errors."""
import collections
import pathlib
import re
import struct
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[3]
PAGE = (ROOT / "docs/reference/kafka-protocol.md").read_text()
SIZES = {"BOOL": 1, "INT8": 1, "INT16": 2, "INT32": 4, "INT64": 8, "UUID": 16}
FIELD = re.compile(r"^(VALUE|ARRAY|OBJECTS?|OBJECT_OR_NULL)\((\w+),\s+(\w+),\s+\w+\((\d+)(?:, (\d+))?\),(?![^\"]* TAG\()", re.MULTILINE)

Field = collections.namedtuple("Field", "shape kind name first last")
Place = collections.namedtuple("Place", "at code is_partition")


def table(heading: str) -> list[list[str]]:
    section = PAGE.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return [line.strip("| ").split(" | ") for line in section.splitlines() if line.startswith("|")][2:]


def read_structs() -> dict[str, list[Field]]:
    text = "".join(path.read_text() for path in (ROOT / "node/wire/def").glob("*.def"))
    return {name: [Field(shape, kind, field, int(first), int(last or 99)) for shape, kind, field, first, last in FIELD.findall(body)]
            for name, body in re.findall(r"^STRUCT\((\w+),(.*?)^END", text, re.MULTILINE | re.DOTALL)}


API_ROWS = re.findall(r'^API\((\d+),\s+\w+,\s+\w+,\s+"(\w+)",(?:\s+\d+,){5}\s+(\d+),', (ROOT / "node/wire/api.def").read_text(), re.MULTILINE)
APIS = {int(key): name for key, name, _ in API_ROWS}
FLEXIBLE_FROM = {name: int(version) for _, name, version in API_ROWS}
CODES = {name: int(code) for code, name in re.findall(r"^ERROR\((-?\d+), (\w+),", (ROOT / "node/wire/error.def").read_text(), re.MULTILINE)}
STRUCTS = read_structs()


class Response:
    """A frame without its length."""

    def __init__(self, api: str, version: int, frame: bytes) -> None:
        self.frame, self.version, self.is_flexible = bytearray(frame), version, version >= FLEXIBLE_FROM[api]
        self.at = 4
        self.skip_tags()
        self.errors = list(self.walk(re.sub(r"(?<!^)(?=[A-Z])", "_", api).lower() + "_response", False))
        assert self.at == len(frame), f"{api} {version} has {len(frame) - self.at} more bytes than are declared"

    def set_error(self, place: Place, code: int) -> None:
        struct.pack_into(">h", self.frame, place.at, code)

    def take(self, size: int) -> int:
        self.at += size
        return int.from_bytes(self.frame[self.at - size:self.at], "big", signed=True)

    def varint(self) -> int:
        value = 0
        for shift in range(0, 35, 7):
            byte = self.take(1)
            value |= (byte & 127) << shift
            if byte >= 0:
                break
        return value

    def length(self, size: int) -> int:
        return max(0, self.varint() - 1 if self.is_flexible else self.take(size))

    def skip(self, size: int) -> None:
        self.at += size

    def skip_tags(self) -> None:
        for _ in range(self.varint() if self.is_flexible else 0):
            self.varint()
            self.skip(self.varint())

    def walk(self, name: str, is_partition: bool) -> Iterator[Place]:
        for field in STRUCTS[name]:
            if not field.first <= self.version <= field.last:
                continue
            count = self.length(4) if field.shape in ("ARRAY", "OBJECTS") else field.shape != "OBJECT_OR_NULL" or self.take(1) > 0
            for _ in range(count):
                if field.kind in STRUCTS:
                    yield from self.walk(field.kind, field.kind.endswith("_partition"))
                elif field.name == "error_code":
                    yield Place(self.at, self.take(2), is_partition)
                else:
                    self.skip(SIZES.get(field.kind) or self.length(2 if field.kind == "STRING" else 4))
        self.skip_tags()

"""Avro values. fastavro reads a value with its writer's schema, and this module resolves it to the models."""
from __future__ import annotations

import functools
import io
import json
from collections.abc import Sequence
from typing import Any

import fastavro
from fastavro.read import LOGICAL_READERS
from pydantic import TypeAdapter

from ._errors import Rejected, Undecodable
from ._models import AvroRecord
from ._topic import Codec, Framing

SCHEMAS_CACHED = 1024
_RECORDS = ("record", "error")
# The logical types that the generator gives a Python type. All others keep their underlying type.
_LOGICAL_TYPES = ("decimal", "uuid", "date", "time-millis", "time-micros", "timestamp-millis", "timestamp-micros",
                  "local-timestamp-millis", "local-timestamp-micros")
# The Python types that a branch of a union can take, as they are read or as a default has them in JSON.
_FITTING: dict[str, type | tuple[type, ...]] = {
    "null": type(None), "boolean": bool, "int": int, "long": int, "float": (int, float), "double": (int, float),
    "string": str, "enum": str, "bytes": (bytes, str), "fixed": (bytes, str), "array": list, "map": dict,
    "record": dict, "error": dict}


def _without_unknown_logical_type(schema: dict[str, Any]) -> dict[str, Any]:
    if "type" in schema and schema.get("logicalType") not in _LOGICAL_TYPES:
        schema.pop("logicalType", None)
    return schema


@functools.lru_cache(SCHEMAS_CACHED)
def _parse(text: str) -> tuple[Any, dict[str, Any]]:
    """Returns the schema and its named types."""
    named: dict[str, Any] = {}
    return fastavro.parse_schema(json.loads(text, object_hook=_without_unknown_logical_type), named), named


def _datum(value: Any) -> Any:
    """Returns a value as fastavro writes it."""
    if isinstance(value, AvroRecord):
        fields = type(value).model_fields.items()
        members = {field.serialization_alias or name: _datum(getattr(value, name)) for name, field in fields}
        return members | {"-type": value.AVRO}
    if isinstance(value, dict):
        return {name: _datum(item) for name, item in value.items()}
    return [_datum(item) for item in value] if isinstance(value, list) else value


def _short(name: str) -> str:
    return name.rpartition(".")[2]


class Avro(Codec):
    """`records` are the classes of the schema's records."""

    schema_type = "AVRO"
    needs_writer_schema = True

    def __init__(self, annotation: Any, *, framing: Framing = "none", schema: str,
                 records: Sequence[type[AvroRecord]] = ()) -> None:
        super().__init__(annotation, framing=framing, schema=schema)
        self._root, self._named = _parse(schema)
        self._classes = {kind.AVRO: kind for kind in records}
        self._validator = TypeAdapter(annotation).validator

    def event_classes(self) -> list[type]:
        return [kind for kind in self._classes.values() if kind in self.alternatives]

    def default(self, record: str, name: str) -> Any:
        """Returns a new copy of a field's default."""
        field = next(field for field in self._named[record]["fields"] if field["name"] == name)
        return self._resolve(field["type"], field["default"], is_default=True)

    def encode(self, value: Any) -> bytes:
        datum, out = _datum(value), io.BytesIO()
        try:
            fastavro.schemaless_writer(out, self._root, datum)
        except Exception as error:  # fastavro raises whatever the conversion of the value raises
            raise Rejected("payload.invalid", str(error), self._locate(self._root, datum) or "", "value.schema") from error
        return out.getvalue()

    def decode(self, data: bytes) -> Any:
        return self.decode_framed(data, self.schema, b"")

    def decode_framed(self, data: bytes, writer_schema: str, index: bytes) -> Any:
        try:
            writer, _ = _parse(writer_schema)
            datum: Any = fastavro.schemaless_reader(io.BytesIO(data), writer, None, return_record_name=True)
            if isinstance(writer, dict) and writer["type"] in _RECORDS:
                datum = writer["name"], datum
            return self._validator.validate_python(self._resolve(self._root, datum))
        except Exception as error:
            raise Undecodable(repr(error)) from error

    def _definition(self, schema: Any) -> dict[str, Any]:
        found: dict[str, Any] = self._named.get(schema, {"type": schema}) if isinstance(schema, str) else schema
        return found

    def _branch(self, union: list[Any], name: str, datum: Any) -> dict[str, Any] | None:
        """Returns the branch for a datum. `name` is that of its named type, if it is known."""
        def distance(branch: dict[str, Any]) -> int:
            if not name:
                return int(branch["type"] in _RECORDS and any(b["type"] == "map" for b in fitting))
            names = [branch.get("name", ""), *branch.get("aliases", ())]
            return 0 if name in names else 1 if _short(name) in map(_short, names) else 2
        fitting = [b for b in map(self._definition, union) if isinstance(datum, _FITTING[b["type"]])]
        return min(fitting, key=distance, default=None)

    def _resolve(self, schema: Any, datum: Any, *, is_default: bool = False) -> Any:
        """Converts a datum to the reader's schema. The models supply missing fields and promote numbers."""
        name, datum = datum if isinstance(datum, tuple) else ("", datum)
        if isinstance(schema, list):
            schema = self._branch(schema, name, datum)
            if schema is None or not (is_default or name or isinstance(datum, (dict, list))):
                return datum
        schema = self._definition(schema)
        kind = schema["type"]
        if kind in _RECORDS:
            members = {}
            for field in schema["fields"]:
                for written in (*field.get("aliases", ()), field["name"]):
                    if written in datum:
                        members[field["name"]] = self._resolve(field["type"], datum[written], is_default=is_default)
            return self._classes[schema["name"]].model_validate(members, by_name=False)
        if kind == "array":
            return [self._resolve(schema["items"], item, is_default=is_default) for item in datum]
        if kind == "map":
            return {key: self._resolve(schema["values"], item, is_default=is_default) for key, item in datum.items()}
        if kind == "enum":
            return datum if datum in schema["symbols"] else schema.get("default", datum)
        if is_default and kind in ("bytes", "fixed"):
            datum = datum.encode("latin-1")
        if is_default and kind in ("float", "double"):
            return float(datum)
        convert: Any = LOGICAL_READERS.get(f"{kind}-{schema.get('logicalType')}")
        return convert(datum, schema, None) if convert and isinstance(datum, (int, bytes, str)) else datum

    def _locate(self, schema: Any, datum: Any) -> str | None:
        """Returns the JSON Pointer of the first part that cannot be written, or None if there is none."""
        if isinstance(schema, list):
            places = [self._locate(branch, datum) for branch in schema]
            return None if None in places else max((place or "" for place in places), key=len, default="")
        schema = self._definition(schema)
        kind = schema["type"]
        if kind not in (*_RECORDS, "array", "map"):
            try:
                fastavro.schemaless_writer(io.BytesIO(), schema, datum)
            except Exception:  # noqa: BLE001 (as in encode)
                return ""
            return "" if kind == "null" and datum is not None else None
        if not isinstance(datum, _FITTING[kind]):
            return ""
        items: Any = datum
        if kind in _RECORDS:
            parts = [(field["name"], field["type"], items.get(field["name"])) for field in schema["fields"]]
        elif kind == "map":
            parts = [(key, schema["values"], item) for key, item in items.items()]
        else:
            parts = [(i, schema["items"], item) for i, item in enumerate(items)]
        for step, part, item in parts:
            if (place := self._locate(part, item)) is not None:
                return "/" + str(step).replace("~", "~0").replace("/", "~1") + place
        return None

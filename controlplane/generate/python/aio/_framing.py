"""Keys and values that name their schema, and the registry that knows the schemas' IDs."""
from __future__ import annotations

import json
import urllib.parse
import uuid
from collections.abc import Sequence
from typing import Any

from . import _http
from ._config import Config
from ._errors import NotSent, Rejected, Undecodable
from ._outbox_table import Frame
from ._topic import Codec, Header

SCHEMAS_CACHED = 1024
_ID_BYTES = 5  # 0x00 and the schema's ID
_GUID_BYTES = 17  # 0x01 and the schema's GUID
# With these forms, a reader need not fetch the subjects that a schema refers to, and needs no permission on them.
_SCHEMA_QUERIES = {"AVRO": "?format=resolved", "PROTOBUF": "?format=serialized"}


def schema_header(part: str) -> str:
    return f"__{part}_schema_id"


class Encoder:
    """Writes the `part`, "key" or "value", of one topic's records. `identifiers` is as Codec.subjects describes."""

    def __init__(self, codec: Codec, part: str, identifiers: dict[type | None, bytes]) -> None:
        self._codec, self._header, self._identifiers = codec, schema_header(part), identifiers

    def encode(self, value: Any, headers: list[Header]) -> bytes:
        codec = self._codec
        data = codec.encode(value)
        if codec.framing == "none":
            return data
        frame = self._identifiers.get(type(value), self._identifiers[None]) + codec.message_index(value)
        if codec.framing == "confluent":
            return frame + data
        headers[:] = [*(header for header in headers if header[0] != self._header), (self._header, frame)]
        return data


class Registry:
    def __init__(self, config: Config) -> None:
        self._config = config
        self._urls = config.registry_urls()
        self._context = config.registry_context()
        self._schemas: dict[str, str] = {}

    async def _request(self, path: str, body: dict[str, str] | None = None) -> tuple[int, Any]:
        """Tries each node, beginning with the one that responded last. Raises OSError if none responds."""
        failures = []
        for url in list(self._urls):
            try:
                status, response = await _http.request(url + path, json.dumps(body).encode() if body else None, "application/json",
                                                       await self._config.registry_authorization(), self._context)
            except OSError as error:
                failures.append(f"{url}: {error}")
                continue
            if status < 500:
                self._urls = [url, *(other for other in self._urls if other != url)]
                return status, response
            failures.append(f"{url}: {status} {response}")
        raise ConnectionError("the schema registry is unavailable: " + ("; ".join(failures) or "the settings name none"))

    async def identifier(self, codec: Codec | Frame, subject: str, schema: str) -> bytes:
        try:
            status, found = await self._request("/subjects/" + urllib.parse.quote(subject, safe=""),
                                                {"schema": schema, "schemaType": codec.schema_type})
        except OSError as error:
            raise NotSent(str(error)) from error
        if status in (401, 403):
            raise Rejected("access.denied", f"the schema registry denies access to {subject}: {found}")
        if status != 200:
            raise Rejected("schema.unknown", f"{subject} does not have this package's schema; apply the contract from which the package "
                                             f"was generated, or generate the package from the cluster: {found}")
        if codec.framing == "header":
            return b"\1" + uuid.UUID(found["guid"]).bytes
        return b"\0" + int(found["id"]).to_bytes(4, "big")

    async def encoder(self, topic: str, part: str, codec: Codec) -> Encoder:
        subjects = codec.subjects(topic, part) if codec.framing != "none" else {}
        return Encoder(codec, part, {kind: await self.identifier(codec, *named) for kind, named in subjects.items()})

    async def _schema(self, path: str) -> str:
        if path not in self._schemas:
            status, found = await self._request(path)
            if status == 404:
                raise Undecodable(f"the registry does not have {path}")
            if status != 200:
                raise PermissionError(f"the schema registry does not return {path}: {status} {found}")
            if len(self._schemas) == SCHEMAS_CACHED:
                self._schemas.clear()
            self._schemas[path] = found["schema"]
        return self._schemas[path]

    async def decode(self, part: str, codec: Codec, data: bytes, headers: Sequence[Header]) -> Any:
        """Raises Undecodable if the record is at fault, and OSError if the registry is."""
        if codec.framing == "none":
            return codec.decode_record(data, headers)
        frame = dict(headers).get(schema_header(part)) or b""
        if codec.framing == "header" and len(frame) >= _GUID_BYTES and frame[0] == 1:
            path, index = f"/schemas/guids/{uuid.UUID(bytes=frame[1:_GUID_BYTES])}", frame[_GUID_BYTES:]
        elif len(data) >= _ID_BYTES and data[0] == 0:
            end = _ID_BYTES + codec.index_size(data[_ID_BYTES:])
            path, index, data = f"/schemas/ids/{int.from_bytes(data[1:_ID_BYTES], 'big')}", data[_ID_BYTES:end], data[end:]
        else:
            raise Undecodable(f"the {part} does not name its schema")
        if not codec.needs_writer_schema:
            return codec.decode_record(data, headers)
        query = _SCHEMA_QUERIES.get(codec.schema_type, "")
        return codec.identify(codec.decode_framed(data, await self._schema(path + query), index), headers)

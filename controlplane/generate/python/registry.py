"""How values and keys name their schema, for topics whose contract asks for that (framing): by the number, or the GUID, that
the cluster's schema registry has given it."""
from __future__ import annotations

import json
import urllib.error
import urllib.parse
import urllib.request
import uuid
from typing import Any

from ._writ import Invalid

_HEADER = "__{}_schema_id"  # of "value" or "key": the name of the header, where it is one
_TYPES = {"json": "JSON", "avro": "AVRO", "msgpack": "MSGPACK"}
_PREFIX, _GUID = 5, 17  # bytes: 0 and the number; 1 and the GUID


class Registry:
    """The schema registry of a cluster: "http://node1:9192,http://node2:9192"."""

    def __init__(self, urls: str) -> None:
        self._urls = [url.strip().rstrip("/") for url in urls.split(",")]
        self._names: dict[str, tuple[int, uuid.UUID]] = {}
        self._schemas: dict[str, str] = {}

    def _ask(self, path: str, body: dict[str, Any] | None = None) -> Any:
        """Any node answers; the one that did is asked first from then on."""
        data = None if body is None else json.dumps(body).encode()
        for url in list(self._urls):
            call = urllib.request.Request(url + path, data, {"Content-Type": "application/json"})
            try:
                with urllib.request.urlopen(call, timeout=10) as answer:
                    found = json.load(answer)
            except urllib.error.HTTPError as error:
                if error.code < 500:
                    raise Invalid("schema.unknown", "", f"the registry does not have the schema of this package: "
                                  f"{json.load(error).get('message')}") from None
                failed: Exception = error
            except OSError as error:
                failed = error
            else:
                self._urls.sort(key=lambda known, url=url: known != url)  # type: ignore[misc]
                return found
        raise ConnectionError(f"no registry answers at {', '.join(self._urls)}: {failed}")

    def _name(self, subject: str, kind: str, schema: str) -> tuple[int, uuid.UUID]:
        if subject not in self._names:
            path = "/subjects/" + urllib.parse.quote(subject, safe="")
            found = self._ask(path, {"schema": schema, "schemaType": _TYPES[kind]})
            self._names[subject] = found["id"], uuid.UUID(found["guid"])
        return self._names[subject]

    def add(self, topic: str, part: str, kind: str, schema: str, framing: str, data: bytes,
            headers: list[tuple[str, bytes | None]]) -> bytes:
        """The part ("value" or "key") as it is sent; a header is added to the others."""
        number, guid = self._name(f"{topic}-{part}", kind, schema)
        if framing == "header":
            headers.append((_HEADER.format(part), b"\1" + guid.bytes))
            return data
        return b"\0" + number.to_bytes(4, "big") + data

    def schema(self, name: int | uuid.UUID) -> str:
        """The text of any schema, by its number or GUID."""
        path = f"/schemas/ids/{name}" if isinstance(name, int) else f"/schemas/guids/{name}"
        if path not in self._schemas:
            self._schemas[path] = self._ask(path)["schema"]
        return self._schemas[path]


def split(part: str, framing: str, data: bytes,
          headers: tuple[tuple[str, bytes | None], ...]) -> tuple[int | uuid.UUID, bytes]:
    """What names the part's schema, and the part alone."""
    given = dict(headers).get(_HEADER.format(part)) if framing == "header" else data[:_PREFIX]
    if framing == "header" and given and len(given) >= _GUID and given[0] == 1:
        return uuid.UUID(bytes=given[1:_GUID]), data
    if framing == "confluent" and given and len(given) == _PREFIX and given[0] == 0:
        return int.from_bytes(given[1:], "big"), data[_PREFIX:]
    raise Invalid("schema.missing", "", "the record does not name its schema")

"""How values and keys name their schema, for topics whose contract asks for that (framing): by the number, or the GUID, that
the cluster's schema registry has given it."""
from __future__ import annotations

import base64
import json
import re
import ssl
import urllib.error
import urllib.parse
import urllib.request
import uuid
from collections.abc import Mapping, Sequence
from typing import Any

from ._writ import Invalid

_HEADER = "__{}_schema_id"  # of "value" or "key": the name of the header, where it is one
_PREFIX, _GUID = 5, 17  # bytes: 0 and the number; 1 and the GUID
_SETTINGS = ("url", "basic.auth.user.info", "basic.auth.credentials.source", "bearer.auth.token", "ssl.ca.location",
             "ssl.certificate.location", "ssl.key.location", "ssl.key.password")


def _basic(login: str) -> str:
    return "Basic " + base64.b64encode(login.encode()).decode()


def _split(url: str) -> tuple[str, str | None]:
    """The address without the login, which must appear in no message, and the login."""
    found = re.fullmatch(r"(https?://)(?:(.*)@)?((?:[\w.-]+|\[[\w:.]+\])(?::\d+)?(?:/[^@\s]*)?)", url.strip(), re.DOTALL | re.IGNORECASE)
    if not found:
        raise ValueError("the address of a registry must have the form http[s]://[user:password@]host:port")
    return found[1] + found[3].rstrip("/"), urllib.parse.unquote(found[2]) if found[2] else None


def _authorization(settings: Mapping[str, str], kafka: Mapping[str, Any]) -> str | None:
    if settings.get("basic.auth.credentials.source", "").upper() == "SASL_INHERIT":
        if "sasl.username" not in kafka or "sasl.password" not in kafka:
            raise ValueError("SASL_INHERIT needs sasl.username and sasl.password among the Kafka settings")
        return _basic(f"{kafka['sasl.username']}:{kafka['sasl.password']}")
    if "bearer.auth.token" in settings:
        token = settings["bearer.auth.token"].strip()
        if not re.fullmatch(r"[!-~]+", token):
            raise ValueError("bearer.auth.token contains characters that no token has")
        return "Bearer " + token
    return _basic(settings["basic.auth.user.info"]) if "basic.auth.user.info" in settings else None


def _context(settings: Mapping[str, str]) -> ssl.SSLContext | None:
    if not any(name.startswith("ssl.") for name in settings):
        return None
    context = ssl.create_default_context(cafile=settings.get("ssl.ca.location"))
    if "ssl.certificate.location" in settings:
        context.load_cert_chain(settings["ssl.certificate.location"], settings.get("ssl.key.location"),
                                settings.get("ssl.key.password"))
    return context


def _refusal(error: urllib.error.HTTPError, url: str) -> Exception:
    try:
        message = json.load(error).get("message")
    except (ValueError, AttributeError):
        message = error.reason
    if error.code in (401, 403):
        what = "needs a valid login" if error.code == 401 else "denies access"
        return PermissionError(f"the registry at {url} {what}: {message}")
    unknown: Exception = Invalid("schema.unknown", "", "the registry does not have the schema of this package; apply the contract from "
                                 f"which the package was generated, or generate the package from the cluster: {message}")
    return unknown


class Registry:
    """The schema registry of a cluster: "http://node1:9192,http://node2:9192", or that as "url" among settings. A login
    in one address also applies to those that have none. kafka: the settings of the Kafka client."""

    def __init__(self, settings: str | Mapping[str, str], kafka: Mapping[str, Any]) -> None:
        own = {"url": settings} if isinstance(settings, str) else settings
        if "url" not in own or not own.keys() <= set(_SETTINGS):
            raise ValueError(f"the settings of a registry must include url, and can be: {', '.join(_SETTINGS)}")
        addresses = [_split(url) for url in re.split(r"(?i),(?=\s*https?://)", own["url"].strip().rstrip(","))]
        common = _authorization(own, kafka) or next((_basic(login) for _, login in addresses if login), None)
        self._urls = [url for url, _ in addresses]
        self._logins = {url: _basic(login) if login else common for url, login in addresses}
        self._context = _context(own)
        self._names: dict[tuple[str, str], tuple[int, uuid.UUID]] = {}
        self._schemas: dict[str, str] = {}

    def _ask(self, path: str, body: dict[str, Any] | None = None) -> Any:
        """Any node answers; the one that did is asked first from then on."""
        data = None if body is None else json.dumps(body).encode()
        for url in list(self._urls):
            call = urllib.request.Request(url + path, data, {"Content-Type": "application/json"})
            if login := self._logins[url]:
                call.add_unredirected_header("Authorization", login)
            try:
                with urllib.request.urlopen(call, timeout=10, context=self._context) as answer:
                    found = json.load(answer)
            except urllib.error.HTTPError as error:
                if error.code < 500:
                    raise _refusal(error, url) from None
                failed: Exception = error
            except OSError as error:
                failed = error
            else:
                self._urls.sort(key=lambda known, url=url: known != url)  # type: ignore[misc]
                return found
        raise ConnectionError(f"no registry answers at {', '.join(self._urls)}: {failed}")

    def identifier(self, subject: str, schema_type: str, schema: str, framing: str) -> bytes:
        """The bytes that name the schema, in a header or before the data."""
        if (subject, schema) not in self._names:
            path = "/subjects/" + urllib.parse.quote(subject, safe="")
            found = self._ask(path, {"schema": schema, "schemaType": schema_type})
            self._names[subject, schema] = found["id"], uuid.UUID(found["guid"])
        number, guid = self._names[subject, schema]
        return b"\1" + guid.bytes if framing == "header" else b"\0" + number.to_bytes(4, "big")

    def add(self, topic: str, part: str, kind: str, schema: str, framing: str, data: bytes,
            headers: list[tuple[str, bytes | None]]) -> bytes:
        """The part ("value" or "key") as it is sent; a header is added to the others."""
        identifier = self.identifier(f"{topic}-{part}", kind.upper(), schema, framing)
        if framing == "header":
            headers.append((_HEADER.format(part), identifier))
            return data
        return identifier + data

    def verdict(self, topic: str, key: bytes | None, value: bytes | None, headers: Sequence[tuple[str, bytes | None]]) -> Any:
        """The contract's verdict on a record, or None if it is accepted. The admin API has the registry's address."""
        def text(data: bytes | None) -> str | None:
            return None if data is None else base64.b64encode(data).decode()
        record = {"key_base64": text(key), "value_base64": text(value), "tombstone": value is None,
                  "headers": [{"name": name, "value_base64": text(content)} for name, content in headers]}
        return self._ask(f"/v1/topics/{urllib.parse.quote(topic, safe='')}/explain", record)["verdict"]

    def schema(self, name: int | uuid.UUID) -> str:
        """The text of any schema, by its number or GUID. An Avro schema includes the types that it refers to."""
        path = f"/schemas/ids/{name}" if isinstance(name, int) else f"/schemas/guids/{name}"
        if path not in self._schemas:
            self._schemas[path] = self._ask(path + "?format=resolved")["schema"]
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

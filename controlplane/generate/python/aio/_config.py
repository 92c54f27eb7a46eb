"""Connection settings, from the output of `writ client-config json`."""
from __future__ import annotations

import json
import os
import ssl
import time
import urllib.parse
from collections.abc import Mapping
from typing import Any, TypeAlias

from aiokafka.abc import AbstractTokenProvider  # type: ignore[import-untyped,unused-ignore]

from . import _http

METADATA_AGE_MS = 30_000
TOKEN_LIFETIME_USED = 0.8
SASL_KEYS = "sasl.mechanism", "sasl.username", "sasl.password"


class _Tokens(AbstractTokenProvider):  # type: ignore[misc,unused-ignore]
    """Fetches access tokens by the client credentials grant (RFC 6749, section 4.4)."""

    def __init__(self, sasl: Mapping[str, Any]) -> None:
        self._sasl = sasl
        self._token, self._expires = "", 0.0

    async def token(self) -> str:
        if time.monotonic() >= self._expires:
            sasl, started = self._sasl, time.monotonic()
            form = {"grant_type": "client_credentials"} | ({"scope": sasl["scope"]} if sasl.get("scope") else {})
            login = ":".join(urllib.parse.quote_plus(sasl[name]) for name in ("client_id", "client_secret"))
            status, body = await _http.request(sasl["token_endpoint"], urllib.parse.urlencode(form).encode(),
                                               "application/x-www-form-urlencoded", _http.basic(login))
            if status != 200:
                raise PermissionError(f"{sasl['token_endpoint']} issued no token: {status} {body}")
            self._token = body["access_token"]
            self._expires = started + float(body.get("expires_in", 0)) * TOKEN_LIFETIME_USED
        return self._token


def _of_librdkafka(source: Mapping[str, Any]) -> dict[str, Any]:
    """Converts the settings that the pytest fixture's writ.config() returns."""
    if others := sorted(source.keys() - {"bootstrap.servers", "security.protocol", *SASL_KEYS}):
        raise ValueError(f"librdkafka's {', '.join(others)} cannot be used here; create the settings with "
                         "`writ client-config json`")
    return {"bootstrap_servers": source["bootstrap.servers"].split(","),
            "security_protocol": source.get("security.protocol", "").upper(),
            "sasl": {key.removeprefix("sasl."): source[key] for key in SASL_KEYS if key in source},
            "schema_registry": getattr(source, "schema_registry", None)}


class Config:
    """How to reach a cluster.

    `source` is the file that `writ client-config json` writes, or its parsed content. In tests, it can also be the
    pytest fixture `writ`, its `writ.config(SERVICE)`, or the status that `writ-dev-cluster up` prints.
    """

    def __init__(self, source: str | os.PathLike[str] | Mapping[str, Any]) -> None:
        if isinstance(source, Mapping):
            is_librdkafka = "bootstrap.servers" in source and "bootstrap_servers" not in source
            settings = _of_librdkafka(source) if is_librdkafka else dict(source)
        else:
            with open(source, encoding="utf-8") as file:
                settings = json.load(file)
        if "bootstrap" in settings and "registry" in settings:
            settings = {"bootstrap_servers": settings["bootstrap"].split(","),
                        "schema_registry": {"url": settings["registry"],
                                            "basic.auth.user.info": "token:" + settings["token"]}}
        if not settings.get("bootstrap_servers"):
            raise ValueError("the settings have no bootstrap_servers; create them with `writ client-config json`")
        self._servers = settings["bootstrap_servers"]
        self._protocol: str = settings.get("security_protocol") or "PLAINTEXT"
        self._tls: Mapping[str, Any] = settings.get("tls") or {}
        self._sasl: Mapping[str, Any] = settings.get("sasl") or {}
        self._registry: Mapping[str, str] = settings.get("schema_registry") or {}
        self._tokens = _Tokens(self._sasl) if self._sasl.get("mechanism") == "OAUTHBEARER" else None

    def _context(self, certificate: str | None, key: str | None) -> ssl.SSLContext:
        context = ssl.create_default_context(cadata=self._tls.get("ca_pem"))
        if certificate:
            context.load_cert_chain(certificate, key)
        return context

    def aiokafka(self) -> dict[str, Any]:
        """Returns the keyword arguments with which any client of aiokafka connects."""
        options = {"bootstrap_servers": self._servers, "security_protocol": self._protocol,
                   "metadata_max_age_ms": METADATA_AGE_MS}
        if self._protocol.endswith("SSL"):
            options["ssl_context"] = self._context(self._tls.get("certificate_file"), self._tls.get("key_file"))
        if self._tokens:
            options |= {"sasl_mechanism": "OAUTHBEARER", "sasl_oauth_token_provider": self._tokens}
        elif self._sasl:
            options |= {"sasl_mechanism": self._sasl["mechanism"], "sasl_plain_username": self._sasl["username"],
                        "sasl_plain_password": self._sasl["password"]}
        return options

    def registry_urls(self) -> list[str]:
        return [url.rstrip("/") for url in self._registry.get("url", "").split(",") if url]

    def registry_context(self) -> ssl.SSLContext | None:
        if not any(url.startswith("https:") for url in self.registry_urls()):
            return None
        return self._context(self._registry.get("ssl.certificate.location"), self._registry.get("ssl.key.location"))

    async def registry_authorization(self) -> str | None:
        if "basic.auth.user.info" in self._registry:
            return _http.basic(self._registry["basic.auth.user.info"])
        if self._tokens and "bearer.auth.credentials.source" in self._registry:
            return "Bearer " + await self._tokens.token()
        return None


ConfigSource: TypeAlias = Config | str | os.PathLike[str] | Mapping[str, Any]


def load(source: ConfigSource) -> Config:
    return source if isinstance(source, Config) else Config(source)

"""The few HTTP requests of this package: to the schema registry and to the issuer of tokens."""
from __future__ import annotations

import asyncio
import base64
import http.client
import json
import ssl
import urllib.error
import urllib.request
from typing import Any

TIMEOUT_SECONDS = 10


def basic(login: str) -> str:
    return "Basic " + base64.b64encode(login.encode()).decode()


def _request(call: urllib.request.Request, context: ssl.SSLContext | None) -> tuple[int, Any]:
    try:
        with urllib.request.urlopen(call, timeout=TIMEOUT_SECONDS, context=context) as response:
            return response.status, json.load(response)
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read().decode(errors="replace")
    except (http.client.HTTPException, ValueError) as error:
        raise ConnectionError(f"{call.full_url}: {error!r}") from error


async def request(url: str, body: bytes | None, content_type: str, authorization: str | None,
                  context: ssl.SSLContext | None = None) -> tuple[int, Any]:
    """Returns the status with the parsed JSON, or with the text of an error. Raises OSError without a response."""
    call = urllib.request.Request(url, body, {"Content-Type": content_type})
    if authorization:
        call.add_unredirected_header("Authorization", authorization)
    return await asyncio.to_thread(_request, call, context)

"""Passes the W3C trace context from the request or record that is being handled to the records that it causes.

OpenTelemetry is used if the application has imported it, and is not needed otherwise.
"""
from __future__ import annotations

import contextvars
import sys
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from ._topic import Header

MASKED_HEADER = "writ-masked"
_TRACE_HEADERS = ("traceparent", "tracestate", "baggage")
_TRACE_HEADERS_OF_HTTP = {name.encode(): name for name in _TRACE_HEADERS}
_cause: contextvars.ContextVar[Sequence[Header]] = contextvars.ContextVar("cause", default=())


def _current_span() -> dict[str, str]:
    """Returns the headers that describe OpenTelemetry's current span, if there is one."""
    trace = sys.modules.get("opentelemetry.trace")
    carrier: dict[str, str] = {}
    if trace and trace.get_current_span().get_span_context().is_valid:
        _propagator().inject(carrier)
    return carrier


def _propagator() -> Any:
    return sys.modules.get("opentelemetry.propagate") or __import__("opentelemetry.propagate").propagate


def add_context(topic: str, headers: list[Header]) -> None:
    """Adds the trace context to a new record, unless it has one.

    A record that is caused by a masked record of the same topic is marked as masked too. The cluster then rejects
    it, so that replacements cannot overwrite real data.
    """
    cause = _cause.get()
    if cause and (MASKED_HEADER, topic.encode()) in cause:
        headers.append((MASKED_HEADER, topic.encode()))
    span = _current_span()
    if not span and not cause:
        return
    given = {name for name, _ in headers}
    if "traceparent" not in given:
        context: list[Header] = [(name, value.encode()) for name, value in span.items()]
        context = context or [header for header in cause if header[0] in _TRACE_HEADERS]
        headers += [header for header in context if header[0] not in given]


class Handling:
    """Makes a record's headers the cause of what is sent in a `with` block, and its trace the current one."""

    __slots__ = ("_attached", "_headers", "_token")

    def __init__(self, headers: Sequence[Header]) -> None:
        self._headers = headers
        self._attached: object = None

    def __enter__(self) -> None:
        self._token = _cause.set(self._headers)
        if "opentelemetry.trace" in sys.modules:
            carrier = {name: value.decode(errors="replace") for name, value in self._headers
                       if value and name in _TRACE_HEADERS}
            if carrier:
                self._attached = sys.modules["opentelemetry.context"].attach(_propagator().extract(carrier))

    def __exit__(self, *_: object) -> None:
        if self._attached is not None:
            sys.modules["opentelemetry.context"].detach(self._attached)
        _cause.reset(self._token)


class TraceMiddleware:
    """ASGI middleware that passes a request's trace context on to the records that the request sends."""

    def __init__(self, app: Callable[[Any, Any, Any], Awaitable[None]]) -> None:
        self._app = app

    async def __call__(self, scope: Any, receive: Any, send: Any) -> None:
        token = _cause.set([(_TRACE_HEADERS_OF_HTTP[name], value) for name, value in scope.get("headers", ())
                            if name in _TRACE_HEADERS_OF_HTTP])
        try:
            await self._app(scope, receive, send)
        finally:
            _cause.reset(token)

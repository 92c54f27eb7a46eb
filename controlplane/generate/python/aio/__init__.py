"""Typed events for asyncio. Each topic has a module with its models and its `TOPIC`."""
from ._config import Config
from ._consumer import Consumer
from ._errors import (
    DeadLetter,
    NotSent,
    Quarantined,
    Rejected,
    SendError,
    Unconfirmed,
    Undecodable,
)
from ._outbox import Outbox
from ._outbox_table import RejectedRecord
from ._partition import Offset
from ._producer import Producer
from ._reader import Record
from ._topic import Topic
from ._tracing import TraceMiddleware

__all__ = [
    "Config",
    "Consumer",
    "DeadLetter",
    "NotSent",
    "Offset",
    "Outbox",
    "Producer",
    "Quarantined",
    "Record",
    "Rejected",
    "RejectedRecord",
    "SendError",
    "Topic",
    "TraceMiddleware",
    "Unconfirmed",
    "Undecodable",
]

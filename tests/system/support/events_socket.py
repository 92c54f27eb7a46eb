"""Reads events from a connection of the `websockets` package."""
import asyncio
import json
from typing import Any

import websockets


async def receive(ws: Any, *kinds: str) -> Any:
    """The next message of one of these kinds."""
    while (message := json.loads(await asyncio.wait_for(ws.recv(), 100)))["event"] not in kinds:
        assert message["event"] in ("progress", "record", "sent"), message
    return message


async def rejection(opening: Any) -> int:
    try:
        await (await opening).close()
    except websockets.InvalidHandshake as e:
        failure: Any = getattr(e, "response", e)
        return int(failure.status_code)
    return 101

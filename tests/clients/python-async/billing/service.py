"""Takes orders over HTTP, charges each at a bank, and sends its invoice. Generate the package `contracts` first:

    writ generate python package --package contracts --asyncio -f documents/
"""
import contextlib
from collections.abc import AsyncIterator, Callable
from typing import Any

from contracts import Consumer, Producer, Rejected
from contracts.shop_invoices import Invoice
from contracts.shop_orders import TOPIC, Order
from fastapi import FastAPI, HTTPException


def create_app(config: Any, charge: Callable[[Order], None]) -> FastAPI:
    producer, consumer = Producer(config), Consumer(config, group="billing")

    @contextlib.asynccontextmanager
    async def lifespan(_: FastAPI) -> AsyncIterator[None]:
        async with producer, consumer:
            yield

    app = FastAPI(lifespan=lifespan)

    @app.post("/orders")
    async def place(order: Order) -> dict[str, bool]:
        try:
            offset = await producer.send(order, key=order.id, once_id=order.id)
        except Rejected as error:
            raise HTTPException(422, error.code) from error
        return {"duplicate": offset.duplicate}

    @consumer.on(TOPIC)
    async def bill(order: Order) -> None:
        charge(order)
        await producer.send(Invoice(order=order.id, total=order.total), key=order.id)

    return app

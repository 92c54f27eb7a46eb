"""shop.py place|relay: takes orders up to the number in the file `demand`, or sends them."""
import asyncio
import contextlib
import os
import pathlib
import sys

from contracts import Outbox, shop_orders
from contracts.shop_orders import Order
from sqlalchemy import text
from sqlalchemy.exc import SQLAlchemyError
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine

CLERKS = 4
Session = async_sessionmaker(create_async_engine(f"postgresql+asyncpg://shop@127.0.0.1:{os.environ['DATABASE_PORT']}/shop"))
outbox = Outbox("client.json", Session)


class Declined(Exception):
    pass


async def place(order: Order) -> None:
    async with Session.begin() as db:
        if await db.scalar(text("INSERT INTO orders VALUES (:id) ON CONFLICT DO NOTHING RETURNING 1"), {"id": order.id}):
            await outbox.send(db, order, shop_orders.TOPIC, key=order.id)
        if order.id.startswith("declined"):
            raise Declined


async def serve(clerk: int) -> None:
    """Before every tenth order, another one is rolled back."""
    async with Session() as db:
        number = await db.scalar(text(f"SELECT coalesce(max(substr(id, 3)::int) + {CLERKS}, {clerk}) FROM orders "
                                      f"WHERE substr(id, 3)::int % {CLERKS} = {clerk}"))
    while True:  # until it is killed
        if number >= int(pathlib.Path("demand").read_text()):
            await asyncio.sleep(0.1)
            continue
        try:
            if number % 10 == 0:
                with contextlib.suppress(Declined):
                    await place(Order(id=f"declined-{number}", total=number))
            await place(Order(id=f"o-{number}", total=number))
            number += CLERKS
        except (SQLAlchemyError, OSError) as error:
            print(repr(error), flush=True)
            await asyncio.sleep(0.5)


async def main() -> None:
    await (outbox.run() if sys.argv[1] == "relay" else asyncio.gather(*map(serve, range(CLERKS))))

asyncio.run(main())

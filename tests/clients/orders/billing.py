"""Writes an invoice and sends a payment for each order. With the file `bad-release`, every seventh order fails."""
import asyncio
import os

from contracts import Consumer, Outbox, shop_orders
from contracts import billing_payments as payments
from contracts.billing_payments import Payment
from contracts.shop_orders import Order
from sqlalchemy.ext.asyncio import AsyncSession, async_sessionmaker, create_async_engine
from sqlalchemy.orm import DeclarativeBase, Mapped, mapped_column

IS_BAD_RELEASE = os.path.exists("bad-release")


class Base(DeclarativeBase):  # type: ignore[misc,unused-ignore]
    pass


class Invoice(Base):
    __tablename__ = "invoices"
    number: Mapped[int] = mapped_column(primary_key=True)
    order_id: Mapped[str]


Session = async_sessionmaker(create_async_engine(f"postgresql+asyncpg://billing@127.0.0.1:{os.environ['DATABASE_PORT']}/shop", pool_size=15))
consumer = Consumer("client.json", group="billing.invoices", concurrency=4)
outbox = Outbox("client.json", Session)


async def bill(order: Order, db: AsyncSession) -> None:
    db.add(Invoice(order_id=order.id))
    await outbox.send(db, Payment(order_id=order.id), payments.TOPIC, key=order.id)
    if IS_BAD_RELEASE and order.total % 7 == 0:
        raise KeyError("currency")


async def bill_without_inbox(order: Order) -> None:
    async with Session.begin() as db:
        await bill(order, db)


async def main() -> None:
    async with outbox:
        await consumer.run()

if os.environ["INBOX"] == "on":
    consumer.on(shop_orders.TOPIC, database=Session)(bill)
else:
    consumer.on(shop_orders.TOPIC)(bill_without_inbox)
asyncio.run(main())

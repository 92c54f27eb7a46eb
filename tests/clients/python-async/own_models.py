"""Models as an application has them before it knows Writ."""
import datetime
import enum
from decimal import Decimal
from typing import Annotated, Any, Literal
from uuid import UUID

from pydantic import UUID4, BaseModel, ConfigDict, Field, computed_field
from pydantic.alias_generators import to_camel


class Status(enum.Enum):
    NEW = "new"
    PAID = "paid"


class Card(BaseModel):
    kind: Literal["card"] = "card"
    last_digits: str = Field(alias="lastDigits")


class Transfer(BaseModel):
    kind: Literal["transfer"] = "transfer"
    reference: UUID4


class Line(BaseModel):
    model_config = ConfigDict(extra="forbid")
    article: str = Field(serialization_alias="sku")
    remark: str | None = Field(default=None, serialization_alias="text")
    price: Decimal = Field(gt=0, max_digits=30, decimal_places=20)
    parts: list["Line"] = []

    @computed_field
    @property
    def is_kit(self) -> bool:
        return bool(self.parts)


class Order(BaseModel):
    model_config = ConfigDict(alias_generator=to_camel, validate_by_name=True, strict=True)
    order_id: UUID
    placed_at: datetime.datetime
    status: Status = Status.NEW
    total: Decimal
    fees: dict[str, Decimal] = {}
    payment: Annotated[Card | Transfer, Field(discriminator="kind")]
    lines: list[Line]
    tags: frozenset[str] = frozenset()
    weight: float | None = None
    more: dict[str, Any] = {}


def order(total):
    part = Line(article="nib", remark="spare", price=Decimal("1E-8"))
    return Order(order_id=UUID(int=7), placed_at=datetime.datetime(2026, 1, 31, 9, 30, 0, 5, datetime.timezone(datetime.timedelta(hours=1))),
                 status=Status.PAID, total=Decimal(total), fees={"post": Decimal("0.10")}, payment=Card(lastDigits="0042"),
                 lines=[Line(article="pen", price=Decimal("1.00000000000000000001"), parts=[part])], tags=frozenset("ab"), more={"x": 1.5})

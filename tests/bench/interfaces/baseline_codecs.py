"""What an application would write without a generated package: its own pydantic model, and a library for each format."""
import datetime
import uuid
from collections.abc import Callable
from typing import Any, Literal, NamedTuple

import msgpack
import pydantic
import shipments


class Address(pydantic.BaseModel):  # type: ignore[misc]
    name: str = pydantic.Field(min_length=1)
    street: str
    postcode: str = pydantic.Field(pattern="^[0-9]{5}$")
    country: str = pydantic.Field(max_length=2)


class Parcel(pydantic.BaseModel):  # type: ignore[misc]
    barcode: str = pydantic.Field(pattern="^P[0-9]{12}$")
    contents: str = pydantic.Field(max_length=200)
    grams: int = pydantic.Field(ge=1, le=50_000)
    worth: float = pydantic.Field(ge=0)


class Common(pydantic.BaseModel):  # type: ignore[misc]
    carrier: Literal["road", "rail", "air", "sea"]
    express: bool
    note: str | None
    sender: Address
    recipient: Address
    parcels: list[Parcel]


class Shipment(Common):
    reference: uuid.UUID
    created: datetime.datetime


class AvroShipment(Common):
    reference: str
    created: str


class Codec(NamedTuple):
    library: str
    make: Callable[[shipments.Value], Any]  # what the application has before it sends
    encode: Callable[[Any], bytes]
    decode: Callable[[bytes], Any]


def protobuf_codec() -> Codec:
    message = shipments.protobuf_class()
    return Codec("protobuf", lambda value: message(**value), message.SerializeToString, message.FromString)


def for_asyncio(form: str) -> Codec:
    """The asyncio package gives the application models, so its baseline does too."""
    if form == "json":
        return Codec("pydantic", Shipment.model_validate, lambda model: model.model_dump_json().encode(), Shipment.model_validate_json)
    if form == "avro":
        return Codec("fastavro, pydantic", AvroShipment.model_validate, lambda model: shipments.encode_avro(model.model_dump()),
                     lambda data: AvroShipment.model_validate(shipments.decode_avro(data)))
    if form == "msgpack":
        return Codec("msgpack, pydantic", Shipment.model_validate, lambda model: msgpack.packb(model.model_dump(mode="json")),
                     lambda data: Shipment.model_validate(msgpack.unpackb(data)))
    return protobuf_codec()


def for_blocking(form: str) -> Codec:
    """The blocking package validates JSON when it sends, so its baseline does too."""
    if form == "json":
        return Codec("pydantic", dict, lambda value: Shipment.model_validate(value).model_dump_json().encode(), Shipment.model_validate_json)
    if form == "avro":
        return Codec("fastavro", dict, shipments.encode_avro, shipments.decode_avro)
    if form == "msgpack":
        return Codec("msgpack", dict, msgpack.packb, msgpack.unpackb)
    return protobuf_codec()

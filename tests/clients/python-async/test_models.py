"""An application's own models, and constants and UUIDs in generated ones, without a cluster."""
import datetime
import importlib
import json
import subprocess
import sys
import types
from decimal import Decimal
from typing import Literal
from uuid import UUID

import jsonschema
import pytest
from own_models import Card, Line, Order, Status, Transfer, order
from pydantic import BaseModel, Field, SecretStr, create_model
from support.message_documents import CHANNELS, document, record

MODES = ("validation", "serialization")
PRICE = {"type": "object", "required": ["amount"], "properties": {"amount": {"type": "number", "multipleOf": 1e-20}, "note": {"type": "string"}}}
UNIQUE = {"type": "string", "format": "uuid"}
PLACED = {"type": "object", "required": ["kind", "version", "id"], "properties": {
    "kind": {"const": "placed"}, "version": {"enum": [2]}, "source": {"const": "shop"}, "deleted": {"const": True}, "id": UNIQUE,
    "others": {"type": "array", "items": UNIQUE}, "parent": UNIQUE}}


class Price(BaseModel):
    amount: Decimal
    note: str | None = None


def writ(*words, **options):
    return subprocess.run(["writ", *words], check=True, timeout=60, capture_output=True, text=True, **options).stdout


@pytest.fixture(scope="module")
def m(tmp_path_factory):
    directory = tmp_path_factory.mktemp("models")
    documents = [writ("new", "topic", mode, "--from", "-", "--team", "t", "--offline",
                      input=json.dumps(Order.model_json_schema(mode=mode))) for mode in MODES]
    documents += [json.dumps({"kind": "Topic", "name": name, "team": "t", "value": {"format": "json", "schema": schema}})
                  for name, schema in (("price", PRICE), ("placed", PLACED))]
    assert "TODO" not in "".join(documents), documents
    (directory / "all.yaml").write_text("\n---\n".join(documents))
    writ("generate", "python", "mine", "--asyncio", "-f", "all.yaml", cwd=directory)
    sys.path.insert(0, str(directory / "mine"))
    return types.SimpleNamespace(**{name.strip("_"): importlib.import_module("mine." + name)
                                    for name in (*MODES, "price", "placed", "_own", "_errors")})


def received(m, topic, annotation, data):
    def handler(event): ...
    handler.__annotations__["event"] = annotation
    (topic,) = m.own.topics_for(handler, [topic])
    return (topic.convert or (lambda event: event))(topic.value.decode(data))


@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("total", ["9.90", "0E-8", "-12345678901234567890.12345678901234567890"])
def test_a_model_returns_from_its_drafted_contract(m, mode, total):
    topic, sent = getattr(m, mode).TOPIC, order(total)
    data = topic.value.encode(sent)
    jsonschema.validate(json.loads(data), json.loads(topic.value.schema))
    got = received(m, topic, Order, data)
    assert (type(got), got, repr(got.total), repr(got.fees)) == (Order, sent, repr(sent.total), repr(sent.fees))
    topic.assert_matches(Order)


def test_a_decimal_keeps_its_digits_as_a_number(m):
    for text in ("1.00000000000000000001", "9.90", "9.9", "12"):
        data = m.price.TOPIC.value.encode(Price(amount=Decimal(text)))
        assert data == b'{"amount":%s}' % text.encode()
        assert str(received(m, m.price.TOPIC, Price | None, data).amount) == text
    data = m.validation.TOPIC.value.encode(order("1")).replace(b'"total":"1"', b'"total":0.10000000000000000001')
    assert received(m, m.validation.TOPIC, Order, data) == order("0.10000000000000000001")


def test_what_pydantic_would_replace_is_rejected(m):
    for annotation, value in ((SecretStr, "hidden"), (float | None, float("nan")), (dict, {"a": [float("inf")]})):
        with pytest.raises(m.errors.Rejected, match="at /note"):
            m.price.TOPIC.value.encode(create_model("Odd", amount=int, note=annotation)(amount=1, note=value))


def test_the_annotation_chooses_the_class(m):
    data = b'{"amount":1}'
    assert type(received(m, m.price.TOPIC, m.price.Price | Order, data)) is m.price.Price
    assert type(received(m, m.price.TOPIC, create_model("Twin", amount=int) | Price, data)) is Price
    with pytest.raises(m.errors.Undecodable, match="lastDigits"):
        received(m, m.price.TOPIC, Card, data)
    for annotation in BaseModel, BaseModel | None, Card | BaseModel:
        assert type(received(m, m.price.TOPIC, annotation, data)) is m.price.Price
    assert type(received(m, m.price.TOPIC, Price | BaseModel, data)) is Price
    assert received(m, m.price.TOPIC, Card | create_model("Renamed", amount=int), data).amount == 1


def test_drift_is_described(m):
    class Cash(BaseModel):
        kind: Literal["cash"]

    class Counted(Line):
        price: int

    class Changed(Order):
        status: Literal["new", "refunded"] = "new"
        payment: Card | Cash
        lines: list[Counted] = Field(min_length=1)
        weight: float
        coupon: str | None = None

    with pytest.raises(AssertionError) as raised:
        m.serialization.TOPIC.assert_matches(Changed)
    assert str(raised.value).splitlines() == ["Changed differs from the contract of serialization:", *("  " + line for line in (
        '/status: only the model allows "refunded"',
        '/status: only the contract allows "paid"',
        '/payment: the model has object (kind="cash"), and the contract has object (kind="transfer")',
        "/lines: minItems is 1 in the model, and absent in the contract",
        "/lines/*/price: the model has integer, and the contract has string",
        "/weight: only the model requires this field",
        "/weight: only the contract allows null",
        "/coupon: only the model has this field"))]


def test_other_spellings_are_no_drift(m):
    class Reworded(Order):
        """Another title, another description and other names of definitions."""
        status: Literal["paid"] | Literal["new"] = Field(default=Status.NEW.value, description="Where it is")  # noqa: PYI030
        payment: Transfer | create_model("ByCard", __base__=Card)

    for mode in MODES:
        getattr(m, mode).TOPIC.assert_matches(Reworded)
    m.price.TOPIC.assert_matches(Price)


def test_constants_and_uuids_in_generated_models(m):
    codec, one = m.placed.TOPIC.value, UUID(int=1)
    event = m.placed.Placed(id=one, others=[one, "as before"], parent=one)
    assert (event.kind, event.version, event.id) == ("placed", 2, str(one))
    assert json.loads(codec.encode(event)) == {"kind": "placed", "version": 2, "source": "shop", "id": str(one),
                                               "others": [str(one), "as before"], "parent": str(one)}
    assert b"source" not in codec.encode(m.placed.Placed(id=one, source=None))
    text = b'{"kind":"placed","version":2,"id":"A"}'
    assert (codec.decode(text).source, codec.encode(codec.decode(text))) == (None, text)
    with pytest.raises(m.errors.Undecodable):
        codec.decode(b'{"version":2,"id":"A"}')
    assert m.placed.TOPIC.key.encode(one) == str(one).encode()


def test_own_models_of_messages_that_a_header_identifies(tmp_path):
    (tmp_path / "api.json").write_text(json.dumps(document({"headers": CHANNELS["headers"]}, "")))
    writ("generate", "python", "named", "--asyncio", "-f", "api.json", "--team", "t", cwd=tmp_path)
    sys.path.insert(0, str(tmp_path / "named"))
    created, updated = create_model("Created", id=UUID), create_model("Updated", id=UUID)

    def handler(event: created | updated): ...
    (topic,) = importlib.import_module("named._own").topics_for(handler, [importlib.import_module("named.headers").TOPIC])
    for event in created(id=UUID(int=1)), updated(id=UUID(int=2)):
        headers = []
        topic.messages.add_headers(event, headers)
        assert topic.convert(topic.value.decode_record(topic.value.encode(event), headers)) == event
    other, headers = create_model("Other", id=int)(id=1), [("kind", b"updated")]
    topic.messages.add_headers(other, headers)
    assert headers == [("kind", b"updated")]
    with pytest.raises(TypeError, match="can be each of Created, Updated"):
        topic.messages.add_headers(other, [])


def test_own_models_are_sent_as_avro(tmp_path):
    money = {"type": "bytes", "logicalType": "decimal", "precision": 6, "scale": 2}
    fields = {"id": "string", "total": ["null", money], "at": {"type": "long", "logicalType": "timestamp-micros"},
              "status": {"type": "enum", "name": "Status", "symbols": ["new", "paid"]}, "tags": {"type": "array", "items": "string"},
              "card": ["null", {"type": "record", "name": "Card", "fields": [{"name": n, "type": "string"} for n in ("kind", "lastDigits")]}]}
    channels = {"one": {"Sale": {"payload": record("Sale", **fields)}}, "two": CHANNELS["avro-types"], "three": CHANNELS["avro"]}
    (tmp_path / "api.json").write_text(json.dumps(document(channels, "")))
    writ("generate", "python", "binary", "--asyncio", "-f", "api.json", "--team", "t", cwd=tmp_path)
    sys.path.insert(0, str(tmp_path / "binary"))
    m = types.SimpleNamespace(**{name.strip("_"): importlib.import_module("binary." + name) for name in (*channels, "_own", "_errors")})
    model = create_model("Mine", id=UUID, total=Decimal | None, at=datetime.datetime, status=Status, tags=frozenset[str], card=Card | None)
    sale = model(id=UUID(int=1), total="9.90", at="2026-01-31T09:30:00.000005+01:00", status="paid", tags={"a"}, card=Card(lastDigits="0042"))
    for sent in sale, sale.model_copy(update={"total": None, "card": None}):
        assert received(m, m.one.TOPIC, model, m.one.TOPIC.value.encode(sent)) == sent
    for name in "Won", "Lost":
        assert type(m.two.TOPIC.value.decode(m.two.TOPIC.value.encode(create_model(name, id=str)(id="a")))).__name__ == name
    refund = create_model("Refunded", total=dict)(total={"cents": 1})
    assert type(m.three.TOPIC.value.decode(m.three.TOPIC.value.encode(refund))) is m.three.Refunded
    for topic, sent, why in ((m.two, create_model("Either", id=str)(id="a"), "can be each of"),
                             (m.one, create_model("Wider", __base__=model, note=(str, ""))(**dict(sale)), "no such field"),
                             (m.one, sale.model_copy(update={"total": Decimal("0.001")}), "does not fit"),
                             (m.one, sale.model_copy(update={"at": sale.at.replace(tzinfo=None)}), "without a time zone")):
        with pytest.raises(m.errors.Rejected, match=why):
            topic.TOPIC.value.encode(sent)

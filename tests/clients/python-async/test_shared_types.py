"""Equal named types are one class, and Avro's unions are chosen by name. Needs no cluster."""
import enum
import importlib
import json
import shutil
import subprocess
import sys
import types

import pytest
from pydantic import BaseModel, create_model, field_validator
from support.message_documents import document
from test_models import received, writ


def obj(**properties):
    return {"type": "object", "required": list(properties), "properties": properties}


def record(name, **fields):
    return {"type": "record", "name": name, "namespace": "shop", "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


def ref(name):
    return {"$ref": f"#/$defs/{name}"}


MONEY = obj(cents={"type": "integer"}, currency=ref("Currency"))
DEFS = {"Money": MONEY, "Currency": {"enum": ["EUR", "USD"]}, "Tree": obj(price=ref("Money"), children={"type": "array", "items": ref("Tree")})}
TAX = obj(rate={"type": "integer"}, basis=obj(code={"type": "string"})) | {"title": "Tax"}
AVRO_MONEY = record("Money", cents="long", currency={"type": "enum", "name": "Currency", "symbols": ["EUR"]})
JSON = {
    "orders": obj(total=ref("Money"), tree=ref("Tree"), tax=TAX, note=obj(text={"type": "string"})) | {"$defs": DEFS},
    "invoices": obj(total=ref("Money"), tree=ref("Tree"), vat=TAX, note=obj(text={"type": "string"})) | {
        "$defs": DEFS | {"Money": obj(currency=ref("Currency"), cents={"type": "integer", "description": "In cents"})}},
    "limited": obj(total=ref("Money"), tree=ref("Tree")) | {"$defs": DEFS | {"Currency": {"enum": ["EUR", "USD"], "minLength": 3}}},
    "renamed": obj(total=ref("Price")) | {"$defs": DEFS | {"Price": MONEY}},
    "filed": obj(total={"$ref": "common/cost.json"}, fee={"$ref": "fee.json"}),
    "other": obj(total={"$ref": "./common/cost.json"}, fee={"$ref": "fee.json"})}
AVRO = {"sales": record("Sale", total=AVRO_MONEY, tip=["null", "Money"]),
        "refunds": record("Refund", currency=AVRO_MONEY["fields"][1]["type"], total=record("Money", cents="long", currency="Currency")),
        "small": record("Small", total=record("Money", cents="int", currency=AVRO_MONEY["fields"][1]["type"]))}


def generate(directory, name, *flags):
    writ("generate", "python", name, "-f", "all.yaml", *flags, cwd=directory)
    sys.path.insert(0, str(directory / name))


def write_topics(directory, **schemas):
    topics = [{"kind": "Topic", "name": name, "team": "t", "value": {"format": form, "schema": f"./{name}.json"}}
              for form, named in schemas.items() for name in named]
    for name, schema in (item for named in schemas.values() for item in named.items()):
        (directory / f"{name}.json").write_text(json.dumps(schema))
    (directory / "all.yaml").write_text("\n---\n".join(map(json.dumps, topics)))


def modules(package, *names):
    return types.SimpleNamespace(**{name.strip("_"): importlib.import_module(f"{package}.{name}") for name in names})


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    found = tmp_path_factory.mktemp("shared")
    (found / "common").mkdir()
    (found / "common/cost.json").write_text(json.dumps(obj(cents={"type": "integer"})))
    (found / "fee.json").write_text(json.dumps({"$id": "https://example.com/fee.json", "$defs": {"Rate": obj(n={"type": "integer"})}} | obj(rate=ref("Rate"))))
    write_topics(found, json=JSON, avro=AVRO)
    return found


def test_equal_named_types_are_one_class(directory):
    generate(directory, "once", "--asyncio")
    m = modules("once", *reversed(JSON), *AVRO)
    assert (m.orders.Money, m.orders.Tree, m.orders.Tax, m.orders.Basis) == (m.invoices.Money, m.invoices.Tree, m.invoices.Vat, m.invoices.Basis)
    assert (m.filed.Cost, m.filed.Fee, m.filed.Rate, m.sales.Money) == (m.other.Cost, m.other.Fee, m.other.Rate, m.refunds.Money)
    apart = (m.orders.Money, m.limited.Money, m.renamed.Price, m.sales.Money, m.small.Money, m.orders.Tree, m.limited.Tree, m.orders.Note, m.invoices.Note)
    assert len(set(apart)) == len(apart)
    money = {"cents": 1, "currency": "EUR"}
    order = m.orders.TOPIC.value.decode(json.dumps({"total": money, "tree": {"price": money, "children": []}, "note": {"text": ""},
                                                    "tax": {"rate": 1, "basis": {"code": ""}}}).encode())
    invoice = m.invoices.Invoices(total=order.total, tree=order.tree, vat=order.tax, note=m.invoices.Note(text=""))
    refund = m.refunds.Refund(currency="EUR", total=m.sales.Money(**money))
    for topic, value in (m.invoices.TOPIC, invoice), (m.refunds.TOPIC, refund):
        assert topic.value.decode(topic.value.encode(value)) == value
    if shutil.which("mypy"):
        (directory / "once/use.py").write_text("from once import invoices, orders\n\n\ndef total(order: orders.Orders) -> invoices.Money:\n    return order.total\n")
        for checker in ("mypy", "--strict", "."), ("ruff", "check", "--no-cache", "once"):
            subprocess.run(checker, cwd=directory / "once", check=True, timeout=600)


def test_the_default_package_shares_types_too(directory):
    generate(directory, "blocking")
    text = (directory / "blocking/blocking/invoices.py").read_text()
    assert "\nMoney = _of_orders.Money\n" in text and "class Money" not in text


def test_messages_are_equal_only_under_one_name(tmp_path):
    payload = {"payload": obj(id={"type": "string"})}
    other = {"payload": obj(count={"type": "integer"})}
    channels = {"one": {"Placed": payload, "Counted": other}, "two": {"Cancelled": payload, "Counted": other}}
    (tmp_path / "all.yaml").write_text(json.dumps(document(channels, "")))
    generate(tmp_path, "sent", "--asyncio", "--team", "t")
    m = modules("sent", *channels)
    assert m.one.Counted is m.two.Counted and m.two.Cancelled.__name__ == "Cancelled"
    assert type(m.two.TOPIC.value.decode(b'{"count":1}')) is m.one.Counted


class Card(BaseModel):
    code: str


class Voucher(BaseModel):
    code: str


Light, Paint = (enum.StrEnum(name, {"RED": "RED"}) for name in ("Light", "Paint"))


class Wallet(BaseModel):
    best: Card | Voucher | None


class Purse(BaseModel):
    best: Card | Voucher | None


class Sale(BaseModel):
    paid: Card | Voucher
    parts: list[Card | Voucher]
    by_name: dict[str, list[Card | Voucher | None]]
    held: Wallet | Purse
    colour: Light | Paint


def test_own_models_get_the_branch_of_their_name(tmp_path):
    either, optional = ["Card", "Voucher"], ["null", "Card", "Voucher"]
    write_topics(tmp_path, avro={"sales": record(
        "Sale", paid=[record(name, code="string") for name in either], parts={"type": "array", "items": either},
        by_name={"type": "map", "values": {"type": "array", "items": optional}}, held=[record(name, best=optional) for name in ("Wallet", "Purse")],
        colour=[{"type": "enum", "name": name, "symbols": ["RED"]} for name in ("Light", "Paint")])})
    name = "branches"
    generate(tmp_path, name, "--asyncio")
    m = modules(name, "sales", "_own", "_errors")
    card, voucher, topic = Card(code="c"), Voucher(code="v"), m.sales.TOPIC
    sale = Sale(paid=voucher, parts=[voucher, card], by_name={"a": [None, voucher, card]}, held=Purse(best=voucher), colour=Paint.RED)
    data = topic.value.encode(sale)
    generated = topic.value.decode(data)
    assert (type(generated.paid), type(generated.held), type(generated.held.best)) == (m.sales.Voucher, m.sales.Purse, m.sales.Voucher)
    got = received(m, topic, Sale, data)
    assert got == sale and got.colour is Paint.RED

    unnamed = create_model("Means", code=str)
    assert type(received(m, topic, create_model("Some", paid=Card | unnamed), data).paid) is unnamed
    with pytest.raises(m.errors.Undecodable, match="no class for .*Voucher"):
        received(m, topic, create_model("Some", paid=Card), data)

    class Checked(BaseModel):
        paid: Voucher | Card
        _plain = field_validator("paid", mode="before")(lambda data: {"code": data["code"].upper()})
    assert received(m, topic, Checked, data).paid == Voucher(code="V")

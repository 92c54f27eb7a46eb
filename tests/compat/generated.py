"""The Python package that is made of contracts: what it sends is accepted, what is wrong is refused before it is
sent, with Writ's own words and place."""
import datetime
import functools
import importlib
import json
import os
import random
import subprocess
import sys
import tempfile
from decimal import Decimal

sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "system"))
import catalogues
import confluent_kafka
from confluent_kafka.schema_registry import SchemaRegistryClient, avro, json_schema
from confluent_kafka.serialization import MessageField, SerializationContext

import node

ORDER = {
    "type": "object", "required": ["id", "total", "class", "placedAt", "gone"], "additionalProperties": False,
    "properties": {
        "id": {"type": "string", "pattern": "^o-"}, "total": {"type": "number", "multipleOf": 0.01, "minimum": 0},
        "class": {"enum": ["a", "b", None]}, "placedAt": {"type": "string", "format": "date-time"},
        "gone": {"type": ["string", "null"]}, "größe": {"type": "integer"}, "day": {"type": "string", "format": "date"},
        "tags": {"type": "object", "additionalProperties": {"type": "integer"}},
        "payment": {"oneOf": [{"$ref": "#/$defs/card"}, {"$ref": "#/$defs/cash"}]},
        "lines": {"type": "array", "maxItems": 2, "items": {"$ref": "#/$defs/line"}}},
    "$defs": {
        "card": {"type": "object", "required": ["number"], "properties": {"number": {"type": "string"}}},
        "cash": {"type": "object", "required": ["given"], "properties": {"given": {"type": "number"}}},
        "line": {"type": "object", "required": ["article"], "properties": {
            "article": {"type": "string", "minLength": 2}, "with": {"type": "array", "items": {"$ref": "#/$defs/line"}}}}}}
STOCK = {"type": "record", "name": "Stock", "namespace": "shop", "fields": [
    {"name": "article", "type": "string"}, {"name": "count", "type": "int", "default": 1},
    {"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}},
    {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}},
    {"name": "place", "type": ["null", {"type": "record", "name": "Place", "fields": [
        {"name": "shelf", "type": {"type": "enum", "name": "Shelf", "symbols": ["LOW", "HIGH"]}}]}], "default": None}]}
WORLD = [
    {"kind": "Team", "name": "t"},
    {"kind": "Producer", "name": "shop", "team": "t", "topics": ["*"], "principals": ["anonymous"], "keys": []},
    {"kind": "Topic", "name": "shop.orders", "team": "t", "type": "com.example.Order", "key": {"required": True},
     "headers": {"required": ["trace"]}, "signing": {"required": True, "headers": ["trace"]},
     "value": {"format": "json", "schema": ORDER, "formats": "assert"}},
    {"kind": "Topic", "name": "shop.words", "team": "t",
     "value": {"format": "json", "schema": ORDER, "formats": "assert"}},
    {"kind": "Topic", "name": "shop.stock", "team": "t", "value": {"format": "avro", "schema": STOCK}},
    {"kind": "Topic", "name": "shop.counts", "team": "t", "value": {"format": "avro", "schema": STOCK},
     "headers": {"required": ["trace"]}, "once": {"header": "count-id"}},
    *({"kind": "Topic", "name": f"framed.{form}.{framing}", "team": "t", "type": "com.example.Order", "value": {
        "format": form, "framing": framing, "accept": "compatible", "schema": schema}}
      for form, schema in (("avro", STOCK), ("json", ORDER)) for framing in ("confluent", "header"))]


def tool(name, *arguments, cwd):
    subprocess.run([os.path.join(os.path.dirname(sys.executable), name), *arguments], check=True, cwd=cwd, timeout=300)


def make(folder, *options):
    subprocess.run([node.BINARY, "generate", "python", folder, *options], check=True, timeout=60)
    tool("mypy", "--strict", ".", cwd=folder)
    tool("ruff", "check", "--no-cache", "--quiet", ".", cwd=folder)


def refused(module, call):
    try:
        call()
    except module.Invalid as error:
        return str(error)
    raise AssertionError("it was taken")


def test_records():
    with node.Node() as n, tempfile.TemporaryDirectory() as folder:
        key = os.path.join(folder, "shop.key")
        made = subprocess.run([node.BINARY, "key", "new", "--kid", "shop/k1", "--out", key], check=True, text=True,
                              stdout=subprocess.PIPE).stdout
        with open(key, encoding="utf-8") as f:
            WORLD[1]["keys"] = [{"id": "k1", "public_key": json.load(f)["x"]}]
        assert "k1" in made
        status, answer, _ = n.http("POST", "/v1/apply", {"documents": WORLD})
        assert status == 200, answer
        package = os.path.join(folder, "shop_contracts")
        make(package, "--data", n.data)
        tool("pip", "-q", "install", "--force-reinstall", "--no-deps", package, cwd=folder)
        shop = importlib.import_module("shop_contracts")
        orders, stock = (importlib.import_module("shop_contracts." + name) for name in ("shop_orders", "shop_stock"))
        now = datetime.datetime.now().astimezone()
        order = orders.Order(id="o-1", total=Decimal("9.90"), class_="a", placed_at=now, gone=None, größe=3,
                             payment=orders.Cash(given=10.0), tags={"x": 1}, day=now.date(),
                             lines=[orders.Line(article="pen", with_=[orders.Line(article="ink")])])
        item = stock.Stock(article="pen", price=Decimal("1.20"), at=now.replace(microsecond=0),
                           place=stock.Place(shelf="LOW"))
        with shop.Producer(n.kafka, key) as producer:
            producer.send(orders.TOPIC, order, "k", {"trace": "t"})
            producer.send(stock.TOPIC, item)
            wrong = orders.Order(id="x", total=Decimal(-1), class_="a", placed_at=now, gone=None)
            for call, words in (
                    (lambda: producer.send(orders.TOPIC, wrong, "k", {"trace": "t"}), 'payload.invalid at /id: must match pattern "^o-"'),
                    (lambda: producer.send(orders.TOPIC, order, None, {"trace": "t"}), "key.required: the contract requires a key"),
                    (lambda: producer.send(orders.TOPIC, order, "k"), "header.missing at trace: the contract requires this header, with a value"),
                    (lambda: producer.send(stock.TOPIC, stock.Stock(article=5, price=Decimal(1), at=now)), "payload.invalid at /article")):
                assert refused(shop, call).startswith(words), refused(shop, call)
        assert importlib.import_module("shop_contracts.shop_counts").TOPIC.headers == ("trace", "count-id")
        with shop.Consumer(n.kafka, "g", orders.TOPIC) as consumer:
            assert next(iter(consumer)).value == order
        with shop.Consumer(n.kafka, "g", stock.TOPIC) as consumer:
            assert next(iter(consumer)).value == item


def theirs(registry, topic, message):
    """The value as Confluent's deserializer reads it, which knows the registry only."""
    client = SchemaRegistryClient({"url": registry})
    reader = (avro.AvroDeserializer(client) if ".avro." in topic else
              json_schema.JSONDeserializer(None, schema_registry_client=client))
    return reader(message.value(), SerializationContext(topic, MessageField.VALUE, message.headers()))


def test_framing():
    """Topics whose values name their schema: read back by the package, and by Confluent's deserializers."""
    with node.Node() as n, tempfile.TemporaryDirectory() as folder:
        assert n.http("POST", "/v1/apply", {"documents": WORLD})[0] == 200
        package, registry = os.path.join(folder, "framed"), "http://127.0.0.1:1," + n.me["admin"]
        make(package, "--data", n.data)
        tool("pip", "-q", "install", "--force-reinstall", "--no-deps", package, cwd=folder)
        framed = importlib.import_module("framed")
        now = datetime.datetime.now().astimezone().replace(microsecond=0)
        for topic in (d["name"] for d in WORLD if d["name"].startswith("framed.")):
            module = importlib.import_module("framed." + topic.replace(".", "_"))
            if ".avro." in topic:
                value = module.Stock(article="pen", price=Decimal("1.20"), at=now)
            else:
                value = module.Order(id="o-1", total=Decimal("9.90"), class_="a", placed_at=now, gone=None)
            try:
                framed.Producer(n.kafka).send(module.TOPIC, value)
                raise AssertionError("sent without a registry")
            except ValueError as error:
                assert "give registry=" in str(error), error
            with framed.Producer(n.kafka, registry=registry) as producer:
                producer.send(module.TOPIC, value)
            with framed.Consumer(n.kafka, "g", module.TOPIC, registry=registry) as consumer:
                assert next(iter(consumer)).value == value
            reader = confluent_kafka.Consumer({"bootstrap.servers": n.kafka, "group.id": "theirs",
                                               "auto.offset.reset": "earliest"})
            reader.subscribe([topic])
            found = theirs(n.me["admin"], topic, reader.consume(1, 30)[0])
            reader.close()
            assert (found["article"] if ".avro." in topic else found["id"]) in ("pen", "o-1"), found


def record(name, **fields):
    return {"type": "record", "name": name, "fields": [{"name": n, "type": t} for n, t in fields.items()]}


def package_of(n, folder, name, **topics):
    """Applies the topics and imports their package."""
    documents = [{"kind": "Topic", "name": topic, "team": "t", **rest} for topic, rest in topics.items()]
    status, answer, _ = n.http("POST", "/v1/apply", {"documents": [*WORLD[:2], *documents]})
    assert status == 200, answer
    make(os.path.join(folder, name), "--data", n.data)
    sys.path.insert(0, os.path.join(folder, name))
    return [importlib.import_module(module) for module in (name, *(f"{name}.{topic}" for topic in topics))]


def test_unions():
    """A record in a union comes back as what it was, with and without a namespace."""
    union = ["null", {"type": "map", "values": "string"}, record("X", a="string"), record("Y", a="string"),
             record("far.Z", a="string")]
    schema = record("E", u=union, again={"type": "array", "items": ["Y", "X"]})
    with node.Node() as n, tempfile.TemporaryDirectory() as folder:
        package, one, many, framed = package_of(
            n, folder, "unions", one={"value": {"format": "avro", "schema": schema}},
            many={"value": {"format": "avro", "schema": {"type": "array", "items": schema}}},
            framed={"value": {"format": "avro", "framing": "confluent", "schema": {**schema, "namespace": "near"}}})
        for m in one, many, framed:
            values = [m.E(u=u, again=[m.X(a="x"), m.Y(a="y")])
                      for u in (None, {"a": "1"}, m.X(a="1"), m.Y(a="1"), m.Z(a="1"))]
            values = [values] if m is many else values
            with package.Producer(n.kafka, registry=n.me["admin"]) as producer:
                for value in values:
                    producer.send(m.TOPIC, value, "k")
            with package.Consumer(n.kafka, m.__name__, m.TOPIC, registry=n.me["admin"]) as consumer:
                assert [r.value for _, r in zip(values, consumer)] == values
        assert "namespace" not in refused(package, lambda: one.TOPIC.encode(one.E(u=None, again=[5])))


def test_patterns():
    """Patterns mean what they mean to the cluster; those that Python cannot read are left to it."""
    patterns = [r"^\p{L}+$", r"^[\P{Lu}1]$", r"^\W$", r"^\d$", r"^\s$", r"^[^\S]$", r"^(?<x>.)\k<x>$", r"^[^]$", "[]",
                r"^\u{1F600}$", r"^\uD83D\uDE00$", r"^\cJ$", "^a$", "^.$", r"^[[$.]$", r"(?<!a)a"]
    schema = {"properties": {**{str(i): {"pattern": p} for i, p in enumerate(patterns)},
                             "greek": {"pattern": r"^\p{Script=Greek}$"}, "const": {"const": {"pattern": "."}},
                             "named": {"patternProperties": {r"^\p{Ll}$": {"type": "null"}}, "additionalProperties": False},
                             "same": {"$ref": "#/properties/named/patternProperties/%5E%5Cp%7BLl%7D$"}}}
    values = [{str(i): text} for i in range(len(patterns))
              for text in ("é", "É", "1", "٣", "aa", "a\n", "\n", "\r", "\ufeff", "😀", "$")]
    values += [{"greek": "λ"}, {"const": {"pattern": "."}}, {"named": {"é": None}}, {"named": {"É": None}}, {"same": 1}]
    with node.Node() as n, tempfile.TemporaryDirectory() as folder:
        package, m = package_of(n, folder, "patterns", texts={"value": {"format": "json", "schema": schema}})
        for value in values:
            answer = n.http("POST", "/v1/topics/texts/explain", {"value": value})[1]
            try:
                m.TOPIC.check(value)
                ours = ""
            except package.Invalid as error:
                ours = error.why
            assert ours == ("" if answer.get("accepted") else answer["verdict"]["detail"]), (value, ours, answer)


def test_keys():
    """Keys are written, judged and read by their own schema."""
    value = {"format": "bytes"}
    keys = {"number": {"format": "avro", "framing": "confluent", "schema": '"long"'},
            "named": {"format": "avro", "framing": "header", "schema": record("Id", id="int")},
            "plain": {"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "integer"}}}},
            "text": {"format": "string"}}
    with node.Node() as n, tempfile.TemporaryDirectory() as folder:
        package, number, named, plain, text = package_of(
            n, folder, "keys", **{name: {"value": value, "key": key} for name, key in keys.items()})
        for m, good, bad, words in (
                (number, 7, "7", "key.invalid: the key: "), (named, named.Id(id=7), named.Id(id="7"), "key.invalid at /id"),
                (plain, plain.Key(id=7), plain.Key(id="7"), "key.invalid at /id: the key: must be integer"),
                (text, b"k", b"\xff", "key.invalid: the key is not UTF-8 text")):
            with package.Producer(n.kafka, registry=n.me["admin"]) as producer:
                producer.send(m.TOPIC, b"v", good)
                assert refused(package, functools.partial(producer.send, m.TOPIC, b"v", bad)).startswith(words)
            with package.Consumer(n.kafka, m.__name__, m.TOPIC, registry=n.me["admin"]) as consumer:
                assert next(iter(consumer)).typed_key == good


def change(r, value):
    """The value with something else in some place."""
    if isinstance(value, dict) and value and r.random() < 0.9:
        name = r.choice(list(value))
        other = dict(value, **{name: change(r, value[name])})
        if r.random() < 0.2:
            del other[name]
        return other if r.random() < 0.9 else dict(other, more=1)
    if isinstance(value, list) and value and r.random() < 0.7:
        return [change(r, value[0]), *value[1:]] * r.randrange(1, 3)
    return r.choice([None, 1, -1, 0.005, "", "x", "o-", [], {}, True])


def test_same_words():
    """The package's verdict is Writ's, for values that are nearly right."""
    good = {"id": "o-1", "total": 1, "class": "a", "placedAt": "2026-12-01T00:00:00Z", "gone": None, "tags": {"a": 1},
            "payment": {"number": "1"}, "lines": [{"article": "pen", "with": []}], "day": "2026-12-01", "größe": 1}
    r, same, told = random.Random(1), 0, {}
    with node.Node() as n, tempfile.TemporaryDirectory() as folder:
        assert n.http("POST", "/v1/apply", {"documents": WORLD})[0] == 200
        package = os.path.join(folder, "words")
        subprocess.run([node.BINARY, "generate", "python", package, "--data", n.data], check=True, timeout=60)
        sys.path.insert(0, package)
        words, orders = (importlib.import_module(name) for name in ("words", "words.shop_words"))
        for _ in range(400):
            value = json.loads(json.dumps(change(r, good)), parse_float=Decimal)
            answer = n.http("POST", "/v1/topics/shop.words/explain", {"value": json.loads(json.dumps(value, default=float))})[1]
            theirs = "" if answer.get("accepted") else f"{answer['verdict']['path']}: {answer['verdict']['detail']}"
            try:
                orders.TOPIC.check(value)
                ours = ""
            except words.Invalid as error:
                ours = f"{error.path}: {error.why}"
            assert bool(ours) == bool(theirs), (value, ours, theirs)
            same += ours == theirs
            if ours != theirs:
                told[theirs] = ours
    print(f"{same} of 400 in the same words; others: {dict(list(told.items())[:12])}")
    assert same > 360


def test_any_schema():
    """Legal names and types whatever the schemas say."""
    for seed in range(3):
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "all.json")
            with open(path, "w", encoding="utf-8") as f:
                json.dump(catalogues.randomly(seed) + catalogues.suite("draft7"), f)
            make(os.path.join(folder, "not", "there", "all"), "-f", path)


if __name__ == "__main__":
    node.main(sys.modules[__name__])

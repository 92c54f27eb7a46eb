"""The node's time for a validated record, beside the same bytes in a topic without a contract."""
import functools
import random
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import shipments
from measuring import BenchNode, Measurement, Row
from shipments import Value, encode_json

ROUND_BYTES = 4_000_000
RULES = [{"name": "weight", "expression": "value.parcels.all(p, p.grams <= 50000 && p.worth >= 0.0)"},
         {"name": "country", "expression": "value.recipient.country in ['DE', 'FR', 'IT']"},
         {"name": "street", "expression": "value.sender.street.matches('^[A-Za-z ]+[0-9]+$')"}]


class Case(NamedTuple):
    schema: Any
    values: list[bytes]
    form: str = "json"
    rules: tuple[Value, ...] = ()


def of_format(form: str, rules: tuple[Value, ...], size: int) -> Case:
    return Case(shipments.SCHEMAS[form], shipments.encoded(form, size), form, rules)


def event_types(size: int) -> Case:
    """The constant is the last member, where it helps least."""
    count = 8 * size
    events = {f"Step{n}": shipments.object_of(f"Step{n}", shipments.PROPERTIES | {"step": {"const": f"step-{n}"}}) for n in range(count)}
    return Case({"oneOf": [{"$ref": f"#/$defs/{name}"} for name in events], "$defs": shipments.DEFINITIONS | events},
                [encode_json(value | {"step": f"step-{n * 7 % count}"}) for n, value in enumerate(shipments.values(1))])


def conditions(size: int) -> Case:
    branches = [{"if": {"properties": {"sender": {"properties": {"postcode": {"const": f"{n:05}"}}}}},
                 "then": {"properties": {"express": {"const": False}}}} for n in range(8)]
    return Case(shipments.JSON_SCHEMA | {"allOf": branches}, shipments.encoded("json", size))


def pattern_properties(size: int) -> Case:
    schema = {"type": "object", "additionalProperties": False, "patternProperties": {
        "^sensor-[a-z]+-[0-9]+$": {"type": "number"}, "^(tag|label)_\\w+$": {"type": "string", "pattern": "^[\\w ]*$"}}}
    return Case(schema, [encode_json({f"sensor-hold-{n}": n / 8 for n in range(20 * size)} |
                                     {f"tag_{n:x}": "keep it upright" for n in range(20 * size)})])


def multiples(size: int) -> Case:
    source = random.Random(size)
    return Case({"type": "array", "items": {"type": "number", "multipleOf": 0.005}},
                [encode_json([source.randrange(10 ** 7) * 5 / 1000 for _ in range(100 * size)]) for _ in range(20)])


def numbered_members(size: int) -> Case:
    names = [f"reading_{n:04}" for n in range(50 * size)]
    source = random.Random(size)
    return Case(shipments.object_of("Readings", {name: {"type": "integer"} for name in names}),
                [encode_json({name: source.randrange(1000) for name in source.sample(names, len(names))}) for _ in range(20)])


def prepare(node: BenchNode, make_case: Callable[[int], Case], size: int) -> tuple[Measurement, Measurement]:
    case = make_case(size)
    topic = node.new_topic(case.form, case.schema, rules=case.rules)
    count = ROUND_BYTES // len(case.values[0])
    node.produce_batches(topic, case.values, len(case.values))  # the first record compiles the schema
    return (functools.partial(node.produce_batches, topic, case.values, count),
            functools.partial(node.produce_batches, "freight.uncontracted", case.values, count))


def rows(node: BenchNode) -> Iterator[Row]:
    def row(name: str, make_case: Callable[[int], Case], target: float | None, growth_target: float | None = None) -> Row:
        return Row("Validation: " + name, "No contract", target, functools.partial(prepare, node, make_case), growth_target)

    for form, title in shipments.FORMATS.items():
        yield row(title, functools.partial(of_format, form, ()), None)
        yield row(title + " with three rules", functools.partial(of_format, form, tuple(RULES)), 2.5)
    yield row("`oneOf` of 8 or 80 event types", event_types, 2)
    yield row("eight conditions", conditions, 2.5)
    yield row("`patternProperties`", pattern_properties, 2.5)
    yield row("`multipleOf`", multiples, 2.5)
    yield row("50 or 500 numbered members", numbered_members, None, 12)

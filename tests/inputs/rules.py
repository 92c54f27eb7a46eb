"""Random CEL expressions over one value, each with the result that it must have for that value."""
import json
import random
from collections.abc import Iterator
from typing import Any

from model import WORDS, Record

EXPRESSION_MAX_BYTES = 4000


def literal(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False)


def places(record: Record, value: dict[str, Any], path: str) -> Iterator[tuple[str, Any]]:
    """Each scalar, and each list or map of scalars, with the expression that selects it."""
    for f in record.fields:
        if f.name not in value:
            continue
        given, at = value[f.name], f"{path}.{f.name}"
        parts = enumerate(given) if f.shape == "list" else given.items() if f.shape == "map" else ()
        for inner, item in [(f"{at}[{literal(key)}]", item) for key, item in parts] or [(at, given)]:
            yield from places(f.target, item, inner) if f.target else [(inner, item)]
        if not f.target and f.shape in ("list", "map"):
            yield at, given


def comparison(r: random.Random, at: str, value: Any) -> tuple[str, bool]:
    word, words, number = r.choice(WORDS), r.sample(WORDS, r.randint(1, 20)), r.randint(-1000, 1000)
    if isinstance(value, bool):
        return at, value
    if isinstance(value, dict):
        return r.choice([(f"'{word}' in {at}", word in value), (f"{at}.all(k, k in {words})", set(value) <= set(words))])
    if isinstance(value, list):
        first = literal(value[0])
        return r.choice([(f"size({at}) > 2", len(value) > 2), (f"{at}.exists(x, x == {first})", True),
                         (f"size({at}.filter(x, x != {first}).map(x, [x])) == 1", sum(x != value[0] for x in value) == 1),
                         (f"{at}.unique()", len(set(value)) == len(value))])
    if isinstance(value, str):
        return r.choice([(f"{at} == {literal(value)}", True), (f"{at} in {words}", value in words),
                         (f"size({at} + '{word}') > 20", len(value + word) > 20), (f"{at}.contains('{word}')", word in value),
                         (f"{at}.matches('^({'|'.join(words[:3])})')", value.startswith(tuple(words[:3]))),
                         (f"{at}.split(' ').join('_') == {at}.replace(' ', '_')", True),
                         (f"'%s/%d'.format([{at}, {number}]).endsWith('/{number}')", True)])
    if isinstance(value, int):
        return r.choice([(f"{at} * 3 + {number} > 0", value * 3 + number > 0), (f"string({at}) == '{value}'", True)])
    return f"{at} < {number}.5", value < number + 0.5


def expression(r: random.Random, found: list[tuple[str, Any]], leaves: int) -> tuple[str, bool]:
    if leaves == 1:
        return comparison(r, *r.choice(found))
    left = r.randint(max(1, leaves // 3), leaves // 2)
    (a, x), (b, y) = expression(r, found, left), expression(r, found, leaves - left)
    return r.choice([(f"({a}) && ({b})", x and y), (f"({a}) || ({b})", x or y), (f"!({a}) || ({b})", not x or y),
                     (f"({a}) == ({b})", x == y), (f"({a}) ? ({b}) : true", y or not x)])


def rules(r: random.Random, root: Record, value: dict[str, Any], count: int, leaves_max: int) -> list[dict[str, str]]:
    """The value passes all of them with the id "probe", and all but the last with the id "wrong". Other ids pass."""
    found = [place for place in places(root, value, "value") if place[0] != "value.id"]
    found.append(("size(value.id)", 5))
    made: list[dict[str, str]] = []
    while len(made) < count:
        text, result = expression(r, found, r.randint(1, leaves_max))
        subject, wanted = ("wrong", not result) if len(made) == count - 1 else ("probe", result)
        if len(text.encode()) <= EXPRESSION_MAX_BYTES:
            made.append({"name": f"rule-{len(made)}", "expression": f"value.id != '{subject}' || ({text}) == {literal(wanted)}"})
    return made

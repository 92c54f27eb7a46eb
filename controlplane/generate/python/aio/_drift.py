"""Compares an application's own model with a contract's JSON Schema."""
from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any, Literal

from pydantic import PydanticInvalidForJsonSchema, TypeAdapter
from pydantic.json_schema import GenerateJsonSchema

from ._shapes import Schema, Shape

_DECIMAL = "x-decimal"  # with its limits
_DRAFTED = "x-drafted"  # the kind of string that `writ new topic` has expressed in patterns, and its limits
_OWN_WORDS = {"minimum": "ge", "exclusiveMinimum": "gt", "maximum": "le", "exclusiveMaximum": "lt", "multipleOf": "multiple_of"}
_DECIMAL_LIMITS = (*_OWN_WORDS.values(), "max_digits", "decimal_places")
# The keywords that decide which values are valid, other than those that contain further schemas.
_LIMITS = ("format", "pattern", "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf", "minLength",
           "maxLength", "minItems", "maxItems", "uniqueItems", "minProperties", "maxProperties", "dependentRequired", "$ref")
_CONDITIONS = ("if", "not", "contains", "dependentSchemas")


class _MarkingDecimals(GenerateJsonSchema):  # type: ignore[misc,unused-ignore]
    def decimal_schema(self, schema: Any) -> dict[str, Any]:
        return {**super().decimal_schema(schema), _DECIMAL: {word: str(schema[word]) for word in _DECIMAL_LIMITS if word in schema}}


def _without_flags(pattern: str) -> str:
    """pydantic's own schema lacks the flags of a compiled pattern."""
    return re.sub(r"^(\(\?[a-z]+\))+", "", pattern)


def _without_patterns(node: dict[str, Any]) -> Any:
    """Replaces the patterns of a drafted contract with what their comment says."""
    comment = node.get("$comment")
    if "oneOf" in node and isinstance(node.get("discriminator"), dict) and node.get("required") == [node["discriminator"].get("propertyName")]:
        del node["required"]
    if not isinstance(comment, str) or not comment.startswith("pydantic: "):
        return node
    if comment == "pydantic: default":  # the default is allowed beside the field's type
        return node["anyOf"][0]
    if comment.startswith("pydantic: {"):  # the model's keywords that were translated or left out
        original = json.loads(comment.removeprefix("pydantic: "))
        return node | original | ({"pattern": _without_flags(original["pattern"])} if "pattern" in original else {})
    kind, *limits = comment.removeprefix("pydantic: ").split(", ")
    kept = {word: value for word, value in node.items() if word not in ("format", "pattern", "allOf", "anyOf", "if", "else")}
    return kind != "float" and kept | {_DRAFTED: (kind, dict(limit.partition("=")[::2] for limit in limits))}


def _drafted_limits(ours: Shape, kind: str, limits: dict[str, str]) -> Iterator[str]:
    own = "decimal" if _DECIMAL in ours else ours.get("format", "absent")
    if own != kind:
        yield f"format is {own} in the model, and {kind} in the contract"
    for word in _DECIMAL_LIMITS if own == kind == "decimal" else ():
        first, second = ours.get(word, ours[_DECIMAL].get(word)), limits.get(word)
        if second is None and word not in _OWN_WORDS.values():
            continue  # pydantic's own schema has no digits
        if (None if first is None else float(first)) != (None if second is None else float(second)):
            yield f"{word} is {'absent' if first is None else first} in the model, and {second or 'absent'} in the contract"


def _show(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False)


def _tags(schema: Schema, shape: Shape) -> dict[str, Any]:
    """Returns the members that are constants, by which a union tells its objects apart."""
    members = {name: schema.shapes(part) for name, part in shape.get("properties", {}).items()}
    return {name: found[0]["enum"][0] for name, found in members.items() if len(found) == 1 and len(found[0].get("enum", ())) == 1}


def _describe(schema: Schema, shape: Shape) -> str:
    if "type" not in shape:
        return "any value"
    tags = ", ".join(f"{name}={_show(value)}" for name, value in _tags(schema, shape).items())
    name = tags or (shape.get("title") if "properties" in shape else shape.get("format"))
    return f"{shape['type']} ({name})" if name else str(shape["type"])


def _joined(shapes: list[Shape]) -> list[Shape]:
    """Makes one shape of the constants of each type, as in a union of Literals."""
    constants: dict[str, Shape] = {}
    for shape in shapes:
        if "enum" in shape:
            constants[shape["type"]] = shape | {"enum": [*constants.get(shape["type"], {}).get("enum", ()), *shape["enum"]]}
    return [*(shape for shape in shapes if "enum" not in shape), *constants.values()]


class _Comparison:
    def __init__(self, model: Schema, contract: Schema) -> None:
        self._model, self._contract = model, contract
        self._seen: set[tuple[int, int]] = set()  # so that a shared or recursive part is compared once

    def places(self, path: str, ours: Any, theirs: Any, *, is_optional: bool = False) -> Iterator[str]:
        if (id(ours), id(theirs)) in self._seen and isinstance(ours, dict) and isinstance(theirs, dict):
            return
        self._seen.add((id(ours), id(theirs)))
        model, contract = _joined(self._model.shapes(ours)), _joined(self._contract.shapes(theirs))
        if is_optional and all(shape.get("type") != "null" for shape in contract):  # a default of None is then left out
            model = [shape for shape in model if shape.get("type") != "null" or shape.get("default", ...) is not None]
        ranked = sorted(((self._likeness(a, b), i, k) for i, a in enumerate(model) for k, b in enumerate(contract)
                         if a.get("type") == b.get("type")), key=lambda entry: entry[0], reverse=True)
        pairs: dict[int, int] = {}
        for (agrees, *_), i, k in ranked:
            if (agrees or len(ranked) == 1) and i not in pairs and k not in pairs.values():
                pairs[i] = k
        sends_decimal = any(_DECIMAL in model[i] for i in pairs)  # in whichever of its two forms the contract has
        only_model = " or ".join(_describe(self._model, shape) for i, shape in enumerate(model)
                                 if i not in pairs and not (sends_decimal and _DECIMAL in shape))
        only_contract = " or ".join(_describe(self._contract, shape) for k, shape in enumerate(contract) if k not in pairs.values())
        if only_model and only_contract:
            yield f"{path or '/'}: the model has {only_model}, and the contract has {only_contract}"
        elif only_model or only_contract:
            yield f"{path or '/'}: only the {'model' if only_model else 'contract'} allows {only_model or only_contract}"
        for i, k in sorted(pairs.items()):
            yield from (f"{path or '/'}: {line}" for line in self._limits(model[i], contract[k]))
            yield from self._parts(path, model[i], contract[k])

    def _likeness(self, ours: Shape, theirs: Shape) -> tuple[bool, int, bool, bool]:
        tags, others = _tags(self._model, ours), _tags(self._contract, theirs)
        return (all(others.get(name, value) == value for name, value in tags.items()),
                -len(ours.get("properties", {}).keys() ^ theirs.get("properties", {}).keys()),
                not any(self._limits(ours, theirs)), ours.get("title") == theirs.get("title"))

    @staticmethod
    def _limits(ours: Shape, theirs: Shape) -> Iterator[str]:
        for side, shape, other in (("model", ours, theirs), ("contract", theirs, ours)):
            if "enum" in shape and "enum" not in other and shape["type"] != "null":
                yield f"the {side} allows only {', '.join(map(_show, shape['enum']))}"
            elif more := [value for value in shape.get("enum", ()) if value not in other.get("enum", [value])]:
                yield f"only the {side} allows {', '.join(map(_show, more))}"
            if shape.get("additionalProperties") is False and other.get("additionalProperties") is not False:
                yield f"only the {side} forbids other fields"
            yield from (f"only the {side} has the condition `{word}`" for word in _CONDITIONS if word in shape and word not in other)
        if _DRAFTED in theirs:
            yield from _drafted_limits(ours, *theirs[_DRAFTED])
        ours = {word: ours[own] for word, own in _OWN_WORDS.items() if own in ours and word in theirs} | ours
        ours = ours | ({"pattern": _without_flags(ours["pattern"])} if "pattern" in ours and ours["pattern"] != theirs.get("pattern") else {})
        is_binary = ours.get("format") in ("binary", "base64", "base64url")
        replaced = ("format", "pattern", *(("minLength", "maxLength") if is_binary else ())) if _DRAFTED in theirs else ()
        for word in (word for word in (*_LIMITS, "default") if word not in replaced):
            # A default_factory has no default in the schema, and a contract need not spell out what a decimal is.
            may_lack = word == "default" or (_DECIMAL in ours and word in ("pattern", "multipleOf", "format"))
            # JSON Schema has only one format for pydantic's uuid4 and its like.
            is_uuid = word == "format" and theirs.get(word) == "uuid" == ours.get(word, "")[:-1]
            if ours.get(word) != theirs.get(word) and not is_uuid and not (may_lack and (word not in ours or word not in theirs)):
                first, second = (_show(shape[word]) if word in shape else "absent" for shape in (ours, theirs))
                yield f"{word} is {first} in the model, and {second} in the contract"

    def _parts(self, path: str, ours: Shape, theirs: Shape) -> Iterator[str]:
        fields, listed = ours.get("properties", {}), theirs.get("properties", {})
        for name in fields | listed:
            place = path + "/" + name.replace("~", "~0").replace("/", "~1")
            if name not in fields or name not in listed:
                yield f"{place}: only the {'model' if name in fields else 'contract'} has this field"
                continue
            is_required, is_optional = name in ours.get("required", ()), name not in theirs.get("required", ())
            is_constant = name in _tags(self._model, ours)  # which the model always writes
            if is_required == is_optional and not is_constant:
                yield f"{place}: only the {'model' if is_required else 'contract'} requires this field"
            yield from self.places(place, fields[name], listed[name], is_optional=is_optional)
        for word in ("items", "additionalProperties", "propertyNames"):
            if word == "propertyNames" and isinstance(theirs.get(word), dict) and _DRAFTED in theirs[word]:
                continue  # pydantic's own schema does not describe such keys
            if ours.get(word) is not False and theirs.get(word) is not False and (word in ours or word in theirs):
                yield from self.places(f"{path}/*", ours.get(word, True), theirs.get(word, True))
        patterns, others = ours.get("patternProperties", {}), theirs.get("patternProperties", {})
        if len(patterns) == len(others) == 1 and _DRAFTED in theirs.get("propertyNames", {}):
            others = dict(zip(patterns, others.values(), strict=True))  # the draft has translated the pattern
        for pattern in patterns | others:
            yield from self.places(f"{path}/{pattern}", patterns.get(pattern, False), others.get(pattern, False))
        firsts, seconds = (dict(enumerate(shape.get("prefixItems", ()))) for shape in (ours, theirs))
        for index in firsts | seconds:
            yield from self.places(f"{path}/{index}", firsts.get(index, False), seconds.get(index, False))


def differences(model: Any, schema_text: str) -> list[str]:
    """Returns a line for each difference. pydantic has two schemas for a model, and the contract may follow either."""
    adapter: TypeAdapter[Any] = TypeAdapter(model)
    contract = Schema(json.loads(schema_text or "true", object_hook=_without_patterns))
    modes: tuple[Literal["serialization", "validation"], ...] = ("serialization", "validation")
    found: list[list[str]] = []
    for mode in modes:
        try:
            own = Schema(json.loads(json.dumps(adapter.json_schema(mode=mode, schema_generator=_MarkingDecimals))))
        except PydanticInvalidForJsonSchema:  # a custom type may have only one of them
            if mode == modes[-1] and not found:
                raise
        else:
            found.append(list(dict.fromkeys(_Comparison(own, contract).places("", own.root, contract.root))))
    return min(found, key=len)

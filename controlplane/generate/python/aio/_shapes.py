"""Reads a JSON Schema as the alternatives that it allows at each place, however it writes them."""
from __future__ import annotations

import json
import urllib.parse
from collections.abc import Iterable
from typing import Any, TypeAlias

SHAPES_MAX = 256  # of one place
NESTING_MAX = 64  # of references and combinations at one place

# One alternative: keywords without $ref, allOf, anyOf, oneOf and const, and with at most one type.
Shape: TypeAlias = dict[str, Any]

_COMBINING = frozenset(("$ref", "allOf", "anyOf", "oneOf", "const"))
_HOLDS_DATA = frozenset(("const", "default", "enum", "example", "examples"))
_HOLDS_NAMES = frozenset(("$defs", "definitions", "properties", "patternProperties", "dependentSchemas"))
_TYPE_NAMES = {type(None): "null", bool: "boolean", int: "integer", float: "number", str: "string", list: "array", dict: "object"}


def _merge(a: Shape, b: Shape) -> Shape | None:
    """Returns the shape that has the keywords of both, or None if their types or values exclude each other."""
    both = a | b
    if "type" in a and "type" in b and a["type"] != b["type"]:
        if {a["type"], b["type"]} != {"integer", "number"}:
            return None
        both["type"] = "integer"
    if "properties" in a and "properties" in b:
        shared = {name: {"allOf": [a["properties"][name], part]} for name, part in b["properties"].items() if name in a["properties"]}
        both["properties"] = a["properties"] | b["properties"] | shared
    if "required" in a and "required" in b:
        both["required"] = [*a["required"], *b["required"]]
    if "enum" in both:
        both["enum"] = [value for value in both["enum"] if value in a.get("enum", [value]) and _has_type(value, both.get("type"))]
    return both if both.get("enum", True) else None


def _has_type(value: Any, name: str | None) -> bool:
    return name in (None, _TYPE_NAMES[type(value)]) or (name == "number" and type(value) is int)


def _combine(firsts: list[Shape], seconds: list[Shape]) -> list[Shape]:
    return [both for a in firsts for b in seconds if (both := _merge(a, b)) is not None][:SHAPES_MAX]


class _References:
    """Resolves references as JSON Schema does. A subschema is known by its identity."""

    def __init__(self, root: Any) -> None:
        self._base: dict[int, str] = {}
        self._named: dict[tuple[str, str], Any] = {("", ""): root}  # by URI and anchor
        self._add(root, "")

    def _add(self, subschema: Any, base: str) -> None:
        for item in subschema if isinstance(subschema, list) else ():
            self._add(item, base)
        if not isinstance(subschema, dict):
            return
        own = subschema.get("$id", subschema.get("id") if "/draft-04/" in str(subschema.get("$schema")) else None)
        uri, _, fragment = own.partition("#") if isinstance(own, str) else ("", "", "")
        if uri:
            base = urllib.parse.urljoin(base, uri)
            self._named.setdefault((base, ""), subschema)
            self._named.setdefault((uri, ""), subschema)  # a collection's files are known by their IDs as written
        for anchor in (fragment, subschema.get("$anchor"), subschema.get("$dynamicAnchor")):
            if anchor and isinstance(anchor, str):
                self._named.setdefault((base, anchor), subschema)
        self._base[id(subschema)] = base
        for word, value in subschema.items():
            if word not in _HOLDS_DATA:
                self._add(list(value.values()) if word in _HOLDS_NAMES and isinstance(value, dict) else value, base)

    def target(self, subschema: dict[str, Any]) -> Any:
        """Returns what the subschema's $ref means, or None if the text does not have that."""
        uri, _, fragment = subschema["$ref"].partition("#")
        base = self._base.get(id(subschema), "")
        if uri:
            joined = urllib.parse.urljoin(base, uri)
            base = joined if (joined, "") in self._named else uri
        fragment = urllib.parse.unquote(fragment)
        if not fragment.startswith("/"):
            return self._named.get((base, fragment))
        try:
            found = self._named[base, ""]
            for step in fragment.split("/")[1:]:
                found = found[int(step) if isinstance(found, list) else step.replace("~1", "/").replace("~0", "~")]
        except (LookupError, TypeError, ValueError):
            return None
        return found


class Schema:
    def __init__(self, root: Any) -> None:
        self.root = root
        self._references = _References(root)
        self._known: dict[int, tuple[Any, list[Shape]]] = {}  # by identity; holding the subschema keeps that unique

    @classmethod
    def parse(cls, text: str) -> Schema:
        return cls(json.loads(text or "true"))

    def shapes(self, subschema: Any, depth: int = 0) -> list[Shape]:
        if not isinstance(subschema, dict) or depth > NESTING_MAX:
            return [] if subschema is False else [{}]
        if id(subschema) not in self._known:
            self._known[id(subschema)] = subschema, self._expand(subschema, depth + 1)
        return self._known[id(subschema)][1]

    def member(self, shapes: Iterable[Shape], name: str) -> list[Shape]:
        """Returns the shapes of an object's member, as far as the schema describes it."""
        return self._described(shape.get("properties", {}).get(name, shape.get("additionalProperties")) for shape in shapes)

    def item(self, shapes: Iterable[Shape], index: int) -> list[Shape]:
        return self._described(shape["prefixItems"][index] if index < len(shape.get("prefixItems", ())) else shape.get("items")
                               for shape in shapes)

    def _described(self, subschemas: Iterable[Any]) -> list[Shape]:
        return [shape for subschema in subschemas if isinstance(subschema, dict) for shape in self.shapes(subschema)][:SHAPES_MAX]

    def _expand(self, subschema: dict[str, Any], depth: int) -> list[Shape]:
        own = {word: value for word, value in subschema.items() if word not in _COMBINING}
        if "const" in subschema:
            own["enum"] = [subschema["const"]]
        types = own.pop("type", None) or list(dict.fromkeys(_TYPE_NAMES[type(value)] for value in own.get("enum", ())))
        found = _combine([{"type": name} for name in ([types] if isinstance(types, str) else types)] or [{}], [own])
        if "$ref" in subschema:
            target = self._references.target(subschema)
            found = _combine([{"$ref": subschema["$ref"]}] if target is None else self.shapes(target, depth), found)
        for part in subschema.get("allOf", ()):
            found = _combine(self.shapes(part, depth), found)
        for word in ("anyOf", "oneOf"):
            if word in subschema:
                found = _combine(found, [shape for branch in subschema[word] for shape in self.shapes(branch, depth)])
        return found

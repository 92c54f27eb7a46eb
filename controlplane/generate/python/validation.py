"""Validates JSON against a schema, with the cluster's verdicts. Both kinds of package have this file."""
from __future__ import annotations

import contextlib
import functools
import itertools
import json
import re
import sys
import unicodedata
from collections.abc import Callable, Iterable, Iterator, Sequence
from decimal import Decimal
from fractions import Fraction
from typing import Any

import jsonschema  # type: ignore[import-untyped,unused-ignore]
import referencing

from ._values import _DIGITS_MAX, Invalid, _is_integer


def _multiple_of(validator: Any, step: Any, data: Any, _schema: Any) -> Iterator[Any]:
    """Exact, where jsonschema's own fails on decimals with many digits."""
    if validator.is_type(data, "number") and abs(Decimal(str(data)).adjusted()) < _DIGITS_MAX and (
            Fraction(str(data)) % Fraction(str(step))):
        yield jsonschema.ValidationError(f"must be multiple of {step}")


# ---- JSON Schema's patterns are ECMA-262's; jsonschema hands them to Python's re ----

_TOKEN = re.compile(r"\\[pPu]\{[^}]*\}|\\u[dD][89abAB]..\\u[dD][c-fC-F]..|\\k<[^>]*>|\\c[A-Za-z]|\\.|.", re.DOTALL)
_SPACES = "\t\n\v\f\r\u2028\u2029\ufeff"  # and the category Zs
_CATEGORY = re.compile(r"\\[pP]\{(?:gc=|General_Category=)?(L[ultmo]?|M[nce]?|N[dlo]?|P[cdseifo]?|S[mcko]?|Z[slp]?"
                       r"|C[cfson]?)\}")


@functools.cache
def _ranges(category: str, more: str, wanted: bool) -> str:
    """For a class: the characters that are of a category or in more, or all others."""
    def is_in(code: int) -> bool:
        return unicodedata.category(chr(code)).startswith(category) or chr(code) in more
    runs = (list(run) for found, run in itertools.groupby(range(sys.maxunicode + 1), is_in) if found == wanted)
    return "".join(f"\\U{run[0]:08x}-\\U{run[-1]:08x}" for run in runs)


def _escape(token: str, in_class: bool) -> str:
    category = _CATEGORY.fullmatch(token)
    if category or token in (r"\s", r"\S"):
        ranges = _ranges(category[1] if category else "Zs", "" if category else _SPACES, token[1].islower())
        return ranges if in_class else f"[{ranges}]"
    if token.startswith(r"\u{"):
        return r"\U" + token[3:-1].lstrip("0").zfill(8)
    if token.startswith(r"\u") and len(token) > 2:  # a pair of surrogates
        return str(json.loads(f'"{token}"'))
    if token.startswith(r"\k<"):
        return f"(?P={token[3:-1]})"
    return f"\\x{ord(token[2]) % 32:02x}" if token.startswith(r"\c") and len(token) > 2 else token


class _Pattern(str):
    """A pattern as re reads it; in words it is the schema's own. What re has no way to say stays, and raises
    re.error when it is used."""

    __slots__ = ("own",)
    own: str

    def __format__(self, _: str) -> str:
        return self.own


def _pattern(own: str) -> _Pattern:
    out: list[str] = []
    begun = None  # where in out the class at hand begins
    for token in _TOKEN.findall(own):
        if token[0] == "\\":
            out.append(_escape(token, begun is not None))
        elif begun is None:
            begun = len(out) if token == "[" else None
            if out[-3:] == ["(", "?", "<"] and token not in "=!":
                out[-1] = "P<"
            out.append({"$": r"\Z", ".": r"[^\n\r\u2028\u2029]"}.get(token, token))
        elif token == "]":
            whole = "".join(out[begun:]) + "]"
            out[begun:], begun = [{"[]": "(?!)", "[^]": "(?s:.)"}.get(whole, whole)], None
        else:
            out.append("\\" + token if token in "[&~|" else token)
    pattern = _Pattern(f"(?a:{''.join(out)})")
    pattern.own = own
    return pattern


class _ByPattern(dict[str, Any]):
    """patternProperties, into which a $ref leads by the schema's own pattern."""

    def __missing__(self, own: str) -> Any:
        return dict(self)[_pattern(own)]


def _for_re(schema: Any) -> Any:
    """The schema with its patterns translated."""
    if isinstance(schema, list):
        return [_for_re(item) for item in schema]
    if not isinstance(schema, dict):
        return schema
    found = dict(schema)
    for word, value in schema.items():
        if word == "pattern" and isinstance(value, str):
            found[word] = _pattern(value)
        elif word == "patternProperties" and isinstance(value, dict):
            found[word] = _ByPattern({_pattern(name): _for_re(v) for name, v in value.items()})
        elif word in ("properties", "$defs", "definitions", "dependentSchemas", "dependencies") and isinstance(value, dict):
            found[word] = {name: _for_re(v) for name, v in value.items()}  # names, not keywords
        elif word not in ("const", "enum"):
            found[word] = _for_re(value)
    return found


# ---- JSON Schema's verdicts in Writ's words ----

_TYPES = ("null", "boolean", "integer", "number", "string", "array", "object")
# In the order in which Writ tells what is wrong in one place.
_WORDS = {
    "false": "is not allowed here", "type": "", "enum": "must be equal to one of the allowed values",
    "const": "must be equal to constant", "minimum": "must be >= {0}", "maximum": "must be <= {0}",
    "exclusiveMinimum": "must be > {0}", "exclusiveMaximum": "must be < {0}", "multipleOf": "must be multiple of {0}",
    "minLength": "must NOT have fewer than {0} characters", "maxLength": "must NOT have more than {0} characters",
    "pattern": 'must match pattern "{0}"', "format": 'must match format "{0}"',
    "required": "must have required property '{1}'", "additionalProperties": "must NOT have additional property '{1}'",
    "unevaluatedProperties": "must NOT have unevaluated property '{1}'",
    "minProperties": "must NOT have fewer than {0} properties", "maxProperties": "must NOT have more than {0} properties",
    "dependentRequired": "must have property '{1}'", "items": "must NOT have more items",
    "unevaluatedItems": "must NOT have unevaluated items", "minItems": "must NOT have fewer than {0} items",
    "maxItems": "must NOT have more than {0} items", "uniqueItems": "must NOT have duplicate items",
    "contains": "must contain at least 1 valid item(s)", "not": "must NOT be valid",
    "anyOf": "must match a schema in anyOf", "oneOf": "must match exactly one schema in oneOf"}


def _pointer(path: Iterable[Any]) -> str:
    return "".join("/" + str(p).replace("~", "~0").replace("/", "~1") for p in path)


def _place(data: Any, path: Sequence[Any]) -> list[int]:
    """Where it stands in the text: what comes first is told first."""
    place = []
    for step in path:
        place.append(step if isinstance(data, list) else list(data).index(step))
        data = data[step]
    return place


def _named(error: Any) -> str:
    """The property that an error is about."""
    if error.validator == "required":
        return next((str(n) for n in error.validator_value if n not in error.instance), "")
    known = error.schema.get("properties", {}) if isinstance(error.schema, dict) else {}
    return next((str(n) for n in error.instance if n not in known), "") if isinstance(error.instance, dict) else ""


def _words(error: Any) -> str:
    if error.validator == "type":
        asked = [error.validator_value] if isinstance(error.validator_value, str) else error.validator_value
        return "must be " + " or ".join(t for t in _TYPES if t in asked)
    words = _WORDS.get(error.validator or "false")
    return words.format(error.validator_value, _named(error)) if words else str(error.message)


def _validator_of(text: str, formats_count: bool = False) -> Any:
    schema = _for_re(json.loads(text, parse_float=Decimal))
    kind = jsonschema.validators.validator_for(schema, default=jsonschema.Draft202012Validator)
    if isinstance(schema, dict):
        schema.pop("$schema", None)  # or a reference to the root would return to jsonschema's own class
    checker = kind.TYPE_CHECKER.redefine("integer", lambda _, data: _is_integer(data))
    extend: Any = jsonschema.validators.extend
    kind = extend(kind, {"multipleOf": _multiple_of}, type_checker=checker)
    # With its default registry, jsonschema would fetch the address in a reference.
    return kind(schema, format_checker=kind.FORMAT_CHECKER if formats_count else None, registry=referencing.Registry())


def _format_checks(dialect: str) -> dict[str, Callable[[str], bool]]:
    """Returns the validator's test for each format of a dialect, which is the value of $schema."""
    checker = jsonschema.validators.validator_for({"$schema": dialect}, default=jsonschema.Draft202012Validator).FORMAT_CHECKER
    return {name: functools.partial(checker.conforms, format=name) for name in checker.checkers}


def _validate(validator: Any, data: Any, part: str = "#") -> None:
    """Raises Invalid. part: a reference to the part of the schema that applies."""
    if part != "#":
        validator = validator.evolve(schema={"$ref": part})
    errors = []
    with contextlib.suppress(re.error):  # a pattern that re cannot read: the cluster judges the rest
        for error in validator.iter_errors(data):
            errors.append(error)  # noqa: PERF402 (those before such a pattern are kept)
    if errors:
        rules = list(_WORDS)
        first = min(errors, key=lambda e: (_place(data, e.absolute_path),
                                           rules.index(e.validator) if e.validator in rules else -1))
        raise Invalid("payload.invalid", _pointer(first.absolute_path), _words(first))

"""Lets pydantic parse a JSON record for an application's own model, where that gives the same result as converting the
generated class would."""
from __future__ import annotations

import dataclasses
import functools
import typing
from collections.abc import Callable, Iterator, Sequence
from decimal import Decimal
from typing import Any, Self

import msgspec
from pydantic import RootModel

from ._hints import _alternatives, _models_in, field_names, is_own
from ._json_format import parser
from ._own_fit import Fit
from ._reading import float_of
from ._topic import Codec, Header
from ._values import _is_class

_RAW_INPUT = ("function-before", "function-wrap", "function-plain")  # kinds of validators in a core schema
_NOT_VALIDATING = ("default", "metadata", "serialization")


class _Number(float):
    """A number of JSON with digits that a float lacks. pydantic makes a Decimal from the text of a float."""

    _written: Decimal

    def __new__(cls, exact: Decimal) -> Self:
        number = super().__new__(cls, exact)
        number._written = exact
        return number

    def __str__(self) -> str:
        return str(self._written)


def _with_numbers(data: Any) -> Any:
    if isinstance(data, dict):
        return {name: _with_numbers(part) for name, part in data.items()}
    if isinstance(data, list):
        return [_with_numbers(part) for part in data]
    return _Number(data) if isinstance(data, Decimal) else data


def _validate_with_digits(validator: Any, data: bytes) -> Any:
    """pydantic chooses other branches of a union in Python's data than in JSON, so the text is used where it can be."""
    unusual = []

    def number_of(text: str) -> Any:
        if type(value := float_of(text)) is float:
            return value
        unusual.append(text)
        return _Number(value._written)
    plain = parser(number_of)(data)
    return validator.validate_python(plain, strict=False, by_name=True) if unusual else validator.validate_json(data, by_name=True)


def _keeps_digits(hint: Any, seen: tuple[Any, ...] = ()) -> bool:
    """Whether a value of this type can have a Decimal that is not a field of a model."""
    def keeps(kind: Any) -> bool:
        if is_own(kind):
            return issubclass(kind, RootModel) and _keeps_digits(kind.model_fields["root"].annotation, (*seen, hint))
        is_custom = hasattr(kind, "__get_pydantic_core_schema__") and not kind.__module__.startswith("pydantic.")
        if is_custom or isinstance(kind, typing.ForwardRef) or dataclasses.is_dataclass(kind):
            return True
        if isinstance(kind, type) and issubclass(kind, (Decimal, dict, tuple)):  # also a TypedDict and a NamedTuple
            return True
        return any(_keeps_digits(part, (*seen, hint)) for part in (*typing.get_args(kind), *filter(None, [getattr(kind, "__supertype__", None)])))
    return hint not in seen and any(map(keeps, _alternatives(hint)))


def _exact_names(hint: Any) -> set[str]:
    """Returns the names under which the models read numbers with all their digits. "" stands for the whole value."""
    found = {""} if _keeps_digits(hint) else set()
    for kind in _models_in(hint, []):
        for attribute, names in field_names(kind).values():
            field = kind.model_fields.get(attribute)
            if field and _keeps_digits(field.annotation):
                found.update(names if isinstance(field.validation_alias, (str, type(None))) else [""])
        if kind.model_config.get("extra") == "allow" and any("__pydantic_extra__" in vars(base).get("__annotations__", ())
                                                             for base in kind.__mro__ if is_own(base)):
            found.add("")
    return found


def _names_with_raw_input(schema: Any, names: tuple[str, ...] = ("",)) -> Iterator[str]:
    """Yields the names of the members whose numbers reach a function before pydantic has converted them, or become text.
    `schema` is a part of a core schema, which applies to the members with these names."""
    if isinstance(schema, (list, tuple)):
        for part in schema:
            yield from _names_with_raw_input(part, names)
    elif isinstance(schema, dict):
        if schema.get("type") in _RAW_INPUT or schema.get("custom_init") or schema.get("coerce_numbers_to_str"):
            yield from names
        if schema.get("type") == "model-fields":
            for attribute, field in schema["fields"].items():
                alias = field.get("validation_alias", attribute)
                yield from _names_with_raw_input(field, (attribute, alias) if isinstance(alias, str) else ("",))
        else:
            yield from _names_with_raw_input([part for word, part in schema.items() if word not in _NOT_VALIDATING], names)


class Direct:
    """`validator_of` returns pydantic's validator for the events of a generated class, or None. `schemas` are the core
    schemas of these validators."""

    def __init__(self, hint: Any, codec: Codec, validator_of: Callable[[Any], Any], schemas: Sequence[Any]) -> None:
        is_built = all(isinstance(schema, dict) for schema in schemas)  # pydantic can defer that
        self._exact_names = _exact_names(hint).union(_names_with_raw_input(list(schemas)) if is_built else [""])
        self._messages = codec.messages
        self._validator_of: Callable[[Any], Any] = functools.cache(validator_of)
        self._fits_of: Callable[[Any], tuple[Fit, Fit | None]] = functools.cache(self._fits)
        self._of_topic = None if codec.messages else self._fits(codec.annotation)

    def _fits(self, kind: Any) -> tuple[Fit, Fit | None]:
        """The second one allows the numbers that pydantic's parser would round."""
        return Fit(kind, self._exact_names), Fit(kind) if self._exact_names else None

    def decode(self, data: bytes, headers: Sequence[Header]) -> Any:
        """Returns None unless the record is known to give this model. The caller then converts it, or reports why not."""
        try:
            if self._of_topic:
                return self._parse(data, *self._of_topic)
            if self._messages and (best := self._messages.best(msgspec.json.decode(data), headers)):
                rank, message = best
                if _is_class(payload := message.base or message.kind):
                    return self._parse(data, *self._fits_of(payload), message.class_for(rank))
        except Exception:  # noqa: BLE001, S110 (a validator of the model can raise anything)
            pass
        return None

    def _parse(self, data: bytes, fit: Fit, rounding_fit: Fit | None, message: Any = None) -> Any:
        if generated := fit.class_of(data):
            validator = self._validator_of(message or generated)
            return validator and validator.validate_json(data, by_name=True)
        if rounding_fit and (generated := rounding_fit.class_of(data)):
            validator = self._validator_of(message or generated)
            return validator and _validate_with_digits(validator, data)
        return None

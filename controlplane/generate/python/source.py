"""Builds the functions that convert one generated class, as the module dataclasses builds its methods.

Such a function handles only the usual values itself, and passes every other value to the exact converter. No text of a
schema becomes code: it is written with repr, or bound to a name."""
from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from ._values import _members


class Source:
    """The text of one function, and the objects that it names."""

    def __init__(self, parameters: str, **names: object) -> None:
        self._lines = [f"def function({parameters}):"]
        self._names: dict[str, Any] = names
        self._depth = 1

    def bind(self, value: object) -> str:
        """Returns the name by which the function finds the value."""
        name = f"bound{len(self._names)}"
        self._names[name] = value
        return name

    def bind_lazily(self, build: Callable[[], Callable[..., Any]]) -> str:
        """As bind, for a function that is built at its first call, so that types can be recursive."""
        def first_call(*arguments: Any) -> Any:
            function = self._names[name] = build()
            return function(*arguments)
        name = self.bind(first_call)
        return name

    def add(self, *lines: str) -> None:
        self._lines += [" " * self._depth + line for line in lines]

    @contextlib.contextmanager
    def block(self, head: str) -> Iterator[None]:
        self.add(head)
        self._depth += 1
        yield
        self._depth -= 1

    def build(self) -> Callable[..., Any]:
        exec(compile("\n".join(self._lines), f"<{__package__}>", "exec"), self._names)  # noqa: S102
        function: Callable[..., Any] = self._names["function"]
        return function


def is_model(kind: Any) -> bool:
    return hasattr(kind, "_assemble")


def is_generated(kind: Any) -> bool:
    """Whether an instance of the class consists only of its members, so that it can be made without __init__."""
    return isinstance(kind, type) and (is_model(kind) or hasattr(kind, "_is_generated"))


def has_extra(kind: Any) -> bool:
    """For a dataclass: whether it keeps the members for which it has no field."""
    return "extra_" in kind.__dataclass_fields__ and all(member.attribute != "extra_" for member in _members(kind))


def add_instance(source: Source, kind: Any, values: Mapping[str, str], given: str, extra: str) -> None:
    """Adds statements that leave in `made` what _instance returns. The arguments are expressions: for each attribute,
    for the set of the attributes that the record has, and for the other members."""
    if is_model(kind):
        members = ", ".join(f"{attribute!r}: {value}" for attribute, value in values.items())
        source.add(f"made = {source.bind(kind._blank_class())}()", f"made.__dict__ = {{{members}}}", f"made.__pydantic_fields_set__ = {given}",
                   f"made.__pydantic_extra__ = {extra}", "made.__pydantic_private__ = None", f"made.__class__ = {source.bind(kind)}")
        return
    source.add(f"made = {source.bind(object.__new__)}({source.bind(kind)})",
               *(f"made.{attribute} = {value}" for attribute, value in values.items()))
    if has_extra(kind):
        source.add(f"made.extra_ = {extra}")


def members_of(source: Source, kind: Any) -> list[str]:
    """Returns an expression for each member of the instance `value`."""
    if not is_model(kind):
        return [f"value.{member.attribute}" for member in _members(kind)]
    source.add("values = value.__dict__")
    return [f"values[{member.attribute!r}]" for member in _members(kind)]

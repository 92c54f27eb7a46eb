"""Gives a handler its events as the classes that its annotation names, which may be the application's own models."""
from __future__ import annotations

import dataclasses
import datetime
import functools
import inspect
import json
import logging
import operator
import types
import typing
from collections.abc import Callable, Mapping, Sequence
from typing import Any, ClassVar, Protocol

from pydantic import BaseModel, RootModel, TypeAdapter

from ._errors import Undecodable
from ._hints import _alternatives, _models_in, field_names, is_own
from ._models import Model
from ._own_branches import Correction
from ._own_direct import Direct, _with_numbers
from ._topic import Codec, Topic
from ._values import _plain
from ._writing import Writers

_Unreadable = typing.TypeVar("_Unreadable")  # stands for an annotation that cannot be evaluated
_log = logging.getLogger(__package__)


class OwnModel(Protocol):
    """For type checkers: a pydantic model that is not a generated one, in which this attribute has another type."""

    __pydantic_root_model__: ClassVar[bool]


@functools.cache
def _unread_names(kind: Any) -> dict[str, str | None]:
    """Returns the names that a model writes but does not read, each with its attribute, or None for a computed field."""
    return {name: attribute if attribute in kind.model_fields else None
            for name, (attribute, names) in field_names(kind).items() if name not in names[1:] and
            (attribute not in kind.model_fields or name != attribute)}


def _needs_renaming(kind: Any) -> bool:
    """A model that ignores unknown members also ignores its computed fields."""
    is_ignoring = kind.model_config.get("extra") in (None, "ignore")
    return any(attribute or not is_ignoring for attribute in _unread_names(kind).values())


def _readable(hint: Any, data: Any) -> Any:
    """Returns the data with the names that the models read."""
    kinds = list(_alternatives(hint))
    if root := next((kind for kind in kinds if is_own(kind) and issubclass(kind, RootModel)), None):
        return _readable(root.model_fields["root"].annotation, data)
    if isinstance(data, dict) and (models := [kind for kind in kinds if is_own(kind)]):
        model = min(models, key=lambda kind: len(data.keys() ^ field_names(kind).keys()))
        unread = _unread_names(model)
        hints = {name: model.model_fields[attribute].annotation for attribute, names in field_names(model).values()
                 if attribute in model.model_fields for name in names}
        return {unread.get(name, name): _readable(hints.get(name), part) for name, part in data.items() if unread.get(name, True)}
    for kind in kinds:
        origin, arguments = typing.get_origin(kind), typing.get_args(kind)
        if not isinstance(origin, type) or not arguments:
            continue
        if isinstance(data, dict) and issubclass(origin, Mapping):
            return {name: _readable(arguments[-1], part) for name, part in data.items()}
        if isinstance(data, list) and not issubclass(origin, Mapping):
            by_position = origin is tuple and len(arguments) == len(data) and ... not in arguments
            return [_readable(arguments[index if by_position else 0], part) for index, part in enumerate(data)]
    return data


_writers = Writers(lambda value: _plain(value, (bytes,)))
_avro_writers = Writers(lambda value: _plain(value, (bytes, datetime.date)))
_avro_writers |= dict.fromkeys((datetime.date, datetime.datetime), lambda value: value)


class _Converter:
    """Converts a generated event, which has all that its record had, to the annotated type. A model that has the name
    of a generated class gets the events of that class, and the other models get the rest. BaseModel takes what
    remains as it is."""

    def __init__(self, hint: Any, codec: Codec) -> None:
        kinds = list(_alternatives(hint))
        names = {kind.__name__ for base in codec.event_classes() for kind in (base, *base.__subclasses__())}
        targets = {kind.__name__: kind for kind in kinds if is_own(kind) and kind.__name__ in names}
        if rest := [kind for kind in kinds if is_own(kind) and kind not in targets.values()]:
            targets[""] = hint if len(rest) == len(kinds) else functools.reduce(operator.or_, rest)
        self._targets = {name: (target, TypeAdapter(target)) for name, target in targets.items()}
        self.core_schemas = [adapter.core_schema for _, adapter in self._targets.values()]
        self._adapter_of = functools.cache(TypeAdapter)
        self._avro_type = codec.type_with_unions
        self._generated = tuple(kind for kind in kinds if isinstance(kind, type) and issubclass(kind, Model))
        self.renames = any(map(_needs_renaming, _models_in(hint, [])))
        self._is_avro = codec.schema_type == "AVRO"
        self._takes_any_model = BaseModel in kinds
        self._target_of: Callable[[Any], Any] = functools.cache(self._find_target)

    def _find_target(self, generated: type) -> tuple[Any, Any] | None:
        names = (*(kind.__name__ for kind in generated.__mro__), "")
        return next((self._targets[name] for name in names if name in self._targets), None)

    def validator_of(self, generated: type) -> Any:
        """Returns pydantic's validator for the events of a generated class, or None if they are not converted."""
        target = self._target_of(generated)
        return target[1].validator if target and not issubclass(generated, self._generated) else None

    def __call__(self, event: Any) -> Any:
        if event is None or is_own(type(event)) or isinstance(event, self._generated):
            return event
        try:
            return self._convert(event)
        except Undecodable:
            if self._takes_any_model and isinstance(event, BaseModel):
                return event
            raise

    def _convert(self, event: Any) -> Any:
        target = self._target_of(type(event))
        if not target:
            raise Undecodable(f"the handler's annotation has no model for {type(event).__name__}")
        hint, adapter = target
        data = (_avro_writers if self._is_avro else _writers).plain(event)
        got = self._validate(hint, data, adapter)
        if self._avro_type and not hasattr(event, "_is_unknown"):
            correction = Correction(functools.partial(self._validate, is_json=False))
            data = correction.apply(self._avro_type, [hint], event, data, got)
            if correction.is_needed:
                return self._validate(hint, data, adapter, is_json=False)
        return got

    def _validate(self, hint: Any, data: Any, adapter: Any = None, *, is_json: bool = True) -> Any:
        adapter = adapter or self._adapter_of(hint)
        data = _readable(hint, data) if self.renames else data
        try:
            try:
                text = json.dumps(data, allow_nan=False) if is_json else ""
            except (TypeError, ValueError):  # pydantic's parser of JSON would round the numbers, or has no such values
                text = ""
            if not text:
                return adapter.validate_python(data if self._is_avro else _with_numbers(data), strict=False, by_name=True)
            return adapter.validate_json(text, by_name=True)
        except Exception as error:  # a validator of the model can raise anything
            raise Undecodable(f"the record does not fit the handler's model: {error}") from error


def _event_hint(handler: Callable[..., object]) -> Any:
    """Evaluates only the first annotation, because others may name what is imported just for type checkers."""
    function = inspect.unwrap(handler)
    first = next(iter(inspect.signature(handler).parameters.values()))
    holder = types.SimpleNamespace(__annotations__={"event": first.annotation})
    while isinstance(function, functools.partial):
        function = function.func
    names = getattr(function, "__globals__", None) or getattr(type(function).__call__, "__globals__", {})
    try:
        return typing.get_type_hints(holder, names, include_extras=True)["event"]
    except (NameError, TypeError, AttributeError, SyntaxError) as error:
        _log.warning("the handler %r gets the generated classes, because its annotation cannot be evaluated: %s", handler, error)
        return _Unreadable


def _restricted(topic: Topic[Any], kinds: list[Any]) -> Topic[Any]:
    """Returns a topic that delivers only these types. Raises TypeError if they leave out one of its messages."""
    named = topic.messages.classes() if topic.messages else []
    events = named + [base for base in topic.value.event_classes() if not any(issubclass(kind, base) for kind in named)]
    if not events or Any in kinds or inspect.Parameter.empty in kinds:
        return topic
    allowed = tuple(typing.get_origin(kind) or kind for kind in kinds)
    try:
        issubclass(object, allowed)
    except TypeError:  # only a type checker can compare such types, for example protocols
        return topic
    if missing := sorted(kind.__name__ for kind in events if not issubclass(kind, allowed)):
        raise TypeError(f"a handler gets all events of {topic.name}, so its annotation must allow {' | '.join(missing)}; "
                        "use `match` or isinstance to tell them apart")
    if all(kind in kinds for kind in topic.value.alternatives):
        return topic

    def check(event: Any) -> Any:
        """A record without the header that identifies its message has only the class of its payload."""
        if not isinstance(event, allowed):
            raise Undecodable(f"the handler's annotation does not allow {type(event).__name__}")
        return event
    return dataclasses.replace(topic, convert=check)


def _with_unknown_messages(topic: Topic[Any], kinds: list[Any]) -> Topic[Any]:
    """Returns a topic that also delivers the payloads of unknown messages, as far as these types allow them."""
    allowed: tuple[type, ...] = tuple(kind for kind in kinds if kind is BaseModel or (isinstance(kind, type) and issubclass(kind, Model)))
    if any(kind in (Any, object, inspect.Parameter.empty) for kind in kinds):
        allowed = (object,)
    return dataclasses.replace(topic, payload_types=allowed) if allowed else topic


def topics_for(handler: Callable[..., object], topics: Sequence[Topic[Any]], *, is_batch: bool = False) -> tuple[Topic[Any], ...]:
    """Returns the topics as they deliver to this handler, which takes one event or else a list of them."""
    hint = _event_hint(handler)
    if is_batch and hint is not _Unreadable:
        hint = next(iter(typing.get_args(hint)), Any)
    kinds = list(_alternatives(hint))
    topics = [_with_unknown_messages(topic, kinds) for topic in topics]
    if not any(map(is_own, kinds)):
        return tuple(_restricted(topic, kinds) for topic in topics)

    def adapt(topic: Topic[Any]) -> Topic[Any]:
        if all(kind in kinds for kind in topic.value.alternatives):
            return topic
        if topic.value.schema_type not in ("JSON", "MSGPACK", "AVRO"):
            _log.warning("the handler %r gets no pydantic model for %s, whose format has none", handler, topic.name)
            return topic
        converter, codec = _Converter(hint, topic.value), topic.value
        if codec.schema_type == "JSON" and not converter.renames:
            codec = codec.with_shortcut(Direct(hint, codec, converter.validator_of, converter.core_schemas).decode)
        return dataclasses.replace(topic, value=codec, convert=converter)
    return tuple(map(adapt, topics))

"""FILE CLASS: prints what only the pydantic model itself shows about the values that it writes.

The output has the model's JSON Schema with the limits that pydantic's own leaves out, the schemas that pydantic itself
writes, and the places for the TODOs. schema/pydantic.c completes it, and reads the keywords that begin with `x-`.
The standard input has the contract that the schema is to update, or is empty."""
from __future__ import annotations

import contextlib
import datetime
import importlib
import json
import math
import pathlib
import re
import sys
import warnings
from typing import Any, get_origin

try:
    from pydantic import TypeAdapter, WithJsonSchema
    from pydantic.json_schema import GenerateJsonSchema, SkipJsonSchema
    from pydantic_core import SchemaValidator
except ImportError:
    sys.exit(f"{sys.executable} has no pydantic 2; activate the virtual environment of your application")

Schema = dict[str, Any]
BOUNDS = ("ge", "gt", "le", "lt")
CLOCK = r"([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]+)?"
FLAGS = {re.IGNORECASE: "i", re.DOTALL: "s", re.ASCII: "a", re.MULTILINE: "m", re.VERBOSE: "x"}
# The kinds of core schemas whose JSON Schema says what they write, after the corrections here and in schema/pydantic.c.
KNOWN = frozenset((
    "any", "none", "bool", "int", "float", "decimal", "fraction", "str", "bytes", "date", "time", "datetime", "timedelta", "literal",
    "enum", "uuid", "url", "multi-host-url", "missing-sentinel", "list", "deque", "tuple", "set", "frozenset", "dict", "frozendict",
    "ordered-dict", "counter", "default", "nullable", "union", "tagged-union", "chain", "lax-or-strict", "json-or-python", "json",
    "custom-error", "is-instance", "definitions", "definition-ref", "function-before", "function-after", "function-wrap", "function-plain",
    "computed-field", "model", "model-fields", "model-field", "typed-dict", "typed-dict-field", "dataclass", "dataclass-args",
    "dataclass-field", "named-tuple", "named-tuple-field", "call", "arguments"))
CONSTRAINTS = frozenset((
    "type", "enum", "const", "format", "pattern", "minLength", "maxLength", "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum",
    "multipleOf", "items", "minItems", "maxItems", "properties", "required", "additionalProperties", "allOf", "anyOf", "oneOf", "not", "if"))
FACTORIES = frozenset(("builtins", "collections", "datetime", "decimal", "time", "uuid"))  # modules whose functions are safe to call
EMPTY_FACTORIES: tuple[tuple[type, Any], ...] = ((list, []), (tuple, []), (set, []), (frozenset, []), (dict, {}))
EMPTY = "x-empty-default"  # holds the value of such a default_factory until keep_empty_defaults removes it


def at_least(text: str, *, is_strict: bool) -> str:
    """Returns the pattern of the dates that are not before this one, or else are after it."""
    later = [f"{text[:i]}[{int(digit) + 1}-9]" for i, digit in enumerate(text) if digit in "012345678"]
    return f"^({'|'.join(later + [text] * (not is_strict)) or '$'})"


def marked(found: Schema, *, unchecked: list[str], **keywords: Any) -> Schema:
    """Adds keywords to the schema of a string that has a format."""
    if keywords:
        found |= {"$comment": f"pydantic: {found['format']}", **keywords}
    return found | {"x-unchecked": " and ".join(unchecked)} if unchecked else found


def stated(schema: Any, *words: str) -> list[str]:
    return [word for word in words if schema.get(word) is not None]


def module_of(function: Any) -> str:
    while hasattr(function, "func"):  # functools.partial
        function = function.func
    owner = getattr(function, "__self__", None)
    return str(getattr(function, "__module__", None) or getattr(owner, "__module__", "builtins")).partition(".")[0]


def is_own_code(function: Any) -> bool:
    """Is it the application's? pydantic implements many of its types with functions too."""
    return module_of(function) not in ("pydantic", "pydantic_core", "ipaddress", "pathlib", "collections", "fractions", "re")


def has_unknown_output(schema: Any) -> bool:
    """pydantic describes the input of a serializer that states no type, and the base class for SerializeAsAny."""
    serializer = schema.get("serialization", {})
    if "return_schema" in serializer or "function" not in serializer:
        return bool(serializer.get("type") == "any")
    is_as_any = getattr(serializer["function"], "__qualname__", "").startswith("SerializeAsAny")
    return is_as_any or is_own_code(serializer["function"])


def doubts_about(schema: Any) -> list[str]:
    """Returns the constructs of a core schema that can make the model accept or write other values than its JSON Schema says."""
    kind, metadata = schema["type"], schema.get("metadata") or {}
    hooks = [*metadata.get("pydantic_js_functions", ()), *metadata.get("pydantic_js_annotation_functions", ())]
    extra = metadata.get("pydantic_js_extra") or {}
    cls: Any = schema.get("cls")
    found = {
        f"the type {kind}": kind not in KNOWN,
        "a validator": kind.startswith("function-") and is_own_code(schema["function"]["function"]),
        "a serializer without a return type": has_unknown_output(schema),
        "SkipValidation": any(getattr(hook, "__qualname__", "").startswith("SkipValidation") for hook in hooks),
        "a custom JSON Schema": callable(extra) or any(word in extra for word in CONSTRAINTS) or any(
            is_own_code(hook) or isinstance(getattr(hook, "__self__", None), WithJsonSchema) for hook in hooks),
        "SkipJsonSchema": any(type(getattr(hook, "__self__", None)) is SkipJsonSchema for hook in hooks),  # type: ignore[comparison-overlap,unused-ignore]
        "model_post_init": kind == "model" and "post_init" in schema and is_own_code(cls.model_post_init),
        "polymorphic_serialization": bool(schema.get("config", {}).get("polymorphic_serialization"))}
    return [construct for construct, is_there in found.items() if is_there]


class Complete(GenerateJsonSchema):  # type: ignore[misc,unused-ignore]
    def __init__(self) -> None:
        super().__init__()
        self.todos: dict[str, dict[str, list[str]]] = {"unchecked": {}, "inexact": {}, "aliases": {}}
        self._place = ["the model", ""]  # the class and its field
        self._names: dict[int, str] = {}  # of the fields, by the identity of their core schemas

    def note(self, todo: str, construct: str) -> None:
        self.todos[todo].setdefault(construct, []).append(".".join(filter(None, self._place)))

    def generate_inner(self, schema: Any) -> Schema:
        outer = self._place
        name = schema.get("property_name") or self._names.get(id(schema)) or (schema["type"] == "dataclass-field" and schema["name"])
        if isinstance(schema.get("fields"), dict):
            self._names |= {id(field): field_name for field_name, field in schema["fields"].items()}
        if schema["type"] in ("model", "dataclass", "typed-dict"):
            self._place = [getattr(schema.get("cls"), "__name__", outer[0]), ""]
        elif name:
            self._place = [outer[0], name]
        alias = schema.get("serialization_alias") or schema.get("alias")
        if name and alias not in (None, name) and not schema.get("serialization_exclude") and not self._config.config_dict.get("serialize_by_alias"):
            self.note("aliases", alias)
        for construct in doubts_about(schema):
            self.note("inexact", construct)
        try:
            if has_unknown_output(schema):
                schema = {"type": "any"} | {word: schema[word] for word in stated(schema, "ref")}
            found: Schema = super().generate_inner(schema)
            return found
        finally:
            self._place = outer

    def default_schema(self, schema: Any) -> Schema:
        """pydantic does not validate a default. schema/pydantic.c allows each that the JSON Schema shows."""
        found: Schema = super().default_schema(schema)
        is_validated = schema.get("validate_default", self._config.validate_default)
        if isinstance(found.get("default"), float) and not math.isfinite(found["default"]):
            self.note("inexact", "a default that is not finite")
            del found["default"]
        factory = schema.get("default_factory")
        for kind, value in EMPTY_FACTORIES:
            if kind is (get_origin(factory) or factory):
                found = found | {EMPTY: value}
        if factory and not is_validated and not schema.get("default_factory_takes_data") and module_of(factory) in FACTORIES:
            try:
                validator = SchemaValidator(schema["schema"])
            except Exception:  # noqa: BLE001  # it refers to definitions, and so is no plain value
                return found
            if not validator.isinstance_python(factory()):
                self.note("inexact", "a default_factory whose value the field rejects")
        return found

    def str_schema(self, schema: Any) -> Schema:
        """The pattern and the lengths apply before the case is changed, which can make a text longer."""
        found: Schema = super().str_schema(schema)
        pattern = schema.get("pattern")
        changes_case = any(schema.get(word, self._config.config_dict.get(f"str_{word}")) for word in ("to_upper", "to_lower"))
        if changes_case and (original := {word: found.pop(word) for word in stated(found, "pattern", "maxLength")}):
            self.note("unchecked", " and ".join(original) + " before to_upper or to_lower")
            return found | {"$comment": f"pydantic: {json.dumps(original)}"}
        if isinstance(pattern, re.Pattern) and (flags := "".join(letter for flag, letter in FLAGS.items() if pattern.flags & flag)):
            found["pattern"] = f"(?{flags}){pattern.pattern}"
        is_python = isinstance(pattern, re.Pattern) or self._config.regex_engine == "python-re"
        return found | {"x-python-regex": True} if pattern and is_python else found

    def decimal_schema(self, schema: Any) -> Schema:
        limits = stated(schema, *BOUNDS, "multiple_of", "max_digits", "decimal_places")
        special = {"allow_inf_nan": True} if schema.get("allow_inf_nan", self._config.config_dict.get("allow_inf_nan")) else {}
        return {"type": "string", "format": "decimal"} | {word: str(schema[word]) for word in limits} | special

    def float_schema(self, schema: Any) -> Schema:
        found: Schema = super().float_schema(schema)
        low, high = (any(math.isfinite(schema[word]) for word in stated(schema, *words)) for words in (BOUNDS[:2], BOUNDS[2:]))
        names = ["Infinity"] * (not high) + ["-Infinity"] * (not low) + ["NaN"] * (not low and not high)
        if not names or not schema.get("allow_inf_nan", self._config.allow_inf_nan):
            return found
        if self._config.ser_json_inf_nan == "strings":
            return {"anyOf": [found, {"$comment": "pydantic: float", "enum": names}]}
        is_null = self._config.ser_json_inf_nan == "null"
        self.note("inexact", "null for NaN or infinity (set allow_inf_nan=False)" if is_null else 'ser_json_inf_nan="constants", which is not JSON,')
        return found

    def bytes_schema(self, schema: Any) -> Schema:
        """The limits count bytes, and those of JSON Schema count characters."""
        found: Schema = super().bytes_schema(schema)
        encoding = self._config.ser_json_bytes
        if not stated(schema, "min_length", "max_length"):
            return found
        low, high = found.pop("minLength", 0), found.pop("maxLength", None)
        if encoding == "utf8":
            limits: Schema = {"minLength": math.ceil(low / 4)}
            if low > 1:
                limits |= {"if": {"pattern": r"[^\x00-\x7f]"}, "else": {"minLength": low}}
            return marked(found, unchecked=[], **limits, **({} if high is None else {"maxLength": high}))
        digit, per_byte = ("[0-9A-Fa-f]", 2) if encoding == "hex" else ("[A-Za-z0-9_-]", 4 / 3)
        return marked(found, unchecked=[], pattern=f"^{digit}{{{math.ceil(low * per_byte)},{'' if high is None else math.ceil(high * per_byte)}}}=*$")

    def date_schema(self, schema: Any) -> Schema:
        found, bounds = super().date_schema(schema), []
        if found["type"] != "string":
            return self._as_number(found, schema)
        for word in stated(schema, *BOUNDS):
            pattern = {"pattern": at_least(str(schema[word]), is_strict=word in ("gt", "le"))}
            bounds.append(pattern if word[0] == "g" else {"not": pattern})
        return marked(found, unchecked=["past or future"] * ("now_op" in schema), **({"allOf": bounds} if bounds else {}))

    def datetime_schema(self, schema: Any) -> Schema:
        found, zone = super().datetime_schema(schema), schema.get("tz_constraint")
        if found["type"] != "string":
            return self._as_number(found, schema)
        unchecked = stated(schema, *BOUNDS) + ["past or future"] * ("now_op" in schema)
        found = marked(found, unchecked=unchecked)
        return found | ({"format": "naive-date-time"} if zone == "naive" else {} if zone is None else {"x-exact": True})

    def time_schema(self, schema: Any) -> Schema:
        if (number := super().time_schema(schema))["type"] != "string":
            return self._as_number(number, schema)
        zone = {None: None, "naive": f"^{CLOCK}$"}.get(schema.get("tz_constraint"), f"^{CLOCK}(Z|[+-][0-9:]+)$")
        found = marked(super().time_schema(schema), unchecked=stated(schema, *BOUNDS), **({"pattern": zone} if zone else {}))
        return {word: value for word, value in found.items() if not (zone and word == "format")}

    def timedelta_schema(self, schema: Any) -> Schema:
        found: Schema = super().timedelta_schema(schema)
        if found["type"] == "number":
            scale = 1000 if self._config.config_dict.get("ser_json_temporal") == "milliseconds" else 1
            return found | {word: schema[word].total_seconds() * scale for word in stated(schema, *BOUNDS)}
        signs = {"ge": {"not": {"pattern": "^-.*[1-9]"}}, "gt": {"pattern": "^P.*[1-9]"}, "le": {"not": {"pattern": "^P.*[1-9]"}}, "lt": {"pattern": "^-.*[1-9]"}}
        zeros = [word for word in stated(schema, *BOUNDS) if schema[word] == datetime.timedelta()]
        return marked(found, unchecked=[word for word in stated(schema, *BOUNDS) if word not in zeros],
                      **({"allOf": [signs[word] for word in zeros]} if zeros else {}))

    @staticmethod
    def _as_number(found: Schema, schema: Any) -> Schema:
        """With ser_json_temporal, a date or time is a number."""
        return marked(found, unchecked=stated(schema, *BOUNDS) + ["past or future"] * ("now_op" in schema))

    def url_schema(self, schema: Any) -> Schema:
        return self._with_schemes(super().url_schema(schema), schema)

    def multi_host_url_schema(self, schema: Any) -> Schema:
        return self._with_schemes(super().multi_host_url_schema(schema), schema)

    @staticmethod
    def _with_schemes(found: Schema, schema: Any) -> Schema:
        schemes = schema.get("allowed_schemes") or []
        has_host = schema.get("host_required") or (schemes and {*schemes} <= {"http", "https", "ws", "wss", "ftp"})
        names = "|".join(re.sub(r"[+.]", r"[\g<0>]", scheme) for scheme in schemes) or "[^:]+"
        return marked(found, unchecked=[], **({"allOf": [{"pattern": f"^({names}):" + "//[^/?#]" * bool(has_host)}]} if schemes or has_host else {}))

    def dict_schema(self, schema: Any) -> Schema:
        """JSON has a key of any type as a string."""
        found: Schema = super().dict_schema(schema)
        if len(found.get("patternProperties", ())) == 1 and isinstance(found.get("propertyNames"), dict) and found["propertyNames"].pop("x-python-regex", False):
            found["x-python-regex"] = True
        keys = schema.get("keys_schema", {})
        kind = keys.get("type")
        if kind == "decimal":
            return found | {"propertyNames": self.decimal_schema(keys)}
        if kind == "int":
            limits = {word: str(keys[word]) for word in stated(keys, *BOUNDS, "multiple_of")}
            names = {"pattern": "^-?[0-9]+$"} | ({"allOf": [{"type": "string", "format": "decimal"} | limits]} if limits else {})
        elif kind in ("literal", "bool"):
            names = {"enum": [next(iter(TypeAdapter(dict).dump_python({value: 0}, mode="json"))) for value in keys.get("expected", [True, False])]}
        elif kind == "float":
            names = {"pattern": r"^-?([0-9]+(\.[0-9]+)?(e[+-]?[0-9]+)?|inf|nan)$"}
        else:
            return found
        return found | {"propertyNames": {"$comment": "pydantic: key"} | names}

    def tagged_union_schema(self, schema: Any) -> Schema:
        """The alternatives that a function tells apart can have values in common."""
        found = super().tagged_union_schema(schema)
        return {"anyOf" if word == "oneOf" and callable(schema["discriminator"]) else word: value for word, value in found.items()}


def load(path: pathlib.Path, name: str) -> Any:
    """Imports the file as a module of the package that it is in, which its relative imports need."""
    root = path.parent
    while (root / "__init__.py").exists() and root != root.parent:
        root = root.parent
    sys.path.insert(0, str(root))
    with contextlib.redirect_stdout(sys.stderr):
        found = importlib.import_module(".".join(path.relative_to(root).with_suffix("").parts).removesuffix(".__init__"))
    if pathlib.Path(found.__file__ or "").resolve() != path:
        sys.exit(f"{path} cannot be imported, because Python has another module of that name")
    for part in name.split("."):
        if not hasattr(found, part):
            sys.exit(f"{path} has no {name}")
        found = getattr(found, part)
    return found


def keep_empty_defaults(new: Any, old: Any) -> None:
    """`= []` and `default_factory=list` mean the same, but only the first has a default in JSON Schema. A field that has either
    stays as it is in the `old` schema, so that the readers of the contract see no change."""
    if isinstance(new, list):
        for index, item in enumerate(new):
            keep_empty_defaults(item, old[index] if isinstance(old, list) and index < len(old) else None)
    if not isinstance(new, dict):
        return
    old = old if isinstance(old, dict) else {}
    if EMPTY in new and new.pop(EMPTY) == old.get("default"):
        new["default"] = old["default"]
    if new.get("type") == old.get("type") == "object":
        for name, field in new.get("properties", {}).items():
            was = old.get("properties", {}).get(name)
            was_optional = isinstance(was, dict) and name not in old.get("required", ())
            if was_optional and "default" not in was and isinstance(field, dict) and field.get("default") in ([], {}):
                del field["default"]
    for word, value in new.items():
        keep_empty_defaults(value, old.get(word))


def schema_of(contract: bytes) -> Any:
    """Returns the JSON Schema of the contract's values, or None."""
    try:
        schema = json.loads(contract)["value"]["schema"]
        return json.loads(schema) if isinstance(schema, str) else schema
    except (ValueError, LookupError, TypeError):
        return None


def describe(model: Any, old: Any) -> Schema:
    adapter: TypeAdapter[Any] = TypeAdapter(model)
    generator, sources = Complete(), []
    schema = generator.generate(adapter.core_schema, mode="serialization")
    keep_empty_defaults(schema, old)
    for mode in ("validation", "serialization"):
        with contextlib.suppress(Exception), warnings.catch_warnings():  # a custom type may have only one of them
            warnings.simplefilter("ignore")
            sources.append(json.loads(json.dumps(adapter.json_schema(mode=mode), allow_nan=False)))  # type: ignore[arg-type,unused-ignore]
    return {"schema": schema, "sources": sources} | {
        todo: ", ".join(f"{construct} at {' and '.join(dict.fromkeys(places))}" for construct, places in constructs.items())
        for todo, constructs in generator.todos.items()}


if __name__ == "__main__":
    file = pathlib.Path(sys.argv[1]).resolve()
    if not file.is_file():
        sys.exit(f"{sys.argv[1]}: no such file")
    earlier = schema_of(sys.stdin.buffer.read())
    print(json.dumps(describe(load(file, sys.argv[2]), earlier), allow_nan=False))

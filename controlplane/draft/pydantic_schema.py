"""FILE CLASS: prints the JSON Schema of what a pydantic model writes, with the limits that pydantic's own leaves out.

draft/pydantic.c completes it. That file turns the format `decimal` into patterns, and reports `x-unchecked`."""
from __future__ import annotations

import contextlib
import datetime
import importlib
import json
import math
import pathlib
import re
import sys
from typing import Any

try:
    from pydantic import TypeAdapter
    from pydantic.json_schema import GenerateJsonSchema
except ImportError:
    sys.exit(f"{sys.executable} has no pydantic 2; activate the virtual environment of your application")

Schema = dict[str, Any]
BOUNDS = ("ge", "gt", "le", "lt")
DATE = r"[0-9]{4}-((0[1-9]|1[0-2])-(0[1-9]|1[0-9]|2[0-9])|(0[13-9]|1[0-2])-30|(0[13578]|1[02])-31)"
CLOCK = r"([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]+)?"
NAIVE = {"pattern": f"^{DATE}[T ]{CLOCK}$"}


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


class Complete(GenerateJsonSchema):  # type: ignore[misc,unused-ignore]
    def decimal_schema(self, schema: Any) -> Schema:
        if schema.get("allow_inf_nan"):
            return {"type": "string", "$comment": "pydantic: decimal", "pattern": r"^-?([0-9]+(\.[0-9]+)?(E[+-][0-9]+)?|Infinity|s?NaN)$"} | {
                word: str(schema[word]) for word in stated(schema, *BOUNDS, "multiple_of")}
        limits = stated(schema, *BOUNDS, "multiple_of", "max_digits", "decimal_places")
        return {"type": "string", "format": "decimal"} | {word: str(schema[word]) for word in limits}

    def float_schema(self, schema: Any) -> Schema:
        found: Schema = super().float_schema(schema)
        if self._config.ser_json_inf_nan != "strings" or not schema.get("allow_inf_nan", self._config.allow_inf_nan):
            return found
        low, high = (any(math.isfinite(schema[word]) for word in stated(schema, *words)) for words in (BOUNDS[:2], BOUNDS[2:]))
        names = ["Infinity"] * (not high) + ["-Infinity"] * (not low) + ["NaN"] * (not low and not high)
        return {"anyOf": [found, {"$comment": "pydantic: float", "enum": names}]} if names else found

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
        for word in stated(schema, *BOUNDS):
            pattern = {"pattern": at_least(str(schema[word]), is_strict=word in ("gt", "le"))}
            bounds.append(pattern if word[0] == "g" else {"not": pattern})
        return marked(found, unchecked=["past or future"] * ("now_op" in schema), **({"allOf": bounds} if bounds else {}))

    def datetime_schema(self, schema: Any) -> Schema:
        found, zone = super().datetime_schema(schema), schema.get("tz_constraint")
        unchecked = stated(schema, *BOUNDS) + ["past or future"] * ("now_op" in schema)
        if zone not in (None, "naive"):
            return marked(found, unchecked=unchecked)
        found = marked(found, unchecked=unchecked, **(NAIVE if zone else {"anyOf": [{"type": "string", "format": "date-time"}, {"type": "string"} | NAIVE]}))
        del found["format"]
        return found

    def time_schema(self, schema: Any) -> Schema:
        zone = {None: None, "naive": f"^{CLOCK}$"}.get(schema.get("tz_constraint"), f"^{CLOCK}(Z|[+-][0-9:]+)$")
        found = marked(super().time_schema(schema), unchecked=stated(schema, *BOUNDS), **({"pattern": zone} if zone else {}))
        return {word: value for word, value in found.items() if not (zone and word == "format")}

    def timedelta_schema(self, schema: Any) -> Schema:
        found: Schema = super().timedelta_schema(schema)
        if found["type"] == "number":
            return found | {word: schema[word].total_seconds() for word in stated(schema, *BOUNDS)}
        signs = {"ge": {"not": {"pattern": "^-.*[1-9]"}}, "gt": {"pattern": "^P.*[1-9]"}, "le": {"not": {"pattern": "^P.*[1-9]"}}, "lt": {"pattern": "^-.*[1-9]"}}
        zeros = [word for word in stated(schema, *BOUNDS) if schema[word] == datetime.timedelta()]
        return marked(found, unchecked=[word for word in stated(schema, *BOUNDS) if word not in zeros],
                      **({"allOf": [signs[word] for word in zeros]} if zeros else {}))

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


if __name__ == "__main__":
    file = pathlib.Path(sys.argv[1]).resolve()
    if not file.is_file():
        sys.exit(f"{sys.argv[1]}: no such file")
    print(json.dumps(TypeAdapter(load(file, sys.argv[2])).json_schema(mode="serialization", schema_generator=Complete), allow_nan=False))

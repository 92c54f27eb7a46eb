"""Accepts valid JSON quickly, with jsonschema-rs. The exact validator decides about all other text, and explains it."""
from __future__ import annotations

import json
import re
from collections.abc import Callable
from decimal import Decimal

import jsonschema_rs

from ._validation import _format_checks
from ._values import _text

_DRAFTS = {"draft-04": jsonschema_rs.Draft4, "draft-06": jsonschema_rs.Draft6, "draft-07": jsonschema_rs.Draft7,
           "draft/2019-09": jsonschema_rs.Draft201909}
# For these, jsonschema-rs accepts nothing that both the cluster and the exact validator reject.
_COMPILED_FORMATS = frozenset(("date", "date-time", "time", "duration", "email", "hostname", "ipv4", "ipv6", "uri",
                               "uri-reference", "uuid", "json-pointer"))
# In jsonschema-rs, letters beyond ASCII count for a word boundary. This finds \b and \B in the schema's text.
_BOUNDARY = re.compile(r"\\\\[bB]")
_WORD_EDGE = re.compile(r"\\\\[<>]")  # only jsonschema-rs reads \< and \> as the start and the end of a word
_ESCAPE = b"\\u"


def acceptor(schema: str, formats_count: bool) -> Callable[[bytes], bool]:
    """Returns a function that is true only for valid text. Nothing that the schema refers to is fetched."""
    if _WORD_EDGE.search(schema):
        return lambda _: False
    parsed = json.loads(schema, parse_float=Decimal)
    dialect = str(parsed.pop("$schema", "")) if isinstance(parsed, dict) else ""
    draft = next((number for name, number in _DRAFTS.items() if name in dialect), jsonschema_rs.Draft202012)
    formats = {name: check for name, check in _format_checks(dialect).items()
               if name not in _COMPILED_FORMATS or name not in jsonschema_rs.known_formats(draft)}
    try:
        is_valid = jsonschema_rs.JsonTextValidator(_text(parsed), draft, formats, formats_count, offline=True).is_valid
    except (ValueError, jsonschema_rs.ReferencingError):  # the cluster allows some departures from the specification
        return lambda _: False
    needs_ascii = bool(_BOUNDARY.search(schema))

    def accepts(text: bytes) -> bool:
        try:
            return is_valid(text) and (not needs_ascii or (text.isascii() and _ESCAPE not in text))
        except ValueError:  # it is nested too deeply
            return False
    return accepts

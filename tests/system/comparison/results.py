"""The form in which results are compared, their differences, and the list of intended differences."""
import dataclasses
import difflib
import email.message
import json
import pathlib
import re
import tomllib
from collections.abc import Iterator
from typing import Any

CHANGES = pathlib.Path(__file__).with_name("changes.toml")


@dataclasses.dataclass
class Decimal:
    """A JSON number with a fraction or an exponent, in its original spelling."""
    text: str


def parse_output(data: bytes) -> dict[str, Any]:
    """One JSON value, one for each line, or else text."""
    text = data.decode(errors="backslashreplace")
    try:
        return {"json": json.loads(text, parse_float=Decimal), "is_indented": "\n" in text.strip(),
                "margins": [text[:-len(text.lstrip())], text[len(text.rstrip()):]]}
    except ValueError:
        pass
    try:
        return {"json_lines": [json.loads(line, parse_float=Decimal) for line in text.removesuffix("\n").split("\n")]}
    except ValueError:
        return {"text": text}


def parse_headers(headers: email.message.Message) -> dict[str, str]:
    """A repeated header has one line for each value."""
    return {name.lower(): "\n".join(headers.get_all(name, [])) for name in headers}


def shown(value: Any) -> str:
    return json.dumps(value, default=lambda number: number.text, ensure_ascii=False)


def differences(old: Any, new: Any, at: str = "") -> Iterator[str]:
    """Everything except new members of objects."""
    if isinstance(old, dict) and isinstance(new, dict):
        for name, value in old.items():
            yield from differences(value, new[name], f"{at}/{name}") if name in new else [f"{at}/{name} is missing"]
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, pair in enumerate(zip(old, new, strict=True)):
            yield from differences(*pair, f"{at}/{index}")
    elif isinstance(old, list) and isinstance(new, list):
        yield from changed_lines(list(map(shown, old)), list(map(shown, new)), at)
    elif isinstance(old, str) and isinstance(new, str) and "\n" in old + new:
        yield from changed_lines(old.split("\n"), new.split("\n"), at)
    elif type(old) is not type(new) or old != new:
        yield f"{at}: {shown(old)} became {shown(new)}"


def changed_lines(old: list[str], new: list[str], at: str) -> Iterator[str]:
    for kind, old_start, old_end, new_start, new_end in difflib.SequenceMatcher(None, old, new).get_opcodes():
        if kind != "equal":
            yield from (f"{at} lost: {line}" for line in old[old_start:old_end])
            yield from (f"{at} gained: {line}" for line in new[new_start:new_end])


class Changes:
    """The content of changes.toml."""

    def __init__(self, text: str = "") -> None:
        content = tomllib.loads(text)
        self.added = set(content.get("added", []))
        self.removed = set(content.get("removed", []))
        self.corrected = content.get("corrected", [])
        self.used: set[int] = set()
        for entry in self.corrected:
            assert set(entry) == {"step", "difference", "reason"} and all(entry.values()), f"incomplete entry: {entry}"

    def explains(self, step: str, difference: str) -> bool:
        found = {index for index, entry in enumerate(self.corrected)
                 if re.search(entry["step"], step) and re.search(entry["difference"], difference)}
        self.used |= found
        return bool(found)

    def unused(self) -> list[str]:
        return [f"{CHANGES.name}: no difference matches {entry}" for index, entry in enumerate(self.corrected) if index not in self.used]

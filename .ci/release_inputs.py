"""The inputs of the steps in release.toml, and their digests. The current directory is the top of a clean working tree."""
import functools
import hashlib
import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

TESTS = Path(__file__).resolve().parents[1] / "tests"
sys.path += [str(TESTS / "layer"), str(TESTS / "system/support")]

from examples import MARKED
from system_files import files_in, imported_by

SYSTEM = Path("tests/system")
DIGEST_LENGTH = 20


@functools.cache
def tracked(pattern: str) -> dict[Path, str]:
    """The mode and the hash of each file that a glob matches, or that is below a directory."""
    listed = subprocess.check_output(["git", "ls-files", "--stage", "-z", "--", f":(glob){pattern}"], text=True)
    if not listed:
        raise LookupError(f"the input {pattern} matches no file")
    rows = (row.split("\t", 1) for row in listed.rstrip("\0").split("\0"))
    return {Path(name): entry for entry, name in rows}


def listed_files(patterns: list[str], groups: dict[str, list[str]]) -> set[Path]:
    """@NAME adds a group, and !PATTERN removes files that the list has added before."""
    files: set[Path] = set()
    for pattern in patterns:
        if pattern.startswith("@"):
            files |= listed_files(groups[pattern[1:]], groups)
        elif pattern.startswith("!"):
            files -= tracked(pattern[1:]).keys()
        else:
            files |= tracked(pattern).keys()
    return files


@functools.cache
def script_text(path: Path) -> str:
    """The text of a script of the tests without its comment lines. It is empty for any other file."""
    if path.parts[0] != "tests" or not (path.suffix in (".py", ".sh") or os.access(path, os.X_OK)):
        return ""
    return re.sub(r"(?m)^\s*#.*", "", path.read_text("utf-8"))


@functools.cache
def used_by(path: Path) -> set[Path]:
    """The Python files of tests/system that a script imports, and those of its support directory that it names."""
    text = script_text(path)
    if not text:
        return set()
    named = {other for other in files_in(SYSTEM).values() if other.parent.name == "support" and other.name in text}
    return {*imported_by(path, SYSTEM), *named}


def input_files(step: dict[str, Any], groups: dict[str, list[str]]) -> set[Path]:
    files, added = set(), listed_files(step["inputs"], groups)
    while added:
        files |= added
        added = {other for path in added for other in used_by(path)} - files
    return files


def input_examples(files: set[Path]) -> list[tuple[str, str, str]]:
    """The page, the name and the text of each marked example in the pages that the scripts name."""
    named = {name for path in files for name in re.findall(r"[\w-]+\.md\b", script_text(path))}
    pages = sorted(page for page in tracked("**/*.md") if page.name in named)
    return [(str(page), found[1], found[3]) for page in pages for found in MARKED.finditer(page.read_text("utf-8"))]


def digests(check: dict[str, Any]) -> dict[str, str]:
    """Each step's digest covers its entry, its files, its examples and the digest of the step that it comes after."""
    found: dict[str, str] = {}
    for name, step in check["steps"].items():
        files = input_files(step, check["groups"])
        contents = sorted((str(path), tracked("**")[path]) for path in files)
        earlier = found[step["after"]] if "after" in step else None
        text = json.dumps([step, earlier, contents, input_examples(files)], sort_keys=True)
        found[name] = hashlib.sha256(text.encode()).hexdigest()[:DIGEST_LENGTH]
    return found

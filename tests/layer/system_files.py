"""The Python files of tests/system, and what they import from each other."""
import functools
import re
from pathlib import Path

IMPORT = re.compile(r"^ *(?:from ([\w.]+) import (\([^)]*\)|.*)|import ([\w.]+))", re.MULTILINE)


@functools.cache
def files_in(system: Path) -> dict[str, Path]:
    """By their names as modules, such as `support.backups`."""
    paths = sorted((*system.glob("*.py"), *system.glob("*/*.py")))
    return {".".join(path.relative_to(system).with_suffix("").parts): path for path in paths}


@functools.cache
def imported_by(path: Path, system: Path) -> set[Path]:
    names = set()
    for package, members, module in IMPORT.findall(path.read_text("utf-8")):
        names |= {package, module, *(f"{package}.{member}" for member in re.findall(r"\w+", members))}
    return {files_in(system)[name] for name in names & files_in(system).keys()}

"""The Python files of tests/system, and what they import from each other."""
import functools
import re
from collections.abc import Iterator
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


def check_imports(root: str, listed: int) -> Iterator[str]:
    """A file with cases is no library, so the number of their imports only falls."""
    system = Path(root, "tests/system")
    with_cases = {path for path in files_in(system).values() if re.search(r"(?m)^def test_", path.read_text("utf-8"))}
    count = sum(len(imported_by(path, system) & with_cases) for path in files_in(system).values())
    if count > listed:
        yield f"{count} imports of files with cases (at most {listed}): move the shared code to tests/system/support"
    elif count < listed:
        yield f"only {count} imports of files with cases: lower TEST_FILE_IMPORTS in walls.py"

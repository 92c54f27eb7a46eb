"""list_cases.py FILE...: prints, for cases.cmake, the tests that the files' cases form according to suites.py."""
import ast
import dataclasses
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from suites import NEEDS, PREVIOUS, RELEASES, SUITES

PACKAGE_SETS = {"confluent", "generated", "opentelemetry", "serializers"}
# Parsing whole files would take seconds whenever CMake runs.
DEFAULTS = re.compile(r"^CASE_DEFAULTS = (.*)", re.MULTILINE)
DEFINITION = re.compile(r"^((?:[@#].*\n(?:[ )].*\n)*)*)def (\w+)\((\)?)", re.MULTILINE)
DECORATOR = re.compile(r"^@((?:suite|needs)\b.*)", re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Declared:
    suite: str = "quick"
    needs: frozenset[str] = frozenset()
    stores: tuple[str, ...] = ()


def with_calls(declared: Declared, lines: list[str]) -> Declared:
    """Each line has calls of suite() and needs()."""
    for call in (node for line in lines for node in ast.walk(ast.parse(line)) if isinstance(node, ast.Call)):
        words = [ast.literal_eval(word) for word in call.args]
        options = {option.arg: ast.literal_eval(option.value) for option in call.keywords}
        name = ast.unparse(call.func)
        if name == "suite" and len(words) == 1 and words[0] in SUITES:
            declared = Declared(words[0], declared.needs, (*declared.stores, *options.get("stores", ())))
        elif name == "needs" and NEEDS.keys() >= set(words):
            declared = Declared(declared.suite, declared.needs.union(words), declared.stores)
        else:
            raise ValueError(f"{ast.unparse(call)} names a suite or a need that suites.py does not have")
    return declared


def tests_of(text: str) -> dict[str, Declared]:
    """By the argument that selects the test: a function's name, or "shared" for all cases with parameters."""
    default, tests = with_calls(Declared(), DEFAULTS.findall(text)), {}
    for above, function, has_no_parameters in DEFINITION.findall(text):
        if function.startswith("test_"):
            declared = with_calls(default, DECORATOR.findall(above))
            if tests.setdefault(function if has_no_parameters else "shared", declared) != declared:
                raise ValueError(f"{function} shares a node with cases that have another suite or other needs")
        elif DECORATOR.search(above):
            raise ValueError(f"{function} is no case, so it has no suite and no needs")
    return tests


def arguments_of(declared: Declared) -> Iterator[str]:
    """For add_case() of cases.cmake."""
    suite = max(declared.suite, *(NEEDS[need] for need in declared.needs), SUITES[0], key=SUITES.index)
    if suite != "quick":
        yield "LABEL " + ("soak" if suite == "soak" else "ci" if declared.needs else "slow")
    if declared.needs & {*RELEASES, "previous release"}:
        yield "FIXTURE " + ("releases" if suite == "soak" else "previous_release")
    if packages := declared.needs & PACKAGE_SETS:
        if len(packages) > 1:
            raise ValueError(f"a case cannot have both {' and '.join(sorted(packages))}")
        yield "PACKAGES " + min(packages)
    if "idle machine" in declared.needs:
        yield "SERIAL"
    if declared.stores:
        yield "STORES " + " ".join(declared.stores)


def main(paths: list[Path]) -> None:
    print(f"set(releases {' '.join(RELEASES.values())})\nset(previous_release {RELEASES[PREVIOUS]})")
    for path in sorted(paths, key=lambda path: path.name):
        try:
            for selector, declared in tests_of(path.read_text("utf-8")).items():
                print(f"add_case({' '.join((path.stem, selector, *arguments_of(declared)))})")
        except (SyntaxError, ValueError) as error:
            sys.exit(f"{path}: {error}")


if __name__ == "__main__":
    main([Path(name) for name in sys.argv[1:]])

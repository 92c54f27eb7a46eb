"""Groups C files that can be compiled as one translation unit. Nine tenths of what a compiler reads for a file are headers
that its neighbours include too, so this saves most of the time of a linter or of a build without optimisation.

usage: combine.py ROOT [FUNCTION...] <FILES    prints a line for each group; files that define a FUNCTION stay alone"""
import functools
import re
import sys
from collections.abc import Iterable
from pathlib import Path

FILES_MAX = 24
# These rely on the layout that clang-format gives. A tag keeps the space before it, because tags have a namespace of their own.
DEFINITION = re.compile(r"^static [^(=;\[{]*?(?:\(\*(?:const )?)?(\w+)(?:[(;\[)]| =)|^(?:static )?(?:const )?(?:struct|union|enum)( \w+) \{"
                        r"|^\} (\w+)|^#define (\w+)|^typedef [^(;]*?(?:\(\*)?(\w+)[();]|^int (main|LLVMFuzzer\w+)\(", re.MULTILINE)
EXTERNAL = re.compile(r"^(?!static)\w[^(=;\[{]*?(\w+)\(|^extern [^(;\[]*?(\w+)[;\[]", re.MULTILINE)
VARIABLES = re.compile(r"^(?:static|\})( [^(){};]*,[^(){};]*;)", re.MULTILINE)  # C would merge these without an error
ENUM = re.compile(r"^enum[^{(;]*\{([^}]*)", re.MULTILINE)
COMMENT = re.compile(r"/\*.*?\*/", re.DOTALL)
INCLUDE = re.compile(r'^#include "(.+\.h)"', re.MULTILINE)
CONFIGURES_HEADER = re.compile(r"^#define .*^#include <", re.MULTILINE | re.DOTALL)


@functools.cache
def find_header(name: str, *directories: Path) -> Path | None:
    return next(((d / name).resolve() for d in directories if (d / name).exists()), None)


class Tree:
    """The names that the files of a source tree define."""

    def __init__(self, root: Path) -> None:
        self.layers = [root / layer for layer in ("node", "controlplane", "governance", "tests", "tests/lib", "tests/harness")]
        self.known: dict[Path, dict[str, str]] = {}

    def names(self, file: Path) -> dict[str, str]:
        """For each name at file scope, the file or the included header that introduces it."""
        if file not in self.known:
            self.known[file] = names = {}
            text = COMMENT.sub("", file.read_text("utf-8"))
            constants = re.findall(r"(?:^|,)\s*(\w+)", ",".join(ENUM.findall(text)))
            variables = re.findall(r"(?<!=) \**(\w+)(?= =|[,;\[])", "".join(VARIABLES.findall(text)))
            names.update(dict.fromkeys(map("".join, EXTERNAL.findall(text)), str(file)))  # unless a header declares them
            for name in INCLUDE.findall(text):
                header = find_header(name, file.parent) or find_header(name, *self.layers)
                names.update(self.names(header) if header else {})
            names.update(dict.fromkeys([*map("".join, DEFINITION.findall(text)), *constants, *variables], str(file)))
        return self.known[file]

    def groups(self, files: Iterable[Path], renamed: str = "") -> list[list[Path]]:
        """The files of a group are in one directory, and agree on what each name means, except one that the caller renames."""
        made: dict[Path, list[tuple[list[Path], dict[str, str]]]] = {}
        for file in sorted(files):
            names = dict(self.names(file))
            names.pop(renamed, None)
            groups = made.setdefault(file if CONFIGURES_HEADER.search(file.read_text("utf-8")) else file.parent, [])
            for members, taken in groups:
                if len(members) < FILES_MAX and all(taken.get(name, origin) == origin for name, origin in names.items()):
                    members.append(file)
                    taken.update(names)
                    break
            else:
                groups.append(([file], names))
        return [members for groups in made.values() for members, _ in groups]


def main() -> None:
    alone = set(sys.argv[2:])
    files = [file for file in map(Path, set(sys.stdin.read().splitlines()))
             if alone.isdisjoint(map("".join, EXTERNAL.findall(file.read_text("utf-8"))))]
    for group in Tree(Path(sys.argv[1])).groups(files, renamed="main"):
        print(*group, sep="\t")


if __name__ == "__main__":
    main()

"""Checks that each group of members of struct partition is written only by the owner that partition.h names.

A write is an assignment, an increment, a list macro that names the member, or taking its address for anything but a
pointer to const. What a member points to is not checked. Types are inferred from declarations, and a pointer of unknown
type counts as a partition."""
import re
import tempfile
from collections.abc import Iterator
from pathlib import Path

HEADER = "node/broker/partitions/partition.h"
USERS = ("node/broker", "node/kafka")
NO_CODE = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'""", re.DOTALL)
GROUP = re.compile(r"\s*/\*(?:(?!\*/).)*\* Owner: (\S+)\n\s+\* New leader: (?:(?!\*/).)+\* Cut: .+?\*/", re.DOTALL)
ASSIGNED = re.compile(r"(?:\.\w+|\[[^\]]*\])*\)*\s*(?:\+\+|--|(?:[-+*/%|&^]|<<|>>)?=(?!=))")
DEREFERENCED = re.compile(r"(?:\.\w+|\[[^\]]*\])*->")
READS_ADDRESS = re.compile(r"(?:\bconst (?:struct )?\w+ \*\w+ =|\b(?:LIST_FIRST|LIST_EMPTY|memcmp)\()\s*$")


def code_of(text: str) -> str:
    """Without comments and strings, and with the same line numbers."""
    return NO_CODE.sub(lambda m: "\n" * m[0].count("\n"), text)


def groups(header: str) -> Iterator[tuple[str | None, list[str]]]:
    """The owner and the members of each group. The owner is None if the group's comment is incomplete."""
    body = header.partition("\nstruct partition {\n")[2].partition("\n};")[0]
    for group in body.split("\n\n"):
        comment = GROUP.match(group)
        members = re.findall(r"(\w+)(?:\[\w+\])?[,;]", re.sub(r"\{.*?\}|\(.*?\)", "", code_of(group), flags=re.DOTALL))
        yield comment[1] if comment else None, members


def paths_of(root: Path, owner: str) -> set[Path]:
    """An owner is relative to the header's directory or, if it is not there, to node/."""
    path = (root / HEADER).parent / owner
    if not path.exists():
        path = root / "node" / owner
    if path.is_dir():
        return set(path.rglob("*.[ch]"))
    return {path, path.with_suffix(".h")} if path.exists() else set()


def expression_start(code: str, end: int) -> int:
    """Where the postfix expression begins that ends before `end`, such as t->partition[i] or find(b, id)."""
    at, depth = end, 0
    while at > 0:
        c = code[at - 1]
        if c in ")]":
            depth += 1
        elif c in "([" and depth > 0:
            depth -= 1
        elif depth == 0 and code.endswith("->", 0, at):
            at -= 1
        elif depth == 0 and not (c.isalnum() or c in "_."):
            break
        at -= 1
    return at


def is_partition(code: str, start: int, end: int, partition_names: set[str]) -> bool:
    """Does code[start:end] point to a partition?"""
    expression = re.sub(r"\[[^\]]*\]", "", code[start:end])
    if variable := re.fullmatch(r"\w+", expression):
        types = re.findall(rf"\bstruct (\w+) (?:[^;(){{}}]*, )?\*+(?:const )?{variable[0]}\b", code[:start])
        return not types or types[-1] == "partition"
    last = re.search(r"(?:->|\.)(\w+)$", expression) or re.match(r"([a-z]\w*)\(", expression)
    return not last or last[1] in partition_names


def writes(code: str, members: list[str], partition_names: set[str]) -> Iterator[tuple[int, str]]:
    """The position and the member of each write."""
    names = "|".join(members)
    for use in re.finditer(rf"->({names})\b", code):
        if DEREFERENCED.match(code, use.end()):
            continue
        start = expression_start(code, use.start())
        before = code[max(0, start - 200):start].rstrip("(")
        takes_address = before.endswith("&") and not READS_ADDRESS.search(before[:-1])
        is_written = takes_address or before.endswith(("++", "--")) or (ASSIGNED.match(code, use.end()) and not before.endswith("*"))
        if is_written and is_partition(code, start, use.start(), partition_names):
            yield use.start(), use[1]
    for use in re.finditer(rf"\b(?:LIST|TAILQ)_(?:INSERT_\w+|REMOVE)\([^;]*,\s+({names})(?:\.\w+)*\);", code):
        yield use.start(), use[1]


def check(directory: str) -> Iterator[str]:
    root = Path(directory)
    allowed: dict[str, tuple[str, set[Path]]] = {}
    for owner, members in groups((root / HEADER).read_text(encoding="utf-8")):
        paths = paths_of(root, owner) if owner else set()
        if owner and paths:
            allowed |= dict.fromkeys(members, (owner, paths))
        else:
            yield f"{HEADER}: {', '.join(members)}: the group's comment needs an existing 'Owner:', 'New leader:' and 'Cut:'"
    sources = {path: code_of(path.read_text(encoding="utf-8")) for user in USERS for path in sorted((root / user).rglob("*.[ch]"))}
    # The members and functions whose type is a pointer to a partition.
    partition_names = {name for code in sources.values() for declared in re.findall(r"\bstruct partition (\*[^;(){}=]*)[;(]", code)
                       for name in re.findall(r"\*(\w+)", declared)}
    for path, code in sources.items():
        foreign = [member for member, (_, paths) in allowed.items() if path not in paths]
        for at, member in sorted(writes(code, foreign, partition_names)) if foreign else ():
            line = code.count("\n", 0, at) + 1
            yield f"{path.relative_to(root)}:{line}: only {allowed[member][0]} may write a partition's {member}"


def self_test() -> tuple[list[str], int]:
    """The findings in a small tree, and how many it has."""
    header = """
struct partition {
    /* A.
     * Owner: a.c
     * New leader: no change.
     * Cut: no change. */
    int64_t count, *other;
    struct {
        int64_t end;
    } drop;
    LIST_ENTRY(partition) link;

    /* B.
     * Owner: a.c */
    bool undescribed;

    /* C.
     * Owner: missing.c
     * New leader: no change.
     * Cut: no change. */
    bool ownerless;
};
struct row {
    struct partition **partition, *last;
};
struct partition *find(int id);
"""
    rejected = ["p->count = 1;", "p->count |= 1;", "p->count <<= 1;", "p->count++;", "--p->count;", "x = p->drop.end = 0;",
                "p->count =\n        1;", "memset(&p->drop, 0, 8);", "int64_t *n = &p->count;", "f(&(p->drop.end));",
                "t->partition[i + 1]->count = 1;", "t->last->count--;", "find(f(1))->count = 1;", "(*at)->count = 1;",
                "LIST_REMOVE(p, link);", "LIST_INSERT_HEAD(&list, p, link);", "TAILQ_REMOVE(&list, p, drop.link);"]
    accepted = ["x = p->count == 1 || p->count <= 2 || p->count != 3;", "x = y & p->count && p->drop.end;", "t->count = 1;",
                "t->next->count = 1;", "const int64_t *n = &p->count;", "p->other->x = 1;", "*p->other = 1;", "/* p->count = 1; */"]
    with tempfile.TemporaryDirectory() as directory:
        path = Path(directory, HEADER)
        path.parent.mkdir(parents=True)
        path.write_text(header, encoding="utf-8")
        files = {"a.c": rejected, "a.h": rejected, "reads.c": accepted, "writes.c": rejected}
        for name, lines in files.items():
            path.with_name(name).write_text("void f(struct partition *p, struct row *t)\n{\n" + "\n".join(lines), encoding="utf-8")
        found = list(check(directory))
    if any("reads.c" in finding for finding in found):  # a false finding must not make up for a missed one
        return found, 0
    return found, len(rejected) + 2

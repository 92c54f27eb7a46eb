"""Checks that each group of members of struct partition and struct plan is written only by the owner that its header names.

A write is an assignment, an increment, a list macro that names the member, or taking its address for anything but a
pointer to const. What a member points to is not checked. Types are inferred from declarations, and a pointer of unknown
type counts as one to the struct. A plan's sets of marks have owners too."""
import re
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple


class Subject(NamedTuple):
    name: str                # of the struct
    header: str
    users: tuple[str, ...]   # the directories whose files can write it
    labels: tuple[str, ...]  # what the comment of a group must have, after "Owner:"
    lifetime: str = ""       # the file that initializes and frees all groups


PARTITION = Subject("partition", "node/broker/partitions/partition.h", ("node/broker", "node/kafka"), ("New leader:", "Cut:"))
PLAN = Subject("plan", "controlplane/decide/plan.h", ("controlplane/decide",), (), "plan_open.c")
MARKS_HEADER = "controlplane/decide/plan_marks.h"
NO_CODE = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'""", re.DOTALL)
COMMENT = re.compile(r"\s*/\*.*?\*/", re.DOTALL)
ASSIGNED = re.compile(r"(?:\.\w+|\[[^\]]*\])*\)*\s*(?:\+\+|--|(?:[-+*/%|&^]|<<|>>)?=(?!=))")
DEREFERENCED = re.compile(r"(?:\.\w+|\[[^\]]*\])*->")
READS_ADDRESS = re.compile(r"(?:\bconst (?:struct )?\w+ \*\w+ ="
                           r"|\b(?:LIST_FIRST|LIST_EMPTY|memcmp|map_get|bytes_slice|topic_id_slice|omissions_write)\()\s*$")


def code_of(text: str) -> str:
    """Without comments and strings, and with the same line numbers."""
    return NO_CODE.sub(lambda m: "\n" * m[0].count("\n"), text)


def groups(header: str, opening: str, labels: tuple[str, ...]) -> Iterator[tuple[str | None, bool, list[str]]]:
    """Each group's owner, whether it is shared, and its members. The owner is None if the group's comment is incomplete."""
    body = header.partition(f"\n{opening} {{\n")[2].partition("\n};")[0]
    for group in body.split("\n\n"):
        comment = found[0] if (found := COMMENT.match(group)) else ""
        owner = re.search(r"\* Owner: (\S+)", comment)
        is_complete = all(f"* {label} " in comment for label in labels)
        members = re.findall(r"(\w+)(?:\[\w+\])?[,;]", re.sub(r"\{.*?\}|\(.*?\)", "", code_of(group), flags=re.DOTALL))
        if members or not body:
            yield owner[1] if owner and is_complete else None, "* Shared: " in comment, members


def paths_of(root: Path, header: str, owner: str | None) -> set[Path]:
    """An owner is relative to the header's directory or, if it is not there, to node/."""
    if not owner:
        return set()
    path = (root / header).parent / owner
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


def points_to(struct: str, code: str, start: int, end: int, pointer_names: set[str]) -> bool:
    """Does code[start:end] point to such a struct?"""
    expression = re.sub(r"\[[^\]]*\]", "", code[start:end])
    if variable := re.fullmatch(r"\w+", expression):
        types = re.findall(rf"\bstruct (\w+) (?:[^;(){{}}]*, )?\*+(?:const )?{variable[0]}\b", code[:start])
        return not types or types[-1] == struct
    last = re.search(r"(?:->|\.)(\w+)$", expression) or re.match(r"([a-z]\w*)\(", expression)
    return not last or last[1] in pointer_names


def writes(struct: str, code: str, members: list[str], shared: set[str], pointer_names: set[str]) -> Iterator[tuple[int, str]]:
    """The position and the member of each write. Taking the address of a shared member is none."""
    names = "|".join(members)
    for use in re.finditer(rf"->({names})\b", code):
        if DEREFERENCED.match(code, use.end()):
            continue
        start = expression_start(code, use.start())
        before = code[max(0, start - 200):start].rstrip("(")
        takes_address = before.endswith("&") and use[1] not in shared and not READS_ADDRESS.search(before[:-1])
        is_written = takes_address or before.endswith(("++", "--")) or (ASSIGNED.match(code, use.end()) and not before.endswith("*"))
        if is_written and points_to(struct, code, start, use.start(), pointer_names):
            yield use.start(), use[1]
    for use in re.finditer(rf"\b(?:LIST|TAILQ)_(?:INSERT_\w+|REMOVE)\([^;]*,\s+({names})(?:\.\w+)*\);", code):
        yield use.start(), use[1]


def sources_of(root: Path, subject: Subject) -> dict[Path, str]:
    return {path: code_of(path.read_text(encoding="utf-8")) for user in subject.users for path in sorted((root / user).rglob("*.[ch]"))}


def check_members(root: Path, subject: Subject) -> Iterator[str]:
    allowed: dict[str, tuple[str, set[Path]]] = {}
    shared: set[str] = set()
    header = (root / subject.header).read_text(encoding="utf-8")
    for owner, is_shared, members in groups(header, f"struct {subject.name}", subject.labels):
        paths = paths_of(root, subject.header, owner)
        if owner and paths:
            allowed |= dict.fromkeys(members, (owner, paths | paths_of(root, subject.header, subject.lifetime)))
            shared.update(members if is_shared else ())
        else:
            labels = ", ".join(f"'{label}'" for label in ("Owner:", *subject.labels))
            yield f"{subject.header}: {', '.join(members)}: the group's comment needs an existing {labels}"
    sources = sources_of(root, subject)
    # The members and functions whose type is a pointer to the struct.
    declaration = rf"\bstruct {subject.name} (\*[^;(){{}}=]*)[;(]"
    pointer_names = {name for code in sources.values() for declared in re.findall(declaration, code)
                     for name in re.findall(r"\*(\w+)", declared)}
    for path, code in sources.items():
        foreign = [member for member, (_, paths) in allowed.items() if path not in paths]
        for at, member in sorted(writes(subject.name, code, foreign, shared, pointer_names)) if foreign else ():
            line = code.count("\n", 0, at) + 1
            yield f"{path.relative_to(root)}:{line}: only {allowed[member][0]} may write a {subject.name}'s {member}"


def check_marks(root: Path) -> Iterator[str]:
    """Others may name a mark only to read its set."""
    sources = sources_of(root, PLAN)
    del sources[root / MARKS_HEADER]
    uses = [(path, mark) for path, code in sources.items()
            for mark in re.findall(r"\bMARK_\w+", re.sub(r"\bmarks_have\([^,]*,\s*MARK_\w+", "", code))]
    for owner, _, marks in groups((root / MARKS_HEADER).read_text(encoding="utf-8"), "enum plan_mark", ()):
        paths = paths_of(root, MARKS_HEADER, owner)
        if not paths:
            yield f"{MARKS_HEADER}: {', '.join(marks)}: the group's comment needs an existing 'Owner:'"
            continue
        for path, mark in uses:
            if mark in marks and path not in paths:
                yield f"{path.relative_to(root)}: only {owner} may change the set {mark}"


def check(directory: str) -> Iterator[str]:
    root = Path(directory)
    yield from check_members(root, PARTITION)
    yield from check_members(root, PLAN)
    yield from check_marks(root)


def write_plan_example(root: Path) -> int:
    """Returns the number of its faults."""
    rejected = ["p->waits.n = 0;", "bytes_clear(&p->waits);", "x->p->waits = b;", "p->facts.n = 0;", "marks_add(&p->marks, MARK_A, k);"]
    accepted = ["f(bytes_slice(&p->waits));", "facts_put(&p->facts, r);", "marks_have(&p->marks, MARK_A, k);"]
    start = "struct step { struct plan *p; };\nvoid f(struct plan *p, struct step *x)\n{\n"
    files = {"plan.h": "\nstruct plan {\n/* A.\n * Owner: a.c */\nstruct bytes waits;\n\n"
                       "/* B.\n * Shared: yes.\n * Owner: a.c */\nstruct facts facts;\n\nbool ownerless;\n};",
             "plan_marks.h": "\nenum plan_mark {\n/* A.\n * Owner: a.c */\nMARK_A,\n\nMARK_OWNERLESS,\n\nPLAN_MARKS\n};",
             "a.c": start + "\n".join(rejected), "writes.c": start + "\n".join(rejected),
             "reads.c": start + "\n".join(accepted), PLAN.lifetime: start + "bytes_free(&p->waits);"}
    directory = (root / PLAN.header).parent
    directory.mkdir(parents=True)
    for name, text in files.items():
        (directory / name).write_text(text, encoding="utf-8")
    return len(rejected) + 2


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
        path = Path(directory, PARTITION.header)
        path.parent.mkdir(parents=True)
        path.write_text(header, encoding="utf-8")
        files = {"a.c": rejected, "a.h": rejected, "reads.c": accepted, "writes.c": rejected}
        for name, lines in files.items():
            path.with_name(name).write_text("void f(struct partition *p, struct row *t)\n{\n" + "\n".join(lines), encoding="utf-8")
        plan_faults = write_plan_example(Path(directory))
        found = list(check(directory))
    if any("reads.c" in finding for finding in found):  # a false finding must not make up for a missed one
        return found, 0
    return found, len(rejected) + 2 + plan_faults

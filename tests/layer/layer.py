#!/usr/bin/env python3
"""layer.py SOURCE BUILD: proves the walls of the house; prints each breach with its place.

  includes   who may include whom, by room
  parts      the parts of the broker use neither the headers nor the state of one another
  owners     each member of struct partition and struct plan is written only by its owner
  calls      nm -u of each pure room against its allow-list
  data       no writable file-scope data in a pure room
  names      no function of one room has the name of another room's: the linker would take either
  cycles     no more than four files of a room call each other in a circle
  length     files of at most 700 lines, functions of at most 75
  documents  what is generated is up to date
  papers     every page that is named somewhere exists
  disclosure one function decides who gets real data, one file reads field paths, and one cuts logs
  handlers   the handler of each command has the type that its table declares
  problems   every error code and its status are declared, and only one file searches messages for words
  paths      every source path that a page names exists
  bodies     the uses of cJSON and the hand-written schemas only become fewer
  imports    the imports of system tests from each other only become fewer

layer.py --update SOURCE BUILD: writes the generated documents anew.
layer.py --self-test: makes each check fire on a small tree made for it.
"""
import fnmatch
import functools
import glob
import json
import os
import re
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import owners  # noqa: E402
import problems  # noqa: E402
import system_files  # noqa: E402
import walls  # noqa: E402

FILE_LINES_MAX = 700
FUNCTION_LINES_MAX = 75
CYCLE_FILES_MAX = 4
BREACHES_SHOWN = 40
NO_CODE = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'""", re.DOTALL)
# An external function with its body, or external data with its value, in the layout of clang-format.
DEFINED = re.compile(r"^(?!static|typedef)\w[^(=;{]*?(\w+)(?:\([^;{]*\)\n\{|(?:\[[^=;]*\])? =)", re.MULTILINE)


def sources(root):
    for wing in sorted({wing for wing, _, _ in walls.ROOMS.values()}):
        folder = os.path.join(root, wing)
        for here, folders, files in os.walk(folder):
            folders[:] = [f for f in folders if (here, f) != (folder, "clients")]
            for name in sorted(files):
                if name.endswith((".c", ".h", ".cc")):
                    path = os.path.join(here, name)
                    yield walls.module_of(os.path.relpath(path, folder)), path


def check_includes(root):
    for room, path in sources(root):
        _, _, allowed = walls.ROOMS[room]
        with open(path, encoding="utf-8") as f:
            for number, line in enumerate(f, 1):
                m = "include" in line and re.match(r'\s*#\s*include\s+"([^"]+)"', line)
                if not m or "/" not in m[1]:
                    continue
                other = walls.module_of(m[1])
                where = f"{os.path.relpath(path, root)}:{number}"
                if other not in walls.ROOMS:
                    continue
                if other != room and other not in allowed:
                    yield f"{where}: {room} may not include {other} ({m[1]})"
                elif (room in walls.MEETING_ROOMS and other == "catalogue"
                      and m[1] not in walls.MEETING_HEADERS):
                    yield f"{where}: {room} meets the control plane only in " \
                          f"{', '.join(sorted(walls.MEETING_HEADERS))}"


def broker_headers(path, broker):
    """The headers of the broker that a file includes, directly or not, relative to its directory."""
    found, todo = set(), [path]
    while todo:
        with open(todo.pop(), encoding="utf-8") as f:
            new = set(re.findall(r'#\s*include\s+"broker/([^"]+)"', f.read())) - found
        found |= new
        todo += [p for p in (os.path.join(broker, h) for h in new) if os.path.exists(p)]
    return found


def check_parts(root):
    broker = os.path.join(root, "node", "broker")
    shared = broker_headers(os.path.join(broker, "state.h"), broker)
    for room, path in sources(root):
        part = os.path.relpath(path, broker).split(os.sep)[0]
        if room != "broker" or os.path.dirname(path) == broker:
            continue
        where = os.path.relpath(path, root)
        if part not in walls.BROKER_PARTS:
            yield f"{where}: {part} is not in BROKER_PARTS in walls.py"
            continue
        for header in sorted(broker_headers(path, broker) - shared):
            if os.path.dirname(header).split("/")[0] not in ("", part) and header not in walls.BROKER_PARTS[part]:
                yield f"{where}: {part} may not include broker/{header}, not even indirectly"
        with open(path, encoding="utf-8") as f:
            for number, line in enumerate(f, 1):
                for other in re.findall(r"(?:\bb|broker)->(\w+)", line):
                    if other != part and other in walls.BROKER_PARTS:
                        yield f"{where}:{number}: {part} may not use the state of {other}"
    for header in sorted(shared):
        if os.path.dirname(header) and not header.endswith("state.h"):
            yield f"node/broker/state.h: includes broker/{header}, which every part then sees"


def symbols(archive):
    return symbols_at(archive, os.stat(archive).st_mtime_ns)


@functools.cache
def symbols_at(archive, _modified):
    # Without a target, nm loads LLVM's plugin, which takes longer than reading the symbols.
    out = subprocess.run(["nm", "--target=elf64-little", "-A", archive], capture_output=True, text=True, check=True).stdout
    return re.findall(r"(?m)^[^:\s]+:([^:\n]+): *[0-9a-f]* +(\w) (\S+)", out)


def archives(build):
    found = {}
    for here, _, files in os.walk(build):
        for name in files:
            m = re.fullmatch(r"libwrit_(\w+)\.a", name)
            if m:
                found[m[1]] = os.path.join(here, name)
    return found


def pattern(text):
    return re.compile("(?:" + "|".join(text.split()) + ")")


def check_calls(build):
    libs = archives(build)
    defined = {room: {s for _, t, s in symbols(lib) if t in "TRDBWV"} for room, lib in libs.items()}
    common = pattern(walls.PURE_CALLS)
    for room, lib in sorted(libs.items()):
        if room not in walls.ROOMS or not walls.ROOMS[room][1]:
            continue
        own = pattern(walls.ROOM_CALLS.get(room, "$^"))
        reachable, todo = {room}, [room]
        while todo:
            for other in walls.ROOMS[todo.pop()][2]:
                if other not in reachable:
                    reachable.add(other)
                    todo.append(other)
        known = set().union(*(defined.get(r, set()) for r in reachable))
        for obj, kind, symbol in symbols(lib):
            if kind != "U" or symbol in known:
                continue
            bare = symbol.split("@")[0]
            if not common.fullmatch(bare) and not own.fullmatch(bare):
                yield f"{room}/{obj}: a pure room may not call {bare}"


def check_data(build):
    for room, lib in sorted(archives(build).items()):
        if room not in walls.ROOMS or not walls.ROOMS[room][1]:
            continue
        allowed = walls.ROOM_DATA.get(room, set())
        out = subprocess.run(["objdump", "-t", lib], capture_output=True, text=True,
                             check=True).stdout
        obj = "?"
        for line in out.splitlines():
            if ": " in line and "file format" in line:
                obj = line.split(":")[0]
            # .data.rel.ro holds constants with addresses: the loader makes it read-only.
            m = re.match(r"[0-9a-f]+ .{7} (\.data|\.bss|\.tdata|\.tbss|\*COM\*)(\.(?!rel\.ro)\S+)?"
                         r"\s+[0-9a-f]+ (\S+)$", line)
            if not m or m[3].startswith(".") or m[3].startswith("__"):
                continue
            if m[3].split(".")[0] not in allowed:
                yield f"{room}/{obj}: writable file-scope data: {m[3]}"


def check_names(build):
    rooms = {}
    for room, lib in sorted(archives(build).items()):
        if room in walls.ROOMS:
            for _, kind, symbol in symbols(lib):
                if kind in "TRDB":
                    rooms.setdefault(symbol, set()).add(room)
    for symbol, of in sorted(rooms.items()):
        if len(of) > 1:
            yield f"{symbol} is defined in {' and '.join(sorted(of))}"


def code_of(path):
    """A source file with the tables that it includes, without comments and strings."""
    with open(path, encoding="utf-8") as f:
        text = f.read()
    tables = [os.path.join(os.path.dirname(path), os.path.basename(name)) for name in re.findall(r'(?m)^#include "(.+\.def)"', text)]
    return NO_CODE.sub("", text) + "".join(code_of(table) for table in tables if os.path.exists(table))


def uses(paths):
    """{source file: the others whose functions or data it names}. Object files cannot tell, because one holds several files."""
    code = {path: code_of(path) for path in paths}
    where = {name: path for path, text in code.items() for name in DEFINED.findall(text)}
    return {path: {where[name] for name in set(re.findall(r"(?<![\w.])(?<!->)(?<!struct )(?<!enum )\w+", text)) & where.keys()} - {path}
            for path, text in code.items()}


def cycles(graph):
    """The sets of more than one node in which each leads to each other."""
    behind = {}
    for node in graph:
        behind[node], todo = set(), [node]
        while todo:
            ahead = graph[todo.pop()] - behind[node]
            behind[node] |= ahead
            todo += ahead
    return {frozenset(n for n in behind[node] if node in behind[n]) for node in graph} - {frozenset()}


def check_cycles(root):
    rooms = {}
    for room, path in sources(root):
        if path.endswith(".c"):
            rooms.setdefault(room, []).append(path)
    for room, paths in sorted(rooms.items()):
        largest = max(cycles(uses(paths)), key=len, default=())
        listed = walls.CYCLES.get(room, CYCLE_FILES_MAX)
        if len(largest) > listed:
            names = " ".join(sorted(map(os.path.basename, largest)))
            yield f"{room}: {len(largest)} files call each other in a circle (at most {listed}): {names}"
        elif room in walls.CYCLES and len(largest) <= CYCLE_FILES_MAX:
            yield f"{room}: no large cycle any more: take its row out of CYCLES in walls.py"
        elif room in walls.CYCLES and len(largest) < listed:
            yield f"{room}: its largest cycle has {len(largest)} files: lower its row in CYCLES in walls.py"


def functions(path):
    """(name, first line, lines) of each function: the body's braces stand in column 0."""
    with open(path, encoding="utf-8") as f:
        lines = f.read().split("\n")
    start = name = None
    for number, line in enumerate(lines, 1):
        if line == "{" and start is None and number > 1 and "(" in "".join(lines[max(0, number - 8):number - 1]):
            head = " ".join(lines[max(0, number - 8):number - 1])
            names = re.findall(r"(\w+)\s*\(", head.rsplit("}", 1)[-1].rsplit(";", 1)[-1])
            start, name = number, names[0] if names else "?"
        elif line.startswith("}") and start is not None:
            yield name, start, number - start - 1
            start = None


def check_length(root):
    for _, path in sources(root):
        where = os.path.relpath(path, root)
        with open(path, encoding="utf-8") as f:
            n = sum(1 for _ in f)
        listed = walls.LONG_FILES.get(where, FILE_LINES_MAX)
        if n > listed:
            yield f"{where}: {n} lines (at most {listed})"
        elif where in walls.LONG_FILES and n <= FILE_LINES_MAX:
            yield f"{where}: short enough: take its row out of LONG_FILES in walls.py"
        for name, line, length in functions(path):
            if length > FUNCTION_LINES_MAX:
                yield f"{where}:{line}: {name} has {length} lines (at most {FUNCTION_LINES_MAX})"


# (document, generator target in the build folder): the document holds the generator's output, whole
# or between the two marker lines "<!-- generated -->" and "<!-- end of generated -->".
def generated(build):
    listed = os.path.join(build, "generated-documents.txt")
    if os.path.exists(listed):
        with open(listed, encoding="utf-8") as f:
            for line in f:
                document, *command = line.split()
                yield document, command


def check_documents(root, build):
    for document, command in generated(build):
        out = subprocess.run(command, capture_output=True, text=True, check=True).stdout
        with open(os.path.join(root, document), encoding="utf-8") as f:
            text = f.read()
        m = GENERATED.search(text)
        if (m[2] if m else text).strip() != out.strip():
            yield f"{document}: not up to date; run: {' '.join(command)}"


def check_disclosure(root):
    """Each of SINGLE_RULES is implemented only where its row allows."""
    for _, path in sources(root):
        name = os.path.relpath(path, root)
        with open(path, encoding="utf-8") as f:
            text = f.read()
        for rule, allowed, advice in walls.SINGLE_RULES:
            if (found := re.search(rule, text)) and not name.startswith(allowed):
                yield f"{name} has {found.group()}: {advice}"


def check_handlers(root):
    """A table of commands declares its handlers, so no compiler compares them with their definitions."""
    code = "".join(code_of(path) for room, path in sources(root) if room == "cli")
    declared = re.findall(r"\w+", " ".join(re.findall(r"(?m)^cli_handler ([^;]*);", code)))
    for name in sorted(set(declared) - set(re.findall(r"(?m)^int (\w+)\(struct cli \*\w+\)$", code))):
        yield f"cli: {name} is not defined as int {name}(struct cli *c)"


def check_bodies(root):
    counts = dict.fromkeys(walls.UNTYPED_BODIES, 0)
    for _, path in sources(root):
        with open(path, encoding="utf-8") as f:
            counts["uses of cJSON"] += len(re.findall(r"\bcJSON_\w+\(", f.read()))
    for path in glob.glob(os.path.join(root, "controlplane", "**", "*.json"), recursive=True):
        with open(path, encoding="utf-8") as f:
            fragment = json.load(f)
        counts["hand-written schemas"] += len(fragment.get("components", fragment).get("schemas", ()))
    for what, listed in walls.UNTYPED_BODIES.items():
        if counts[what] > listed:
            yield f"{counts[what]} {what} (at most {listed}): declare the body in controlplane/bodies"
        elif counts[what] < listed:
            yield f"only {counts[what]} {what}: lower its row in UNTYPED_BODIES in walls.py"


def check_problems(root):
    return problems.check(root, [path for _, path in sources(root)])


def check_papers(root):
    """A comment or a page that sends its reader to X.md: there is one of that name."""
    pages, named = set(), []
    for top in ("controlplane", "deploy", "docs", "governance", "node", "tests"):
        for here, folders, files in os.walk(os.path.join(root, top)):
            folders[:] = [f for f in folders if f not in ("build", "layer", "node_modules", "target")]
            pages.update(f for f in files if f.endswith(".md"))
            named += [os.path.join(here, f) for f in files if f.endswith(PAPERS_IN)]
    pages.update(f for f in os.listdir(root) if f.endswith(".md"))
    for path in sorted(named):
        with open(path, encoding="utf-8") as f:
            for number, line in enumerate(f, 1):
                for name in re.findall(r"([\w-]+\.md)\b", line) if ".md" in line else ():
                    if name not in pages:
                        yield f"{os.path.relpath(path, root)}:{number}: there is no {name}"


def check_paths(root):
    """A source file, or a path below a top-level directory, that a page names in code font exists.
    It may be shortened from the left, as in log/store.h, and may contain *. A program may be named by its
    source file without the extension. Placeholders in capitals and Go's version tags are skipped."""
    paths = os.listdir(root)
    for top in SOURCE_DIRECTORIES:
        for here, folders, files in os.walk(os.path.join(root, top)):
            folders[:] = [f for f in folders if f not in ("build", "node_modules", "target")]
            paths += [os.path.relpath(os.path.join(here, name), root) for name in folders + files]
    known = {path.split("/", n)[-1] for path in paths for n in range(path.count("/") + 1)}
    for page in sorted(path for path in paths if path.endswith(".md") and path != "CHANGELOG.md"):
        with open(os.path.join(root, page), encoding="utf-8") as f:
            for number, line in enumerate(f, 1):
                for name in re.findall(r"`([\w.*/-]+)[` ]", line):
                    is_source = name.endswith((".c", ".cc", ".h", ".def")) and not name.startswith(".")
                    if not is_source and not ("/" in name and name.split("/")[0] in SOURCE_DIRECTORIES):
                        continue
                    name = name.rstrip("/")
                    if name in known or re.search(r"(?<![A-Za-z])[A-Z]{4,}\b|/v[\dX]\.", name):
                        continue
                    if f"{name}.c" not in known and not fnmatch.filter(known, name):
                        yield f"{page}:{number}: there is no {name}"


SOURCE_DIRECTORIES = (".ci", "controlplane", "deploy", "docs", "governance", "node", "tests")
PAPERS_IN = (".c", ".h", ".py", ".sh", ".md", ".txt", ".cmake", ".def")
GENERATED = re.compile(r"(<!-- generated[^>]*-->\n)(.*?)(<!-- end of generated -->)", re.S)


def update(root, build):
    for document, command in generated(build):
        out = subprocess.run(command, capture_output=True, text=True, check=True).stdout
        path = os.path.join(root, document)
        text = open(path, encoding="utf-8").read() if os.path.exists(path) else ""
        new = GENERATED.sub(lambda m: m[1] + out.rstrip() + "\n" + m[3], text, count=1) \
            if GENERATED.search(text) else out
        if new != text:
            with open(path, "w", encoding="utf-8") as f:
                f.write(new)
            print(f"updated {document}")


def run(root, build):
    checks = [("includes", check_includes(root)), ("parts", check_parts(root)), ("owners", owners.check(root)),
              ("calls", check_calls(build)),
              ("data", check_data(build)), ("names", check_names(build)), ("cycles", check_cycles(root)), ("length", check_length(root)),
              ("documents", check_documents(root, build)), ("papers", check_papers(root)),
              ("paths", check_paths(root)), ("disclosure", check_disclosure(root)), ("handlers", check_handlers(root)),
              ("bodies", check_bodies(root)), ("problems", check_problems(root)),
              ("imports", system_files.check_imports(root, walls.TEST_FILE_IMPORTS))]
    failed = 0
    for name, breaches in checks:
        found = list(breaches)
        for breach in found[:BREACHES_SHOWN]:
            print(f"  {breach}")
        if len(found) > BREACHES_SHOWN:
            print(f"  and {len(found) - BREACHES_SHOWN} more")
        print(f"{'FAIL' if found else 'ok  '} {name}")
        failed += bool(found)
    print(f"{len(checks) - failed} passed, {failed} failed")
    return failed


def self_test():
    def put(root, path, text):
        full = os.path.join(root, path)
        os.makedirs(os.path.dirname(full), exist_ok=True)
        with open(full, "w", encoding="utf-8") as f:
            f.write(text)
        return full

    def ring(root, room, files):
        """A room of so many files, each of which calls the next."""
        for n in range(files):
            following = f"{room}{(n + 1) % files}"
            put(root, f"node/{room}/{room}{n}.c", f"void {room}{n}(void)\n{{\n    {following}();\n}}\n")

    with tempfile.TemporaryDirectory() as t:
        put(t, "governance/base/up.c", '#include "broker/broker.h"\n')
        put(t, "node/admit/meet.c", '#include "catalogue/catalogue.h"\n')
        put(t, "node/broker/state.h", '#include "broker/sessions/state.h"\n')
        put(t, "node/broker/shared.h", '#include "broker/sessions/conn.h"\n')
        put(t, "node/broker/partitions/p.c", '#include "broker/state.h"\n#include "broker/shared.h"\n'
                                             "b->sessions.rows; b->partitions.dirty;\n")
        put(t, "node/wire/long.c", "int f(void)\n{\n" + "    ;\n" * 76 + "}\n" + "//\n" * 640)
        source = put(t, "bad.c", "#include <stdio.h>\nint counter;\nvoid f(void) { counter++; puts(\"x\"); }\n")
        subprocess.run(["cc", "-c", source, "-o", f"{t}/bad.o"], check=True)
        os.makedirs(f"{t}/build")
        subprocess.run(["ar", "rc", f"{t}/build/libwrit_wire.a", f"{t}/bad.o"], check=True)
        source = put(t, "same.c", "void f(void) {}\n")
        subprocess.run(["cc", "-c", source, "-o", f"{t}/same.o"], check=True)
        subprocess.run(["ar", "rc", f"{t}/build/libwrit_log.a", f"{t}/same.o"], check=True)
        for room, files in (("replica", CYCLE_FILES_MAX), ("timer", CYCLE_FILES_MAX + 1)):
            ring(t, room, files)
        walls.CYCLES = {"wire": 9}
        put(t, "node/kafka/own.c", 'view_is_cleared(v, c, t); add("~1"); plog_reset(s, p, 0); rebuild_reset(b, p, x);\n')
        put(t, "controlplane/cli/commands_a.c", "cli_handler a,\n    b;\nint a(struct cli *c)\n{\n}\nvoid b(struct cli *c)\n{\n}\n")
        put(t, "controlplane/cli/untyped.c", "cJSON_Delete(json);\n")
        put(t, "controlplane/api/components.json", '{"schemas": {"Thing": {}}}')
        walls.UNTYPED_BODIES = {"uses of cJSON": 0, "hand-written schemas": 0}
        put(t, problems.PROBLEMS, 'PROBLEM("a", NO, OTHER, 400, 422) PROBLEM("unused", NO, OTHER, 400)')
        put(t, problems.PHRASES, 'PHRASE(A, PART, "it is", "errors.c") PHRASE(CONSOLE_B, PART, "reworded", "errors.c")')
        put(t, f"{problems.CONSOLE}/view.tsx", 'error?.message.includes("word");\n')
        put(t, "controlplane/api/errors.c",
            'static void reject(const char *code)\n{\n    api_problem(x, 409, code, "it is");\n}\n'
            '    reject("a"); outcome_set(o, ERR_INVALID, c ? "a" : "undeclared", ""); api_problem(x, 400, "a", "");\n'
            '    strcmp(r->reason, "misspelt"); strstr(err->msg, "word"); strstr(s, "two words"); strstr(url, "://");\n')
        put(t, "tests/system/a/cases.py", "def test_one(): pass\n")
        put(t, "tests/system/b/user.py", "from a import (\n    cases,\n)\nfrom support.shared import x\n")
        put(t, "tests/system/support/shared.py", "from a.cases import x\n")
        put(t, "doc.md", "old\n")
        put(t, "docs/page.md", "See [here](../doc.md) and there.md.\n")
        put(t, "docs/paths.md", "`base/up.c`, `node/wire/`, `lo*.c` and `a/b`, but `admit/up.c` and `node/gone`.\n")
        put(t, "build/generated-documents.txt", "doc.md echo new\n")
        build = f"{t}/build"
        wanted = {
            "includes": (list(check_includes(t)), 2), "calls": (list(check_calls(build)), 1),
            "data": (list(check_data(build)), 1), "names": (list(check_names(build)), 1),
            "cycles": (list(check_cycles(t)), 2), "length": (list(check_length(t)), 2), "documents": (list(check_documents(t, build)), 1),
            "papers": (list(check_papers(t)), 1), "paths": (list(check_paths(t)), 2),
            "parts": (list(check_parts(t)), 2), "disclosure": (list(check_disclosure(t)), 4), "bodies": (list(check_bodies(t)), 2),
            "more imports": (list(system_files.check_imports(t, 1)), 1), "same imports": (list(system_files.check_imports(t, 2)), 0),
            "fewer imports": (list(system_files.check_imports(t, 3)), 1),
            "handlers": (list(check_handlers(t)), 1), "owners": owners.self_test(),
            "problems": (list(check_problems(t)), 9),
        }
    failed = 0
    for name, (found, n) in wanted.items():
        if len(found) != n:
            print(f"{name}: {len(found)} breaches found, {n} planted: {found}")
            failed += 1
    print(f"{len(wanted) - failed} passed, {failed} failed")
    return failed


if __name__ == "__main__":
    if sys.argv[1:] == ["--self-test"]:
        sys.exit(1 if self_test() else 0)
    if len(sys.argv) == 4 and sys.argv[1] == "--update":
        update(sys.argv[2], sys.argv[3])
        sys.exit(0)
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.exit(1 if run(sys.argv[1], sys.argv[2]) else 0)

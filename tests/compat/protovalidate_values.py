"""Compares Writ's verdicts with Protovalidate's, for random schemas or for the .proto files of real projects.

Each value is the previous one with a violated field changed, so that values approach validity and the rules are tried one
after another. Writ reports one violation, whose rule and path must be among Protovalidate's."""
import argparse
import base64
import collections
import contextlib
import pathlib
import random
import re
import subprocess
import sys
import tempfile

import protovalidate
import protovalidate_random as generate
from google.protobuf import (
    descriptor_pb2,
    descriptor_pool,
    duration_pb2,
    field_mask_pb2,
    text_format,
    timestamp_pb2,
)
from grpc_tools import protoc
from protovalidate._gen.buf.validate import validate_pb

VALIDATE = "buf/validate/validate.proto"
PACKAGED = validate_pb.desc().proto.to_binary()
MAIN = "main_file.proto"


def load(files):
    """Compiles {name: text} with protoc. Unless they include validate.proto, the package's is used."""
    with tempfile.TemporaryDirectory() as name:
        root = pathlib.Path(name)
        for path, text in files.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(text)
        if "buf/validate/expression.proto" in files:  # the package cannot load so early a version; Writ still gets it
            (root / VALIDATE).unlink()
        given = descriptor_pb2.FileDescriptorSet()
        for module in (descriptor_pb2, duration_pb2, field_mask_pb2, timestamp_pb2):
            given.file.add().ParseFromString(module.DESCRIPTOR.serialized_pb)
        given.file.add().ParseFromString(PACKAGED)
        (root / "in").write_bytes(given.SerializeToString())
        done = subprocess.run([sys.executable, "-m", protoc.__name__, "-I.", "--descriptor_set_in=in", "--include_imports", "-oout", MAIN],
                              cwd=root, capture_output=True, text=True, check=False)
        if done.returncode:
            raise SyntaxError(done.stderr[:300])
        pool = descriptor_pool.DescriptorPool()
        for file in descriptor_pb2.FileDescriptorSet.FromString((root / "out").read_bytes()).file:
            pool.Add(file)
        return pool


def path_of(violation):
    field = violation.proto.field
    return [(e.field_name, e.subscript.value if e.subscript else None) for e in (field.elements if field else [])]


def printable(text):
    return re.sub(r"[\0-\x1f]", "?", text)


def pointer(path):
    parts = [str(p).lower() if isinstance(p, bool) else str(p) for step in path for p in step if p is not None]
    return printable("".join("/" + p.replace("~", "~0").replace("/", "~1") for p in parts))


def expected(validator, message):
    try:
        found = [(v.proto.rule_id, path_of(v)) for v in validator.collect_violations(message)]
    except protovalidate.CompilationError as e:
        return "rejected", [(str(e), [])]
    except protovalidate.EvaluationError as e:
        return "error", [(str(e), [])]
    return "failed" if found else "valid", sorted(found, key=str)


def agrees(answer, verdict, found):
    result, rule, path, _ = answer
    if verdict == "error":  # Writ stops at a violation before the error
        return result in ("error", "failed")
    return result == verdict and (not found or any(
        printable(r) in (printable(rule), "") and pointer(p)[:60] == path[:60] for r, p in found))


def messages_in(declared):
    for m in declared:
        if not m.GetOptions().map_entry:
            yield m
            yield from messages_in(m.nested_types)


def has_options(values, m, seen):
    if not m or m.full_name in seen:
        return False
    seen.add(m.full_name)
    return any(map(values.hints, [m, *m.fields, *m.oneofs])) or any(has_options(values, f.message_type, seen) for f in m.fields)


class Judge:
    def __init__(self, driver, tries):
        self.driver, self.tries = driver, tries
        self.counts = collections.Counter()
        self.rules = set()

    def ask(self, word, data):
        print(word, data.hex(), file=self.driver.stdin, flush=True)
        return self.driver.stdout.readline().rstrip("\n") or sys.exit(f"the driver ended at {word} {data[:200]}")

    def differ(self, values, message, ours, theirs):
        self.counts["differences"] += 1
        m = message.DESCRIPTOR
        options = " ".join(f"{d.name} [{' '.join(values.hints(d).split())}]" for d in [m, *m.fields])
        print(f"DIFFERENT {options[:700]}\n  value: {text_format.MessageToString(message, as_one_line=True)[:300]}\n"
              f"  Writ: {ours}\n  Protovalidate: {str(theirs)[:400]}")

    def message(self, values, validator, name, text):
        message, seen = values.new(name), set()
        compiled = self.ask(name, text)
        self.counts["messages"] += 1
        for i in range(self.tries):
            if i == 1 or not message.IsInitialized():
                values.fill(message)
            data = message.SerializeToString(deterministic=True)
            verdict, found = expected(validator, message)
            if compiled != "ok" and verdict in ("rejected", "error"):
                self.counts["messages rejected by both"] += 1
                return
            if compiled == "ok" and data not in seen:
                seen.add(data)
                result, *parts = self.ask("=", data).split(" ")
                answer = [result, *(bytes.fromhex(p).decode() for p in parts)]
                if not agrees(answer, verdict, found):
                    self.differ(values, message, answer, (verdict, found))
                    return
                self.counts[verdict] += 1
                self.rules.add(answer[1])
            for _, path in random.sample(found, min(len(found), 8)) or [("", [])]:
                with contextlib.suppress(IndexError):  # the previous change removed the item
                    values.change(message, path)
        if compiled != "ok":
            self.differ(values, message, compiled, "compiles it")

    def schema(self, files):
        values, validator = generate.Values(load(files)), protovalidate.Validator()
        imports = {VALIDATE: base64.b64encode(PACKAGED).decode(), **files}
        text = imports.pop(MAIN) + "".join(f"\n//// file {name}\n{body}" for name, body in imports.items())
        self.counts["files"] += 1
        for m in messages_in(values.pool.FindFileByName(MAIN).message_types_by_name.values()):
            if has_options(values, m, set()):
                self.message(values, validator, m.full_name, text.encode())


def with_imports(main, own, others):
    files, pending = {}, [(MAIN, main)]
    while pending:
        name, path = pending.pop()
        files[name] = path.read_text()
        for wanted in re.findall(r'^import\s+(?:public\s+)?"(.*?)"', files[name], re.MULTILINE):
            found = [p for p in own + ([] if wanted == VALIDATE else others)
                     if str(p).endswith("/" + wanted) and not str(p).endswith("/buf/" + wanted)]
            if found and wanted not in files and not wanted.startswith("google/protobuf/"):
                pending.append((wanted, found[0]))
    return files


def try_projects(judge, directory):
    everything = sorted(directory.rglob("*.proto"))
    for project in sorted(directory.iterdir()):
        before, own = judge.counts.copy(), sorted(project.rglob("*.proto"))
        for path in own:
            if re.search(r"^[^/\n]*\(buf\.validate\.", path.read_text(), re.MULTILINE):
                try:
                    judge.schema(with_imports(path, own, everything))
                except SyntaxError as e:
                    judge.counts["files that protoc rejects"] += 1
                    print(f"skipped {path}: {e!r}")
        print(project.name, dict(judge.counts - before), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("driver")
    parser.add_argument("seed", nargs="?", type=int, default=random.randrange(10**9))
    parser.add_argument("--schemas", type=int, default=60, help="random schemas, of 50 messages each")
    parser.add_argument("--values", type=int, default=40, help="attempts for each message")
    parser.add_argument("--projects", type=pathlib.Path, help="a directory with a subdirectory of .proto files for each project")
    args = parser.parse_args()
    print("seed", args.seed)
    random.seed(args.seed)
    with subprocess.Popen([args.driver], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, errors="replace") as driver:
        judge = Judge(driver, args.values)
        if args.projects:
            try_projects(judge, args.projects)
        else:
            options = generate.Values(load({MAIN: generate.PREDEFINED}))
            for _ in range(args.schemas):
                judge.schema({MAIN: generate.schema(options, 50), "predefined.proto": generate.PREDEFINED})
    print(dict(judge.counts), len(judge.rules - {""}), "rules were violated")
    return bool(driver.returncode or judge.counts["differences"] or not judge.counts["valid"] or not judge.counts["failed"])


if __name__ == "__main__":
    sys.exit(main())

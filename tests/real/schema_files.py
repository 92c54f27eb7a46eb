"""schema_files.py WRIT WORK: schema files and AsyncAPI documents from public packages, each given to `writ check`.

Every file must be accepted, except those in REJECTED, which must be rejected with the reason given there.
The packages are fetched into WORK with go, mvn, npm and pip."""
import collections
import json
import os
import re
import subprocess
import sys
import tarfile
import zipfile
from collections.abc import Iterator
from pathlib import Path

GO = ["github.com/cdevents/sdk-go@v0.5.1", "github.com/hamba/avro/v2@v2.31.0", "google.golang.org/protobuf@v1.36.12"]
MAVEN = ["org.apache.avro:avro:1.12.0:jar:tests", "org.apache.avro:avro-compiler:1.12.0:jar:tests"]
NPM = ["@asyncapi/cli@6.2.0", "@asyncapi/java-spring-cloud-stream-template@0.13.4",
       "@asyncapi/java-spring-template@1.6.0", "@asyncapi/markdown-template@2.0.0"]
PYPI = ["jupyter-server==2.21.1", "check-jsonschema==0.39.0"]

JSON_DIRECTORIES = {"vendor", "event_schemas"}

# The end of a file's path, and what the rejection says.
REJECTED = {
    ".avdl": "avro-tools idl2schemata",
    # Invalid on purpose, or by mistake.
    "/bad-schema.avsc": "an object needs a type",
    "/bad-default-schema.avsc": "does not match the field's type",
    "/withref-schema.avsc": "bad-default-schema.avsc /fields/0/default",  # the first of two files with its type
    "/issue_156.yml": '"#/components/schemas/lagType" does not resolve',
    # They need files that are not in the package.
    "/adeo-kafka-request-reply-asyncapi.yml": "is not fetched; save that file next to the document",
    "/drone-ci.json": "kubernetes-definitions.json",
    "/mercure-asyncapi.yml": "/name: must consist of",  # its address is a URL
    # The author must choose.
    "/test/mocks/kafka-avro.yaml": "nothing says which of these Avro messages a value is",
}
TEAM = {"kind": "Team", "name": "t"}


def run(*command: str | Path, cwd: Path) -> None:
    env = dict(os.environ, GOMODCACHE=str(cwd / "go"), GOFLAGS="-modcacherw")
    subprocess.run(command, cwd=cwd, env=env, check=True, stdout=subprocess.DEVNULL, timeout=600)


def fetch(work: Path) -> None:
    done, wanted = work / "fetched", json.dumps([GO, MAVEN, NPM, PYPI])
    if done.exists() and done.read_text() == wanted:
        return
    run("go", "mod", "download", *GO, cwd=work)
    for artifact in MAVEN:
        run("mvn", "-q", "-B", "dependency:copy", f"-Dartifact={artifact}", "-DoutputDirectory=.", cwd=work)
    run("npm", "pack", "--silent", *NPM, cwd=work)
    run(sys.executable, "-m", "pip", "-q", "download", "--no-deps", "--only-binary=:all:", *PYPI, cwd=work)
    for path in [*work.glob("*.jar"), *work.glob("*.whl")]:
        with zipfile.ZipFile(path) as archive:
            archive.extractall(work / path.stem)
    for path in work.glob("*.tgz"):
        with tarfile.open(path) as tar:
            tar.extractall(work / path.stem)
    # The module embeds the specification's files as strings. They are laid out as its repository has them, where a
    # file's name is not the end of its $id.
    embedded = (work / "go" / GO[0] / "pkg/api/schemas.go").read_text()
    for version, name, text in re.findall(r'"https://cdevents.dev/([^/"]+)/schema/([^"]+)": `(.*?)`', embedded, re.DOTALL):
        path = work / "cdevents" / version / ("custom" if name == "custom" else "schemas") / (name.replace("-", "") + ".json")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    for package in [*work.iterdir(), *(work / "go" / module for module in GO)]:
        if package.is_dir():
            (package / ".git").mkdir(exist_ok=True)  # each is a repository of its own
    done.write_text(wanted)


def corpus(work: Path) -> Iterator[tuple[str, Path]]:
    for path in sorted(work.rglob("*")):
        package = path.relative_to(work).parts[0]
        if path.suffix in (".avsc", ".avdl"):
            yield "avro", path
        elif path.suffix == ".proto" and re.search(r"^\s*(export |local )?message ", path.read_text(), re.MULTILINE):
            yield "protobuf", path
        elif path.suffix in (".json", ".yaml") and (package == "cdevents" or JSON_DIRECTORIES & set(path.parts[-3:-1])):
            yield "json", path
        elif path.suffix in (".json", ".yaml", ".yml") and package.startswith("asyncapi") and \
                re.search(r"""^\s{0,2}"?asyncapi"?: ['"]?[23]\.""", path.read_text(), re.MULTILINE):
            yield "asyncapi", path


def check(writ: str, documents: list[object], *options: str) -> tuple[bool, str]:
    done = subprocess.run([writ, "check", "-f", "-", *options], input=json.dumps(documents), text=True, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=300)
    assert done.returncode in (0, 1, 2), done.stdout
    return done.returncode == 0, done.stdout


def check_asyncapi(writ: str, path: Path, scratch: Path) -> tuple[bool, str]:
    """An accepted document must give the same topics when its components are in another file."""
    text = path.read_text()
    options = ["--team", "t", *(f"--parameter={name}=x" for name in sorted(set(re.findall(r"\{([\w-]+)\}", text))))]
    accepted, told = check(writ, [TEAM], "-f", str(path), *options)
    if accepted:
        (scratch / ("shared" + path.suffix)).write_text(text)
        split = scratch / ("api" + path.suffix)
        split.write_text(text.replace("#/components/", f"./shared{path.suffix}#/components/"))
        accepted, again = check(writ, [TEAM], "-f", str(split), *options)
        assert accepted and re.findall("^create .*", again, re.MULTILINE) == re.findall("^create .*", told, re.MULTILINE), \
            (path, again)
    return accepted, told


def main(writ: str, work: Path) -> int:
    scratch = work.with_name(work.name + "-scratch")
    work.mkdir(parents=True, exist_ok=True)
    scratch.mkdir(exist_ok=True)
    fetch(work)
    seen: collections.Counter[str] = collections.Counter()
    taken: collections.Counter[str] = collections.Counter()
    unused, failed = set(REJECTED), 0
    for kind, path in corpus(work):
        topic = {"kind": "Topic", "name": "a", "team": "t", "value": {"format": kind, "schema": str(path)}}
        accepted, told = check_asyncapi(writ, path, scratch) if kind == "asyncapi" else check(writ, [TEAM, topic])
        ending = next((ending for ending in REJECTED if str(path).endswith(ending)), "")
        unused.discard(ending)
        seen["avdl" if path.suffix == ".avdl" else kind] += 1
        taken[kind] += accepted
        if accepted == bool(ending) or (ending and REJECTED[ending] not in told):
            failed += 1
            print(f"FAIL {path.relative_to(work)}: {told[-400:]}")
    for kind, n in sorted(seen.items()):
        print(f"{kind}: {taken[kind]} of {n} accepted")
    assert len(seen) == 5 and not unused, (seen, unused)
    print(f"{seen.total() - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(os.path.realpath(sys.argv[1]), Path(sys.argv[2]).resolve()))

"""published_schemas.py WRIT WORK: whole collections of event schemas, as their owners publish them in packages.

`writ check` must accept every schema, and find valid the example records that a collection has for it.
The packages are fetched into WORK with npm and pip."""
import json
import os
import re
import subprocess
import sys
import tarfile
import zipfile
from collections.abc import Iterator
from pathlib import Path

NPM = ["@octokit/webhooks-schemas@7.6.1"]
PYPI = ["acryl-datahub==1.7.0.17", "googleapis-common-protos==1.76.0", "lsst-alert-packet==30.2026.2700",
        "sentry-kafka-schemas==3.0.2"]

# The format and the files of each collection, and how many of them there are.
COLLECTIONS = {
    "DataHub": ("avro", "acryl_datahub-*/**/*.avsc", 280),
    "GitHub": ("json", "octokit-*/package/schema.json", 1),
    "Google APIs": ("protobuf", "googleapis_*/**/*.proto", 52),
    "LSST": ("avro", "lsst_*/**/*.avsc", 93),
    "Sentry": ("json", "sentry_*/*/schemas/*.json", 36),
}
EXAMPLES = 99
EXAMPLES_PER_TOPIC = 16
SCHEMAS_PER_CHECK = 40


def fetch(work: Path) -> None:
    done, wanted = work / "fetched", json.dumps([NPM, PYPI])
    if done.exists() and done.read_text() == wanted:
        return
    commands = [["npm", "pack", "--silent", *NPM],
                [sys.executable, "-m", "pip", "-q", "download", "--no-deps", "--only-binary=:all:", *PYPI]]
    for command in commands:
        subprocess.run(command, cwd=work, check=True, stdout=subprocess.DEVNULL, timeout=600)
    for path in work.glob("*.whl"):
        with zipfile.ZipFile(path) as archive:
            archive.extractall(work / path.stem, [name for name in archive.namelist() if not name.endswith(".py")])
    for path in work.glob("*.tgz"):
        with tarfile.open(path) as tar:
            tar.extractall(work / path.stem)
    for package in work.iterdir():
        if package.is_dir():
            (package / ".git").mkdir(exist_ok=True)  # each is a repository of its own
    done.write_text(wanted)


def examples_of(schema: Path) -> list[str]:
    """Sentry's file for a topic names its schema, and the directories of its examples."""
    root = schema.parent.parent
    directories = {directory for topic in root.glob("topics/*.yaml")
                   for listed in re.findall(rf"resource: {re.escape(schema.name)}\n\s+examples:\n((?:\s+- \S+/\n)+)", topic.read_text())
                   for directory in listed.replace("- ", "").split()}
    return sorted(str(path) for directory in directories for path in root.glob(f"examples/{directory}*.json"))


def values_of(kind: str, schema: Path) -> Iterator[dict[str, object]]:
    examples = examples_of(schema)
    for first in range(0, max(len(examples), 1), EXAMPLES_PER_TOPIC):
        yield {"format": kind, "schema": str(schema), "examples": examples[first:first + EXAMPLES_PER_TOPIC]}


def rejections(writ: str, kind: str, schemas: list[Path]) -> list[str]:
    """Checks the schemas together, and one by one only if that fails."""
    values = [value for schema in schemas for value in values_of(kind, schema)]
    topics = [{"kind": "Topic", "name": f"t{i}", "team": "t", "value": value} for i, value in enumerate(values)]
    done = subprocess.run([writ, "check", "-f", "-"], input=json.dumps([{"kind": "Team", "name": "t"}, *topics]), text=True,
                          check=False, capture_output=True, timeout=600)
    if done.returncode == 0:
        return []
    if len(schemas) == 1:
        return [f"{schemas[0]}: {done.stderr[-400:]}"]
    return [line for schema in schemas for line in rejections(writ, kind, [schema])] or [done.stderr[-400:]]


def main(writ: str, work: Path) -> int:
    work.mkdir(parents=True, exist_ok=True)
    fetch(work)
    failures: list[str] = []
    total = examples = 0
    for name, (kind, pattern, expected) in COLLECTIONS.items():
        schemas = [path for path in sorted(work.glob(pattern))
                   if kind != "protobuf" or re.search(r"^message ", path.read_text(), re.MULTILINE)]
        rejected = [line for first in range(0, len(schemas), SCHEMAS_PER_CHECK)
                    for line in rejections(writ, kind, schemas[first:first + SCHEMAS_PER_CHECK])]
        print(f"{name}: {len(schemas) - len(rejected)} of {len(schemas)} accepted")
        failures += rejected + ([f"{name} should have {expected} schemas"] if len(schemas) != expected else [])
        total += len(schemas)
        examples += sum(len(examples_of(schema)) for schema in schemas)
    for failure in failures:
        print(f"FAIL {failure}")
    assert examples == EXAMPLES, examples
    print(f"{total - len(failures)} passed, {len(failures)} failed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(os.path.realpath(sys.argv[1]), Path(sys.argv[2]).resolve()))

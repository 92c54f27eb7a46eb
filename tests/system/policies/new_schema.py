"""writ new schema, applied by python3-jsonschema to the documents of the manual and the samples."""
import json
import pathlib
import re
import subprocess
import sys
import textwrap

import jsonschema
import yaml

import node

ROOT = pathlib.Path(__file__).resolve().parents[3]
KINDS = {"Topic", "Team", "Producer", "Policy", "Grant", "Quota", "Webhook", "Link"}
BLOCK = re.compile(r"^ *```yaml\n(.*?)^ *```|<<-? ?'?([A-Z]+)'?[^\n]*\n(.*?)^ *\2$", re.MULTILINE | re.DOTALL)


class Loader(yaml.SafeLoader):
    """Editors read YAML 1.2, in which a date is a string."""


Loader.add_constructor("tag:yaml.org,2002:timestamp", lambda loader, scalar: scalar.value)


def validator():
    schema = json.loads(subprocess.run([node.BINARY, "new", "schema"], capture_output=True, check=True, timeout=120).stdout)
    jsonschema.Draft7Validator.check_schema(schema)
    assert "](" not in json.dumps(schema)
    return jsonschema.Draft7Validator(schema)


def texts():
    for path in (ROOT / "README.md", *ROOT.glob("docs/**/*.md")):
        for block in BLOCK.finditer(path.read_text(encoding="utf-8")):
            yield path, textwrap.dedent(block[1] or block[3] or "")
    for path in ROOT.glob("deploy/**/*.yaml"):
        if "templates" not in path.parts and "node_modules" not in path.parts:
            yield path, path.read_text(encoding="utf-8")


def samples():
    for path, text in texts():
        if re.search(f"^kind: ({'|'.join(KINDS)})$", text, re.MULTILINE):
            yield from ((path, each) for each in yaml.load_all(text, Loader) if each)


def test_every_sample_is_valid():
    check, found = validator(), list(samples())
    errors = [(str(path), each.get("name"), list(error.path), error.message) for path, each in found for error in check.iter_errors(each)]
    assert not errors, errors
    assert {each["kind"] for _, each in found} == KINDS


def test_mistakes_are_marked_and_defaults_are_not_required():
    check = validator()
    topic, policy = {"kind": "Topic", "name": "a"}, {"kind": "Policy", "name": "a"}
    for good in (topic, None, {**topic, "team": None, "value": {"schema": "./a.avsc", "examples": ["./a.json"]}},
                 {**policy, "defaults": {"team": "a", "value": {"formats": "assert"}, "retention": {"time": None}, "tags": {"a": "b"}}}):
        check.validate(good)
    for bad in ({"name": "a"}, {"kind": "Topics", "name": "a"}, {"kind": "Topic"}, {**topic, "partition": 1}, {**topic, "value": {"format": "xml"}},
                {**topic, "rules": [{"name": "a"}]}, {**policy, "defaults": {"name": "a"}}, {**policy, "defaults": {"retention": {"time": "long"}}},
                {"kind": "Producer", "name": "a"}, {"kind": "Webhook", "name": "a"}):
        assert not check.is_valid(bad), bad


if __name__ == "__main__":
    node.main(sys.modules[__name__])

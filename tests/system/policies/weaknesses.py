"""Plans say when a contract checks less than it seems to, and change neither standard output nor the exit code for that."""
import json
import subprocess
import sys

import node


def check(value: dict[str, object], *options: str) -> subprocess.CompletedProcess[str]:
    documents = [{"kind": "Team", "name": "t"},
                 {"kind": "Topic", "name": "a", "team": "t", "value": value, "key": {"format": "json", "schema": {"type": "string"}}}]
    return subprocess.run([node.BINARY, "check", "-f", "-", *options], input=json.dumps(documents), text=True, capture_output=True,
                          check=True, timeout=120)


def test_check_reports_on_standard_error() -> None:
    weak: dict[str, object] = {"format": "json", "formats": "annotate", "schema": {"type": "string", "format": "uuid"}}
    told, silent = check(weak, "--strict"), check(weak | {"formats": "assert"}, "--strict")
    assert "set value.formats: assert (weak.formats)" in told.stderr, told.stderr
    assert told.stdout == silent.stdout and "weak." not in silent.stderr, (told, silent)
    plan = json.loads(check({"format": "json", "schema": {}}, "-o", "json").stdout)
    assert [(item["code"], item["name"]) for item in plan["weaknesses"]] == [("weak.any-value", "a")] and plan["impact"] == [], plan


if __name__ == "__main__":
    node.main(sys.modules[__name__])

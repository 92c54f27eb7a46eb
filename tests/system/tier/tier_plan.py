"""Tiered storage as the commands and the HTTP API show it: plans, descriptions and exports."""
import json
import subprocess
import sys
import tempfile
from typing import Any

import jsonschema

from node import BINARY, Node, main

TOPIC = {"kind": "Topic", "team": "t", "value": {"format": "bytes"}}
DOCUMENTS = [{"kind": "Team", "name": "t"},
             {**TOPIC, "name": "plain"},
             {**TOPIC, "name": "tiered", "retention": {"time": "7y", "local": "2d", "local_bytes": "1GiB"}}]


def writ(*arguments: str, documents: Any = None) -> tuple[int, str]:
    """The exit code and the output. The documents are passed with -f."""
    with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
        json.dump(documents, file)
        file.flush()
        done = subprocess.run([BINARY, *arguments, *(["-f", file.name] if documents else [])], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60, check=False)
    return done.returncode, done.stdout


def test_without_a_store():
    code, output = writ("check", documents=DOCUMENTS)
    assert code == 0, output
    code, output = writ("check", documents=[DOCUMENTS[0], {**TOPIC, "name": "x", "retention": {"local": "8d"}}])
    assert code == 1 and "tiering.local-exceeds-total" in output, output
    with Node() as n:
        code, output = writ("plan", "--data", n.data, documents=DOCUMENTS)
        assert code == 1 and "tiering.no-store" in output, output


def test_only_tiered_topics_show_a_tier():
    with tempfile.TemporaryDirectory() as store, Node("--set", f"tier-store={store}") as n:
        code, output = writ("apply", "--data", n.data, documents=DOCUMENTS)
        assert code == 0 and "uploaded to the object store" in output, output
        offset = n.http("GET", "/openapi.json")[1]["components"]["schemas"]["Offset"]
        for name in ("plain", "tiered"):
            item = n.http("GET", f"/v1/topics/{name}/offsets")[1]["items"][0]
            jsonschema.validate(item, offset)
            assert ("tier" in item) == (name == "tiered"), item
            code, output = writ("describe", "topic", name, "--data", n.data)
            assert code == 0 and ("TIERED_BYTES" in output) == (name == "tiered"), output
        exported = n.http("GET", "/v1/asyncapi.json")[1]
        assert "retention" not in exported["channels"]["plain"]["x-writ"]
        code, output = writ("plan", "--data", n.data, documents=exported)
        assert code == 0 and "Nothing to change" in output, output


if __name__ == "__main__":
    main(sys.modules[__name__])

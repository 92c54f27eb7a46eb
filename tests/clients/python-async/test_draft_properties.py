"""However a pydantic model enters a contract, the contract accepts what the model writes, and knows the model's serializer.

DRAFT_SEEDS selects the generated models, as FIRST-LAST."""
from __future__ import annotations

import contextlib
import functools
import json
import os
import pathlib
import subprocess
import sys
import urllib.error
import urllib.request
from typing import Any

import pydantic
import pytest
import random_models
from pydantic_core import PydanticSerializationError

FIRST, LAST = map(int, os.environ.get("DRAFT_SEEDS", "1-1").split("-"))
INPUTS = 300
OTHERS = [{"kind": "Team", "name": "t"}, {"kind": "Producer", "name": "p", "team": "t", "topics": ["*"], "principals": ["admin"]}]


class Cluster:
    def __init__(self, node: Any, directory: pathlib.Path) -> None:
        self.admin, self.token, self.directory = node["admin"], node["token"], directory
        self.run("apply", "-f", "-", stdin=json.dumps(OTHERS))

    def run(self, *words: str, stdin: str = "") -> str:
        env = os.environ | {"WRIT_SERVER": self.admin, "WRIT_TOKEN": self.token, "PYTHONPATH": os.pathsep.join(sys.path)}
        done = subprocess.run(["writ", *words], input=stdin, env=env, cwd=self.directory, capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def register(self, topic: str, schema: Any, route: str = "/versions") -> tuple[int, Any]:
        """Makes the request of Confluent's serializer. Without the route, it is a lookup."""
        body = json.dumps({"schemaType": "JSON", "schema": json.dumps(schema)}).encode()
        request = urllib.request.Request(f"{self.admin}/subjects/{topic}-value{route}", body,
                                         {"Content-Type": "application/json", "Authorization": f"Bearer {self.token}"})
        try:
            with urllib.request.urlopen(request, timeout=60) as response:
                return response.status, json.load(response)
        except urllib.error.HTTPError as error:
            return error.code, json.load(error)

    def create(self, topic: str, way: str, name: str, schema: Any) -> None:
        (self.directory / "model.json").write_text(json.dumps(schema))
        if way == "file":
            text = json.dumps({"kind": "Topic", "name": topic, "team": "t", "value": {"format": "json", "schema": "./model.json"}})
        elif way == "asyncapi":
            text = json.dumps(faststream_document(topic, schema))
        else:
            source = f"{random_models.__file__}:{name}" if way == "model" else "model.json"
            text = self.run("new", "topic", topic, "--team", "t", "--offline", "--from", source)
        (self.directory / "topic.yaml").write_text(text)
        self.run("apply", "-f", "topic.yaml", "--team", "t")


def faststream_document(topic: str, schema: Any) -> Any:
    payload = json.loads(json.dumps(schema).replace("#/$defs/", "#/components/schemas/"))
    schemas = payload.pop("$defs", {}) | {payload["title"]: payload}
    message = {"title": f"{topic}:Handle:SubscribeMessage", "payload": {"$ref": f"#/components/schemas/{payload['title']}"}}
    return {"asyncapi": "3.0.0", "info": {"title": "FastStream", "version": "0.1.0"}, "defaultContentType": "application/json",
            "channels": {f"{topic}:Handle": {"address": topic, "messages": {"SubscribeMessage": message}}}, "components": {"schemas": schemas}}


@functools.cache
def dumps(name: str) -> str:
    model, value = random_models.generate(name)
    lines = []
    for _ in range(INPUTS):
        with contextlib.suppress(pydantic.ValidationError, PydanticSerializationError):  # some serializers fail on a default of None
            given = value()
            lines.append(model.model_validate(given).model_dump_json(include=set(given), warnings=False))
    assert len(lines) > INPUTS / 3
    return "\n".join(lines)


@pytest.mark.parametrize("seed", range(FIRST, LAST + 1))
def test_the_contract_accepts_what_the_model_writes(seed: int, writ: Any, tmp_path: pathlib.Path) -> None:
    cluster = Cluster(writ, tmp_path)
    for way in ("model", "draft", "file", "asyncapi"):
        check_way(cluster, seed, way, "validation")
    check_way(cluster, seed, "draft", "serialization")


def check_way(cluster: Cluster, seed: int, way: str, mode: str) -> None:
    topic = f"{way}.{mode}.{seed}"
    name = f"{'Hidden' if way == 'model' else 'Shown'}{seed}"
    model = getattr(random_models, name)
    schema = model.model_json_schema(mode=mode)
    cluster.create(topic, way, name, schema)
    cluster.run("send", topic, stdin=dumps(name))
    with pytest.raises(AssertionError, match="payload.invalid"):
        cluster.run("send", topic, stdin=json.dumps({field: {"": {"": [{}]}} for field in schema["properties"]}))

    status, known = cluster.register(topic, schema)
    assert status == 200, known
    assert cluster.register(topic, schema, route="")[1]["id"] == known["id"]
    if way == "model":
        assert cluster.register(topic, model.model_json_schema(mode="serialization"))[1]["id"] == known["id"]
    schema["properties"]["added"] = {"title": "Added", "type": "integer"}
    assert cluster.register(topic, schema)[0] == 422

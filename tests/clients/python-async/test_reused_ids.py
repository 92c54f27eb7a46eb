"""Both packages report a different record with a known ID, and store the other records of its batch."""
import asyncio
import importlib
import pathlib
import subprocess
import sys
from collections.abc import Iterator
from types import ModuleType
from typing import Any

import pytest
from support.command_line import apply

from node import Node

OWNERS = [{"kind": "Team", "name": "t"}, {"kind": "Producer", "name": "p", "team": "t", "topics": ["*"], "principals": ["anonymous"]}]
RECORDS = [("a", "first"), ("b", "new"), ("a", "second"), ("c", "newer")]


@pytest.fixture(scope="module")
def cluster() -> Iterator[Node]:
    with Node() as n:
        yield n


def generate(n: Node, directory: pathlib.Path, name: str, *words: str) -> tuple[ModuleType, Any]:
    apply(n, *OWNERS, {"kind": "Topic", "name": name, "team": "t", "partitions": 1, "once": {"header": "id"},
                       "value": {"format": "json", "schema": {"type": "string"}}})
    subprocess.run(["writ", "generate", "python", name, *words, "--topic", name, "--data", n.data], cwd=directory, check=True, timeout=120)
    sys.path.insert(0, str(directory / name))
    return importlib.import_module(name), importlib.import_module(f"{name}.{name}").TOPIC


def check_stored(n: Node, name: str) -> None:
    assert (n.consume(name), n.consume(f"{name}.quarantine")) == (['"first"', '"new"', '"newer"'], ['"second"'])


def test_asyncio(cluster: Node, tmp_path: pathlib.Path) -> None:
    package, topic = generate(cluster, tmp_path, "reused_async", "--asyncio")

    async def send() -> list[Any]:
        async with package.Producer(cluster.status) as producer:
            return list(await asyncio.gather(*(producer.send(value, topic, key="k", once_id=once_id) for once_id, value in RECORDS),
                                             return_exceptions=True))
    for _ in range(2):
        results = asyncio.run(send())
        assert [isinstance(result, package.Rejected) for result in results] == [False, False, True, False]
        assert results[2].code == "once.id-reused" and "a correction needs a new ID" in str(results[2])
    check_stored(cluster, "reused_async")


def test_blocking(cluster: Node, tmp_path: pathlib.Path) -> None:
    package, topic = generate(cluster, tmp_path, "reused_blocking")
    for _ in range(2):
        with pytest.raises(package.NotSent, match="a correction needs a new ID") as raised, package.Producer(cluster.kafka) as producer:
            for once_id, value in RECORDS:
                producer.send(topic, value, "k", {"id": once_id})
        assert [(refusal.code, refusal.action) for refusal in raised.value.refusals] == [("once.id-reused", "dead letter")]
    check_stored(cluster, "reused_blocking")

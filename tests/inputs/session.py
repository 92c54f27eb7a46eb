"""What the scenarios share: a node, a directory, the command, and a seeded source of sizes."""
import ast
import json
import os
import random
import re
import subprocess
from pathlib import Path
from typing import Any

import model
import schemas
import yaml

from node import BINARY, Node


class AtLimit(Exception):
    """The input exceeds a documented limit, and was rejected with a message that says so."""


class Session:
    def __init__(self, node: Node, name: str, seed: int, scale: int) -> None:
        self.node, self.scale, self.r = node, scale, random.Random(f"{name} {seed} {scale}")
        self.name = f"{name}{seed}x{scale}"  # of its team, and the prefix of all else that it creates
        self.dir = Path(node.base, self.name)
        (self.dir / ".git").mkdir(parents=True)  # ends the search for referenced files
        self.http("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": self.name}, {
            "kind": "Producer", "name": self.name, "team": self.name, "principals": ["admin"], "topics": [f"{self.name}.*"]}]})

    def size(self, least: int, most: int) -> int:
        return self.r.randint(least * self.scale, most * self.scale)

    def write(self, path: str, text: str) -> None:
        (self.dir / path).parent.mkdir(parents=True, exist_ok=True)
        (self.dir / path).write_text(text, encoding="utf-8")

    def write_yaml(self, path: str, *documents: Any) -> None:
        self.write(path, yaml.dump_all(documents, Dumper=yaml.CSafeDumper, sort_keys=False, allow_unicode=self.r.random() < 0.5,
                                       default_flow_style=self.r.choice((False, None))))

    def write_schemas(self, form: str, records: list[model.Record], by_id: bool = False) -> str:
        """Returns the path of the first."""
        for record in records:
            self.write(record.path(schemas.EXTENSIONS[form]), schemas.text(form, record, by_id))
        return "./" + records[0].path(schemas.EXTENSIONS[form])

    def writ(self, *words: str, stdin: str = "", status: int = 0, limit: str = "", token: str = "") -> str:
        """limit: the pattern of the only rejection that is allowed."""
        env = {**os.environ, "WRIT_SERVER": self.node.me["admin"], "WRIT_TOKEN": token or self.node.status["token"]}
        done = subprocess.run([BINARY, *words], cwd=self.dir, env=env, input=stdin, capture_output=True, encoding="utf-8",
                              timeout=600, check=False)
        if limit and done.returncode == 1 and (found := re.search(limit, done.stdout + done.stderr)):
            raise AtLimit(found[0])
        assert done.returncode == status, f"writ {' '.join(words)}: {done.returncode}\n{done.stdout[-1500:]}\n{done.stderr[-1500:]}"
        return done.stdout

    def http(self, method: str, path: str, body: Any = None, status: int = 200) -> Any:
        got, response, _ = self.node.http(method, path, body)
        assert got == status, f"{method} {path}: {got} {str(response)[:1500]}"
        return response

    def send_and_read(self, topic: str, values: list[Any]) -> None:
        self.writ("send", topic, stdin="".join(json.dumps(value) + "\n" for value in values))
        lines = self.writ("read", topic, "--limit", str(len(values)), "-o", "json").split("\n")[:-1]
        for sent, line in zip(values, lines, strict=True):
            assert json.loads(line)["value"] == sent, f"{topic}: sent {str(sent)[:1000]}\nread {line[:1000]}"

    def check_exports(self) -> None:
        """Both exports describe the cluster as it is."""
        for path, options in ("export.yaml", ()), ("export.asyncapi.yaml", ("--asyncapi",)):
            self.write(path, self.writ("export", "--team", self.name, *options))
            plan = json.loads(self.writ("plan", "-f", path, "-o", "json"))
            assert all(change["action"] == "unchanged" for change in plan["changes"]), str(plan)[:1500]

    def check_python(self, *source: str) -> None:
        self.writ("generate", "python", "package", *source)
        modules = list((self.dir / "package").rglob("*.py"))
        assert modules
        for module in modules:
            ast.parse(module.read_text(encoding="utf-8"), str(module))

"""The team shop follows docs/how-to/frameworks.md on a production cluster, beside the team billing."""
import json
import pathlib
import re
import urllib.error
import urllib.request
from typing import Any

import production
from governed import ROOT
from production import DOCUMENT_LINES_MAX, document_lines
from support.examples import example
from support.ports import free_port

CONVERTER = "io.apicurio.registry.utils.converter.AvroConverter"
AS_CONFLUENT = {"apicurio.registry.schema-resolver": "RegistryResolver", "apicurio.registry.as-confluent": "true",
                "apicurio.registry.headers.enabled": "false"}


def properties(settings: dict[str, Any]) -> str:
    return "".join(f"{name}={value}\n" for name, value in settings.items())


class Scene(production.Scene):
    """`packages` is the directory that prepare-java has filled."""

    def __init__(self, name: str, work: pathlib.Path, packages: pathlib.Path) -> None:
        super().__init__(name, work, "shop", "billing")
        self.packages = packages
        self.class_path = f"{packages}/classes:{packages}/lib/*"
        self.connect = f"http://127.0.0.1:{free_port()}"

    @property
    def shop(self) -> production.Member:
        return self.member("shop")

    def block(self, name: str) -> str:
        """The guide's example of this name, with the addresses of this run."""
        return self.machines.local(example("docs/how-to/frameworks.md", name)).replace("http://connect:8083", self.connect)

    def follow(self, name: str) -> None:
        """Types the commands that set up a framework."""
        commands = self.block(name)
        samples = re.findall(r"deploy/\S+\.yaml", commands)
        assert sum(document_lines((ROOT / sample).read_text()) for sample in samples) <= DOCUMENT_LINES_MAX, samples
        self.shop.type(commands)

    def append(self, file: str, lines: str) -> None:
        with (self.shop.directory / file).open("a") as settings:
            settings.write(lines)

    def start(self, main: str, *words: str) -> None:
        self.stop()
        self.java("-cp", self.class_path, main, *words, cwd=self.shop.directory)

    def set_up_worker(self, plugins: dict[str, str] | None = None) -> None:
        """plugins: a class for each interface of Connect's whose jar does not declare it."""
        services = self.packages / "classes/META-INF/services"  # spares Connect the scan of all classes
        services.mkdir(parents=True, exist_ok=True)
        for interface, name in {"storage.Converter": CONVERTER, **(plugins or {})}.items():
            (services / f"org.apache.kafka.connect.{interface}").write_text(name + "\n")
        self.follow("connect")
        own = {"listeners": self.connect, "plugin.discovery": "service_load", "offset.storage.partitions": 2,
               "status.storage.partitions": 2, "offset.flush.interval.ms": 1000, "scheduled.rebalance.max.delay.ms": 1000,
               **{f"{part}.converter.{name}": value for part in ("key", "value") for name, value in AS_CONFLUENT.items()}}
        self.append("worker.properties",
                    self.block("connect-worker").replace("io.confluent.connect.avro.AvroConverter", CONVERTER) + properties(own))

    def start_worker(self) -> None:
        self.start("org.apache.kafka.connect.cli.ConnectDistributed", "worker.properties")

    def call(self, path: str, body: Any = None) -> Any:
        """The response of Connect's REST API, or None while it cannot give one."""
        request = urllib.request.Request(self.connect + path, None if body is None else json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=60) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            assert error.code != 400, error.read()
        except OSError:
            pass
        return None

    def create(self, connector: dict[str, Any]) -> None:
        self.until(f"the connector {connector['name']} is created",
                   lambda: self.call("/connectors/" + connector["name"]) or self.call("/connectors", connector))

"""A governed cluster, and bursts of orders from Java's producer. The test and tests/bench/run_neighbours use it."""
import dataclasses
import json
import pathlib
import subprocess
import sys
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))
import governed

# isort: split
import delay  # needs the path that governed has added

HERE = pathlib.Path(__file__).resolve().parent
VERDICT = "payload.invalid at /total: must be >= 0"
SCHEMA = {"type": "object", "properties": {"total": {"minimum": 0}}}


@dataclasses.dataclass
class Result:
    errors: dict[int, str]  # by the record's position
    took_ms: int


def prepare(directory: pathlib.Path, pom: pathlib.Path, version: str, *sources: pathlib.Path) -> None:
    status = subprocess.run([HERE.parent / "lib/prepare-java", directory, pom, version, *sources], check=False).returncode
    if status:
        sys.exit(status)


def prepare_producer(work: pathlib.Path, version: str = governed.KAFKA_VERSION) -> str:
    """Returns the class path of Burst with this version of kafka-clients."""
    own = work / f"neighbours-{version}"
    prepare(own, HERE.parent / "kafka-clients/pom.xml", version, HERE / "Burst.java",
            governed.ROOT / "governance/clients/java/WritSign.java")
    return f"{own}/classes:{own}/lib/*"


def orders(count: int, invalid_one_in: int) -> list[str]:
    return [json.dumps({"n": n, "total": -1 if n % invalid_one_in == invalid_one_in // 2 else 1}) for n in range(count)]


def is_valid(order: str) -> bool:
    return bool(json.loads(order)["total"] >= 0)


class Shop(governed.Scene):
    def begin(self) -> None:
        documents = self.directory / "shop.yaml"
        documents.write_text("{kind: Team, name: shop}\n---\n"
                             "{kind: Producer, name: web, team: shop, topics: [shop.*], principals: [anonymous]}\n")
        listener, self.delayed_bootstrap = delay.start()
        self.up(documents, listener)

    def create(self, name: str, schema: Any = None, **fields: Any) -> str:
        contract = {"kind": "Topic", "name": f"shop.{name}", "team": "shop", "partitions": 1, "mode": "enforce",
                    "value": {"format": "json", "schema": schema or SCHEMA}, **fields}
        self.writ("apply", "-f", "-", stdin=json.dumps(contract))
        return f"shop.{name}"

    def file_of(self, lines: list[str]) -> str:
        path = self.directory / "lines"
        path.write_text("".join(line + "\n" for line in lines))
        return str(path)

    def start_burst(self, classpath: str, topic: str, lines: list[str], *settings: str) -> subprocess.Popen[str]:
        with self.log.open("a") as log:
            return subprocess.Popen([*governed.JAVA, "-cp", classpath, "Burst", self.file_of(lines), topic,
                                     f"bootstrap.servers={self.status['bootstrap']}", *settings],
                                    stdout=subprocess.PIPE, stderr=log, text=True)

    def result_of(self, program: subprocess.Popen[str]) -> Result:
        try:
            output = program.communicate(timeout=governed.PATIENCE_S)[0]
        finally:
            program.kill()
        assert program.returncode == 0, f"the producer has failed; see {self.log}"
        *failed, took_ms = output.splitlines()
        return Result({int(line.split()[0]): line.split(maxsplit=1)[1] for line in failed}, int(took_ms))

    def burst(self, classpath: str, topic: str, lines: list[str], *settings: str) -> Result:
        return self.result_of(self.start_burst(classpath, topic, lines, *settings))

    def values(self, topic: str) -> list[str]:
        return subprocess.run(["kcat", "-C", "-e", "-q", "-b", self.status["bootstrap"], "-t", topic], stdout=subprocess.PIPE,
                              text=True, check=True, timeout=governed.PATIENCE_S).stdout.splitlines()

"""The step `after-rejection`: one producer sends valid records after rejected ones, also across a change of leader.

The client's program only relays values (README.md). This module chooses them, and compares what the program reports
with what the partition holds.
"""
import contextlib
import json
import os
import re
import select
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import IO, Any

import wire

STEP = "after-rejection"
PATIENCE_S = 90  # a new leader waits 30 s before it lets a producer skip a batch
PADDED_BYTES = 1024  # kcat reads its input in blocks of this size
CONTRACT = """{{kind: Topic, name: {topic}, team: clients, partitions: 1, replicas: 3, min_insync_replicas: 2,
  value: {{format: json, schema: {{type: object, properties: {{total: {{type: number, minimum: 0}}}}}}}}}}"""


class FailedError(Exception):
    pass


def until(done: Callable[[], Any], what: str) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not done():
        if time.monotonic() > deadline:
            raise FailedError(f"{what}: not within {PATIENCE_S} s")
        time.sleep(0.2)


class Scene:
    """Orders have numbers, and those with a negative one are invalid."""

    def __init__(self, cluster: Any, topic: str, process: "subprocess.Popen[bytes]", reports: bool) -> None:
        self.cluster, self.topic, self.process, self.reports = cluster, topic, process, reports
        self.bootstrap = cluster.env["CLIENTS_BOOTSTRAP"]
        self.acknowledged: list[int] = []

    def stored(self) -> list[int]:
        try:
            return [int(n) for n in re.findall(rb'"total":(-?\d+)', wire.records(self.bootstrap, self.topic))]
        except wire.NotThere:
            return []

    def rejections(self) -> int:
        return len(json.loads(self.cluster.writ("rejections", "--topic", self.topic, "--code", "payload.invalid", "-o", "json"))["items"])

    def write(self, text: str) -> None:
        assert self.process.stdin
        self.process.stdin.write(text.encode())

    def relay(self, numbers: tuple[int, ...]) -> list[int]:
        """Returns the orders that the client reports as stored."""
        assert self.process.stdout
        self.write(" ".join(f'{{"total":{n}}}' for n in numbers) + "\n")
        while select.select([self.process.stdout], [], [], PATIENCE_S)[0] and (line := self.process.stdout.readline()):
            if line.startswith(b"relayed "):
                return [n for n, word in zip(numbers, line.split()[1:], strict=True) if word == b"stored"]
        raise FailedError(f"no outcome for the orders {numbers}")

    def relay_silently(self, numbers: tuple[int, ...]) -> list[int]:
        """The same for a program that reports nothing."""
        before, valid = self.rejections(), [n for n in numbers if n > 0]
        self.write("".join(f'{{"total":{n}}}'.ljust(PADDED_BYTES - 1) + "\n" for n in numbers))
        until(lambda: self.rejections() >= before + len(numbers) - len(valid), f"the rejection among {numbers}")
        until(lambda: set(valid) <= set(self.stored()), f"the orders {valid} are stored")
        return valid

    def send(self, *numbers: int) -> list[int]:
        stored = self.relay(numbers) if self.reports else self.relay_silently(numbers)
        self.acknowledged += stored
        return stored

    def send_each(self, *numbers: int) -> None:
        for n in numbers:
            if (n > 0) != bool(self.send(n)):
                raise FailedError(f"order {n} is {'not ' if n > 0 else ''}stored")

    def change_leader(self) -> None:
        _, leader, replicas = wire.placement(self.bootstrap, self.topic)[1][0]
        wire.reassign(self.bootstrap, self.topic, [*(node for node in replicas if node != leader), leader])

        def has_changed() -> bool:
            self.cluster.writ("topic", "elect", self.topic, "0", check=False)
            return wire.metadata(self.bootstrap, self.topic)[1][0] not in (leader, wire.NO_NODE)

        until(has_changed, "another node leads")

    def play(self) -> str:
        self.send_each(-1, 2, 3, -4, -5, 6)
        behind = [n for n in self.send(7, -8, 9, 10, 11) if n > 8]
        self.send_each(12, -13)
        self.change_leader()
        self.send_each(14, 15)
        until(lambda: 15 in self.stored(), "the last order is read")
        if self.stored() != self.acknowledged:
            raise FailedError(f"{self.acknowledged} are acknowledged, but {self.stored()} are stored")
        return f"continues; {len(behind)} of 3 records in flight behind a rejected one are stored"


@contextlib.contextmanager
def relaying(client: dict[str, Any], command: list[str], env: dict[str, str], topic: str,
             log: IO[str]) -> Iterator["subprocess.Popen[bytes]"]:
    """The client's program, as it relays values to the topic."""
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0, cwd=client["work"],
                          env={**env, "CLIENTS_STEPS": "relay", "CLIENTS_RELAY_TOPIC": topic}, start_new_session=True) as process:
        try:
            yield process
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, 9)


def play(client: dict[str, Any], command: list[str], env: dict[str, str], cluster: Any, log: IO[str]) -> dict[str, Any]:
    """Returns the step's line."""
    if not cluster.dir or cluster.door:
        return {"skip": "no contracts here"}
    topic, began = f"clients.relay-{client['name'].replace('.', '-')}", time.monotonic()
    cluster.writ("apply", "-f", "-", text=CONTRACT.format(topic=topic))
    with relaying(client, command, env, topic, log) as process:
        try:
            line = {"ok": True, "detail": Scene(cluster, topic, process, not client.get("relays_silently")).play()}
        except (FailedError, OSError) as e:
            line = {"ok": False, "detail": str(e)}
    cluster.writ("delete", "topic", topic, "--now", "--accept", "loses-records")
    return {**line, "s": round(time.monotonic() - began, 1)}

"""The step `defaults`: a producer with no setting but its address and login loses no record that it reports as stored.

The client's program only relays values (README.md). Halfway, the followers are paused and the leader is killed, so a
record that only the leader has acknowledged is lost. A producer with acks=0 gets invalid records instead of the kill.
"""
import collections
import json
import os
import pathlib
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from typing import IO, Any

import rejection
import wire
from rejection import PATIENCE_S, FailedError, until

STEP = "defaults"
RECORDS = 10000
LINE_RECORDS = 100
PAUSE_S = 0.5  # of the followers; well below a leader's lease
SILENT_LINE_S = 0.02  # spreads the input of a program that reports nothing over the failure
PRODUCER = "{kind: Producer, name: defaults, team: clients, topics: [clients.defaults-*], principals: [alice]}"


class Scene(rejection.Scene):
    def stored(self) -> list[int]:
        """By kcat, because clients may compress by default."""
        read = subprocess.run(["kcat", "-C", "-e", "-q", "-b", self.bootstrap, "-t", self.topic], stdout=subprocess.PIPE,
                              text=True, check=True, timeout=PATIENCE_S)
        return [json.loads(line)["total"] for line in read.stdout.splitlines()]

    def pause_followers(self) -> tuple[int, list[int]]:
        """Returns the process IDs of the leader and of the followers."""
        pids = {node["id"]: node["pid"] for node in self.cluster.dev("status")["nodes"]}
        leader = pids.pop(wire.metadata(self.bootstrap, self.topic)[1][0])
        for pid in pids.values():
            os.kill(pid, signal.SIGSTOP)
        return leader, list(pids.values())

    @staticmethod
    def kill_leader(leader: int, followers: list[int]) -> None:
        try:
            time.sleep(PAUSE_S)
            os.kill(leader, signal.SIGKILL)
        finally:
            for pid in followers:
                os.kill(pid, signal.SIGCONT)

    def deliver(self, numbers: list[int]) -> int:
        """Sends again what the client reports as failed, as an application would. Returns the number of such reports."""
        if not self.reports:
            self.write("".join(f'{{"total":{n}}}\n' for n in numbers))
            time.sleep(SILENT_LINE_S)
            return 0
        failures, deadline = 0, time.monotonic() + PATIENCE_S
        while numbers := sorted(set(numbers) - set(self.relay(tuple(numbers)))):
            failures += len(numbers)
            if time.monotonic() > deadline:
                raise FailedError(f"the producer does not recover within {PATIENCE_S} s")
            time.sleep(0.2)
        return failures

    def send_through_kill(self) -> int:
        failures = 0
        with ThreadPoolExecutor() as pool:
            for first in range(1, RECORDS + 1, LINE_RECORDS):
                if first == RECORDS // 2 + 1:
                    until(self.stored, "the first records are stored")
                    killing = pool.submit(self.kill_leader, *self.pause_followers())
                failures += self.deliver(list(range(first, first + LINE_RECORDS)))
            killing.result()
        return failures

    def failures_at_exit(self, log: IO[str], text: str) -> int:
        """For a program that only logs its failures."""
        assert self.process.stdin
        self.process.stdin.close()
        self.process.wait(PATIENCE_S)
        return pathlib.Path(log.name).read_text(errors="replace").count(text)

    def play_with_kill(self, log: IO[str], client: dict[str, Any]) -> str:
        failures = self.send_through_kill()
        given_up = 0 if self.reports else self.failures_at_exit(log, client["logs_failure"])
        self.cluster.dev("start", "all", "--wait")
        copies = collections.Counter(self.stored())
        missing = [n for n in range(1, RECORDS + 1) if n not in copies]
        if len(missing) > given_up:
            raise FailedError(f"{len(missing) - given_up} acknowledged records are missing, such as {missing[0]}")
        return (f"{len(copies)} stored, none acknowledged and missing; {failures + given_up} reported as failed, "
                f"{copies.total() - len(copies)} stored twice")

    def play_without_acks(self) -> str:
        """One record in each line is invalid."""
        invalid_n = RECORDS // LINE_RECORDS
        numbers = [-n if n % LINE_RECORDS == LINE_RECORDS // 2 else n for n in range(1, RECORDS + 1)]
        for at in range(0, RECORDS, LINE_RECORDS):
            self.deliver(numbers[at:at + LINE_RECORDS])
        until(lambda: sorted(self.stored()) == [n for n in numbers if n > 0], "exactly the valid records are stored")
        until(lambda: self.rejections() == invalid_n, "the ledger has the invalid records")
        return f"acks=0, no kill: {RECORDS - invalid_n} valid records stored, {invalid_n} invalid ones in the ledger"


def play(client: dict[str, Any], command: list[str], env: dict[str, str], cluster: Any, log: IO[str]) -> dict[str, Any]:
    """Returns the step's line."""
    if not cluster.dir:
        return {"skip": "no contracts here"}
    topic, began = f"clients.defaults-{client['name'].replace('.', '-')}", time.monotonic()
    cluster.writ("apply", "-f", "-", text=f"{PRODUCER}\n---\n{rejection.CONTRACT.format(topic=topic)}")
    with rejection.relaying(client, command, {**env, "CLIENTS_DEFAULTS": "1"}, topic, log) as process:
        scene = Scene(cluster, topic, process, not client.get("relays_silently"))
        try:
            detail = scene.play_without_acks() if client.get("default_acks") == 0 else scene.play_with_kill(log, client)
            line = {"ok": True, "detail": detail}
        except (FailedError, OSError, subprocess.SubprocessError) as e:
            line = {"ok": False, "detail": str(e)}
    return {**line, "s": round(time.monotonic() - began, 1)}

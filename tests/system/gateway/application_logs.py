"""The how-to for applications' logs, with Debian's rsyslog."""
import json
import os
import subprocess
import sys

from suites import suite
from support.examples import example
from support.ports import is_free, port_stem

import node

CASE_DEFAULTS = suite("soak")
PAGE = "docs/how-to/trace-a-request.md"
TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"


def test_rsyslog() -> None:
    port = int(f"{port_stem()}1")
    with node.Node() as n:
        def writ(*words: str, stdin: str = "") -> str:
            return subprocess.run([node.BINARY, *words, "--data", n.data], input=stdin, stdout=subprocess.PIPE, text=True, check=True).stdout

        def stored() -> list[dict]:
            return [json.loads(line) for line in n.consume("logs.applications") if line]

        def kinds() -> list[str]:
            return sorted(i["kind"] for i in json.loads(writ("trace", TRACE, "-o", "json"))["items"])

        writ("apply", "-f", "-", stdin=example(PAGE, "logs-topic"))
        config = os.path.join(n.base, "rsyslog.conf")
        with open(config, "w", encoding="utf-8") as f:
            f.write(example(PAGE, "rsyslog").replace("5514", str(port)).replace("127.0.0.1:9092", n.kafka))
        with subprocess.Popen(["/usr/sbin/rsyslogd", "-n", "-i", "NONE", "-f", config]) as rsyslog:
            try:
                node.wait(lambda: not is_free(port))
                command = example(PAGE, "logs-search").splitlines()[0].replace("5514", str(port))
                subprocess.run(command.replace(f"trace_id={TRACE}", '"no ID"') + " && " + command, shell=True, check=True)
                node.wait(lambda: len(stored()) == 2)
                lines = b"".join(b"caf\xe9\n" if i % 51 == 25 else b"valid\n" for i in range(204))
                subprocess.run(command.split("'")[0].split(), input=lines, check=True)
                node.wait(lambda: len(stored()) == 202)
                assert len(writ("read", "logs.applications.quarantine", "--from", "start", "-o", "json").splitlines()) == 4
            finally:
                rsyslog.kill()
        assert {line["trace_id"] for line in stored()} == {TRACE, None}
        n.http("POST", "/v1/nothing", headers={"X-Request-Id": TRACE})
        node.wait(lambda: kinds() == ["log", "record"], seen=kinds)


if __name__ == "__main__":
    node.main(sys.modules[__name__])

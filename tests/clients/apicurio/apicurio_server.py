"""Apicurio's schema registry on the loopback interface, from Maven Central. It keeps its schemas in memory."""
import contextlib
import os
import subprocess
import sys
import time
from collections.abc import Iterator

NAME = "apicurio-registry-app-2.3.1.Final"
START_S = 300


def fetch(work: str) -> str:
    """Returns the program's directory."""
    folder = os.path.join(work, NAME)
    if not os.path.exists(folder):
        group, artifact, version = "io.apicurio", *NAME.rsplit("-", 1)
        subprocess.run(["mvn", "-q", "-B", "dependency:copy", f"-Dartifact={group}:{artifact}:{version}:tar.gz:all",
                        f"-DoutputDirectory={work}"], check=True, stdout=sys.stderr)
        os.makedirs(folder + ".part", exist_ok=True)
        subprocess.run(["tar", "xzf", f"{work}/{NAME}-all.tar.gz", "-C", folder + ".part"], check=True)
        os.remove(f"{work}/{NAME}-all.tar.gz")
        os.rename(folder + ".part", folder)
    return folder


def port_of(log: str) -> int:
    """Quarkus takes a free port and logs it."""
    end = time.monotonic() + START_S
    while time.monotonic() < end:
        with open(log, encoding="utf-8") as f:
            for line in f:
                if "Listening on: http://" in line:
                    return int(line.rsplit(":", 1)[1])
        time.sleep(0.3)
    raise AssertionError("Apicurio does not start: see " + log)


@contextlib.contextmanager
def running(work: str) -> Iterator[str]:
    """Yields the URL of the API that is compatible with Confluent's."""
    log = os.path.join(work, "apicurio.log")
    command = ["java", "-Xmx400m", "-XX:TieredStopAtLevel=1", "-Dquarkus.http.host=127.0.0.1", "-Dquarkus.http.port=0", "-jar",
               f"{NAME}-runner.jar"]
    with open(log, "w", encoding="utf-8") as out, subprocess.Popen(command, cwd=fetch(work), stdout=out, stderr=out) as server:
        try:
            yield f"http://127.0.0.1:{port_of(log)}/apis/ccompat/v6"
        finally:
            server.kill()

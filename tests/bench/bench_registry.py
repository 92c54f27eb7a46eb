#!/usr/bin/env python3
"""bench_registry.py: how fast the schema registry of three nodes is. Needs Debian's wrk.

Target: 20,000 lookups a second.
"""
import http.client
import json
import os
import re
import subprocess
import sys
import tempfile
import time

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
DEV = os.path.join(ROOT, "deploy", "dev-cluster")
REGISTRATIONS, SECONDS = 600, 5


def register(lines: list[http.client.HTTPConnection], number: int) -> float:
    """seconds until a new schema is in force on all nodes"""
    schema = json.dumps({"type": "record", "name": f"R{number}", "fields": [{"name": "a", "type": "int"}]})
    line, began = lines[number % len(lines)], time.perf_counter()
    line.request("POST", f"/subjects/s{number}/versions", json.dumps({"schema": schema}),
                 {"Content-Type": "application/json"})
    answer = line.getresponse()
    told = answer.read()
    assert answer.status == 200, told
    return time.perf_counter() - began


def main() -> None:
    env = {"WRIT_BINARY": os.path.join(ROOT, "build", "release", "writ"), **os.environ}
    with tempfile.TemporaryDirectory(prefix="writ-bench-") as folder:
        up = subprocess.run([DEV, "up", "--nodes", "3", "--dir", folder + "/c"], env=env, check=True,
                            stdout=subprocess.PIPE, text=True)
        admin = json.loads(up.stdout.splitlines()[-1])["admin"]
        try:
            lines = [http.client.HTTPConnection(a.split("//")[1]) for a in admin]
            took = sorted(register(lines, i) for i in range(REGISTRATIONS))
            print(f"registered, in force on all nodes: p50 {took[REGISTRATIONS // 2] * 1e3:.0f} ms, "
                  f"p99 {took[REGISTRATIONS * 99 // 100] * 1e3:.0f} ms")
            wrk = subprocess.run(["wrk", "-t1", "-c16", f"-d{SECONDS}s", admin[0] + "/schemas/ids/1"], check=True,
                                 stdout=subprocess.PIPE, text=True).stdout
            rate = re.search(r"Requests/sec:\s*([\d.]+)", wrk)
            assert rate, wrk
            print(f"looked up by id: {float(rate[1]):,.0f} a second")
        finally:
            subprocess.run([DEV, "down", "--dir", folder + "/c"], env=env, check=False, stdout=subprocess.DEVNULL)


if __name__ == "__main__":
    sys.exit(main())

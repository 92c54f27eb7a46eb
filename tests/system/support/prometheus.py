"""A real Prometheus that scrapes test nodes and evaluates deploy/alarms.yaml, without its waiting times."""
import http.server
import json
import re
import shutil
import subprocess
import tempfile
import threading
import urllib.parse
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any, Self

import yaml

import node
from support.ports import port_stem

RULES = Path(node.ROOT, "deploy/alarms.yaml")
# Thresholds that a test cannot wait for or afford to reach: (as shipped, as tested).
LOWERED = {
    "WritTransactionHoldsReaders": ("> 1200", "> 2"),
    "RetriesOverdue": ("> 3600", "> 20"),
    "WritCompactionLate": ("> 60000", "> 2000"),
    "WritTierStoreFails": ("> 60", "> 3"),
    "WritTierUploadsBehind": ("> 300", "> 8"),
    "WritLinkBehind": ("> 60", "> 8"),
    "WritCatalogueNearlyFull": ("60 * 1024 * 1024", "2 * 1024 * 1024"),
}
# A busy test machine causes these for a moment, so their ranges are shortened. All other ranges stay as shipped.
SHORT_RANGES = {"WritDiskSlow", "WritFollowerAtTheEdge"}
TESTED: dict[str, str] = {}  # alarm -> the test that makes it fire


def rule_groups() -> list[Any]:
    return list(yaml.safe_load(RULES.read_text("utf-8"))["groups"])


def quickened(findings: bool) -> str:
    groups = rule_groups()
    for group in groups:  # test clusters have no logins and no backup, which are critical findings
        group["rules"] = [rule for rule in group["rules"] if findings or rule["alert"] != "WritFinding"]
    for rule in (rule for group in groups for rule in group["rules"]):
        rule.pop("for", None)
        if rule["alert"] in LOWERED:
            assert LOWERED[rule["alert"]][0] in rule["expr"], rule
            rule["expr"] = rule["expr"].replace(*LOWERED[rule["alert"]])
        if rule["alert"] in SHORT_RANGES:
            rule["expr"] = re.sub(r"\[\d+m\]", "[5s]", rule["expr"])
    return yaml.safe_dump({"groups": groups})


class Prometheus:
    """with Prometheus(admin URL, ...) as p. On exit, it has shown that every rule could be evaluated."""

    def __init__(self, *urls: str, findings: bool = False) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="writ-prometheus-"))
        self.address = f"127.0.0.1:{port_stem()}1"
        self.targets = [url.removeprefix("http://") for url in urls]
        self.fired: set[str] = set()
        (self.directory / "alarms.yaml").write_text(quickened(findings), "utf-8")
        (self.directory / "prometheus.yml").write_text(yaml.safe_dump({
            "global": {"scrape_interval": "1s", "evaluation_interval": "500ms"}, "rule_files": ["alarms.yaml"],
            "scrape_configs": [{"job_name": "writ", "static_configs": [{"targets": self.targets}]}]}), "utf-8")
        with (self.directory / "log").open("w", encoding="utf-8") as log:
            self.process = subprocess.Popen(["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data",
                                             f"--web.listen-address={self.address}"], cwd=self.directory, stderr=log)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        try:
            if kind:
                print((self.directory / "log").read_text("utf-8")[-1500:])
            else:
                assert not [r for g in self.get("rules")["groups"] for r in g["rules"] if r["health"] == "err"]
        finally:
            self.process.kill()
            self.process.wait()
            shutil.rmtree(self.directory)

    def get(self, path: str, **query: str) -> Any:
        with urllib.request.urlopen(f"http://{self.address}/api/v1/{path}?{urllib.parse.urlencode(query)}", timeout=60) as r:
            return json.load(r)["data"]

    def value(self, expression: str) -> float:
        return float(self.get("query", query=expression)["result"][0]["value"][1])

    def alarms(self) -> dict[str, str]:
        return {a["labels"]["alertname"]: a["annotations"]["summary"] for a in self.get("alerts")["alerts"]}

    def scrape(self, times: int = 2) -> None:
        """Until every target has been scraped so many times more. The rules have then seen all but the last."""
        node.wait(lambda: self.value("count(up)") == len(self.targets), 120)
        count = "min(count_over_time(up[1h]))"
        before = self.value(count)
        node.wait(lambda: self.value(count) >= before + times, 120)

    def fire(self, *names: str, by: Callable[[], object], repeat: bool = False) -> None:
        """The alarms are silent, and fire after the fault, or while it is repeated."""
        node.wait(lambda: not self.alarms().keys() & set(names), 120, self.alarms)
        by()
        missing = set(names)

        def fired() -> bool:
            for name, summary in self.alarms().items():
                assert not re.search("<no value>|error expanding|  |^ ", summary), summary
                missing.discard(name)
            if missing and repeat:
                by()
            return not missing

        node.wait(fired, 120, lambda: f"{missing} are missing among {self.alarms()}")
        self.fired |= set(names)

    def end(self, *names: str) -> None:
        node.wait(lambda: not self.alarms().keys() & set(names), 120, self.alarms)


def fires(*names: str) -> Callable[[Callable[[], set[str]]], Callable[[], None]]:
    """Declares the alarms of a test, which returns those that it has seen firing."""
    def declare(test: Callable[[], set[str]]) -> Callable[[], None]:
        TESTED.update(dict.fromkeys(names, test.__name__))

        def checked() -> None:
            fired = test()
            assert fired == set(names), fired ^ set(names)
        return checked
    return declare


class Altered:
    """with Altered(n) as a: a node's metrics at a.url, with the values in a.values replaced."""

    def __init__(self, n: node.Node) -> None:
        values = self.values = dict[str, int]()

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                text = n.http("GET", "/metrics")[1]
                for name, value in dict(values).items():
                    text = re.sub(rf"(?m)^{name} .*", f"{name} {value}", text)
                self.send_response(200)
                self.end_headers()
                self.wfile.write(text.encode())

            def log_message(self, *_: Any) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.server.shutdown()
        self.server.server_close()

"""Every query of deploy/grafana-dashboard.json returns data from a real Prometheus, with the labels of its legend."""
import json
import re
import sys
from pathlib import Path

from suites import needs
from support.events_node import EventsNode
from support.prometheus import Prometheus

import node

CASE_DEFAULTS = needs("prometheus")
DASHBOARD = json.loads(Path(node.ROOT, "deploy/grafana-dashboard.json").read_text("utf-8"))


def expand(query: str) -> str:
    return query.replace("$job", "writ").replace("$topic", ".*").replace("$__rate_interval", "5m")


def test_every_query_returns_data() -> None:
    objects = {"format": "json", "schema": {"type": "object"}}
    with EventsNode("--tier", "--set", "group-lag-interval=200ms") as n, Prometheus(n.me["admin"]) as p:
        n.make_topic("shop.a", value=objects, retention={"local": "1d"})
        n.make_topic("shop.b", value=objects, mode="quarantine")
        p.scrape(1)
        for topic in ("shop.a", "shop.b"):
            n.produce(topic, ["{}", "{}"])
            n.produce(topic, ["7"], check=False)
        n.kcat("-C", "-t", "shop.a", "-o", "stored", "-X", "group.id=g", "-X", "auto.offset.reset=earliest", "-e")
        assert n.events("POST", "/v1/topics/shop.a/records", {}).status == 200
        p.scrape(3)
        for target in (target for panel in DASHBOARD["panels"] for target in panel.get("targets", [])):
            node.wait(lambda t=target: p.get("query", query=expand(t["expr"]))["result"], 60, target)
            series = p.get("query", query=expand(target["expr"]))["result"]
            assert all(set(re.findall(r"{{(\w+)}}", target["legendFormat"])) <= s["metric"].keys() for s in series), (target, series)
            assert all(s["metric"].get("code") != "accepted" for s in series), series
            if re.search("writ_(verdicts|quarantined)_total", target["expr"]):  # these series began above 0
                assert float(series[0]["value"][1]) > 0, series
        for variable in (v for v in DASHBOARD["templating"]["list"] if v["type"] == "query"):
            selector, label = expand(variable["query"]).removeprefix("label_values(").removesuffix(")").rsplit(", ", 1)
            assert p.get(f"label/{label}/values", **{"match[]": selector}), variable


node.main(sys.modules[__name__])

"""Export by OTLP, decoded by OpenTelemetry's own package of the protocol."""
import contextlib
import gzip
import http.server
import os
import re
import sys
import threading
from typing import Any

from confluent_kafka import Producer
from opentelemetry.proto.collector.logs.v1.logs_service_pb2 import (
    ExportLogsServiceRequest,
)
from opentelemetry.proto.collector.metrics.v1.metrics_service_pb2 import (
    ExportMetricsServiceRequest,
)
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import (
    ExportTraceServiceRequest,
    ExportTraceServiceResponse,
)
from suites import needs

import node

CASE_DEFAULTS = needs("opentelemetry")
PARENT = "00f067aa0ba902b7"
SCHEMA = {"type": "object", "properties": {"total": {"type": "number", "minimum": 0}}}
GOOD, BAD = b'{"total": 1, "note": "SECRET"}', b'{"total": "SECRET"}'
REQUESTS = {"traces": ExportTraceServiceRequest, "metrics": ExportMetricsServiceRequest, "logs": ExportLogsServiceRequest}


class Receiver(http.server.BaseHTTPRequestHandler):
    server: "Collector"

    def do_POST(self) -> None:
        signal = self.path.removeprefix("/base/v1/")
        body = self.rfile.read(int(self.headers["Content-Length"]))
        body = gzip.decompress(body) if self.headers["Content-Encoding"] == "gzip" else body
        self.server.awake.wait()
        status, response = self.server.script.pop(0) if signal == "traces" and self.server.script else (200, b"")
        if len(body) > self.server.max_bytes:
            status, response = 413, b"<h1>Too\r\nLarge\xff</h1>"
        if status == 200:
            self.server.got.append((signal, self.headers, body))
        self.send_response(status)
        self.send_header("Content-Type", "text/html" if b"<h1>" in response else "application/x-protobuf")
        self.send_header("Content-Length", str(len(response)))
        self.end_headers()
        self.wfile.write(response)

    def log_message(self, *_: object) -> None:
        pass


class Collector(http.server.ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Receiver)
        self.got, self.script, self.awake = [], [], threading.Event()
        self.max_bytes = 1 << 20
        self.awake.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def resources(self, signal: str) -> list[Any]:
        return [REQUESTS[signal].FromString(body).ListFields()[0][1][0] for s, _, body in list(self.got) if s == signal]

    def spans(self, trace: int) -> list[Any]:
        return [s for r in self.resources("traces") for s in r.scope_spans[0].spans if s.trace_id == trace.to_bytes(16, "big")]

    def span(self, trace: int) -> Any:
        node.wait(lambda: self.spans(trace))
        (span,) = self.spans(trace)
        return span


def attributes(item: Any) -> dict[str, Any]:
    return {a.key: getattr(a.value, a.value.WhichOneof("value")) for a in item.attributes}


def apply_contracts(n: node.Node) -> None:
    topics = [{"kind": "Topic", "name": mode, "team": "t", "mode": mode, "partitions": 1, "value": {"format": "json", "schema": SCHEMA}}
              for mode in ("enforce", "quarantine", "shadow")]
    producer = {"kind": "Producer", "name": "p", "team": "t", "topics": [t["name"] for t in topics], "principals": ["anonymous"]}
    told = n.http("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "t"}, producer, *topics]})
    assert told[0] == 200, told


def send(n: node.Node, topic: str, *records: tuple[int, str, bytes], codec: str = "none") -> None:
    """One batch of (trace, flags, value)."""
    producer = Producer({"bootstrap.servers": n.kafka, "linger.ms": 30000, "compression.type": codec, "client.id": "shop",
                         "batch.num.messages": len(records)})
    producer.list_topics(topic, timeout=60)
    for trace, flags, value in records:
        producer.produce(topic, value, b"SECRET", partition=0, headers={"traceparent": f"00-{trace:032x}-{PARENT}-{flags}"})
    assert producer.flush(120) == 0


def counted(n: node.Node, what: str) -> int:
    return int(re.search(rf'^writ_otlp_{what}_total{{signal="traces"}} (\d+)', n.http("GET", "/metrics")[1], re.MULTILINE)[1])


def check_spans(n: node.Node, c: Collector) -> None:
    send(n, "enforce", (1, "00", GOOD), (2, "zz", GOOD), (0, "01", GOOD), (3, "01", GOOD), codec="zstd")
    span = c.span(3)
    assert not c.spans(1) and not c.spans(2) and not c.spans(0)
    assert (span.name, span.parent_span_id.hex(), span.status.code) == ("append enforce", PARENT, 0)
    assert attributes(span).items() >= {"messaging.kafka.offset": 3, "messaging.client.id": "shop", "writ.outcome": "accepted"}.items()
    times = [span.start_time_unix_nano, *(e.time_unix_nano for e in span.events), span.end_time_unix_nano]
    assert len(times) == 4 and times == sorted(times)
    for trace, mode, outcome, status in ((10, "enforce", "rejected", 2), (20, "quarantine", "quarantined", 2), (30, "shadow", "shadow", 0)):
        send(n, mode, (trace, "01", GOOD), (trace + 1, "01", BAD))
        span = c.span(trace + 1)
        told = attributes(span)
        assert (told["writ.outcome"], told["writ.path"], span.status.code) == (outcome, "/total", status), span
        assert told["writ.rule"] and told.get("error.type") == ("payload.invalid" if status else None), span
        assert attributes(c.span(trace))["writ.outcome"] == ("failed" if mode == "enforce" else "accepted")
    assert "another record" in c.span(10).status.message


def check_metrics_and_logs(n: node.Node, c: Collector) -> None:
    def metrics() -> dict[str, Any]:
        return {m.name: m for m in c.resources("metrics")[-1].scope_metrics[0].metrics}

    def unexported() -> set[str]:
        return set(re.findall(r"^# TYPE (\S+) \w+\n(?!#|$)", n.http("GET", "/metrics")[1], re.MULTILINE)) - set(metrics())

    node.wait(lambda: metrics()["writ_otlp_exported_total"].sum.data_points[0].as_double >= 7)
    node.wait(lambda: not unexported(), seen=unexported)  # a metric can get its first sample after the latest export
    assert metrics()["writ_requests_received_total"].sum.is_monotonic and metrics()["writ_raft_term"].gauge.data_points[0].as_double > 0
    point = metrics()["writ_http_request_seconds"].histogram.data_points[0]
    assert sum(point.bucket_counts) == point.count > 0 and len(point.bucket_counts) == len(point.explicit_bounds) + 1
    n.http("POST", "/v1/nothing", headers={"traceparent": f"00-{77:032x}-{PARENT}-01"})
    node.wait(lambda: [r for x in c.resources("logs") for r in x.scope_logs[0].log_records
                       if r.trace_id == (77).to_bytes(16, "big") and r.body.string_value == "api call" and r.severity_number == 9])
    resource = attributes(c.resources("logs")[0].resource)
    assert resource.items() >= {"service.name": "writ", "writ.node.id": 1, "site": "a,b"}.items(), resource
    assert len(c.resources("logs")[0].resource.attributes) == len(resource), "a key is repeated"
    for signal, headers, body in c.got:
        assert headers["Authorization"] == "Basic a==" and headers["Content-Type"] == "application/x-protobuf" and b"SECRET" not in body
        assert (headers["Content-Encoding"] == "gzip") == (signal == "traces")


def check_splitting(n: node.Node, c: Collector) -> None:
    """One metric is larger than a proxy's limit."""
    names = {f"{i:0200}" for i in range(90)}
    c.max_bytes = 20000
    topics = [{"kind": "Topic", "name": name, "team": "t", "partitions": 1, "value": {"format": "bytes"}} for name in names]
    assert n.http("POST", "/v1/apply", {"documents": topics})[0] == 200
    node.wait(lambda: names <= {attributes(p)["topic"] for r in c.resources("metrics") for m in r.scope_metrics[0].metrics
                                if m.name == "writ_topic_produced_records_total" for p in m.sum.data_points})
    node.wait(lambda: '"status":413,"reason":"<h1>Too  Large </h1>"' in n.log())
    c.max_bytes = 1 << 20


def check_failures(n: node.Node, c: Collector) -> None:
    c.script += [(503, b"")]
    send(n, "enforce", (40, "01", GOOD))
    c.span(40)
    assert counted(n, "dropped") == 0
    partial = ExportTraceServiceResponse(partial_success={"rejected_spans": 1, "error_message": "too old"}).SerializeToString()
    for dropped, response in ((1, (400, b"\x08\x03\x12\x14bad key 0123456789ab")), (2, (200, partial)), (3, (200, b"\n<h1>Log in</h1>"))):
        c.script += [response]
        send(n, "enforce", (40 + dropped, "01", GOOD))
        node.wait(lambda d=dropped: counted(n, "dropped") == d)
    assert not c.spans(41) and c.span(42)
    node.wait(lambda: '"reason":"bad key ************"' in n.log() and '"rejected":1,"reason":"too old"' in n.log())
    c.awake.clear()
    send(n, "enforce", *[(50, "01", GOOD)] * 3000)
    node.wait(lambda: counted(n, "dropped") > 3)


def test_export() -> None:
    c = Collector()
    env = {"OTEL_EXPORTER_OTLP_ENDPOINT": f"http://127.0.0.1:{c.server_port}/base/", "OTEL_EXPORTER_OTLP_HEADERS": "Authorization=Basic%20a==,key=0123456789ab",
           "OTEL_EXPORTER_OTLP_TRACES_COMPRESSION": "gzip", "OTEL_EXPORTER_OTLP_TIMEOUT": "600000", "OTEL_BSP_SCHEDULE_DELAY": "50",
           "OTEL_METRIC_EXPORT_INTERVAL": "500", "OTEL_RESOURCE_ATTRIBUTES": "site=old,writ.node.id=7,site = a%2Cb"}
    with node.Node(env=env) as n:
        apply_contracts(n)
        check_spans(n, c)
        check_metrics_and_logs(n, c)
        check_splitting(n, c)
        check_failures(n, c)
        n.call("term", "1")  # while the collector does not respond
        node.wait(lambda: '"event":"stopped"' in n.log())


def test_off_without_a_usable_endpoint() -> None:
    with node.Node(env={"OTEL_EXPORTER_OTLP_LOGS_ENDPOINT": "127.0.0.1:1"}) as n:
        threads = set()
        for task in os.listdir(f"/proc/{n.pid()}/task"):
            with contextlib.suppress(OSError), open(f"/proc/{n.pid()}/task/{task}/comm", encoding="utf-8") as f:
                threads.add(f.read().strip())
        assert "logstore" in threads and "otlp" not in threads and "writ_otlp" not in n.http("GET", "/metrics")[1]
        assert n.log().count("invalid OpenTelemetry setting") == 1


if __name__ == "__main__":
    node.main(sys.modules[__name__])

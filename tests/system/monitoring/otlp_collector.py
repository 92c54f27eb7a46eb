"""The OpenTelemetry Collector, built by its own builder, receives from a node and from a client that OpenTelemetry's package
instruments. WRIT_COLLECTOR names a program that is already built."""
import os
import re
import shutil
import subprocess
import sys
import tempfile

from confluent_kafka import Producer
from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
from opentelemetry.instrumentation.confluent_kafka import ConfluentKafkaInstrumentor
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from suites import needs, suite
from support.ports import port_stem

import node
from monitoring.otlp import BAD, GOOD, apply_contracts

CASE_DEFAULTS = suite("soak"), needs("opentelemetry")
MODULES = "go.opentelemetry.io/collector"
MANIFEST = f"""
dist: {{name: collector, output_path: built, debug_compilation: true}}
receivers: [{{gomod: {MODULES}/receiver/otlpreceiver v0.165.0}}]
exporters: [{{gomod: {MODULES}/exporter/debugexporter v0.165.0}}]
"""
CONFIG = """
receivers: {otlp: {protocols: {http: {endpoint: "127.0.0.1:PORT"}}}}
exporters: {debug: {verbosity: detailed, sampling_initial: 100000}}
service:
  telemetry: {metrics: {level: none}}
  pipelines:
    traces: {receivers: [otlp], exporters: [debug]}
    metrics: {receivers: [otlp], exporters: [debug]}
    logs: {receivers: [otlp], exporters: [debug]}
"""


def build(work: str) -> str:
    if not shutil.which("go"):
        sys.exit(77)
    with open(os.path.join(work, "manifest.yaml"), "w", encoding="utf-8") as f:
        f.write(MANIFEST)
    subprocess.run(["go", "run", f"{MODULES}/cmd/builder@v0.165.0", "--config", "manifest.yaml"], cwd=work, check=True)
    return os.path.join(work, "built", "collector")


def check(url: str, output: str) -> None:
    def text() -> str:
        with open(output, encoding="utf-8") as f:
            return f.read()

    def spans(name: str) -> list[tuple[str, str, str, str]]:
        """Trace, parent, ID and status."""
        return re.findall(rf"Trace ID +: (\w+)\n +Parent ID +: (\w*)\n +ID +: (\w+)\n +Name +: {name}\n(?:.*\n)+? +Status code +: (\w+)", text())

    node.wait(lambda: "Everything is ready" in text(), seen=text)
    with node.Node(env={"OTEL_EXPORTER_OTLP_ENDPOINT": url, "OTEL_EXPORTER_OTLP_COMPRESSION": "gzip",
                        "OTEL_METRIC_EXPORT_INTERVAL": "2000"}) as n:
        apply_contracts(n)
        provider = TracerProvider()
        provider.add_span_processor(SimpleSpanProcessor(OTLPSpanExporter(url + "/v1/traces")))
        producer = ConfluentKafkaInstrumentor.instrument_producer(Producer({"bootstrap.servers": n.kafka}), provider)
        for value in (GOOD, BAD):
            producer.produce("enforce", value)
            assert producer.flush(120) == 0
        node.wait(lambda: len(spans("append enforce")) == 2, seen=text)
        sent = [(trace, span) for trace, _, span, _ in spans("enforce send")]
        assert [(trace, parent, status) for trace, parent, _, status in spans("append enforce")] == \
            [(*sent[0], "Unset"), (*sent[1], "Error")], sent
        for sight in ("writ.path: Str(/total)", "Name: writ_journal_sync_seconds", "DataType: Histogram", "Body: Str(ready)"):
            node.wait(lambda s=sight: s in text())
        assert "export failed" not in n.log() and "SECRET" not in text()


def test_real_collector() -> None:
    port = f"{port_stem()}1"
    with tempfile.TemporaryDirectory() as work:
        config, output = os.path.join(work, "config.yaml"), os.path.join(work, "output")
        with open(config, "w", encoding="utf-8") as f:
            f.write(CONFIG.replace("PORT", port))
        with open(output, "w", encoding="utf-8") as f, \
                subprocess.Popen([os.environ.get("WRIT_COLLECTOR") or build(work), "--config", config], stdout=f, stderr=f) as collector:
            try:
                check(f"http://127.0.0.1:{port}", output)
            finally:
                collector.kill()


if __name__ == "__main__":
    node.main(sys.modules[__name__])

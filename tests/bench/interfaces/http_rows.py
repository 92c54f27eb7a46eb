"""The node's time for a record over HTTP, in batches of 100, and the time of `writ read`."""
import contextlib
import functools
import http.server
import resource
import subprocess
import threading
import time
from collections.abc import Callable, Iterator

import shipments
from measuring import TIMEOUT_S, BenchNode, Measurement, Row, repeat_until
from support.events_node import connect, request

RECORDS, BATCH = 5000, 100
MARKER = b'"carrier"'  # once in each record
Reader = Callable[[BenchNode, str, int], int]  # returns how many records it has received


def filled_topic(node: BenchNode, form: str, size: int, count: int) -> str:
    topic = node.new_topic(form, shipments.SCHEMAS[form])
    node.produce_batches(topic, shipments.encoded(form, size), count, BATCH)
    return topic


def post_batches(form: str, node: BenchNode, size: int) -> float:
    topic, count = filled_topic(node, form, size, 1), RECORDS // size
    body = b"\n".join(shipments.encoded("json", size) * (BATCH // shipments.DISTINCT))

    def post() -> None:
        with contextlib.closing(connect(node.url())) as connection:
            for _ in range(count // BATCH):
                reply = request(connection, "POST", f"/v1/topics/{topic}/records", body, {"Content-Type": "application/x-ndjson"})
                assert reply.status == 200, reply
    return node.time_of(post) / count


def produce_batches(form: str, node: BenchNode, size: int) -> float:
    return node.produce_batches(filled_topic(node, form, size, 1), shipments.encoded(form, size), RECORDS // size, BATCH)


def read_pages(node: BenchNode, topic: str, count: int) -> int:
    position, received = "from=earliest", 0
    with contextlib.closing(connect(node.url())) as connection:
        for _ in range(count):
            reply = request(connection, "GET", f"/v1/topics/{topic}/records?limit={BATCH}&{position}")
            position, received = "cursor=" + reply.json["next"], received + reply.body.count(MARKER)
            if received >= count:
                break
    return received


def read_stream(node: BenchNode, topic: str, count: int) -> int:
    reply = node.events("GET", f"/v1/topics/{topic}/records?from=earliest&limit={count}", headers={"Accept": "text/event-stream"})
    return int(reply.body.count(MARKER))


def work_on_queue(node: BenchNode, topic: str, count: int) -> int:
    queue, received = f"/v1/topics/{topic}/queues/workers-{topic}", 0
    with contextlib.closing(connect(node.url())) as connection:
        for _ in range(count):
            items = request(connection, "POST", f"{queue}/take?max={BATCH}&wait=20s&lock=2m").json["items"]
            reply = request(connection, "POST", f"{queue}/acknowledge", {"receipts": [item["receipt"] for item in items]})
            assert reply.status == 200, reply
            if (received := received + len(items)) >= count:
                break
    return received


def receive_webhook(node: BenchNode, topic: str, count: int) -> int:
    batches: list[int] = []

    class Receiver(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_POST(self) -> None:
            batches.append(self.rfile.read(int(self.headers["Content-Length"])).count(MARKER))
            self.wfile.write(b"HTTP/1.1 204 No Content\r\n\r\n")

    def has_all() -> bool:
        time.sleep(0.01)
        return sum(batches) >= count

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver, bind_and_activate=False) as server:
        server.request_queue_size = 256
        server.server_bind()
        server.server_activate()
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        node.apply({"kind": "Webhook", "name": topic, "team": "freight", "topic": topic, "start": "earliest", "batch_size": BATCH,
                    "url": f"http://127.0.0.1:{server.server_port}/"})
        repeat_until(has_all, "the webhook's deliveries")
        server.shutdown()
    return sum(batches)


def kcat_words(node: BenchNode, topic: str, count: int) -> list[str]:
    return ["kcat", "-C", "-q", "-b", node.kafka, "-t", topic, "-c", str(count)]


def fetch(node: BenchNode, topic: str, count: int) -> int:
    return len(subprocess.run([*kcat_words(node, topic, count), "-f", "."], stdout=subprocess.PIPE, timeout=TIMEOUT_S, check=True).stdout)


def read_new_topic(reader: Reader, form: str, node: BenchNode, size: int) -> float:
    """A node keeps the JSON of the records that it has served, so each round reads a topic of its own."""
    count = RECORDS // size
    topic = filled_topic(node, form, size, count)

    def read() -> None:
        received = reader(node, topic, count)
        assert received == count, f"{received} of {count} records"
    return node.time_of(read) / count


def time_command(node: BenchNode, words: list[str], count: int) -> float:
    """The time of the command and of the node together."""
    def children_s() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    def run() -> None:
        lines = subprocess.run(words, capture_output=True, timeout=TIMEOUT_S, check=True).stdout.count(b"carrier")
        assert lines == count, f"{lines} of {count} records"
    before = children_s()
    return (node.time_of(run) + children_s() - before) / count


def prepare_read(node: BenchNode, size: int) -> tuple[Measurement, Measurement]:
    count = 4 * RECORDS // size
    topic = filled_topic(node, "json", size, count)
    return (functools.partial(time_command, node, node.command("read", topic, "--from", "start", "-o", "json"), count),
            functools.partial(time_command, node, [*kcat_words(node, topic, count), "-J"], count))


def rows(node: BenchNode, before: BenchNode | None) -> Iterator[Row]:
    def row(name: str, job: Callable[[BenchNode, int], float], over_kafka: Callable[[BenchNode, int], float], has_target: bool = True) -> Row:
        baseline = functools.partial(job, before) if before else functools.partial(over_kafka, node)
        return Row("HTTP: " + name, "Release 0.7.0" if before else "Kafka protocol", 0.5 if before and has_target else None,
                   lambda size: (functools.partial(job, node, size), functools.partial(baseline, size)))

    def reading(name: str, reader: Reader, form: str) -> Row:
        return row(name, functools.partial(read_new_topic, reader, form), functools.partial(read_new_topic, fetch, form))

    for form, title in shipments.FORMATS.items():
        yield row(f"batches to {title}", functools.partial(post_batches, form), functools.partial(produce_batches, form),
                  form in ("avro", "protobuf"))
    for form, title in shipments.FORMATS.items():
        yield reading(f"pages of {title}", read_pages, form)
    yield reading("Server-Sent Events", read_stream, "json")
    yield reading("queue", work_on_queue, "json")
    yield reading("webhook", receive_webhook, "json")
    yield Row("`writ read`", "`kcat -J`", 1, functools.partial(prepare_read, node))

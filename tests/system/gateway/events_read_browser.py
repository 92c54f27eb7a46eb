"""Chromium's EventSource on another origin, behind nginx, with the script and the configuration of
docs/how-to/http.md; and many streams on one node."""
import contextlib
import http.server
import json
import os
import pathlib
import resource
import shutil
import signal
import subprocess
import sys
import threading
from collections.abc import Iterator

from suites import suite
from support.events_node import EventsCluster, EventsNode
from support.events_reader import Stream, apply
from support.examples import example
from support.ports import is_free, port_stem

from gateway.events_gateway import threads
from node import main, wait

CASE_DEFAULTS = suite("soak")
MANUAL = "docs/how-to/http.md"
ANYONE = """{kind: Producer, name: anyone, team: shop, topics: ["*"], principals: [anonymous]}"""
PAGE = """<script>
const events = "%s", seen = [];
function show(record) { seen.push(record.value.id); }
setInterval(() => fetch("/seen", {method: "POST", body: JSON.stringify({cursor, seen})}), 200);
%s</script>"""


@contextlib.contextmanager
def running(*command: str) -> Iterator[None]:
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True) as process:
        try:
            yield
        finally:
            os.killpg(process.pid, signal.SIGKILL)


@contextlib.contextmanager
def nginx(c: EventsCluster) -> Iterator[str]:
    port = port_stem() * 10 + 1
    site = example(MANUAL, "nginx").replace("listen 8080", f"listen 127.0.0.1:{port}").replace("/var/log/nginx", c.base)
    for number in 1, 2, 3:
        site = site.replace(f"node{number}:9492", c.url(number).removeprefix("http://"))
    temporary = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    pathlib.Path(c.base, "nginx.conf").write_text(
        f"daemon off; master_process off; pid nginx.pid; events {{}} http {{ access_log off; {temporary} {site} }}")
    with running(shutil.which("nginx") or "/usr/sbin/nginx", "-p", c.base, "-c", "nginx.conf", "-e", "stderr"):
        wait(lambda: not is_free(port))
        yield f"http://127.0.0.1:{port}"


def backend(c: EventsCluster, events: str, state: dict) -> http.server.ThreadingHTTPServer:
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body = (PAGE % (events, example(MANUAL, "ticket"))).encode()
            if self.path == "/my-backend/ticket":
                state["tickets"] += 1
                body = c.events("POST", "/v1/topics/orders/tickets", {"where": "/customer=c1", "ttl": "12s"},
                                token=c.status["token"]).body
            self.send_response(200)
            self.send_header("Content-Type", "text/html")
            self.end_headers()
            self.wfile.write(body)

        def do_POST(self) -> None:
            state.update(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_: object) -> None:
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def test_chromium_behind_nginx() -> None:
    state: dict = {"tickets": 0, "cursor": "", "seen": []}
    with EventsCluster() as c, nginx(c) as events, backend(c, events, state) as server:
        c.make_topic("orders", partitions=1000, replicas=3)
        apply(c, ANYONE)

        def send(first: int) -> None:
            c.produce("orders", [f"{i}|" + json.dumps({"id": i, "customer": f"c{i % 2}"}) for i in range(first, first + 1000)],
                      "-K|", "-X", "enable.idempotence=true")
            wait(lambda: len(state["seen"]) >= (first + 1000) // 2, 120, lambda: len(state["seen"]))

        with running("chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--no-proxy-server",
                     "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", f"--user-data-dir={c.base}/chromium",
                     f"http://127.0.0.1:{server.server_port}/"):
            wait(lambda: state["cursor"], 120)
            send(0)
            open_at: list[int] = []
            wait(lambda: open_at.extend(at for at in (1, 2, 3) if c.metric("writ_events_streams", at)) or open_at)
            serving = open_at[0]
            c.call("kill", str(serving))
            send(1000)
            c.call("start", str(serving), "--wait")
            tickets = state["tickets"]
            wait(lambda: state["tickets"] > tickets)
            send(2000)
        server.shutdown()
        assert sorted(state["seen"]) == list(range(1, 3000, 2))
        assert "writ_ticket_" not in pathlib.Path(c.base, "events.log").read_text()


def test_memory_of_10000_streams() -> None:
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with EventsNode() as n:
        n.make_topic("orders", partitions=3)
        apply(n, ANYONE)
        Stream(n, "orders").close()
        before = n.private_bytes()
        streams = [Stream(n, "orders") for _ in range(10000)]
        n.produce("orders", ["x" * 200])
        assert {s.value() for s in streams} == {"x" * 200}
        each = (n.private_bytes() - before) // len(streams)
        print(f"{each} bytes for each stream")
        loops = sum(name.startswith("writ-gateway") for name in threads(n))
        assert each < 16000 and 1 <= n.metric("writ_events_read_decoded_total") <= loops


if __name__ == "__main__":
    main(sys.modules[__name__])

"""The web page of the first tutorial, opened in Chromium."""
import http.server
import pathlib
import sys
import tempfile
import threading

from suites import suite
from support.examples import example
from support.transcripts import typed
from support.tutorials import with_variables
from tools.dev import Dev

from gateway.events_read_browser import running
from node import main, wait

CASE_DEFAULTS = suite("soak")
PAGE = "docs/start/first-contract.md"
REPORT = """<script>
setInterval(() => fetch("/", {method: "POST", body: orders.textContent}), 100);
</script>"""


def check_page(root: pathlib.Path) -> None:
    shown = [""]

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(200)
            self.send_header("Content-Type", "text/html")
            self.end_headers()
            self.wfile.write(((root / "shop/orders.html").read_text() + REPORT).encode())

        def do_POST(self) -> None:
            shown[0] = self.rfile.read(int(self.headers["Content-Length"])).decode()
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_: object) -> None:
            pass

    (root / "tmp").mkdir()
    typed(example(PAGE, "contract"), str(root))
    with Dev(root, "-f", "shop/orders.yaml") as dev, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        variables = {"WRIT_SERVER": dev.at["admin"], "WRIT_EVENTS": dev.at["events"]}
        typed("cd /tmp/shop\n" + with_variables(example(PAGE, "send") + example(PAGE, "watch")), str(root), **variables)
        with running("chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--no-proxy-server",
                     "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", f"--user-data-dir={root}/chromium",
                     f"http://127.0.0.1:{server.server_port}/orders.html"):
            wait(lambda: shown[0] == '{"total":9.8}\n', 120, lambda: shown[0])
            typed(example(PAGE, "send-again"), str(root), **variables)
            wait(lambda: shown[0] == '{"total":9.8}\n{"total":25}\n', 120, lambda: shown[0])
        server.shutdown()


def test_page_shows_records() -> None:
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as root:
        check_page(pathlib.Path(root))


if __name__ == "__main__":
    main(sys.modules[__name__])

"""This release's commands with nodes of earlier releases."""
import contextlib
import http.server
import json
import subprocess
import sys
import threading

from suites import needs
from support.releases import Upgraded, files_of

from node import BINARY, main


@contextlib.contextmanager
def node_of(version):
    """Yields the address of a server that claims this version, and the other requests that it has received."""
    requests = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            if self.path != "/healthz":
                requests.append(self.path)
            body = json.dumps({"alive": True, "version": version} if self.path == "/healthz" else {"items": []}).encode()
            with contextlib.suppress(ConnectionError):  # the command reads only the first byte of its probe
                self.send_response(200)
                self.end_headers()
                self.wfile.write(body)

        def log_message(self, *words):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", requests
        server.shutdown()


def run(node, *words):
    """node: an address or a data directory."""
    where = "--server" if node.startswith("http") else "--data"
    return subprocess.run([BINARY, *words, where, node], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False)


def test_a_node_before_0_7_0_is_refused():
    for version in "0.1.0", "0.6.9":
        with node_of(version) as (server, requests):
            for words in "get topics", "delete topic a", "redrive a", "read a", "client-config kcat", "doctor", "export":
                done = run(server, *words.split())
                assert done.returncode == 1 and done.stderr.count(f"runs release {version}") == 1 and not requests, (done, requests)
            assert run(server, "status").returncode == 0 and requests
    for version in "0.7.0", "0.10.0", "1.0.0":
        with node_of(version) as (server, _):
            assert run(server, "get", "topics").returncode == 0


@needs("0.1.0", "0.6.0")
def test_status_reaches_the_nodes_that_other_commands_refuse():
    for release in "0.1.0", "0.6.0":
        with Upgraded(1, release) as c:
            assert f"runs release {release}" in run(c.data, "get", "topics").stderr
            assert release in run(c.data, "status", "-o", "table").stdout


@needs("0.7.0")
def test_settings_for_nodes_of_0_7_0_move_no_keys():
    with Upgraded(1, "0.7.0") as c:
        def check():
            done = run(c.data, "client-config", "kcat")
            assert "partitioner" not in done.stdout and "timeout.ms" in done.stdout and "use --topic" in done.stderr, done

        check()
        subprocess.run([files_of("0.7.0")[0], "upgrade", "--edition", "2027", "--data", c.data], capture_output=True, timeout=60, check=True)
        check()


if __name__ == "__main__":
    main(sys.modules[__name__])

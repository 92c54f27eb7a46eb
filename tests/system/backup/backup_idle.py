"""writ backup into a store that closes connections which stood idle, as real ones do: a backup that reads
records for a while goes on, on a new connection."""
import http.server
import ssl
import subprocess
import threading
from typing import ClassVar

from suites import suite
from support.backups import Place, backup, writ

from node import Node, main

CASE_DEFAULTS = suite("gate")


class Closing(http.server.BaseHTTPRequestHandler):
    """A store without signatures, which closes after each answer and does not say so before."""
    protocol_version = "HTTP/1.1"
    files: ClassVar[dict[str, bytes]] = {}

    def answer(self, status: int, body: bytes = b"") -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
        self.close_connection = True

    def do_PUT(self) -> None:
        self.files[self.path] = self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(200)

    def do_GET(self) -> None:
        found = self.files.get(self.path)
        self.answer(404 if found is None else 200, found or b"")

    def do_DELETE(self) -> None:
        self.files.pop(self.path, None)
        self.answer(200)

    def log_message(self, format: str, *args: object) -> None:
        pass


def test_a_store_that_closes_idle_connections() -> None:
    with Place() as place, Node("--governance", "off") as n:
        cert, key = place / "crt", place / "key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj",
                        "/CN=localhost", "-addext", "subjectAltName=DNS:localhost", "-keyout", key, "-out", cert],
                       check=True, capture_output=True)
        with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Closing) as store:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(cert, key)
            store.socket = tls.wrap_socket(store.socket, server_side=True)
            threading.Thread(target=store.serve_forever, daemon=True).start()
            env = {"AWS_ACCESS_KEY_ID": "k", "AWS_SECRET_ACCESS_KEY": "s", "SSL_CERT_FILE": cert,
                   "AWS_ENDPOINT_URL": f"https://localhost:{store.server_port}"}
            for topic in ("a", "b", "c"):
                n.produce(topic, [f"{i}".rjust(1000, "x") for i in range(6000)])
            backup(n, "s3://backups/week", env=env)
            assert "18000 records" in writ("backup", "s3://backups/week", "--verify", env=env).stdout
            store.shutdown()


if __name__ == "__main__":
    import __main__
    main(__main__)

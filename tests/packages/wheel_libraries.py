"""What the wheel's program loads only on demand. tests/packages/wheel runs this with pytest on a bare system."""
import http.client
import http.server
import ssl
import subprocess
import threading
import urllib.parse

import pytest

CONTRACT = "{kind: Team, name: shop}\n---\n{kind: Topic, name: orders, team: shop, value: {format: json, schema: {type: object}}}\n"


class Empty(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.clients.append(self.connection.getpeercert())
        self.send_error(404)


@pytest.fixture
def server():
    """An HTTPS server whose certificate is among the system's authorities."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("local.crt", "local.key")
    context.load_verify_locations("local.crt")
    context.verify_mode = ssl.CERT_OPTIONAL
    with http.server.HTTPServer(("127.0.0.1", 0), Empty) as made:
        made.socket = context.wrap_socket(made.socket, server_side=True)
        made.clients, made.url = [], f"https://127.0.0.1:{made.server_port}"
        threading.Thread(target=made.serve_forever, daemon=True).start()
        yield made
        made.shutdown()


def run(*words, text=""):
    return subprocess.run(["writ", *words], input=text, capture_output=True, text=True, timeout=120, check=False).stderr


def test_libcurl_trusts_the_systems_authorities(writ, server):
    said = run("registry", "import", server.url, "--server", writ["admin"])
    assert server.clients, said


def test_the_legacy_provider_opens_an_old_key_store(server):
    said = run("get", "topics", "--server", server.url, "--client-certificate", "legacy.p12")
    assert server.clients and server.clients[0]["subject"] == ((("commonName", "localhost"),),), said


def test_wslay_serves_a_websocket(writ):
    said = run("apply", "-f", "-", "--server", writ["admin"], text=CONTRACT)
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(writ["events"]).netloc, timeout=120)
    connection.request("GET", "/v1/topics/orders/records", headers={
        "Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==", "Sec-WebSocket-Version": "13"})
    response = connection.getresponse()
    assert response.status == 101, (said, response.read())

"""A server that the proxy does not reach is reached directly, as releases up to 0.2.0 did. Loopback addresses never use a
proxy, so the test runs in a network namespace of its own, which has ADDRESS."""
import http.server
import socket
import sys
import threading

from backup.backup_bucket import Store
from schemas.importing import Source, record
from support.backups import Place, backup, writ
from support.issuer import Issuer
from support.namespace import enter_namespace
from support.tls_door import Authority

import node
from connections.outgoing import Proxy, copy, with_tls

ADDRESS = "192.0.2.1"


def expose(port: int) -> str:
    """Makes a port of loopback reachable at ADDRESS."""
    listener = socket.create_server((ADDRESS, 0))

    def serve() -> None:
        while True:
            client, upstream = listener.accept()[0], socket.create_connection(("127.0.0.1", port))
            for pair in ((client, upstream), (upstream, client)):
                threading.Thread(target=copy, args=pair, daemon=True).start()

    threading.Thread(target=serve, daemon=True).start()
    return f"{ADDRESS}:{listener.getsockname()[1]}"


class Unreachable(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.server.seen.append(self.path)
        self.send_error(503)

    do_HEAD = do_PUT = do_CONNECT = do_GET

    def log_message(self, *_: object) -> None:
        pass


def test_direct_when_the_proxy_fails() -> None:
    enter_namespace(f"ip address add {ADDRESS}/32 dev lo")
    down = {name: "http://127.0.0.1:1" for name in ("http_proxy", "https_proxy")} | {"no_proxy": ""}
    with Place() as place, Issuer("EdDSA") as issuer, Store() as store, Proxy(1) as denying, Proxy(1) as failing:
        failing.RequestHandlerClass = Unreachable
        authority = Authority(place.path)
        certificate = authority.issue("server", ADDRESS)
        keys = with_tls(http.server.ThreadingHTTPServer(("127.0.0.1", 0), issuer.server.RequestHandlerClass), certificate)
        threading.Thread(target=keys.serve_forever, daemon=True).start()
        issuer.url = "https://" + expose(keys.server_port)
        settings = {"oauth-issuer": issuer.url, "oauth-audience": "writ", "oauth-jwks-ca": authority.path}
        flags = [word for k, v in settings.items() for word in ("--set", f"{k}={v}")]
        with node.Node("--governance", "off", *flags, env={"https_proxy": down["https_proxy"], "no_proxy": ""}) as n, \
                with_tls(Source({"a": [(7, record("A"), {})]}), certificate) as source:
            node.wait(lambda: "writ_oauth_issuer_reachable 1" in n.http("GET", "/metrics")[1], seen=n.log)
            assert n.log().count("connecting directly") == 1, n.log()
            bucket = {**store.env, "AWS_ENDPOINT_URL_S3": "http://" + expose(store.server_port)}
            for i, env in enumerate((down, failing.env())):
                told = backup(n, f"s3://bucket/{i}", env={**bucket, **env}).stderr
                assert told.count("Connecting directly") == 1 and f"/bucket/{i}/manifest.json" in store.objects, told
            assert failing.seen
            url = "https://" + expose(source.server_port)
            for env in (down, failing.env(), denying.env("hidden")):
                done = writ("registry", "import", url, "--data", n.data, env={**env, "SSL_CERT_FILE": authority.path})
                assert done.stderr.count("Connecting directly") == 1 and "hidden" not in done.stderr, done.stderr
            told = writ("registry", "import", f"https://{ADDRESS}:1", "--data", n.data, env=denying.env("hidden"), check=False).stderr
            assert "status 407" in told and "directly: " in told and "hidden" not in told and "Warning" not in told, told


if __name__ == "__main__":
    node.main(sys.modules[__name__])

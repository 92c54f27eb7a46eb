"""A server that the proxy does not reach is reached directly only if no_proxy names it. Loopback addresses never use a
proxy, so the test runs in a network namespace of its own, which has ADDRESS."""
import http.server
import socket
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from backup.backup_bucket import Store
from schemas.importing import Source, record
from support.backups import Place, backup, writ
from support.issuer import Issuer
from support.namespace import enter_namespace
from support.tls_door import Authority

import node
from connections.outgoing import Proxy, copy, with_tls

ADDRESS = "192.0.2.1"
REACHED: list[int] = []  # the port of each connection to ADDRESS


def expose(port: int) -> str:
    """Makes a port of loopback reachable at ADDRESS."""
    listener = socket.create_server((ADDRESS, 0))

    def serve() -> None:
        while True:
            client, upstream = listener.accept()[0], socket.create_connection(("127.0.0.1", port))
            REACHED.append(port)
            for pair in ((client, upstream), (upstream, client)):
                threading.Thread(target=copy, args=pair, daemon=True).start()

    threading.Thread(target=serve, daemon=True).start()
    return f"{ADDRESS}:{listener.getsockname()[1]}"


class Unreachable(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.server.seen.append(self.path)
        self.send_error(502)

    do_HEAD = do_PUT = do_CONNECT = do_GET

    def log_message(self, *_: object) -> None:
        pass


def test_a_proxy_that_fails_is_not_bypassed() -> None:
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
            node.wait(lambda: "through the proxy" in n.log(), seen=n.log)
            assert "writ_oauth_issuer_reachable 0" in n.http("GET", "/metrics")[1]
            bucket = {**store.env, "AWS_ENDPOINT_URL_S3": "http://" + expose(store.server_port)}
            with ThreadPoolExecutor() as pool:  # each repeats its request for two minutes
                runs = [(pool.submit(backup, n, "s3://bucket/b", env={**bucket, **env}, check=False), reason)
                        for env, reason in ((down, "through the proxy 127.0.0.1:1 (see no_proxy)"), (failing.env(), "502"))]
            for run, reason in runs:
                assert run.result().returncode != 0 and reason in run.result().stderr, run.result()
            importing = "registry", "import", "https://" + expose(source.server_port), "--data", n.data
            for env in (down, failing.env(), denying.env("hidden")):
                done = writ(*importing, env={**env, "SSL_CERT_FILE": authority.path}, check=False)
                assert done.returncode != 0 and "see no_proxy" in done.stderr and "hidden" not in done.stderr, done
            assert failing.seen and not REACHED, REACHED

            direct = {**down, "no_proxy": ADDRESS}
            backup(n, "s3://bucket/b", env={**bucket, **direct})
            writ(*importing, env={**direct, "SSL_CERT_FILE": authority.path})
            assert len(set(REACHED)) == 2 and "/bucket/b/manifest.json" in store.objects


if __name__ == "__main__":
    node.main(sys.modules[__name__])

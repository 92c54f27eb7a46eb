"""Issuers that differ from the usual: servers on loopback that behave as Kubernetes and Amazon Cognito do."""
import http.server
import json
import pathlib
import ssl
import sys
import threading
import time

from connections.key_files import company
from support.issuer import Issuer, encode
from support.serving import Served

from access.oauth import logs_in
from node import main, wait

LISTENER = "oauth=127.0.0.1:0 login=oauthbearer"


def test_kubernetes() -> None:
    """A private authority, a bearer token that rotates, and one media type for each document."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            kind = "application/jwk-set+json" if self.path == "/keys" else "application/json"
            accepted = [item.split(";")[0].strip() for item in self.headers["Accept"].split(",")]
            status = 403 if self.headers["Authorization"] != "Bearer second" else 200 if kind in accepted else 406
            body = json.dumps(issuer.get(self.path)).encode() if status == 200 else b""
            self.send_response(status)
            self.send_header("Content-Type", kind)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: object) -> None:
            pass

    with company(), Issuer("ES256") as issuer, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("node.chain", "node.key")
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        issuer.url = f"https://127.0.0.1:{server.server_port}"
        settings = {"listener": LISTENER, "oauth_issuer": issuer.url, "oauth_audience": "writ", "oauth_jwks_ca": "root.crt"}
        with Served(**settings) as n:
            wait(lambda: "set oauth-jwks-token-file" in str(n.status()["alarms"]), seen=n.log)
        pathlib.Path("token").write_text("first")
        with Served(**settings, oauth_jwks_token_file="token") as n:
            wait(lambda: "does not accept the token" in str(n.status()["alarms"]), seen=n.log)
            pathlib.Path("token").write_text("second\n")
            wait(lambda: "issuer" not in str(n.status()["alarms"]), seen=n.log)
            assert logs_in(n.listener(), issuer.token("system:serviceaccount:shop:orders", aud=["writ"]))
            assert "second" not in n.log()
        issuer.url += "/other"
        with Served(**settings, oauth_jwks_token_file="token") as n:
            wait(lambda: f'different issuer than oauth-issuer: "{issuer.url}"' in str(n.status()["alarms"]), seen=n.log)
        server.shutdown()


def test_cognito() -> None:
    """Access tokens name the application in "client_id" and have no "aud"."""
    def token(**claims: str) -> str:
        key = issuer.keys[0]
        parts = ({"alg": key.algorithm, "kid": key.kid}, {"iss": issuer.url, "sub": "a", "exp": int(time.time()) + 900} | claims)
        text = ".".join(encode(json.dumps(part).encode()) for part in parts)
        return text + "." + encode(key.sign(text.encode()))

    with Issuer("ES256") as issuer:
        with Served(listener=LISTENER, oauth_issuer=issuer.url, oauth_audience="one") as n:
            wait(lambda: "keys are here" in n.log())
            assert not logs_in(n.listener(), token(client_id="one"))
            assert "see oauth-audience-claim" in n.log()
        with Served(listener=LISTENER, oauth_issuer=issuer.url, oauth_audience="one , two", oauth_audience_claim="client_id") as n:
            wait(lambda: "keys are here" in n.log())
            at = n.listener()
            assert logs_in(at, token(client_id="one")) and logs_in(at, token(client_id="two"))
            for claims in ({"client_id": "on"}, {"client_id": ""}, {"client_id": "one , two"}, {"aud": "one"}):
                assert not logs_in(at, token(**claims)), claims


if __name__ == "__main__":
    main(sys.modules[__name__])

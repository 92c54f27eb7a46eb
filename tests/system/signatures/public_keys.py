"""Whoever consumes checks signatures without a secret of the cluster's: public keys are for everybody."""
import os
import subprocess
import sys
import tempfile

from node import BINARY, ROOT, Node, main

sys.path.insert(0, os.path.join(ROOT, "governance", "clients", "python"))
from writ_sign import SIGNATURE_HEADER, Keys, Refused, Signer

WORLD = """
{kind: Team, name: shop}
---
{kind: Producer, name: web, team: shop, topics: [shop.*], principals: [anonymous], keys: [{id: k1, public_key: "%s"}]}
"""


def writ(n: Node, *words: str, stdin: str = "") -> str:
    return subprocess.run([BINARY, *words], text=True, input=stdin, stdout=subprocess.PIPE, timeout=60, check=True,
                          env=dict(os.environ, WRIT_SERVER=n.me["admin"], WRIT_TOKEN=n.status["token"])).stdout


def test_without_a_token() -> None:
    with Node() as n, tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "key")
        made = writ(n, "key", "new", "--kid", "web/k1", "--out", path)
        public = made.split("public_key:")[1].split()[0]
        writ(n, "apply", "-f", "-", stdin=WORLD % public)
        headers = [(SIGNATURE_HEADER, Signer.from_file(path).sign("shop.orders", b"k", b"v", []))]
        keys = Keys([n.me["admin"]])
        assert keys.verify("shop.orders", b"k", b"v", headers)["kid"] == "web/k1"
        try:
            keys.verify("shop.orders", b"k", b"w", headers)
            raise AssertionError("another value passes")
        except Refused as refused:
            assert refused.code == "invalid"

        # The same as JOSE knows it.
        status, jwks, answer = n.http("GET", "/v1/jwks", token=False)
        assert status == 200 and [k["kid"] for k in jwks["keys"]] == ["web/k1"]
        assert jwks["keys"][0]["x"] == public
        assert n.http("GET", "/v1/jwks", token=False, headers={"If-None-Match": answer["ETag"]})[0] == 304

        # A revoked key is not good any more; what it was is told, without the reason.
        writ(n, "key", "revoke", "web", "k1", "--reason", "lost laptop")
        assert n.http("GET", "/v1/jwks?producer=web", token=False)[1] == {"keys": []}
        (old,) = n.http("GET", "/v1/jwks?history=true", token=False)[1]["keys"]
        assert old["revoked_at"].startswith("20")
        (told,) = n.http("GET", "/v1/producers/web/keys", token=False)[1]["items"]
        assert told["state"] == "revoked" and told["reason"] is None
        assert n.http("GET", "/v1/producers/web/keys")[1]["items"][0]["reason"] == "lost laptop"

        # Nothing else has opened.
        for closed in ("/v1/producers", "/v1/producers/web", "/v1/status"):
            assert n.http("GET", closed, token=False)[0] == 401
        assert n.http("POST", "/v1/producers/web/keys/k1/revoke", {"reason": "x"}, token=False)[0] == 401


if __name__ == "__main__":
    import __main__
    main(__main__)

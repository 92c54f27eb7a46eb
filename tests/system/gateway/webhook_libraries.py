"""Programs that we did not write verify our requests: the standardwebhooks libraries, and OpenSSL's Ed25519."""
import base64
import json
import pathlib
import subprocess
import sys

import standardwebhooks
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
from manual.pages_operations import typed
from suites import needs, suite
from support.events_node import EventsNode
from support.examples import example
from support.ports import port_stem
from support.team_member import MemberNode
from support.webhook_receiver import POLICY, Delivery, Receiver, apply, writ

from node import main, wait

CASE_DEFAULTS = needs("confluent")
VALUES = ['{"name": "Müller \U0001f600", "n": 1.10}'.encode(), b"plain text\n", b"\xff\x00", b"[]"]
JAVASCRIPT = """
const {Webhook} = require("standardwebhooks");
const [secrets, deliveries] = JSON.parse(require("fs").readFileSync(0, "utf8"));
for (const secret of secrets) for (const [body, headers] of deliveries) new Webhook(secret).verify(body, headers);
"""


def deliveries_during_a_rotation(n: EventsNode, r: Receiver) -> tuple[list[dict[str, str]], list[Delivery]]:
    n.make_topic("shop.a")
    apply(n, POLICY, r.hook("a", "shop.a"))
    keys = [json.loads(writ(n, "webhook", "secret", "a", "-o", "json", *flag)) for flag in ([], ["--rotate"])]
    writ(n, "webhook", "test", "a")
    for value in VALUES:
        reply = n.events("POST", "/v1/topics/shop.a/records", value, {"Content-Type": "application/octet-stream"})
        assert reply.status == 200, reply
    wait(lambda: len({d.headers["webhook-id"] for d in r.of("a")}) == 1 + len(VALUES))
    return keys, r.of("a")


def test_how_to_and_python() -> None:
    with Receiver() as r, MemberNode() as n:
        typed(example("docs/how-to/webhooks.md", "administrator"), n.base, **n.administrator())
        lines = example("docs/how-to/webhooks.md", "webhook").replace("8099", f"{port_stem()}1")
        lines = lines.replace("python3 receiver.py", f"{sys.executable} receiver.py >received")
        shown = typed(lines + "until grep total received; do sleep 0.1; done", n.base, **n.admit("shop"))
        assert all(part in shown for part in ("The test was delivered", "webhook.receipts", "received {'total': 9.8}")), shown
        writ(n, "access", "off")
        writ(n, "delete", "webhook", "receipts")
        writ(n, "delete", "policy", "shop-webhooks")
        keys, deliveries = deliveries_during_a_rotation(n, r)
        for d in deliveries:
            text = f"{d.headers['webhook-id']}.{d.headers['webhook-timestamp']}.".encode() + d.body
            signatures = [s[4:] for s in d.headers["webhook-signature"].split(" ") if s.startswith("v1a,")]
            for key, signature in zip(reversed(keys), signatures, strict=True):
                assert standardwebhooks.Webhook(key["secret"]).verify(d.body, dict(d.headers)) == d.json
                public_key = Ed25519PublicKey.from_public_bytes(base64.b64decode(key["public_key"].removeprefix("whpk_")))
                public_key.verify(base64.b64decode(signature), text)


@suite("soak")
def test_javascript() -> None:
    with Receiver() as r, EventsNode() as n:
        pathlib.Path(n.base, "package.json").write_text('{"private": true}')
        subprocess.run(["npm", "install", "--silent", "standardwebhooks@1.4.2"], cwd=n.base, check=True, timeout=600)
        keys, deliveries = deliveries_during_a_rotation(n, r)
        given = [[key["secret"] for key in keys], [(d.body.decode(), dict(d.headers)) for d in deliveries]]
        subprocess.run(["node", "-e", JAVASCRIPT], input=json.dumps(given), text=True, cwd=n.base, check=True, timeout=120)


if __name__ == "__main__":
    main(sys.modules[__name__])

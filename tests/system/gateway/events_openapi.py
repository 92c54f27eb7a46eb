"""schemathesis generates valid and invalid requests for the event routes from /openapi.json, and compares the
responses with that document. WRIT_SEED selects other requests."""
import hashlib
import os
import pathlib
import subprocess
import sys

from suites import suite
from support.events_node import EventsNode

from node import BINARY, ROOT, main

CASE_DEFAULTS = suite("soak")
WORK = pathlib.Path(BINARY).parent / "clients" / "schemathesis"
CONSTRAINTS = f"{ROOT}/tests/pins/python.txt {ROOT}/tests/pins/schemathesis.txt"
# Random names would only ever get 404. Whether a cursor, a pointer or a record is acceptable depends on more than its
# type, so a request that the document allows may still be rejected.
SETTINGS = """
[parameters]
"path.topic" = "shop.orders"
"path.cluster" = "%s"
"path.digest" = "%s"
"query.wait" = "0"

[checks]
positive_data_acceptance.enabled = false

# As in Confluent's REST Proxy, version 3 responds 200 and reports an invalid record in the body.
[[operations]]
include-path-regex = "/v3/clusters/"
checks.negative_data_rejection.enabled = false
"""


def test_event_routes() -> None:
    WORK.mkdir(parents=True, exist_ok=True)
    subprocess.run([ROOT + "/tests/clients/lib/prepare-python", WORK, "schemathesis==4.32.5"], check=True,
                   env={**os.environ, "PIP_CONSTRAINT": CONSTRAINTS})
    with EventsNode() as n:
        n.make_topic("shop.orders", partitions=3, value={"format": "json", "schema": {}}, attachments={"max_size": "1MiB"})
        assert n.events("POST", "/v1/topics/shop.orders/records?key=o-1", {"total": 1}).status == 200
        assert n.events("PUT", "/v1/topics/shop.orders/objects", b"invoice").status == 201
        names = n.http("GET", "/v1/status")[1]["cluster_id"], hashlib.sha256(b"invoice").hexdigest()
        pathlib.Path(n.base, "schemathesis.toml").write_text(SETTINGS % names)
        subprocess.run([WORK / "venv/bin/schemathesis", "run", n.url(admin=True) + "/openapi.json", "--url", n.url(admin=True),
                        "--include-tag", "events", "--header", "Authorization: Bearer " + n.status["token"],
                        "--seed", os.environ.get("WRIT_SEED", "1"), "--max-examples", "30", "--generation-database", "none",
                        "--phases", "examples,coverage,fuzzing", "--continue-on-failure", "--no-shrink",
                        "--request-timeout", "120", "--suppress-health-check", "all"], cwd=n.base, check=True, timeout=800)
        assert n.metric("writ_events_requests_total") > 500 and '"level":"error"' not in n.log()


if __name__ == "__main__":
    main(sys.modules[__name__])

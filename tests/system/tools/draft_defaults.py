"""Drafts and adopted contracts rely on the defaults."""
import json
import pathlib
import sys
import tempfile

from support.framework_requests import GOVERNED, TEAM, document, writ

import node

AVRO = {"type": "record", "name": "Order", "fields": [{"name": "id", "type": "string"}]}


def draft(n, name, source, *flags):
    return writ(n, "new", "topic", name, "--from", "-", "--team", "data", *flags, stdin=json.dumps(source)).stdout


def apply(n, text, *flags):
    return writ(n, "apply", "-f", "-", *flags, stdin=text)


def test_a_draft_states_no_default():
    """The same file has the same rules without a cluster."""
    with node.Node(*GOVERNED) as n, tempfile.TemporaryDirectory() as directory:
        apply(n, json.dumps(TEAM))
        first, second = draft(n, "orders", {"at": "2026-01-31T09:30:00Z"}), draft(n, "orders", {"at": "2026-01-31T09:30:00Z", "by": "web"})
        for text in first, draft(n, "orders", {"at": "2026-01-31T09:30:00Z"}, "--offline"):
            assert not any(field in text for field in ("edition", "formats:", "replicas:", "compatibility:", "derived_topics:")), text
        assert apply(n, first).stderr == ""
        assert document(n, "orders")["value"]["formats"] == "assert"
        before = pathlib.Path(directory, "before.yaml")
        before.write_text(f"{json.dumps(TEAM)}\n---\n{first}", "utf-8")
        assert "breaks-schema" in writ(n, "check", "-f", "-", "--against", str(before), stdin=second, code=1).stderr
        apply(n, draft(n, "payments", AVRO))
        assert document(n, "payments")["value"]["framing"] == "confluent"

        assert n.http("POST", "/subjects/awaited-value/versions", {"schema": json.dumps(AVRO)})[0] == 200
        adopted = writ(n, "adopt", "awaited", "--team", "data").stdout
        assert "edition" not in adopted and "\nreplicas:" not in adopted, adopted
        apply(n, adopted)


if __name__ == "__main__":
    node.main(sys.modules[__name__])

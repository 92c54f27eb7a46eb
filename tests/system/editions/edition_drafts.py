"""Drafts, imports and the doctor under an edition."""
import json
import pathlib
import sys
import tempfile

from membership.formation import Named
from support.framework_requests import GOVERNED, TEAM, document, writ

import node

AVRO = {"type": "record", "name": "Order", "fields": [{"name": "id", "type": "string"}]}
CHANNEL = {"asyncapi": "3.0.0", "info": {"title": "t", "version": "1"},
           "channels": {"imported": {"address": "imported", "messages": {"m": {"payload": {"type": "object"}}}}}}


def draft(n, name, source, *flags):
    return writ(n, "new", "topic", name, "--from", "-", "--team", "data", *flags, stdin=json.dumps(source)).stdout


def apply(n, text, *flags):
    return writ(n, "apply", "-f", "-", *flags, stdin=text)


def test_a_cluster_with_the_edition():
    """A draft states the edition instead of its values, so the same file has the same rules without a cluster."""
    with node.Node(*GOVERNED, "--edition", "2027") as n, tempfile.TemporaryDirectory() as directory:
        apply(n, json.dumps(TEAM))
        first, second = draft(n, "orders", {"at": "2026-01-31T09:30:00Z"}), draft(n, "orders", {"at": "2026-01-31T09:30:00Z", "by": "web"})
        assert "\nedition: 2027\n" in first and not any(field in first for field in ("replicas:", "compatibility:", "derived_topics:")), first
        assert apply(n, first).stderr == ""
        assert document(n, "orders")["value"]["formats"] == "assert"
        before = pathlib.Path(directory, "before.yaml")
        before.write_text(f"{json.dumps(TEAM)}\n---\n{first}", "utf-8")
        assert "breaks-schema" in writ(n, "check", "-f", "-", "--against", str(before), stdin=second, code=1).stderr
        apply(n, draft(n, "payments", AVRO))
        assert document(n, "payments")["value"]["framing"] == "confluent"
        assert "edition" not in writ(n, "doctor").stderr

        assert n.http("POST", "/subjects/awaited-value/versions", {"schema": json.dumps(AVRO)})[0] == 200
        adopted = writ(n, "adopt", "awaited", "--team", "data").stdout
        assert "\nedition: 2027\n" in adopted and "\nreplicas:" not in adopted, adopted
        apply(n, adopted)

        apply(n, draft(n, "older", {"id": 1}, "--edition", "none"))
        assert "edition" not in document(n, "older")
        assert "add edition: 2027" in writ(n, "doctor").stderr


def test_a_cluster_without_it():
    with node.Node(*GOVERNED) as n:
        apply(n, json.dumps(TEAM))
        plain = draft(n, "orders", {"id": 1})
        assert "edition" not in plain and "compatibility: BACKWARD" in plain, plain
        assert "\nedition: 2027\n" in draft(n, "orders", {"id": 1}, "--edition", "2027", "--offline")
        writ(n, "plan", "-f", "-", "--edition", "2026", stdin=plain, code=2)
        apply(n, plain)
        assert "Nothing to change" in apply(n, plain, "--edition", "2027").stdout
        apply(n, json.dumps(CHANNEL), "--team", "data", "--edition", "2027")
        assert document(n, "imported")["edition"] == 2027
        doctor = writ(n, "doctor")
        assert "edition 2027" in doctor.stderr and "edition" not in doctor.stdout, doctor


def test_nodes_that_would_form_a_cluster_anew():
    """Only a cluster with the edition has the finding, and its remedy ends it."""
    def findings(c, **settings):
        c.start(1, cluster_nodes=c.address(1, "formation"), **settings)
        c.cluster_of(1)
        told = c.writ("doctor").stdout
        c.kill(1)
        assert "listener.plaintext" in told and "\nunknown" not in told, told
        return told

    with Named() as c:
        told = findings(c, edition="2027")
        assert "warning: cluster.forms-anew" in told and "node 1 has form-cluster: on" in told, told
        assert "cluster.forms-anew" not in findings(c, edition="2027", form_cluster="off")
    with Named() as c:
        assert "cluster.forms-anew" not in findings(c)


if __name__ == "__main__":
    node.main(sys.modules[__name__])

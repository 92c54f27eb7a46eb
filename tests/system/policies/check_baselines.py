"""writ check --against: every form of a baseline gets the same defaults."""
import json
import pathlib
import sys
import tempfile

from suites import suite
from support.serving import Served, run

from node import main

CASE_DEFAULTS = suite("quick")
TEAM = {"kind": "Team", "name": "shop"}


def topic(id_type, name="shop.orders", **fields):
    schema = {"type": "object", "required": ["id"], "properties": {"id": {"type": id_type}}}
    return {"kind": "Topic", "name": name, "team": "shop", "value": {"format": "json", "schema": schema}, **fields}


def stream(*documents):
    return "\n---\n".join(map(json.dumps, documents))


def saved(directory, name, text):
    path = pathlib.Path(directory, name)
    path.write_text(text)
    return path


def assert_checks(*baselines, others=()):
    words = "check", "-f", "-", *(word for path in baselines for word in ("--against", path))
    assert "0 to create, 0 to update" in run(*words, stdin=stream(topic("string"), *others)), baselines
    assert "breaks-schema" in run(*words, stdin=stream(topic("integer"), *others), code=1), baselines


def test_every_form_finds_a_breaking_change():
    with tempfile.TemporaryDirectory() as base, tempfile.TemporaryDirectory() as directory, Served(governance="on") as n:
        whole = saved(directory, "all.yaml", stream(TEAM, topic("string")))
        n.writ("apply", "-f", whole)
        for baseline in (directory, whole, saved(base, "topic.yaml", stream(topic("string"))),
                         saved(base, "export.yaml", n.writ("export")), saved(base, "export.json", n.writ("export", "-o", "json"))):
            assert_checks(baseline)
        other = saved(base, "other.yaml", stream(TEAM, topic("string", "shop.other")))
        assert_checks(whole, other)
        assert_checks(saved(base, "replaced.yaml", stream(topic("integer"))), whole)


def test_an_export_of_an_early_contract():
    """As release 0.7.0 wrote it. The cluster keeps these values, so the team's file changes nothing."""
    mine = topic("string")
    mine["value"]["schema"]["properties"]["day"] = {"type": "string", "format": "date"}
    exported = mine | {"event": "event", "value": mine["value"] | {"formats": "annotate", "framing": "none", "compatibility": "NONE"},
                       "headers": {"required": []}, "limits": {"record": "1MiB"}, "replicas": 1, "min_insync_replicas": 1,
                       "flush": "sync", "mode": "enforce", "tags": {}}
    with tempfile.TemporaryDirectory() as directory:
        for mark in {}, {"edition": "none"}:
            words = "check", "-f", "-", "--against", saved(directory, "export.yaml", stream(TEAM, exported | mark))
            output = run(*words, stdin=stream(mine))
            assert "0 to create, 0 to update" in output, output
            assert "0 to create, 0 to update" in run(*words, stdin=stream(mine | {"replicas": 1}))
            assert "breaks-schema" in run(*words, stdin=stream(topic("integer")), code=1)


def test_the_commit_that_removes_old_fields_passes():
    policy = {"kind": "Policy", "name": "shop", "prefix": "shop."}
    with tempfile.TemporaryDirectory() as directory:
        old = stream(TEAM, topic("string", edition="none"), {**policy, "safeguards": {"schemas": False, "changes": True}})
        for baseline in saved(directory, "all.yaml", old), directory:
            assert_checks(baseline, others=[policy])
        assert "edition" in run("check", "-f", directory, "--against", directory, code=1)


def test_warnings_need_no_baseline():
    grant = {"kind": "Grant", "name": "g", "principals": ["sam"], "operations": ["read"], "topics": ["*"], "hosts": ["example.com"]}
    assert "can match no client" in run("check", "-f", "-", stdin=stream(grant))


def test_an_import_finds_no_stored_producer():
    message = {"payload": topic("string")["value"]["schema"], "correlationId": {"location": "$message.payload#/id"}}
    api = {"asyncapi": "3.0.0", "info": {"title": "billing", "version": "1"},
           "channels": {name: {"address": f"shop.{name}", "messages": {name: message}} for name in ("orders", "paid")},
           "operations": {"pay": {"action": "receive", "channel": {"$ref": "#/channels/orders"}, "x-writ-within": "1m",
                                  "x-writ-service": "billing", "reply": {"channel": {"$ref": "#/channels/paid"}}}}}
    assert "3 to create" in run("check", "-f", "-", "--team", "shop", stdin=json.dumps(api))


if __name__ == "__main__":
    main(sys.modules[__name__])

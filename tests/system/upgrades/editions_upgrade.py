"""Protobuf schemas that a node of release 0.2.0 cannot compile wait for the last such node."""
import functools
import sys

from suites import needs
from support.releases import Upgraded

import node

EDITION = 'edition = "2023"; message M { int32 n = 1; }'
OPTION = 'syntax = "proto3"; message M { string s = 1 [debug_redact = true]; }'


@needs("0.2.0")
def test_editions_need_every_node() -> None:
    team = {"kind": "Team", "name": "t"}
    topic = {"kind": "Topic", "name": "m", "team": "t", "value": {"format": "protobuf", "schema": EDITION}}
    keyed = dict(topic, value={"format": "bytes"}, key={"format": "protobuf", "schema": OPTION})
    changes = [("/v1/apply", {"documents": [team, topic]}),
               ("/v1/apply", {"documents": [team, dict(keyed, name="keyed")]}),
               ("/subjects/s/versions", {"schemaType": "PROTOBUF", "schema": OPTION})]
    with Upgraded(3, "0.2.0") as c:
        told: list[object] = []

        def responds(words: str, path: str, body: object) -> bool:
            told[:] = c.http("POST", path, body)[:2]
            return words in str(told)
        c.restart(1)
        c.restart(2)
        c.call("term", "3")  # so that an upgraded node becomes the controller
        node.wait(functools.partial(responds, "[200,", "/v1/apply", {"documents": [team]}), seen=told)
        c.upgrade("0.2.0")
        c.call("start", "3", "--wait")
        for change in changes:
            node.wait(functools.partial(responds, "a Protobuf schema with an edition", *change), seen=told)
        c.restart(3)
        for change in changes:
            node.wait(functools.partial(responds, "[200,", *change), seen=told)


if __name__ == "__main__":
    node.main(sys.modules[__name__])

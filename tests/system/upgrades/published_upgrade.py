"""JSON Schemas that a node of release 0.4.0 rejects wait for the last such node, however they arrive."""
import functools
import json
import sys

from suites import needs
from support.releases import Upgraded

import node

IGLU = {"$schema": "http://iglucentral.com/schemas/com.snowplowanalytics.self-desc/schema/jsonschema/1-0-0#", "type": "object"}
LARGE = {"type": "object", "description": "x" * (2 << 20)}
WAITS = "a schema that earlier releases reject"


def saved_subject(name: str, number: int, schema: object, **more: object) -> dict[str, object]:
    version = {"version": 1, "id": number, "guid": f"{number:032x}", "format": "json", "schema": json.dumps(schema), **more}
    return {"subject": name, "last": 1, "versions": [version]}


@needs("0.4.0")
def test_schemas_wait_for_the_last_node_of_0_4_0() -> None:
    team = {"kind": "Team", "name": "t"}

    def apply(name: str, **parts: object) -> tuple[str, object]:
        return "/v1/apply", {"documents": [team, {"kind": "Topic", "name": name, "team": "t", **parts}]}
    # Only with its reference, which comes later in the same request, does this schema compile at all.
    referring = saved_subject("a", 901, {"items": {"$ref": "d/b"}, "pattern": "(?i)a"},
                              references=[{"name": "d/b", "subject": "b", "version": 1}])
    changes = [apply("value", value={"format": "json", "schema": IGLU}),
               apply("key", value={"format": "bytes"}, key={"format": "json", "schema": IGLU}),
               apply("large", value={"format": "json", "schema": LARGE}),
               ("/subjects/s/versions", {"schemaType": "JSON", "schema": json.dumps(IGLU)}),
               ("/v1/restore/registry", {"subjects": [saved_subject("restored", 900, IGLU)]}),
               ("/v1/restore/registry", {"subjects": [referring, saved_subject("b", 902, {"type": "null"})]})]
    with Upgraded(3, "0.4.0") as c:
        told: list[object] = []

        def responds(words: str, path: str, body: object) -> bool:
            told[:] = c.http("POST", path, body)[:2]
            return words in str(told)
        c.upgrade()
        c.restart(1)
        c.restart(2)
        c.call("term", "3")  # so that an upgraded node becomes the controller
        node.wait(functools.partial(responds, "[200,", *apply("plain", value={"format": "json", "schema": {"type": "object"}})), seen=told)
        for change in changes:
            node.wait(functools.partial(responds, WAITS, *change), seen=told)
        c.call("start", "3", "--wait")
        for change in changes:
            node.wait(functools.partial(responds, "[200,", *change), seen=told)
        node.wait(lambda: c.http("GET", "/v1/topics/large")[0] == 200)


if __name__ == "__main__":
    node.main(sys.modules[__name__])

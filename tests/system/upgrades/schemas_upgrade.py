"""Schemas that release 0.2.0 stored and that exceed the limit on compiling a new schema."""
import sys
from typing import Any

from suites import needs
from support.releases import Upgraded

import node


def costly(message: str) -> str:
    fields = "".join(f"int32 f{i} = {i + 1};" for i in range(1100))
    return f'syntax = "proto3"; message {message}{"x" * 17600} {{ {fields} }}'


@needs("0.2.0")
def test_a_stored_schema_can_be_sent_again() -> None:
    with Upgraded(1, "0.2.0") as c:
        def apply(name: str, schema: str, **more: Any) -> tuple[int, Any]:
            topic = {"kind": "Topic", "name": name, "team": "shop", "value": {"format": "protobuf", "schema": schema}}
            return c.http("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "shop"}, topic | more]})[:2]

        def post(path: str, schema: str) -> tuple[int, Any]:
            return c.http("POST", path, {"schemaType": "PROTOBUF", "schema": schema})[:2]

        assert apply("shop.old", costly("A"))[0] == 200
        node.wait(lambda: c.http("GET", "/subjects/shop.old-value/versions")[0] == 200)
        status, registered = post("/subjects/old/versions", costly("B"))
        assert status == 200, registered
        c.restart(1)

        status, told = apply("shop.old", costly("A"), description="Changed after the upgrade.")
        assert status == 200, told
        for path in ("/subjects/old", "/subjects/old/versions"):
            status, told = post(path, costly("B"))
            assert status == 200 and told["id"] == registered["id"], told
        for status, told in (apply("shop.new", costly("A")), apply("shop.old", costly("C")),
                             post("/subjects/new/versions", costly("B")), post("/subjects/old/versions", costly("C"))):
            assert status == 422 and "too long to compile" in str(told), told


if __name__ == "__main__":
    node.main(sys.modules[__name__])

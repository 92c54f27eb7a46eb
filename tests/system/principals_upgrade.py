"""A long principal is not stored while a node of release 0.2.0, which could not read it, is in the cluster."""
import sys

from upgrade import Upgraded

import node


def test_long_principals_wait_for_every_node() -> None:
    name = "CN=" + "x" * 138
    documents = [{"kind": "Grant", "name": "g", "principals": [name], "role": "viewer"},
                 {"kind": "Team", "name": "t", "members": [name]},
                 {"kind": "Quota", "name": "q", "principal": name, "requests": 10}]
    with Upgraded(3, "0.2.0") as c:
        c.restart(1)
        c.restart(2)
        c.call("term", "3")
        node.wait(lambda: c.http("GET", "/v1/cluster")[1]["controller"] in (1, 2))
        for document in documents:
            status, problem, _ = c.http("POST", "/v1/apply", {"documents": [document]})
            assert status == 409 and "a principal of more than 120 bytes" in problem["detail"], problem
        c.call("start", "3", "--wait")
        node.wait(lambda: c.http("POST", "/v1/apply", {"documents": documents})[0] == 200)


if __name__ == "__main__":
    node.main(sys.modules[__name__])

"""Names that release 0.2.0 stored."""
import json
import sys

from suites import needs
from support.releases import Upgraded
from support.serving import run

import node


@needs("0.2.0")
def test_users_that_were_stored_percent_encoded_can_be_removed() -> None:
    with Upgraded(1, "0.2.0") as c:
        def users() -> list[str]:
            return [user["name"] for user in json.loads(run("user", "list", "-o", "json", "--data", c.data))]

        for name in ("CORP\\billing", "team/app"):
            c.writ("user", "add", name)
        c.restart(1)
        assert users() == ["CORP%5Cbilling", "team%2Fapp"]
        for name in ("CORP\\billing", "team%2Fapp"):
            run("user", "remove", name, "--data", c.data)
        assert not users()


if __name__ == "__main__":
    node.main(sys.modules[__name__])

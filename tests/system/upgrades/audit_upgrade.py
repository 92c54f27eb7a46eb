"""An audit record in which release 0.2.0 repeated a member."""
import sys
from pathlib import Path

from signatures.audit_placement import topics
from suites import needs
from support.command_line import apply
from support.releases import Upgraded

import node


@needs("0.2.0")
def test_a_repeated_member_is_no_damage() -> None:
    with Upgraded(3, "0.2.0") as c:
        apply(c, {"kind": "Team", "name": "t"}, *topics(1)[:2])
        status, body, _ = c.http("POST", "/v1/apply", {"documents": topics(2)[:2]}, headers={"X-Request-Id": "grow"})
        assert status == 200, body
        log = Path(c.node(1)["data"], "audit", "audit.log")
        node.wait(lambda: any(line.count('"placement"') == 2 for line in log.read_text().splitlines()))
        c.restart_all()

        def writ(*words: str) -> str:
            return str(c.writ(*words, at=1).stdout)

        node.wait(lambda: c.writ("audit", "verify", at=1, check=False).returncode == 0)
        writ("audit", "verify", str(log))
        node.wait(lambda: "apply by" in writ("trace", "grow"))
        assert "correlation_id: grow" in writ("audit", "-o", "yaml")
        listed = Path(c.base, "listed.json")
        listed.write_text(writ("audit", "--all", "-o", "json"))
        writ("audit", "verify", str(listed))
        backup = Path(c.base, "backup")
        writ("backup", str(backup))
        assert any('"grow"' in file.read_text() for file in backup.glob("audit/*.jsonl"))


if __name__ == "__main__":
    node.main(sys.modules[__name__])

"""Names and certificates in a cluster that release 0.2.0 has run or still runs."""
import json
import pathlib
import subprocess
import sys

from connections.key_files import company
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
            run("user", "add", name, "--data", c.data)
        c.restart(1)
        assert users() == ["CORP%5Cbilling", "team%2Fapp"]
        for name in ("CORP\\billing", "team%2Fapp"):
            run("user", "remove", name, "--data", c.data)
        assert not users()


@needs("0.2.0")
def test_the_package_restarts_an_old_node_with_a_private_authority() -> None:
    """The package's script with another configuration file, and without the restart itself."""
    with company():
        here = pathlib.Path.cwd()
        c = Upgraded(1, "0.2.0")
        c.flags += ("--set", "admin-tls=on", "--set", f"tls-certificate={here}/node.crt", "--set", f"tls-key={here}/node.key")
        with c:
            (here / "writ.conf").write_text(f"data: {c.data}\ntls-certificate: {here}/node.crt\n")
            (here / "writ").symlink_to(node.BINARY)
            (here / "systemctl").symlink_to("/bin/echo")
            script = pathlib.Path(node.ROOT, "deploy/debian/restart-in-turn").read_text().replace("/etc/writ", str(here))
            done = subprocess.run(["sh", "-c", script], capture_output=True, text=True, timeout=120, check=False,
                                  env={"PATH": f"{here}:/usr/bin:/bin"})
            assert "try-restart writ.service" in done.stdout, done.stderr


@needs("0.2.0")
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

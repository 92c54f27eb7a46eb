"""A production cluster as its teams meet it: three nodes with TLS and logins.

    with Scene("billing", work, "shop", "billing") as s:     # each team has a member, a prefix and team logins
        shop, billing = s.member("shop"), s.member("billing")
        shop.apply(contracts)
        s.share("shop.orders", shop, billing)
        billing.type("writ user add team/billing/app > app.password")
        with s.leader_killed(shop, "shop.orders"):
            ...

The administrator's login is deleted once the teams exist, so a scenario cannot depend on it.
"""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator
from typing import Any, Self

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "system"))
import governed
from governed import PATIENCE_S, ROOT
from membership.production import Machines

from node import BINARY

NODES = (1, 2, 3)
DOCUMENT_LINES_MAX = 15


def document_lines(text: str) -> int:
    """The lines that a team has to write besides its contracts, without comments and separators."""
    documents = [d for d in re.split(r"(?m)^---\n", text) if not re.search(r"(?m)^kind: Topic$", d)]
    return sum(bool(line.strip()) and not line.lstrip().startswith("#") for d in documents for line in d.splitlines())


class Member:
    """The member of a team. Commands run in her `directory`, in which `deploy` leads to the samples."""

    def __init__(self, team: str, directory: pathlib.Path, variables: dict[str, str]) -> None:
        self.team, self.directory = team, directory
        self.env = {**os.environ, "PATH": f"{os.path.dirname(BINARY)}:{os.environ['PATH']}", **variables}
        directory.mkdir()
        (directory / "deploy").symlink_to(ROOT / "deploy")

    def run(self, *words: str, stdin: str = "", check: bool = True) -> "subprocess.CompletedProcess[str]":
        done = subprocess.run(words, input=stdin, cwd=self.directory, env=self.env, capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False)
        assert done.returncode == 0 or not check, (words, done.stdout, done.stderr)
        return done

    def type(self, lines: str) -> str:
        """Runs an example of the manual."""
        return self.run("bash", "-e", "-o", "pipefail", "-c", lines).stdout

    def writ(self, *words: str, stdin: str = "", check: bool = True) -> str:
        return self.run(BINARY, *words, stdin=stdin, check=check).stdout

    def apply(self, documents: str) -> None:
        self.writ("apply", "-f", "-", stdin=documents)

    def get(self, path: str) -> Any:
        """From the admin API of the first node that responds."""
        for server in self.env["WRIT_SERVER"].split(","):
            done = self.run("curl", "-fsS", "--noproxy", "*", "--cacert", self.env["WRIT_CA"], "-u", self.env["WRIT_TOKEN"],
                            server + path, check=False)
            if done.returncode == 0:
                return json.loads(done.stdout)
        raise AssertionError((path, done.stderr))

    def send(self, topic: str, lines: list[str], *options: str) -> None:
        """With kcat and its options, under her own name."""
        if not (self.directory / "member.conf").exists():
            user, password = self.env["WRIT_TOKEN"].split(":", 1)
            self.writ("client-config", "kcat", "--user", user, "--password-file", "-", "--out", "member.conf", stdin=password)
        self.run("kcat", "-F", "member.conf", "-P", "-E", "-t", topic, "-X", "enable.idempotence=true", *options,
                 stdin="\n".join(lines) + "\n")

    def records(self, topic: str) -> list[Any]:
        """The committed ones, or none if she cannot read the topic yet."""
        return [json.loads(line) for line in self.writ("read", topic, "--from", "start", "-o", "json", check=False).splitlines()]


class Scene(governed.Program):
    """The cluster, the members of its teams, and one JVM. Its log and those of the nodes stay in `work`."""

    def __init__(self, name: str, work: pathlib.Path, *teams: str) -> None:
        self.machines = Machines("--group-initial-rebalance-delay 0ms")
        super().__init__(name, work, self.machines.dir)
        self.teams = teams
        self.members: dict[str, Member] = {}

    def __enter__(self) -> Self:
        try:
            self.machines.type("""writ init --production --out prod --hosts broker-1,broker-2,broker-3
                                  for host in broker-1 broker-2 broker-3; do ssh $host sudo sh < prod/$host.sh; done""")
            self.admit_teams()
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def __exit__(self, *error: object) -> None:
        self.stop()
        for n in NODES:
            with contextlib.suppress(FileNotFoundError):
                (self.work / f"{self.name}-node-{n}.log").write_bytes((self.machines.of(n) / "log").read_bytes())
        self.machines.__exit__(None)

    def admit_teams(self) -> None:
        """All that the administrator does."""
        def person(team: str, login: str) -> Member:
            servers = ",".join(f"https://{self.machines.network}{n}:9192" for n in NODES)
            return Member(team, self.directory / team,
                          {"WRIT_SERVER": servers, "WRIT_CA": str(self.directory / "prod/ca.crt"), "WRIT_TOKEN": login})

        login = self.directory / "prod/administrator.login"
        administrator = person("administrators", login.read_text().strip())
        for team in self.teams:
            self.members[team] = person(team, f"{team}-member:" + administrator.writ("user", "add", f"{team}-member").strip())
            administrator.apply(f"{{kind: Team, name: {team}, members: [{team}-member]}}\n---\n"
                                f"{{kind: Policy, name: {team}, prefix: {team}., owner: {team}, discoverable: true, team_logins: true}}")
        login.unlink()

    def member(self, team: str) -> Member:
        return self.members[team]

    @staticmethod
    def share(topic: str, owner: Member, reader: Member) -> None:
        """An access request, and its approval."""
        requested = reader.writ("access", "request", topic, "--reason", "A test")
        owner.writ("change", "accept", re.findall(r"change accept (\d+)", requested)[0])

    @contextlib.contextmanager
    def node_killed(self, node: int) -> Iterator[None]:
        self.machines.kill(node)
        yield
        self.machines.type(f"""ssh broker-{node} sudo systemctl restart writ
            until writ node wait {node} --data {self.machines.of(node)}/var/lib/writ; do sleep 1; done""")

    def leader_killed(self, member: Member, topic: str) -> "contextlib.AbstractContextManager[None]":
        return self.node_killed(member.get(f"/v1/topics/{topic}/partitions")["items"][0]["leader"])

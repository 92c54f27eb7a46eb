"""An upgrade takes the admin token out of the data directories. It stays valid, and one copy remains."""
import pathlib
import subprocess
import sys
import tempfile

from suites import PREVIOUS, needs
from support.disks import files_with, own_token, statuses
from support.releases import Upgraded, files_of

import node

CASE_DEFAULTS = needs("previous release")


def tokens(c: Upgraded) -> list[str]:
    return [own_token(n["data"]) for n in c.status["nodes"]]


def test_the_admin_token_leaves_the_data_directories() -> None:
    with Upgraded(3, PREVIOUS) as c:
        admin = c.status["token"]
        c.restart(1)
        c.restart(2)
        c.call("add", "--wait")  # a node of this release joins below its level
        c.restart(4, PREVIOUS)
        assert tokens(c) == [admin] * 4 and statuses(c, admin, 1, 2, 3, 4) == {200}
        c.restart(3)
        c.restart(4)

        node.wait(lambda: admin not in tokens(c))
        own = tokens(c)
        assert len(set(own)) == 4 and all(statuses(c, token, 1, 2, 3, 4) == {200} for token in (admin, *own))
        assert [files_with(n["data"], admin) for n in c.status["nodes"]] == [["admin.token"], [], [], []]
        copy = pathlib.Path(c.node(1)["data"], "admin.token")
        assert copy.read_text(encoding="utf-8") == admin + "\n" and copy.stat().st_mode & 0o077 == 0
        c.restart(1)
        assert tokens(c) == own and copy.exists() and statuses(c, admin, 1) == {200}

        c.writ("rotate", "token", "--keep", "0s")
        node.wait(lambda: not copy.exists())
        assert statuses(c, admin, 1, 2, 3, 4) == {401}


def test_a_rotated_admin_token_stays_valid() -> None:
    with Upgraded(1, PREVIOUS) as c:
        first = c.status["token"]
        second = c.writ("rotate", "token").stdout.strip()
        node.wait(lambda: tokens(c) == [second])
        c.restart(1)
        node.wait(lambda: tokens(c) != [second])
        assert all(statuses(c, token, 1) == {200} for token in (first, second, *tokens(c)))
        c.writ("rotate", "token", "--end-old")
        assert statuses(c, first, 1) == {401} and statuses(c, second, 1) == {200}


def serve_until_new_token(program: str, data: pathlib.Path) -> str:
    def token() -> str:
        return own_token(data) if (data / "token").exists() else ""

    before, log = token(), data.with_name("log")
    with log.open("w") as output, subprocess.Popen([program, "serve", "--data", data, "--kafka-listen", "127.0.0.1:0",
                                                    "--admin-listen", "127.0.0.1:0"], stderr=output) as process:
        try:
            node.wait(lambda: '"event":"ready"' in log.read_text() and token() != before, seen=log.read_text)
        finally:
            process.terminate()
    return token()


def test_the_only_copy_outlasts_the_cluster_file() -> None:
    with tempfile.TemporaryDirectory(prefix="writ-token-") as base:
        data = pathlib.Path(base, "data")
        admin = serve_until_new_token(files_of(PREVIOUS)[0], data)
        serve_until_new_token(node.BINARY, data)
        (data / "cluster.json").unlink()
        serve_until_new_token(node.BINARY, data)
        assert files_with(data, admin) == ["admin.token"]


if __name__ == "__main__":
    node.main(sys.modules[__name__])

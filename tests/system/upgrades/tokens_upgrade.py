"""An upgrade takes the admin token out of the data directories. It stays valid, and one copy remains."""
import pathlib
import sys

from suites import PREVIOUS, needs
from support.disks import files_with, own_token, statuses
from support.releases import Upgraded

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


if __name__ == "__main__":
    node.main(sys.modules[__name__])

"""writ recover when it is killed, with five voters, and on a data directory that belongs to another user."""
import json
import os
import pathlib
import shutil
import sys

from suites import suite

from node import BINARY, main, wait
from storage.rescue import Cluster, of_each

CASE_DEFAULTS = suite("gate")
RECOVER = "recover --data /var/lib/writ --accept loses-records"
NOBODY = 65534


def owners(directory):
    return {os.lstat(os.path.join(parent, name)).st_uid
            for parent, directories, files in os.walk(directory) for name in directories + files}


@suite("soak")
def test_killed_at_each_rename():
    """Afterwards either a second run or the start of the node completes the recovery."""
    with Cluster(3) as c:
        c.contracts(3, 2)
        c.sh(1, "writ apply -f orders.yaml")
        c.await_in_sync(1, "shop.orders", 3)
        c.write(1, "shop.orders", ["a"])
        c.call("kill", "1", "2", "3")
        data, saved = c.of(1)["data"], os.path.join(c.base, "saved")
        os.rename(data, saved)
        kills = 0
        for when in range(1, 40):
            c.sh(1, f"rm -rf /var/lib/writ && cp -a --sparse=always {saved} /var/lib/writ")
            status = c.sh(1, f"strace -o /dev/null -e trace=/^rename -e inject=/^rename:signal=KILL:when={when} "
                             f"{BINARY} {RECOVER} >&2; echo $?").strip()
            if status == "0":
                break
            assert status == "137", c.said
            kills += 1
            if when % 2 or not os.path.exists(os.path.join(data, "recovery")):
                c.sh(1, f"writ {RECOVER}")  # otherwise the start completes it
            c.call("start", "1")
            c.await_ready(1)
            c.sh(1, "writ restore --open --data /var/lib/writ")
            c.await_in_sync(1, "shop.orders", 1)
            c.write(1, "shop.orders", ["b"])
            assert c.records(1, "shop.orders") == of_each("a", "b"), when
            assert c.sh(1, "writ audit --action cluster.recover").count("cluster.recover") == 1, when
            c.call("kill", "1")
        assert status == "0" and kills >= 6, kills
        shutil.rmtree(saved)


def test_two_of_five_voters():
    with Cluster(5) as c:
        for node in 4, 5:
            c.sh(1, f"writ node promote {node}")
            wait(lambda voters=node: c.sh(1, "writ node list").count("voter") >= voters)  # node 5 may follow by itself
        c.contracts(5, 3)
        c.sh(1, "writ apply -f orders.yaml")
        c.await_in_sync(1, "shop.orders", 5)
        c.write(1, "shop.orders", ["a"])
        c.call("kill", "3")
        c.sh(1, """echo '{"kind": "Team", "name": "later"}' > team.yaml && writ apply -f team.yaml""")
        c.call("kill", "1", "2", "4", "5")
        for node in 1, 2, 3:
            c.sh(node, "writ recover --data /var/lib/writ --save $(hostname).survivor")
        version = {node: json.loads(c.sh(node, f"cat {node}.survivor"))["version"] for node in (1, 2, 3)}
        assert version[3] < version[1], version
        for node in 1, 2, 3:
            c.sh(node, f"writ {RECOVER} --survivor 1.survivor --survivor 2.survivor --survivor 3.survivor", 1)
            assert "no recovery is needed" in c.said, c.said
        # Release 0.3.0 did not save the members.
        for node in 1, 2:
            file = pathlib.Path(c.base, f"{node}.survivor")
            file.write_text(json.dumps({k: v for k, v in json.loads(file.read_text()).items() if k != "members"}))

        is_root = os.geteuid() == 0
        if is_root:
            os.chmod(c.base, 0o1777)
            c.sh(2, f"chown -R {NOBODY}:{NOBODY} /var/lib/writ")
        for node in 1, 2:
            c.sh(node, f"writ {RECOVER} --survivor 1.survivor --survivor 2.survivor")
        if is_root:
            assert owners(c.of(2)["data"]) == {NOBODY}
            c.sh(2, "chown -R 0:0 /var/lib/writ")
        c.call("start", "1", "2")
        c.await_ready(1)
        c.sh(1, "writ restore --open --data /var/lib/writ")
        c.await_in_sync(1, "shop.orders", 2)
        c.write(2, "shop.orders", ["b"])
        assert c.records(1, "shop.orders") == of_each("a", "b")
        wait(lambda: c.sh(1, "writ node list").count("voter") == 2)


if __name__ == "__main__":
    main(sys.modules[__name__])

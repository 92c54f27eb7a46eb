"""Destroys a production cluster, and rebuilds it by the manual from its timer's backup and the files that writ init says to keep."""
import base64
import hashlib
import hmac
import json
import re
import shutil
import sys

from suites import suite
from support.webhook_receiver import POLICY, Receiver

from membership.production import PATIENCE_S, Machines
from node import main, wait

PAGE = "docs/how-to/backup.md"
CUSTOMERS = {"kind": "Topic", "name": "shop.customers", "team": "shop",
             "value": {"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "string"}}}},
             "personal": {"mode": "mask", "show": [], "pseudonyms": {"/id": "customer"}}}
READERS = {"kind": "Grant", "name": "readers", "principals": ["shop"], "operations": ["read"], "topics": ["shop.*"], "groups": ["billing"]}


def order(m, total):
    """With the configuration file that the application got from the first cluster."""
    m.type(f"""echo '{{"total": {total}}}' | kcat -F shop.conf -P -t shop.orders""")


def consume(m):
    return totals(m.type("kcat -F shop.conf -G billing -X auto.offset.reset=earliest -X enable.auto.commit=true -q -e shop.orders"))


def totals(text):
    return sorted(float(total) for total in re.findall(r'"total": ?([0-9.]+)', text))


def delivered(receiver, total):
    def found():
        return [d for d in receiver.of("receipts") if total in totals(d.body.decode())]

    wait(found, PATIENCE_S)
    return found()[0]


def state(m):
    return m.type("""writ export
                     writ read shop.orders --from start -o json | sort
                     writ read shop.customers --from start --raw
                     writ webhook secret receipts; writ webhook secret receipts --public
                     writ whoami --token-file ci.token | head -1""")


def use(m, receiver):
    (m.dir / "more.yaml").write_text("\n---\n".join(map(json.dumps, (POLICY, CUSTOMERS, READERS, receiver.hook("receipts", "shop.orders", start="earliest")))))
    m.follow("connect")
    m.type("""writ apply -f more.yaml
              writ token add ci --role viewer > ci.token
              echo 'Authorization: Bearer opens-the-door' | writ webhook headers receipts --set
              writ send shop.customers '{"id": "c-1"}'""")
    assert consume(m) == [9.8, 25]
    order(m, 3)
    delivered(receiver, 3)
    status = """curl -fsS --noproxy '*' --cacert prod/ca.crt -u "$(cat prod/administrator.login)" https://broker-1:9192/v1/webhooks/receipts/status"""
    wait(lambda: json.loads(m.type(status))["lag"] == 0, PATIENCE_S)


@suite("soak")
def test_long_a_lost_cluster_is_rebuilt_by_the_manual():
    with Machines() as m, Receiver() as receiver:
        m.create()
        m.follow("finish")
        use(m, receiver)
        m.type("ssh broker-1 sudo systemctl start writ-backup; writ doctor --check")
        before, secret = state(m), m.type("writ webhook secret receipts").strip()
        assert re.search(r"id\W+[0-9a-f]{32}", before) and "c-1" not in before, before
        for path in filter(lambda path: path.is_file(), (m.dir / "backup").rglob("*")):
            assert b"opens-the-door" not in path.read_bytes() and secret[6:].encode() not in path.read_bytes(), path

        m.kill(1, 2, 3)
        for n in 1, 2, 3:
            shutil.rmtree(m.of(n))
        receiver.deliveries.clear()
        m.follow("rebuild", PAGE)
        m.follow("open", PAGE)

        wait(lambda: state(m) == before, PATIENCE_S, lambda: f"{before}\n{state(m)}")
        order(m, 4)
        assert consume(m) == [3, 4]
        d = delivered(receiver, 4)
        signed = f"{d.headers['webhook-id']}.{d.headers['webhook-timestamp']}.".encode() + d.body
        signature = base64.b64encode(hmac.digest(base64.b64decode(secret[6:]), signed, hashlib.sha256)).decode()
        assert f"v1,{signature}" in d.headers["webhook-signature"].split() and d.headers["Authorization"] == "Bearer opens-the-door"
        assert [totals(each.body.decode()) for each in receiver.of("receipts")] == [[4]]

        # The new cluster is protected like the first, and its files can add a node that takes over the timer.
        assert "enable --now writ-backup.timer" in (m.of(1) / "systemctl.log").read_text()
        m.type("""writ node add | writ init --production --out new --hosts broker-4 --backup /mnt/backup/writ-3 \\
                      --join https://broker-1:9192 --join-token-file -
                  ssh broker-4 sudo sh < new/broker-4.sh""")
        for n, location in (1, "writ-2"), (4, "writ-3"):
            m.type(f"""ssh broker-{n} sudo systemctl start writ-backup
                       writ restore /mnt/backup/{location} --token-out token-{n} --passphrase-file new/backup.passphrase""")
        assert "backup." not in m.type("writ doctor")


if __name__ == "__main__":
    main(sys.modules[__name__])

"""Topics with `once` during and after an upgrade from 0.7.0, which had other defaults."""
import json
import sys

from suites import needs
from support.id_senders import (
    PAID,
    PRODUCER,
    TEAM,
    sender,
    store,
    wait_until_keys_need_no_query,
)
from support.release_commands import run
from support.releases import CLUSTER_LEVELS, MAIN, Upgraded

import node

TOPIC = {"kind": "Topic", "team": "orders", "edition": 2027, "value": {"format": "bytes"}, "partitions": 3, "replicas": 3}
EARLIER = json.dumps([TEAM, PRODUCER, {**TOPIC, "name": "shop.earlier", "once": {"header": "id"}},
                      {**TOPIC, "name": PAID, "once": {"header": "id", "replay": "topic"}}])


def assert_keeps_defaults(c: Upgraded) -> None:
    assert "Nothing to change" in c.writ("apply", "-f", "-", stdin=EARLIER).stdout
    exported = c.writ("export").stdout
    assert exported.count("window: 1h") == 2 and exported.count("replay: partition") == 1, exported
    assert "Nothing to change" in c.writ("apply", "-f", "-", stdin=exported).stdout


@needs("0.7.0")
def test_ids_and_defaults_are_kept() -> None:
    sent: list[str] = []
    with Upgraded(3, "0.7.0") as c:
        c.writ("apply", "-f", "-", stdin=EARLIER)
        for number in 1, 2, 3:
            c.restart(number)
            sent += [f"id-{number}-{i}" for i in range(9)]
            with sender(c) as send:
                store([send(name, is_key=True, partition=(i + shift) % 3) for shift in range(3) for i, name in enumerate(sent)])
        with sender(c) as send:
            wait_until_keys_need_no_query(c, send, sent)
            store([send(name, is_key=True) for name in sent])
        assert sorted(c.consume(PAID)) == sorted(sent)
        assert_keeps_defaults(c)
        run(MAIN, c, "backup", f"{c.base}/backup")
        with Upgraded(3, MAIN) as restored:
            run(MAIN, restored, "restore", f"{c.base}/backup")
            run(MAIN, restored, "restore", "--open")
            with sender(restored) as send:
                wait_until_keys_need_no_query(restored, send, sent)
                store([send(name, is_key=True) for name in sent])
            assert sorted(restored.consume(PAID)) == sorted(sent)
            assert_keeps_defaults(restored)


@needs("0.7.0")
def test_a_reused_id_is_kept_when_all_nodes_are_upgraded() -> None:
    def send_to_all(value: str) -> None:
        for partition in "012":
            c.produce(PAID, [value], "-H", "id=a", "-p", partition)

    with Upgraded(3, "0.7.0") as c:
        c.writ("apply", "-f", "-", stdin=EARLIER)
        send_to_all("first")
        for number in 1, 2:
            c.restart(number)
            send_to_all("first")
            send_to_all("dropped")
        assert c.consume(PAID) == ["first"] and c.http("GET", f"/v1/topics/{PAID}.quarantine")[0] == 404
        c.restart(3)
        node.wait(lambda: CLUSTER_LEVELS[MAIN] in c.levels(), seen=c.levels)
        send_to_all("first")
        send_to_all("second")
        assert (c.consume(PAID), set(c.consume(f"{PAID}.quarantine"))) == (["first"], {"second"})


if __name__ == "__main__":
    node.main(sys.modules[__name__])

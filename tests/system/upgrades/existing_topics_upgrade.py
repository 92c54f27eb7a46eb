"""Topics that had earlier defaults work as before, in a data directory and in a backup of every release."""
import json
import pathlib
import sys
import time
from typing import Any

from kafka import KafkaProducer
from suites import RELEASES, needs
from support.backup_shop import TEAM, WEB
from support.backups import restore
from support.proving import prove
from support.release_commands import node_of, run
from support.releases import MAIN, Upgraded
from support.teams import add_login, can, policy

import node

SCHEMA = {"type": "object", "properties": {"mail": {"type": "string", "format": "email"}}}
LAST_YEAR_MS = int(time.time() * 1000) - 365 * 86400000
KEYS = [f"k{i}" for i in range(12)]


def contract(name: str, schema: Any = SCHEMA, value: Any = None, **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": f"shop.{name}", "team": "shop", "value": {"format": "json", "schema": schema, **(value or {})}, **more}


def files(release: str, is_first: bool = False) -> list[dict[str, Any]]:
    """What the team has in Git. `is_first`: before a field was added."""
    listed = [TEAM, {**WEB, "principals": ["anonymous", "admin"]}, contract("mails", partitions=3), contract("plain", {"type": "object"}),
              {"kind": "Topic", "name": "shop.raw", "team": "shop", "value": {"format": "bytes"}}]
    if release >= "0.2.0":
        versions = {"type": "object", "properties": {} if is_first else {"n": {"type": "integer"}}}
        listed += [contract("table", partitions=3, retention={"cleanup": "compact"}), contract("parked", mode="quarantine"),
                   contract("recent", timestamp={"past": "1h"}), contract("versions", versions, {"accept": "compatible", "compatibility": "FORWARD"})]
    return listed


def write(n: Any, name: str, text: str) -> str:
    path = pathlib.Path(n.base, name)
    path.write_text(text)
    return str(path)


def keys_sent(release: str, n: Any) -> dict[str, str]:
    """The partitions that the command chooses."""
    for key in KEYS:
        run(release, n, "send", "shop.mails", "--key", key, '{"sent":1}')
    rows = [line.split() for line in n.kcat("-C", "-t", "shop.mails", "-e", "-q", "-f", "%k %p %s\n").stdout.splitlines()]
    chosen = {(row[0], row[1]) for row in rows if row[-1] == '{"sent":1}'}
    assert len(chosen) == len(KEYS), chosen
    return dict(chosen)


def assert_the_same_records_pass(release: str, n: Any) -> None:
    n.produce("shop.mails", ['{"mail":"no address"}'], "-p", "0")
    assert n.produce("shop.mails", ['{"mail":1}'], "-p", "0", check=False).returncode != 0
    producer = KafkaProducer(bootstrap_servers=n.kafka.split(","), acks="all", retries=100)
    producer.send("shop.raw", b"reprocessed", timestamp_ms=LAST_YEAR_MS).get(120)
    producer.close()
    if release >= "0.2.0":
        for partition in "012":
            n.produce("shop.table", ["k|{}"], "-K|", "-p", partition)
        assert "shop.parked.quarantine" in n.kcat("-L").stdout


def fill(release: str, c: Upgraded) -> list[str]:
    """Returns the team's file, and the release's export."""
    run(release, c, "apply", "-f", write(c, "first.json", json.dumps(files(release, is_first=True))))
    in_git = write(c, "git.json", json.dumps(files(release)))
    run(release, c, "apply", "-f", in_git)
    c.produce("shop.plain", ["{}"])
    if release >= "0.2.0":
        c.produce("shop.recent", ["{}"])
    assert_the_same_records_pass(release, c)
    if release >= "0.3.0":
        keys_sent(release, c)
    return [in_git, write(c, "export.yaml", run(release, c, "export").stdout)]


def assert_as_before(release: str, n: Any, paths: list[str]) -> None:
    for path in paths:
        assert "Nothing to change" in run(MAIN, n, "apply", "-f", path).stdout, (release, path)
    assert "Nothing to change" in run(MAIN, n, "apply", "-f", write(n, "new.yaml", run(MAIN, n, "export").stdout)).stdout
    described = write(n, "described.json", json.dumps(contract("plain", {"type": "object"}, description="changed")))
    assert "impact" not in run(MAIN, n, "plan", "-f", described).stdout
    assert_the_same_records_pass(release, n)
    keys_sent(MAIN, n)


def assert_nobody_gains_access(n: Any) -> None:
    documents = [policy("shop.", owner="shop", team_logins=True), contract("mails", partitions=3, description="changed"), contract("new")]
    run(MAIN, n, "apply", "-f", write(n, "later.json", json.dumps(documents)))
    run(MAIN, n, "access", "on", "--accept", "no-administrator")
    login = add_login(n, None, "team/shop/web")
    assert [can(n, login, "read", f"shop.{name}") for name in ("mails", "plain", "new")] == [False, False, True]
    changed = n.http("GET", "/v1/topics/shop.mails")[1]["document"]
    assert (changed["value"]["formats"], changed["value"]["compatibility"], changed["key"]["partitioner"]) == ("annotate", "FULL", "any")


def assert_proofs_verify(release: str, n: Any) -> None:
    for name in ("shop.plain", "shop.recent")[:1 if release == "0.1.0" else 2]:
        node.wait(lambda name=name: n.http("GET", f"/v1/topics/{name}/statement")[0] == 200)
        assert ("has the digest" in prove(n, name, 0)["proves"]) == (release >= "0.3.0"), (release, name)


def upgrade_and_restore(release: str) -> None:
    with Upgraded(1, release) as c:
        paths = fill(release, c)
        if release >= "0.2.0":
            run(release, c, "backup", f"{c.base}/backup")
        c.restart_all()
        assert_as_before(release, c, paths)
        assert_proofs_verify(release, c)
        findings = run(MAIN, c, "doctor", code=None).stdout
        assert all(line in findings for line in ("shop.mails", "formats: assert", "partitioner: murmur2")), findings
        assert_nobody_gains_access(c)
        if release >= "0.2.0":
            with node_of(MAIN) as n:
                restore(n, f"{c.base}/backup")
                assert_as_before(release, n, paths)
                assert_nobody_gains_access(n)


@needs("0.7.0")
def test_topics_of_the_previous_release() -> None:
    upgrade_and_restore("0.7.0")


@needs("0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0")
def test_topics_of_earlier_releases() -> None:
    for release in [release for release in RELEASES if release < "0.7.0"]:
        upgrade_and_restore(release)


@needs("0.7.0")
def test_node_by_node() -> None:
    with Upgraded(3, "0.7.0") as c:
        paths = fill("0.7.0", c)
        assert "shop.mails" in run(MAIN, c, "export", "--team", "shop").stdout
        for number in 1, 2, 3:
            c.restart(number)
            assert "Nothing to change" in run(MAIN, c, "apply", "-f", paths[0]).stdout
            assert_the_same_records_pass("0.7.0", c)
        c.apply_at_new_level([contract("mails", partitions=3, description="changed")])
        assert len(c.partition("shop.mails")["replicas"]) == 1
        assert "replicas: 3" in run(MAIN, c, "doctor", code=None).stdout
        ended = contract("mails", value={"formats": "assert"}, partitions=3, replicas=3)
        run(MAIN, c, "apply", "-f", write(c, "ended.json", json.dumps(ended)), "--accept", "breaks-schema")
        assert c.http("GET", "/v1/topics/shop.mails")[1]["document"]["min_insync_replicas"] == 2
        node.wait(lambda: c.produce("shop.mails", ['{"mail":"a@example.com"}'], check=False).returncode == 0)
        assert c.produce("shop.mails", ['{"mail":"no address"}'], check=False).returncode != 0


if __name__ == "__main__":
    node.main(sys.modules[__name__])

"""Commands that read and write records have the permissions of their credential, end with it, and stay encrypted."""
import json
import os
import struct
import subprocess
import tempfile
import time

from suites import suite
from support.issuer import Issuer
from support.raw_client import Client, text
from support.three_nodes import Cluster
from support.tls_door import Authority, Door

from node import BINARY, Node, main, wait

WORLD = """
{kind: Team, name: shop}
---
{kind: Grant, name: admins, principals: [ada, bea, cyd, dan, eli], role: administrator}
---
{kind: Grant, name: readers, principals: [eve], role: consumer, topics: ["*"], groups: ["*"]}
---
{kind: Producer, name: web, team: shop, topics: [shop.*], principals: [anonymous]}
---
{kind: Topic, name: shop.orders, team: shop, partitions: PARTITIONS, mode: quarantine,
 value: {format: json, schema: {type: object}}}
"""
DENY = "{kind: Grant, name: closed, principals: [ada], effect: deny, operations: [all], topics: [shop.orders]}"


def environment(n: Node, token: str | None, **more: str) -> dict[str, str]:
    return dict(os.environ, WRIT_SERVER=n.me["admin"], WRIT_TOKEN=token or n.status["token"]) | more


def writ(n: Node, *words: str, token: str | None = None, stdin: str = "", code: int = 0, **env: str) -> str:
    done = subprocess.run([BINARY, *words], text=True, input=stdin, capture_output=True, timeout=100,
                          env=environment(n, token, **env), check=False)
    assert done.returncode == code, (words, done.returncode, done.stdout, done.stderr)
    return done.stdout if code == 0 else done.stderr


def set_up(n: Node, *users: str, partitions: int = 1) -> None:
    writ(n, "apply", "-f", "-", stdin=WORLD.replace("PARTITIONS", str(partitions)))
    for user in users:
        writ(n, "user", "add", user, "--password-file", "-", stdin=f"words of {user}")
    writ(n, "access", "on")


@suite("gate")
def test_readers_end_with_their_credential() -> None:
    with Issuer() as issuer, Node("--set", f"oauth-issuer={issuer.url}", "--set", "oauth-audience=writ") as n:
        set_up(n, "ada", "bea", "cyd", "eve")
        n.produce("shop.orders", ['{"first": 1}'])
        wait(lambda: n.http("GET", "/v1/topics", token=False, headers={"Authorization": "Bearer " + issuer.token("eli")})[0] == 200)
        tokens = {user: f"{user}:words of {user}" for user in ("ada", "bea", "cyd", "eve")}
        tokens |= {"named": writ(n, "token", "add", "job", "--role", "administrator").strip(), "root": n.status["token"],
                   "stays": issuer.token("eli")}
        expires = int(time.time()) + 8
        tokens["issued"] = issuer.token("dan", exp=expires)
        readers = {who: subprocess.Popen([BINARY, "read", "shop.orders", "--from", "start", "--follow", "-o", "json"],
                                         env=environment(n, token), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
                   for who, token in tokens.items()}
        try:
            for who, reader in readers.items():  # on a slow machine, the issued token may have expired already
                assert reader.stdout and ("first" in reader.stdout.readline() or who == "issued"), who
            writ(n, "apply", "-f", "-", stdin=DENY)
            writ(n, "user", "passwd", "bea", "--password-file", "-", stdin="other words")
            writ(n, "user", "remove", "cyd")
            writ(n, "user", "remove", "eve")
            writ(n, "token", "revoke", "job")
            writ(n, "token", "add", "job", "--role", "administrator")
            writ(n, "rotate", "token", token=tokens["stays"])
            writ(n, "rotate", "token", "--end-old", token=tokens["stays"])
            wait(lambda: time.time() > expires)
            n.produce("shop.orders", ['{"afterwards": 1}'])
            stays = readers["stays"].stdout
            assert stays and "afterwards" in stays.readline()
            for who, why in {"ada": "permission", "bea": "password", "cyd": "password", "eve": "password", "named": "token",
                             "root": "token", "issued": "expired"}.items():
                out, errors = readers[who].communicate(timeout=30)
                assert readers[who].returncode == 1 and "afterwards" not in out and why in errors, (who, out, errors)
        finally:
            for reader in readers.values():
                reader.kill()
                reader.communicate()


def test_denied_administrator_backs_up_redrives_and_restores() -> None:
    ada = "ada:words of ada"
    with tempfile.TemporaryDirectory() as directory:
        backup = os.path.join(directory, "backup")
        deny = DENY.replace("[all]", "[read, write, delete]").replace("[shop.orders]", '["shop.*"]')
        with Node() as n:
            set_up(n, "ada")
            n.produce("shop.orders", ["{}", "[1]"])
            writ(n, "apply", "-f", "-",
                 stdin="{kind: Grant, name: g, principals: [anonymous], role: consumer, topics: ['*'], groups: ['*']}")
            with Client(n) as client:
                client.commit("g", "shop.orders", 0, 1)
            writ(n, "apply", "-f", "-", "--accept", "breaks-schema", stdin=WORLD.replace("PARTITIONS", "1").replace("type: object", "type: [object, array]")
                 + "---\n" + deny)
            for topic in "shop.orders", "shop.orders.quarantine":
                assert 'the permission "read"' in writ(n, "read", topic, token=ada, code=1)
            assert "1 record went into shop.orders" in writ(n, "redrive", "shop.orders", token=ada)
            writ(n, "backup", backup, token=ada)
        with Node() as n:
            token = writ(n, "token", "add", "restorer", "--role", "administrator", "--principal", "ada").strip()
            writ(n, "restore", backup, token=token)
            assert [json.loads(line)["value"] for line in writ(n, "read", "shop.orders", "-o", "json").splitlines()] == [{}, [1]]
            writ(n, "read", "shop.orders", token=token, code=1)
            assert "shop.orders" in writ(n, "describe", "group", "g")


def test_https_is_never_downgraded() -> None:
    """The nodes speak plain text, and one of them is behind a proxy with TLS."""
    with Cluster() as c, tempfile.TemporaryDirectory() as directory:
        set_up(c, partitions=6)
        ca = Authority(directory)
        with Door(c.me["admin"].removeprefix("http://"), ca.issue("node", "127.0.0.1")) as door:
            for words in ("read", "shop.orders"), ("backup", os.path.join(directory, "backup")):
                assert "does not accept TLS" in writ(c, *words, code=1, WRIT_SERVER=door.url, WRIT_CA=ca.path)


def test_warning_for_hosts_that_match_nothing() -> None:
    with Node() as n:
        said = writ(n, "plan", "-f", "-", stdin=DENY.replace("}", ', hosts: [10.0.0.0/8, "::1", db.example.com]}')
                    + "\n---\n{kind: Quota, name: q, address: 10.0.0.0/8, connections: 1}")
        warnings = [line for line in said.splitlines() if line.startswith("warning:")]
        assert len(warnings) == 2 and "db.example.com" in warnings[0] and "Quota q" in warnings[1], said


def test_what_the_logs_show() -> None:
    """Denied writes, groups that anonymous clients delete, and rejections by each kind of id."""
    def rejections(*words: str) -> list[dict[str, object]]:
        return list(json.loads(writ(n, "rejections", *words, "-o", "json"))["items"])

    with Node() as n:
        writ(n, "apply", "-f", "-", stdin=WORLD.replace("PARTITIONS", "1").replace("quarantine", "enforce"))
        with Client(n) as client:
            client.commit("gone", "shop.orders", 0, 0)
            client.call(42, 0, struct.pack(">i", 1) + text("gone"), -2)
        entries = json.loads(writ(n, "audit", "--target", "Group/gone", "-o", "json"))["items"]
        assert [(e["principal"], e["action"], e["result"]) for e in entries] == [("anonymous", "group.delete", "done")]
        wait(lambda: "Group/gone" in n.log())

        traces = [f"00-{digit * 32}-00f067aa0ba902b7-01" for digit in "12"]
        ids = ["a" * 64, "b" * 2000 + "1", "b" * 2000 + "2", "größe", "grüße"]
        headers = [["traceparent=" + traces[0]], ["traceparent=" + traces[1], "X-Correlation-ID=both"]]
        for some in headers + [["correlation-id=" + one] for one in ids]:
            n.produce("shop.orders", ["1"], *(word for header in some for word in ("-H", header)), check=False)
        for one in *traces, "1" * 32, "2" * 32, "both", *ids:
            assert len(rejections("--correlation-id", one)) == 1, one

        writ(n, "access", "on")
        for operation in "write", "all":  # stopped at Produce, and at Metadata
            writ(n, "apply", "-f", "-", stdin=DENY.replace("ada", "anonymous").replace("all", operation))
            assert n.produce("shop.orders", ["{}"], "-X", "topic.metadata.propagation.max.ms=1", check=False).returncode
        details = [str(r["detail"]) for r in rejections("--topic", "shop.orders", "--code", "access.denied")]
        assert len(details) == 2 and '"describe"' in details[0] and '"write"' in details[1], details


if __name__ == "__main__":
    import __main__
    main(__main__)

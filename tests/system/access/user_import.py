"""writ user import. The formats of the files are tested in tests/unit/cli/test_user_file.c."""
import base64
import contextlib
import hashlib
import hmac
import json
import pathlib
import subprocess
import sys

from suites import suite

import node

CASE_DEFAULTS = suite("gate")


@contextlib.contextmanager
def shared():
    with node.Node("--set", "listener=in=127.0.0.1:0 login=plain") as n:
        yield n


def run(n, text, *flags, code=0):
    done = subprocess.run([node.BINARY, "user", "import", "-", *flags, "--data", n.data], input=text, text=True, capture_output=True,
                          timeout=300, check=False)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def dumped(name, password):
    """A line of kafka-dump-log with a credential for SCRAM-SHA-256."""
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), b"salt", 4096)
    keys = {"salt": b"salt", "storedKey": hashlib.sha256(hmac.digest(salted, b"Client Key", "sha256")).digest(),
            "serverKey": hmac.digest(salted, b"Server Key", "sha256")}
    data = {"name": name, "mechanism": 1, **{key: base64.b64encode(value).decode() for key, value in keys.items()}, "iterations": 4096}
    return "| offset: 7 payload: " + json.dumps({"type": "USER_SCRAM_CREDENTIAL_RECORD", "data": data}, separators=(",", ":")) + "\n"


def many(prefix, count):
    line = dumped("NAME", "the same for all")
    return "".join(line.replace("NAME", f"{prefix}{i}") for i in range(count))


def logs_in(n, name, password):
    basic = "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()
    return n.http("GET", "/v1/topics", token=False, headers={"Authorization": basic})[0] != 401


def test_passwords(n):
    text = 'name,password\nann," a ""long"", one"\nbob,short\n'
    assert "Would add 2 users" in run(n, text, "--dry-run")
    assert "standard input:4: the password is empty; nothing was imported" in run(n, text + 'eve,""\n', code=2)
    assert n.http("GET", "/v1/users/ann")[0] == 404
    said = run(n, text)
    assert "Added 2 users" in said and "1 user has a password of fewer than 8" in said, said
    assert logs_in(n, "ann", ' a "long", one') and logs_in(n, "bob", "short")
    node.wait(lambda: '"user":"bob"' in pathlib.Path(n.data, "audit/audit.log").read_text())
    assert json.loads(run(n, "name,password\nann,another one\ncy,the third one\n", "-o", "json")) == [
        {"name": "ann", "action": "keep"}, {"name": "cy", "action": "add"}]
    assert logs_in(n, "ann", ' a "long", one')


def test_users_who_cannot_log_in_are_named():
    for login, named in (("scram-sha-512", True), ("scram-sha-512,scram-sha-256", False), ("plain", False)):
        with node.Node("--set", f"listener=in=127.0.0.1:0 login={login}") as n:
            assert "cannot log in" not in run(n, "name,password\nann,a long password\n")
            for flags in ("--dry-run",), (), ("-o", "json"):  # the last finds that the user exists
                said = run(n, dumped("bob", "a long password"), *flags)
                assert ("cannot log in" in said and "  bob (SCRAM-SHA-256)\n" in said) == named, (login, said)


def test_replacing_leaves_no_former_password(n):
    run(n, "name,password\ndan,the former one\n")
    run(n, dumped("dan", "the new one"), "--replace", "--dry-run")
    assert logs_in(n, "dan", "the former one")
    assert "replaced the credentials of 1" in run(n, dumped("dan", "the new one"), "--replace")
    user = n.http("GET", "/v1/users/dan")[1]
    assert [k["mechanism"] for k in user["credentials"]] == ["SCRAM-SHA-256"]
    assert logs_in(n, "dan", "the new one") and not logs_in(n, "dan", "the former one")
    run(n, dumped("dan", "the new one"), "--replace")
    assert n.http("GET", "/v1/users/dan")[1] == user


def test_an_import_continues(n):
    run(n, many("u", 150))
    told = run(n, many("u", 450))
    assert "Added 300 users.\nUsers that exist already keep their passwords: 150." in told and told.count("\n  u") == 150
    assert logs_in(n, "u449", "the same for all")


@suite("soak")
def test_long_the_limit():
    with node.Node() as n:
        assert "would have 20001 credentials" in run(n, many("u", 20_001), "--dry-run", code=1)
        assert "Added 19999 users" in run(n, many("u", 19_999))
        one = n.http("GET", "/v1/restore/users")[1]["users"][0]
        status, problem, _ = n.http("POST", "/v1/restore/users", {"users": [one | {"name": name} for name in "ab"]})
        assert status >= 400 and problem["code"] == "limit.credentials", (status, problem)


if __name__ == "__main__":
    node.main(sys.modules[__name__])

"""The secrets of webhooks and links in a backup, and the doctor's report of a backup that lacks secrets."""
import pathlib
import sys

from suites import suite
from support.events_node import EventsNode
from support.webhook_receiver import POLICY, Receiver, apply, writ

from node import Node, main

GOVERNED = "--governance", "on"
SHOP = {"kind": "Team", "name": "shop"}, POLICY, {"kind": "Topic", "name": "shop.t", "team": "shop", "value": {"format": "bytes"}}


def options(n, name="passphrase"):
    file = pathlib.Path(n.base, name)
    file.write_text(name, encoding="utf-8")
    return "--secrets", "--passphrase-file", str(file)


def secret_of(n, name):
    status, body = n.http("GET", f"/v1/webhooks/{name}/secret")[:2]
    return body if status == 200 else None


def names_of_secrets(n):
    return [item["name"] for item in n.http("POST", "/v1/backups/secrets", {"key": "0" * 64})[1]["items"]]


def test_the_doctor_reports_what_the_last_backup_lacks():
    def is_reported(*words):
        writ(n, "backup", f"{n.base}/b", *words)
        return "backup.no-secrets" in writ(n, "doctor")

    with EventsNode(*GOVERNED) as n, Receiver(listening=False) as receiver:
        apply(n, *SHOP)
        assert not is_reported()
        apply(n, receiver.hook("mail", "shop.t"))
        assert is_reported()
        assert "missing" in writ(n, "backup", f"{n.base}/c", "--secrets", "--passphrase-file", f"{n.base}/missing", code=2)
        assert not list(pathlib.Path(n.base, "c").glob("*.json"))
        assert not is_reported(*options(n)) and not is_reported()
        writ(n, "webhook", "secret", "mail", "--rotate")
        assert is_reported()
        assert len(n.http("GET", "/v1/audit?action=backup.secrets")[1]["items"]) == 1
        token = writ(n, "token", "add", "ada", "--role", "administrator").strip()
        assert n.events("POST", "/v1/backups/secrets", {"key": "0" * 64}, token=token, admin=True).status == 403


@suite("soak")
def test_long_a_secret_returns_only_to_its_recipient():
    with Node(*GOVERNED) as old, Node(*GOVERNED) as new, Receiver(listening=False) as receiver:
        place, secrets = f"{old.base}/b", options(old)
        source = {"servers": [f"127.0.0.1:{receiver.server_port}"], "login": {"mechanism": "scram-sha-512", "user": "copier"}}
        apply(old, *SHOP, *(receiver.hook(name, "shop.t") for name in ("kept", "moved")),
              {"kind": "Link", "name": "kafka", "source": source, "topics": ["other.*"]})
        writ(old, "link", "secret", "kafka", stdin="a password")
        writ(old, "webhook", "headers", "kept", "--set", stdin="Authorization: Bearer x")
        writ(old, "webhook", "secret", "kept", "--rotate", "--keep", "1h")
        writ(old, "webhook", "pause", "kept")
        writ(old, "backup", place, *secrets)
        apply(old, receiver.hook("moved", "shop.t", url=f"http://127.0.0.1:{receiver.server_port}/elsewhere"))
        writ(old, "backup", place)

        entries = new.http("GET", "/v1/audit")[1]["items"]
        assert "passphrase is wrong" in writ(new, "restore", place, *options(old, "another"), code=1)
        assert new.http("GET", "/v1/audit")[1]["items"] == entries
        assert "Restored 2 secrets" in writ(new, "restore", place, *secrets)
        writ(new, "restore", "--open")
        assert names_of_secrets(new) == ["webhook/kept", "link_secret/kafka"]
        assert secret_of(new, "kept") == secret_of(old, "kept") and "paused" in writ(new, "webhook", "describe", "kept")

        writ(new, "webhook", "secret", "kept", "--rotate")
        own = secret_of(new, "kept")
        writ(new, "restore", place, "--beside", *secrets)
        assert secret_of(new, "kept") == own and secret_of(new, "moved") is None


if __name__ == "__main__":
    main(sys.modules[__name__])

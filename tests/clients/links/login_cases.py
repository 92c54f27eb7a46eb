"""The cases of `run` for tokens and for the import of users."""
import base64
import json
import shlex
import subprocess
import sys
import time

from apache_kafka import PATIENCE_S
from support.link_node import LinkNode

import node

TOKEN_LIFETIME_S = 8


def unsigned_token(lifetime_s=TOKEN_LIFETIME_S):
    parts = ({"alg": "none"}, {"sub": "mover", "iat": time.time() - 100, "exp": time.time() + lifetime_s})
    return "".join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") + "." for part in parts)


def token_login(s):
    """The tokens expire several times while a second Writ cluster copies."""
    topic, command = "shop.tokens", s.kafka.directory / "token.py"
    command.write_text(f"import sys\nsys.path[:0] = {sys.path!r}\nimport login_cases\nprint(login_cases.unsigned_token())\n")
    setting = f"old servers={','.join(s.kafka.secure_servers)} ca={s.kafka.ca} command={sys.executable} -B {command}"
    document = s.document(login={"mechanism": "oauthbearer", "extensions": {"logicalCluster": "one"}})
    plan = ("plan", "-f", document, "--link-secret", "old=-")
    s.old("create", topic)
    assert "connected to the source" in s.writ.command(*plan, stdin=unsigned_token(600)).stdout
    assert "the token expired at" in s.writ.command(*plan, stdin=unsigned_token(-50), code=1).stdout
    with LinkNode(env={"DEV_CLUSTER_WRAP": shlex.join(["env", "WRIT_LINK_TOKEN=" + setting])}) as n:
        n.command("apply", "-f", "-", stdin=json.dumps(json.loads(document.read_text()) | {"topics": [topic]}))
        end, count = time.monotonic() + 3 * TOKEN_LIFETIME_S, 0
        while time.monotonic() < end:
            s.old("send", topic=topic, records=[{"value": str(count := count + 1)}])
            node.wait(lambda count=count: len(n.records(topic) or []) == count, PATIENCE_S, n.link_status)
            assert not n.link_status()["problem"], n.link_status()
            time.sleep(1)


def user_import(s):
    """The credentials come from ZooKeeper or the metadata log, which also has a former password."""
    for password in ("the former one", "the present one"):
        s.old("user", "imported one", mechanism="SCRAM-SHA-512", password=password)
    if s.kafka.has_zookeeper:
        tool = ["kafka.admin.ConfigCommand", "--zookeeper", s.kafka.controller, "--describe", "--entity-type", "users"]
    else:
        logs = sorted(s.kafka.directory.glob("data-1/__cluster_metadata-0/*.log"))
        tool = ["kafka.tools.DumpLogSegments", "--cluster-metadata-decoder", "--files", ",".join(map(str, logs))]
    printed = subprocess.run([*s.kafka.java, *tool], capture_output=True, text=True, timeout=PATIENCE_S, check=True).stdout
    with LinkNode() as n:
        n.command("user", "import", "-", stdin=printed)
        for password, is_valid in (("the present one", True), ("the former one", False)):
            basic = "Basic " + base64.b64encode(f"imported one:{password}".encode()).decode()
            assert (n.http("GET", "/v1/topics", token=False, headers={"Authorization": basic})[0] != 401) == is_valid

"""Share groups with librdkafka, through confluent-kafka from PyPI. tests/clients/share has other clients and failures."""
import json
import os
import re
import subprocess
import sys
import tempfile
from typing import Any

from confluent_kafka import admin
from suites import needs
from support.examples import example
from support.team_member import MEMBER, MemberNode, kafka_login
from support.transcripts import assert_in_order, typed

from node import BINARY, Node, main, wait

CASE_DEFAULTS = needs("confluent")
PAGE = "docs/how-to/queues.md"
TOPIC = "media.thumbnails"


def writ(*words: str, status: int = 0) -> str:
    done = subprocess.run([BINARY, *words], capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == status, (words, done.stdout, done.stderr)
    return done.stdout + done.stderr


def group(n: Node) -> Any:
    return n.http("GET", "/v1/groups/media-resizers")[1]


def check_administration(n: Node) -> None:
    """The group has finished all four records."""
    wait(lambda: group(n)["state"] == "Empty" and group(n)["lag"] == 0, 120, lambda: group(n))
    assert group(n)["group_protocol"] == "share" and group(n)["offsets"][0]["committed"] == 4, group(n)
    assert "broken.png" in n.consume(f"{TOPIC}.dead.media-resizers")[0]
    listed = n.http("GET", "/v1/groups?protocol_type=share")[1]["items"]
    assert [(g["name"], g["offsets"]) for g in listed] == [("media-resizers", 1)], listed
    wait(lambda: "media-resizers" in json.dumps(n.http("GET", f"/v1/flows?topic={TOPIC}")[1]))

    n.produce(TOPIC, ['{"image": "new.png"}'], "-H", "correlation-id=job-5")
    wait(lambda: "may not have finished it; its first unfinished offset is 4" in writ("trace", "job-5"))
    writ("group", "reset", "media-resizers", "--to", "latest", "--execute")
    wait(lambda: "skipped or finished it no later than" in writ("trace", "job-5"))

    moved = json.loads(writ("group", "reset", "media-resizers", "--shift", "-2", "--execute", "-o", "json"))["partitions"]
    assert [(p["current"], p["new"]) for p in moved] == [(5, 3)], moved
    wait(lambda: f'writ_group_lag_records{{group="media-resizers",topic="{TOPIC}",partition="0"}} 2\n' in n.http("GET", "/metrics")[1])
    writ("delete", "group", "media-resizers", "--accept", "loses-records")  # its dead letter
    assert n.http("GET", "/v1/groups/media-resizers")[0] == 404
    writ("group", "reset", "media-resizers", "--topic", TOPIC, "--to", "earliest", "--execute")
    assert group(n)["group_protocol"] == "classic" and group(n)["lag"] == 5, group(n)
    assert "is a consumer group" in writ("group", "reset", "media-resizers", "--share", "--to", "earliest", status=1)


def check_renewal_can_be_disabled(n: Node) -> None:
    entry = admin.ConfigEntry("share.renew.acknowledge.enable", "false", incremental_operation=admin.AlterConfigOpType.SET)
    client = admin.AdminClient({"bootstrap.servers": n.kafka})
    [change] = client.incremental_alter_configs([admin.ConfigResource("group", "strict", incremental_configs=[entry])]).values()
    change.result()
    renew = f"/v1/topics/{TOPIC}/queues/strict/renew?receipt={'0' * 24}.0.0"
    wait(lambda: entry.name in n.http("POST", renew)[1]["detail"], seen=lambda: n.http("POST", renew))


def test_how_to() -> None:
    """The page's commands are typed by a team's member, and print what it shows. Then the group is administered."""
    with MemberNode("--set", "group-lag-interval=1s") as n, tempfile.TemporaryDirectory() as directory:
        os.environ.update(n.administrator(), PYTHON=sys.executable, WORK=directory)
        assert "2 created" in typed(example(PAGE, "share-group-team"), directory)
        lines = example(PAGE, "share-group").replace("python3 ", '"$PYTHON" ')
        lines = lines.replace("ShareConsumer({", f"ShareConsumer({{**{kafka_login(MEMBER)}, ")
        told = typed('cd "$WORK"\n' + lines, directory, **n.admit("media"))
        told = re.sub(r"%\d\|[\d.]+\|.*\n", "", told)  # librdkafka's threads may log in the middle of a line
        shown = example(PAGE, "share-group-output")
        assert sorted(line for line in told.splitlines() if " attempt " in line) == sorted(shown.splitlines()), told
        assert_in_order(("attempt 2 ACCEPT", "media-resizers", "share", "at the last acknowledgement",
                         "FIRST_UNFINISHED", "UNFINISHED_AT_ACK", TOPIC), told)
        writ("access", "off")
        check_administration(n)
        check_renewal_can_be_disabled(n)


if __name__ == "__main__":
    main(sys.modules[__name__])

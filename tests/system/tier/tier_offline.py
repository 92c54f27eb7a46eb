"""writ read, writ backup and writ recover on the data directory of a stopped node whose older records are tiered."""
import json
import re
import sys
from pathlib import Path

from kafka.admin import KafkaAdminClient, NewPartitions, NewTopic
from storage.rescue import Cluster, of_each
from suites import suite
from support.backups import Place, open_recovered, restore, writ
from support.object_stores import SmallStore

import node

CASE_DEFAULTS = suite("gate")
RECORDS = [f"{i} " + "x" * 1000 for i in range(3000)]


def fill(n: node.Node) -> None:
    admin = KafkaAdminClient(bootstrap_servers=n.kafka)
    admin.create_topics([NewTopic("t", 1, 1, topic_configs={"remote.storage.enable": "true", "local.retention.bytes": str(1 << 20),
                                                            "segment.bytes": str(1 << 20)})])
    admin.close()
    n.produce("t", RECORDS, "-X", "batch.num.messages=50")
    n.produce("plain", ["one"])
    node.wait(lambda: n.http("GET", "/v1/topics/t/offsets")[1]["items"][0]["tier"]["local_start"] > 0, 120,
              lambda: n.http("GET", "/v1/topics/t/offsets")[1])


def test_with_and_without_the_store() -> None:
    with Place() as place, SmallStore() as store, node.Node("--governance", "off", "--set", "tier-upload-after=200ms", *store.flags) as n:
        fill(n)
        n.kill()
        data, tier = ["--data", n.data], [word for key, value in store.settings.items() for word in ("--" + key, value)]
        whole, part = Path(place.path, "whole"), Path(place.path, "part")
        before, store.server.denied = store.sizes(), {"put", "delete"}

        local = writ("read", "t", "--from", "start", "-o", "json", *data)
        first = json.loads(local.stdout.splitlines()[0])["offset"]
        missing = f"t/0, offsets 0-{first - 1}: they are only in the tier"
        assert first > 0 and missing in local.stderr, local.stderr
        assert "tier" not in writ("read", "plain", *data).stderr.replace(n.data, "")
        read = writ("read", "t", "--from", "start", "-o", "json", *data, *tier)
        assert [json.loads(line)["value"] for line in read.stdout.splitlines()] == RECORDS and "not read" not in read.stderr

        partial = writ("backup", part, *data, check=False)
        assert partial.returncode and missing in partial.stderr and "incomplete" in partial.stderr, partial.stderr
        assert missing in (part / "manifest.json").read_text()
        writ("backup", whole, *data, *tier)
        again = writ("backup", whole, *data, check=False)
        assert again.returncode and "new location" in again.stderr, again.stderr
        wrong = writ("backup", whole, *data, "--tier-store", store.base, check=False)
        assert wrong.returncode and "is not this cluster's tier store" in wrong.stderr, wrong.stderr
        store.server.denied = {"get"}
        assert "s3:GetObject" in writ("read", "t", *data, *tier, check=False).stderr
        assert store.sizes() == before

        with node.Node("--governance", "off", *store.flags) as other:
            store.server.denied = set()
            restore(other, whole)
            assert other.consume("t") == RECORDS


def test_a_recovery_keeps_tiered_records() -> None:
    """Two of the three partitions lose their only replica."""
    with SmallStore() as store, Cluster(3, "--governance", "off", "--set", "tier-upload-after=200ms", *store.flags) as c:
        admin = KafkaAdminClient(bootstrap_servers=c.kafka)
        admin.create_topics([NewTopic("t", 3, 1, topic_configs={"remote.storage.enable": "true"})])
        admin.close()
        c.write(1, "t", ["a", "b"])
        node.wait(lambda: [p["tier"]["end"] for p in c.http("GET", "/v1/topics/t/offsets")[1]["items"]] == [2, 2, 2], 120)
        Path(c.base, "team.yaml").write_text('{"kind": "Team", "name": "later"}')
        c.sh(1, "writ apply -f team.yaml")  # returns when every node has it, and so the rows
        store.server.mode = "hang"  # which must not keep the node from stopping
        for number in 2, 3:
            c.call("kill", number)
        c.call("term", 1)
        store.server.mode = "up"
        command = "writ recover --data /var/lib/writ --accept loses-records"
        for options, why in ("", "--tier-store was not given"), (f"--tier-store {store.base}", "is not this cluster's tier store"):
            rejection = c.sh(1, f"! {command} {options} 2>&1")
            assert why in rejection and "nothing was changed" in rejection and "--accept ignores-tier" in rejection, rejection
        command += "".join(f" --{key} {value}" for key, value in store.settings.items())
        report = c.sh(1, command)
        assert report.count("it continues after its tiered records; those from offset 2 on are lost") == 2, report
        c.call("start", 1)
        open_recovered(c.of(1)["data"])
        c.await_ready(1)
        c.write(1, "t", ["c"])
        assert c.records(1, "t") == of_each("a", "b", "c")


def test_a_recovery_keeps_partitions_that_only_the_store_has() -> None:
    """The survivor had failed before a topic and two partitions were created."""
    tiered = {"remote.storage.enable": "true"}
    with SmallStore() as store, Cluster(3, "--governance", "off", "--set", "tier-upload-after=200ms", *store.flags) as c:
        def ends(topic: str) -> list[int]:
            return [p.get("tier", {}).get("end") for p in c.http("GET", f"/v1/topics/{topic}/offsets")[1].get("items", [])]

        admin = KafkaAdminClient(bootstrap_servers=c.kafka)
        admin.create_topics([NewTopic("t", 1, 3, topic_configs=tiered)])
        admin.close()
        c.sh(1, "writ send t early")
        node.wait(lambda: ends("t") == [1], 120)
        c.call("kill", 3)
        c.await_in_sync(1, "t", 2)
        admin = KafkaAdminClient(bootstrap_servers=c.of(1)["kafka"])
        admin.create_partitions({"t": NewPartitions(3)})
        admin.create_topics([NewTopic("fresh", 3, 2, topic_configs=tiered)])
        admin.close()
        for topic in "t", "fresh":
            c.write(1, topic, ["a", "b"])
        node.wait(lambda: ends("t") == [3, 2, 2] and ends("fresh") == [2, 2, 2], 120, lambda: (ends("t"), ends("fresh")))
        c.call("kill", 1, 2)

        command = "writ recover --data /var/lib/writ" + "".join(f" --{key} {value}" for key, value in store.settings.items())
        version = json.loads(c.sh(3, "writ recover --data /var/lib/writ --save own && cat own"))["version"]
        preview = c.sh(3, f"! {command} 2>&1")
        assert "t: 3 partitions instead of 1" in preview and f"Catalogue: version {version}," in preview, preview
        adopted = re.findall(r"(recovered-\w+): a topic whose name", preview)
        assert len(adopted) == 1, preview
        report = c.sh(3, command + " --accept loses-records")
        assert "Kept from the tier store: up to 12 records" in report, report
        c.call("start", 3)
        open_recovered(c.of(3)["data"])
        c.await_ready(3)
        for topic in "t", adopted[0]:
            c.write(3, topic, ["c"])
        assert c.records(3, adopted[0]) == of_each("a", "b", "c")
        assert [r for r in c.records(3, "t") if "early" not in r] == of_each("a", "b", "c")


@suite("soak")
def test_a_recovery_reports_records_that_the_store_has_lost() -> None:
    """The survivor had failed before one topic was cut to its end and another one was deleted."""
    tiered, topics = {"remote.storage.enable": "true", "local.retention.ms": "200"}, ("cut", "deleted", "kept")
    with SmallStore() as store, Cluster(3, "--governance", "off", "--set", "tier-upload-after=200ms", *store.flags) as c:
        def local_start(topic: str) -> int:
            return c.http("GET", f"/v1/topics/{topic}/offsets")[1]["items"][0].get("tier", {}).get("local_start")

        admin = KafkaAdminClient(bootstrap_servers=c.kafka)
        admin.create_topics([NewTopic(topic, 1, 3, topic_configs=tiered) for topic in topics])
        admin.close()
        for topic in topics:
            c.sh(1, f"writ send {topic} a b")
        node.wait(lambda: all(local_start(topic) == 2 for topic in topics), 120)
        Path(c.base, "team.yaml").write_text('{"kind": "Team", "name": "later"}')
        c.sh(1, "writ apply -f team.yaml")  # returns when every node has it, and so the rows
        c.call("kill", 3)
        c.sh(1, "writ topic cut cut --before end --accept loses-records && writ delete topic deleted --now --accept loses-records")
        node.wait(lambda: len({name.split("/")[1] for name in store.sizes() if "/root/" in name}) == 1, 180, store.sizes)
        c.call("kill", 1, 2)

        command = "writ recover --data /var/lib/writ" + "".join(f" --{key} {value}" for key, value in store.settings.items())
        preview = c.sh(3, f"! {command} 2>&1")
        assert sorted(re.findall(r"(\w+)/0: offsets 0 to 1\n", preview)) == ["cut", "deleted"], preview
        c.sh(3, command + " --accept loses-records")
        c.call("start", 3)
        open_recovered(c.of(3)["data"])
        c.await_ready(3)
        assert "with --tier" in c.sh(3, "! writ topic skip kept 0 2>&1")
        c.sh(3, "! writ topic skip cut 0")
        c.sh(3, "writ send cut c && ! writ scrub --tier && writ topic skip cut 0 --accept loses-records")
        assert [json.loads(line)["value"] for line in c.sh(3, "writ read cut --from start -o json").splitlines()] == ["c"]


if __name__ == "__main__":
    node.main(sys.modules[__name__])

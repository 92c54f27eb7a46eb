"""A primary reports a standby that has stopped copying. Each case waits for the real delays."""
import shutil
import sys
import time

from masks.personal_copies import clear, mask_and_fill
from suites import suite
from support.site_proxy import Balancer
from support.standby_node import SiteNode, pair

import node
from standby.standby_commands import alarms
from standby.standby_records import One

CASE_DEFAULTS = suite("soak")


def await_alarm(primary: SiteNode, code: str, detail: str = "", meanwhile=lambda: None) -> None:
    node.wait(lambda: meanwhile() or f"because its link is failing ({code})" in alarms(primary), 120, primary.link_status)
    status = primary.link_status()
    assert status["health"]["label"] == "failing" and detail in status["problem"]["detail"], status
    assert "the standby may lack new records" in primary.command("status", "--check", code=1).stdout
    assert primary.metric('writ_link_problems{link="site"}') == 1


def await_silence(primary: SiteNode) -> None:
    primary.await_health("healthy")
    node.wait(lambda: not alarms(primary), 60, lambda: alarms(primary))


def test_one_topic_is_denied_and_then_the_standby_is_gone() -> None:
    with pair(SiteNode, SiteNode, "--governance", "optional") as (east, west):
        def write_another_topic() -> None:
            east.produce("t", ["a"])

        mask_and_fill(east)
        await_alarm(east, "link.not-copied", "partition 0 of shop.json", write_another_topic)
        assert west.records("t")
        given_up = west.command("link", "switchover", "site", "--timeout", "10s", code=1).stderr
        assert "unchanged: this site is not known to be close behind" in given_up, given_up
        clear(east, "site")
        await_silence(east)
        west.kill()
        await_alarm(east, "link.unreachable")


def test_the_primary_went_back() -> None:
    with pair() as (east, west):
        east.kill()
        shutil.copytree(east.data, f"{east.base}/snapshot", ignore=shutil.ignore_patterns("*.sock"))
        east.start()
        for i in range(10):
            east.standby_token(f"lost-{i}")
        east.produce("t", ["a"])
        west.await_records(east, "t")
        east.kill()
        shutil.rmtree(east.data)
        shutil.copytree(f"{east.base}/snapshot", east.data)
        east.start()
        await_alarm(east, "link.not-copied", "the catalogue")
        assert west.link_status()["problem"]["code"] == "link.went-back"
        east.command("link", "switchover", "site", "--timeout", "5s", code=1)
        assert east.role() != "standby"
        west.command("link", "resync", "site", "--save", f"{west.base}/surplus")
        await_silence(east)


def test_a_batch_takes_longer_than_the_timeout_of_a_fetch() -> None:
    with SiteNode() as east, SiteNode("--as-standby") as west, Balancer(east.admin_urls()) as line:
        east.produce("t", ["x" * 900_000])
        line.bytes_per_s = 25_000
        west.link_site([f"http://{line.address}"], east.standby_token())
        node.wait(lambda: time.sleep(1) or 'writ_link_lag_records{link="site",topic="t"} 0' in west.http("GET", "/metrics")[1],
                  120, west.link_status)
        west.await_records(east, "t")


def test_a_first_copy_has_a_known_lag() -> None:
    with One("--set", "groups-partitions=4") as east, One("--as-standby") as west:
        east.produce("t", ["x" * 1000] * 500, "-X", "batch.num.messages=1")
        east.commit("app", "t", 500)
        source = {"kind": "writ", "servers": east.admin_urls(), "tls": "off"}
        west.change("PUT", "/v1/links/site", {"source": source, "rate": "1KiB"}, statuses=(201,))
        west.command("link", "secret", "site", stdin=east.standby_token())
        node.wait(lambda: (west.link_status()["lag_records"] or 0) > 100, 60, west.link_status)
        assert west.link_status()["site"]["uncopied"]["seconds"] is None


if __name__ == "__main__":
    node.main(sys.modules[__name__])

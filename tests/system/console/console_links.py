"""Links in the console."""
import subprocess
import sys

from suites import suite
from support.console_browser import browser, expect
from support.events_node import EventsNode
from support.webhook_receiver import writ

from node import BINARY, main

CASE_DEFAULTS = suite("soak")


def test_a_link() -> None:
    with EventsNode("--governance", "off") as source, EventsNode("--governance", "off") as n, browser(n) as page:
        for name in ("shop.carts", "shop.orders", "shop.refunds"):
            source.produce(name, ["a"])
        document = {"source": {"kind": "kafka", "servers": [source.kafka], "tls": "off"}, "topics": ["shop.*"]}
        n.change("PUT", "/v1/links/old", document, (201,))
        page.open("links")
        expect(page.row(source.kafka)).to_contain_text("healthy")
        page.check("links")
        page.link("old").click()
        page.shows("0 of 3")
        n.change("POST", "/v1/links/old/promote", {"accept": ["source-writable"], "topics": ["shop.carts"]})
        source.change("DELETE", "/v1/topics/shop.refunds?accept=loses-records,no-grace", None, (204,))
        source.produce("shop.refunds", ["x"])
        expect(page.row("shop.refunds")).to_contain_text("link.recreated")
        expect(page.row("shop.carts")).to_contain_text("promoted")
        page.check("link")
        page.link("Applications").click()
        page.shows("Topics without an owner")
        page.shows("writ link promote old --topic shop.orders")
        expect(page.row("shop.carts")).to_contain_text("quiet")
        page.check("link-applications")
        page.open("")
        page.link("Show links").click()
        expect(page.row(source.kafka)).to_contain_text("needs attention")


def test_a_standby() -> None:
    with EventsNode("--governance", "off", "--standby", "1") as n, browser(n) as page:
        n.produce("shop.orders", ["a"])
        writ(n, "link", "switchover", "site")
        page.open("")
        page.shows("This site is a standby")
        page.shows("The cluster is healthy")
        page.check("standby")
        page.link("See the link").click()
        expect(page.row("shop.orders")).to_contain_text("following")
        page.shows("This site is a standby")
        page.check("standby-link")
        writ(n, "link", "switchover", "site")
        subprocess.run([BINARY, "link", "failover", "site", "--accept", "loses-records", "--data",
                        n.status["standby"]["nodes"][0]["data"]], check=True)
        page.shows("This site is no longer the primary")
        page.open("")
        page.shows("there were two primaries")


if __name__ == "__main__":
    main(sys.modules[__name__])

"""Links in the console."""
import sys

from console_browser import browser, expect
from events_node import EventsNode

from node import main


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
        n.change("POST", "/v1/links/old/promote", {"topics": ["shop.carts"]})
        source.change("DELETE", "/v1/topics/shop.refunds?accept=loses-records,no-grace", None, (204,))
        source.produce("shop.refunds", ["x"])
        expect(page.row("shop.refunds")).to_contain_text("link.recreated")
        expect(page.row("shop.carts")).to_contain_text("promoted")
        page.check("link")
        page.open("")
        page.link("Show links").click()
        expect(page.row(source.kafka)).to_contain_text("needs attention")


if __name__ == "__main__":
    main(sys.modules[__name__])

"""Links in the console."""
import sys

from console_browser import browser, expect
from link_node import LinkNode
from link_status import follow, recreate, writ

from node import main


def test_a_link() -> None:
    with LinkNode() as source, LinkNode() as n, browser(n) as page:
        follow(source, n, "shop", "shop.carts", "shop.orders", "shop.refunds")
        page.open("links")
        expect(page.row(source.kafka)).to_contain_text("healthy")
        page.check("links")
        page.link("shop").click()
        writ(n, "link", "promote", "shop", "--topic", "shop.carts")
        recreate(source, "shop.refunds", ["x"])
        expect(page.row("shop.refunds")).to_contain_text("link.recreated")
        expect(page.row("shop.carts")).to_contain_text("promoted")
        page.check("link")
        page.open("")
        page.link("Show links").click()
        page.shows("needs attention")


if __name__ == "__main__":
    main(sys.modules[__name__])

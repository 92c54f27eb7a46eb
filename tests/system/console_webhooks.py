"""Webhooks in the console."""
import sys

from console_browser import browser, expect
from events_node import EventsCluster
from webhook_receiver import POLICY, Receiver, apply, produce

from node import main, wait

TAG = "<img src=x onerror=alert(1)>"


def test_a_webhook():
    with Receiver() as r, EventsCluster() as c, browser(c) as page:
        page.open("webhooks")
        page.shows("There are no webhooks")
        c.make_topic("shop.orders", retry=["1h"])
        r.respond["/receipts"] = lambda delivery: 500 if delivery.json.get("n") == 3 else 200
        apply(c, POLICY, r.hook("receipts", "shop.orders", description=TAG, start="earliest"))
        produce(c, "shop.orders", range(6))
        wait(lambda: r.of("receipts", 500) and len(r.numbers("receipts")) == 5)
        expect(page.row("receipts")).to_contain_text("lag 1")
        page.check("webhooks")
        page.link("receipts").click()
        page.shows(TAG)
        expect(page.row("500 failed")).to_contain_text("0@3")
        page.button("Send a test").click()
        page.shows("The test was delivered.")
        assert any("writ-test" in delivery.headers for delivery in r.of("receipts"))
        page.check("webhook")

        page.link("webhook.receipts").click()
        page.shows("share group")
        page.shows("1 waiting for a retry")

        r.respond["/receipts"] = lambda _: 410
        produce(c, "shop.orders", [6])
        page.open("webhooks?name=receipts")
        page.shows("Delivery is disabled.")
        r.respond["/receipts"] = lambda _: 200
        page.button("Resume now").click()
        wait(lambda: 6 in r.numbers("receipts"))


if __name__ == "__main__":
    main(sys.modules[__name__])

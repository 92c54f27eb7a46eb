"""Webhooks in the console."""
import sys

from suites import suite
from support.console_browser import browser, expect
from support.events_node import EventsCluster
from support.webhook_receiver import POLICY, Receiver, apply, produce

from node import main, wait

CASE_DEFAULTS = suite("soak")
TAG = "<img src=x onerror=alert(1)>"


def see_failures(c, r, page):
    c.make_topic("shop.refunds")
    for name, status in ("ledger", 500), ("mailer", 422), ("printer", 429):
        r.respond["/" + name] = lambda _, status=status: status
        apply(c, r.hook(name, "shop.refunds", start="earliest", retry=["100ms"]))
    produce(c, "shop.refunds", [0])
    wait(lambda: c.http("GET", "/v1/activity/dead-letters?topic=shop.refunds")[1]["total"] == 2)
    page.open("webhooks")
    expect(page.row("ledger")).to_contain_text("failing")
    expect(page.row("printer")).to_contain_text("endpoint unavailable")
    page.open("map?node=reader:group:webhook.ledger")
    expect(page.locator(".map").get_by_title("webhook.ledger", exact=True)).to_contain_text("Webhook")
    expect(page.link("Open the webhook")).to_be_visible()
    letters = page.get_by_role("table", name="Dead letters")
    expect(letters).to_contain_text("webhook.ledger")
    expect(letters).not_to_contain_text("webhook.mailer")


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
        see_failures(c, r, page)


def test_pause_and_unfinished_records():
    with Receiver() as r, EventsCluster() as c, browser(c) as page:
        c.make_topic("shop.orders", retry=["1h"])
        failing = {1, 2, 3}
        r.respond["/receipts"] = lambda delivery: 500 if delivery.json.get("n") in failing else 200
        apply(c, POLICY, r.hook("receipts", "shop.orders", start="earliest"))
        produce(c, "shop.orders", range(5))
        wait(lambda: c.http("GET", "/v1/groups/webhook.receipts")[1].get("waiting") == 3)
        failing.clear()
        page.open("webhooks?name=receipts")
        page.button("List records").click()
        page.shows("3 of 3 listed")
        page.check("unfinished")

        def row(place):
            return page.get_by_role("row").filter(has=page.get_by_role("cell", name=place, exact=True))

        row("0:1").get_by_role("button", name="Retry now").click()
        wait(lambda: 1 in r.numbers("receipts"))
        row("0:2").get_by_role("button", name="Give up").click()
        page.button("Cancel").click()
        row("0:2").get_by_role("button", name="Give up").click()
        page.get_by_role("dialog").get_by_role("button", name="Give up").click()
        wait(lambda: c.http("GET", "/v1/topics/shop.orders.dead.webhook.receipts/records")[1].get("items"))
        page.button("Retry all now").click()
        wait(lambda: 3 in r.numbers("receipts"))
        assert 2 not in r.numbers("receipts")
        page.button("Redrive dead letters").click()
        page.button("Redrive 1 record").click()
        page.button("Done").click()
        wait(lambda: 2 in r.numbers("receipts"))

        page.button("Pause").click()
        page.field("Reason").fill("Wartung für 5 €")
        page.get_by_role("dialog").get_by_role("button", name="Pause").click()
        page.shows("Delivery is paused.")
        page.shows("admin has paused it (Wartung für 5 €)")
        produce(c, "shop.orders", [5])
        page.check("paused")
        assert 5 not in r.numbers("receipts")
        page.button("Resume now").click()
        wait(lambda: 5 in r.numbers("receipts"))
        apply(c, r.hook("receipts", "shop.orders", start="earliest", url=r.hook("moved", "shop.orders")["url"]))
        page.shows("/moved")

        page.open("cluster/audit?action=group.give-up")
        page.row("Group/webhook.receipts").get_by_role("button").click()
        page.link("Log lines").click()
        page.shows("change by a client")


if __name__ == "__main__":
    main(sys.modules[__name__])

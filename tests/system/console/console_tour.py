"""Every view of the console opens in Chromium, on a cluster that has something to show in each."""
import sys

from suites import needs
from support.console_browser import Shop, browser, expect
from support.webhook_receiver import POLICY, Receiver, apply

from node import main

CASE_DEFAULTS = needs("chromium")

# What a view must show. The tour fails if the navigation or a row of tabs has a link to any other.
VIEWS = {
    "": "Overview",
    "map": "storefront",
    "map/overdue": "ord-10207",
    "topics": "sales.orders",
    "topics/sales.orders": "currency",
    "topics/sales.orders/connect": "sales.orders/records",
    "topics/sales.orders/usage": "payments-cashier",
    "topics/sales.orders/partitions": "Leader",
    "topics/sales.orders/history": "admin",
    "records": "sales.orders",
    "records?topic=sales.orders": "storefront/k1",
    "rejections": "must be >= 0",
    "rejections/quarantine": "payments-cashier",
    "trace": "Trace",
    "trace?id=ord-10203": "sales.orders",
    "groups": "payments-cashier",
    "groups?name=payments-cashier": "sales.orders",
    "links": "There are no links",
    "webhooks": "receipts",
    "webhooks?name=receipts": "Send a test",
    "personal": "Topics that do not say",
    "personal/erasures": "Nothing has been erased",
    "changes": "payments.captured",
    "changes/edit?topic=sales.orders": "Retention",
    "cluster": "127.0.0.1",
    "cluster/partitions": "affected partition",
    "cluster/teams": "(none)",
    "cluster/logs": "ready",
    "cluster/keys": "storefront",
    "cluster/access": "Permissions",
    "cluster/audit": "admin",
}
CHANGES = {"A new value schema for payments.captured": "fee_cents", "Shorten the retention of sales.page-views": "6h"}


def visit(page, path, text):
    """Returns the views that this one offers in its navigation and tabs."""
    page.open(path)
    expect(page.locator("main")).to_contain_text(text)
    assert "The console cannot show this view" not in page.locator("main").inner_text(), path
    expect(page.button("Try again")).to_have_count(0)
    links = page.locator("nav a[href^='/console']").evaluate_all("links => links.map(a => a.pathname)")
    return {link.removeprefix("/console").strip("/") for link in links}


def test_every_view_opens():
    with Receiver() as r, Shop() as c, browser(c) as page:
        c.close_shop()
        c.make_topic("shop.orders")
        apply(c, POLICY, r.hook("receipts", "shop.orders"))
        offered = set().union(*(visit(page, path, text) for path, text in VIEWS.items()))
        assert "cluster/audit" in offered and offered <= VIEWS.keys(), offered - VIEWS.keys()
        for link, text in CHANGES.items():
            page.open("changes")
            page.link(link).click()
            expect(page.button("Accept")).to_be_visible()
            page.shows(text)


if __name__ == "__main__":
    main(sys.modules[__name__])

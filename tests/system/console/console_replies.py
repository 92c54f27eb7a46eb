"""Declared replies on the console's map, and the view of overdue records, in Chromium."""
import sys
from typing import Any

from suites import suite
from support.command_line import apply
from support.console_browser import Page, browser, expect
from support.events_node import EventsCluster

from node import main

CASE_DEFAULTS = suite("soak")
VALUE = {"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "string"}, "cents": {"minimum": 1}}}}
REASON = "TimeoutError('<b>bank</b> is down')"
BILLING = {"kind": "Producer", "name": "billing", "team": "shop", "topics": ["shop.paid", "shop.refused"], "groups": ["billing"]}
REPLIES = [{"to": "shop.orders", "with": ["shop.paid", "shop.refused"], "id": "/id", "within": "100ms"}]


def see_nothing_without_replies(page: Page) -> None:
    requests: list[str] = []
    page.on("request", lambda request: requests.append(request.url))
    page.open("map")
    expect(page.locator(".map-node").filter(has_text="billing")).to_be_visible()
    page.wait_for_load_state("networkidle")
    expect(page.locator(".map-reply, .map-overdue")).to_have_count(0)
    assert not [url for url in requests if "/v1/overdue" in url], requests
    page.open("map/overdue")
    page.shows("No service that you may see declares such replies.")


def see_the_map(c: Any, page: Page) -> None:
    apply(c, BILLING | {"replies": REPLIES})
    page.open("map")
    expect(page.link("0 overdue")).to_be_visible()
    c.produce("shop.orders", [f'{{"id":"o-{n}"}}' for n in range(4)])
    c.writ("group", "reset", "billing", "--topic", "shop.orders", "--to", "3", "--execute")
    c.produce("shop.paid", ['{"id":"o-0"}'])
    c.produce("shop.paid", ['{"id":"o-1","cents":0}'], check=False)
    c.produce("shop.orders.dead.billing", ['{"id":"o-2"}'], "-H", "writ-retry-reason=" + REASON)
    for form in "Chain", "Teams", "Table":
        page.button(form).click()
        expect(page.link("3 overdue")).to_be_visible()
        expect(page.locator(".map-canvas .map-reply")).to_have_count(0 if form == "Table" else 3)
        page.check("replies-" + form.lower())
    page.button("Chain").click()
    page.link("3 overdue").click()


def follow_a_record(c: Any, page: Page) -> None:
    expect(page.row("o-1")).to_contain_text("reply-rejected")
    expect(page.row("o-2")).to_contain_text("dead-letter" + REASON)
    expect(page.row("o-3")).to_contain_text("unread")
    page.shows("add the place of their ID to the contract’s index")
    page.check("overdue")
    page.link("o-2").click()
    page.shows('"o-2"')
    c.make_topic("shop.orders", value=VALUE, index=["/id"])
    page.go_back()
    page.row("o-2").get_by_role("link", name="Trace").click()
    page.shows("shop.orders.dead.billing")
    page.go_back()


def dismiss(c: Any, page: Page) -> None:
    page.row("o-3").get_by_role("button", name="Dismiss").click()
    expect(page.button("Dismiss the record")).to_be_disabled()
    page.field("Reason").fill("Bar bezahlt, 5 €")
    page.check("overdue-dismissal")
    page.button("Dismiss the record").click()
    expect(page.link("2 overdue")).to_be_visible()
    expect(page.row("o-3")).to_have_count(0)
    assert "Bar bezahlt, 5 €" in str(c.http("GET", "/v1/audit?action=overdue.dismiss")[1]["items"])


def see_it_as_a_viewer(c: Any, page: Page) -> None:
    page.context.clear_cookies()
    page.sign_in(c.http("POST", "/v1/tokens", {"name": "visitor", "role": "viewer"})[1]["token"])
    page.open("map/overdue")
    page.shows("Not shown: overdue records that you may not read")
    page.check("overdue-viewer")


def test_overdue_records() -> None:
    with EventsCluster() as c:
        for name in "shop.orders", "shop.paid":
            c.make_topic(name, value=VALUE)
        c.make_topic("shop.refused", value=VALUE, replicas=1, min_insync_replicas=1)
        only = c.partition("shop.refused")["leader"]
        apply(c, BILLING)
        with browser(c, at=only % 3 + 1) as page:
            see_nothing_without_replies(page)
            see_the_map(c, page)
            follow_a_record(c, page)
            dismiss(c, page)
            see_it_as_a_viewer(c, page)
            c.call("kill", only)
            expect(page.get_by_role("status").filter(has_text="This list is incomplete.")).to_contain_text("shop.refused")
            page.check("overdue-incomplete")
            page.open("cluster")
            page.locator("section").filter(has=page.get_by_role("heading", name=f"Node {only}")).get_by_role("link", name="Affected partitions").click()
            expect(page.row("shop.refused")).to_be_visible()


if __name__ == "__main__":
    main(sys.modules[__name__])

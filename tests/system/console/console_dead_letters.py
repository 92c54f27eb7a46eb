"""Dead letters on the console's first screens, repairs, and the fields of records as columns, in Chromium."""
import sys

from suites import suite
from support.console_browser import browser, expect
from support.events_node import EventsCluster

from console import repairs
from node import main

CASE_DEFAULTS = suite("soak")
REASON = "TimeoutError('<b>bank</b> is down')"
ORDER = {"type": "object", "properties": {
    "id": {"type": "integer"}, "customer": {"type": "object", "properties": {"name": {"type": "string"}, "city": {"type": "string"}}},
    "total": {"type": "number"}, "lines": {"type": "array", "items": {"type": "object", "properties": {"sku": {"type": "string"}}}}}}
VALUE = '{"id":9223372036854775807,"customer":{"name":"<i>Ann</i>","city":"Oslo"},"total":9.80,"lines":[{"sku":"a"}]}'


def headings(page):
    return page.get_by_role("table", name="Records").get_by_role("columnheader")


def see_dead_letters(c, page):
    c.writ("group", "reset", "billing", "--topic", "shop.orders", "--to", "earliest", "--execute")
    c.produce("shop.orders.dead.billing", [VALUE] * 5, "-H", "writ-retry-reason=" + REASON, "-X", "transactional.id=billing")
    for name, path in (("overview", ""), ("topic", "topics/shop.orders"), ("group", "groups?name=billing"), ("rejections", "rejections"),
                       ("map", "map")):
        page.open(path)
        row = page.get_by_role("table", name="Dead letters").get_by_role("row").last
        expect(row).to_contain_text("billing5" + REASON)
        page.check("dead-" + name)
    expect(page.locator(".map-node").filter(has_text="orders")).to_contain_text("5 dead letters")
    for path in "topics", "groups":
        page.open(path)
        expect(page.link("5 dead letters")).to_be_visible()
        page.check("dead-" + path)
    page.open("records?topic=shop.orders.dead.billing")
    expect(headings(page)).to_contain_text(["Reason", "customer.city"])
    page.check("dead-records")
    page.open("")
    page.button("Redrive").click()
    page.button("Redrive 5 records").click()
    page.button("Done").click()
    expect(page.get_by_role("table", name="Dead letters")).to_have_count(0)


def see_fields_as_columns(c, page):
    c.produce("shop.orders", ["a|" + VALUE, 'b|{"id":2,"note":"gift"}', "c|", "d|no JSON"], "-K", "|", "-Z")
    page.open("records?topic=shop.orders")
    expect(headings(page)).to_contain_text(["id", "customer.name", "customer.city", "total", "lines", "Other fields"])
    expect(page.row("Oslo").get_by_role("cell")).to_contain_text(["9223372036854775807", "<i>Ann</i>", "Oslo", "9.80", '[{"sku":"a"}]'])
    for text in '{"note":"gift"}', "tombstone", "no JSON":
        page.shows(text)
    page.check("columns")
    schemas = {"avro": {"type": "record", "name": "Stock", "fields": [{"name": "on_hand", "type": "long"}]},
               "protobuf": 'syntax = "proto3"; message Stock { int32 on_hand = 1; }'}
    for kind, schema in schemas.items():
        c.make_topic("shop." + kind, value={"format": kind, "schema": schema})
        assert c.events("POST", f"/v1/topics/shop.{kind}/records", {"on_hand": 4711}).status == 200
        page.open("records?topic=shop." + kind)
        expect(headings(page)).to_contain_text(["on_hand"])
        expect(page.get_by_role("cell", name="4711", exact=True)).to_be_visible()
    c.make_topic("shop.plain")
    c.produce("shop.plain", [VALUE])
    page.open("records?topic=shop.plain")
    expect(headings(page)).to_contain_text(["Value"])


def test_dead_letters_and_columns():
    with EventsCluster() as c, browser(c) as page:
        c.make_topic("shop.orders", retry=["1h"], mode="shadow", value={"format": "json", "tombstones": "allow", "schema": ORDER})
        see_fields_as_columns(c, page)
        see_dead_letters(c, page)
        repairs.repair_a_quarantine(c, page)
        repairs.see_true_counts(c, page)
        repairs.stop_a_redrive(c, page)
        repairs.repair_as_a_member(c, page)
        repairs.discard_with_approval(c, page)
        repairs.delete_without_the_only_replica(c, page)


if __name__ == "__main__":
    main(sys.modules[__name__])

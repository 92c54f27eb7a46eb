"""The main task of each of the console's screens, in Chromium, against the sample shop on three nodes, of
which one is killed meanwhile."""
import json
import os
import pathlib
import re
import subprocess
import sys

from suites import suite
from support.console_browser import Shop, browser, expect
from support.events_node import EventsCluster

from node import main, wait

CASE_DEFAULTS = suite("soak")


def items(c, path):
    return c.http("GET", path)[1]["items"]


def contract(c, topic):
    return c.http("GET", "/v1/topics/" + topic)[1]["document"]


def read_records(page):
    page.open("records")
    page.check("records-topics")
    page.link("sales.orders").click()
    expect(page.row("ord-10")).to_contain_text("storefront/k1")
    page.check("records")
    for scope, text in ("Anywhere", "ORD-10203"), ("Key", "ord-10204"), ("Field", "/id=ord-10205"):
        page.field("Search in").select_option(label=scope)
        page.field("Search the records").fill(text)
        expect(page.get_by_role("row")).to_have_text([re.compile("Signer"), re.compile(text[-5:])])
        page.shows("to the start of the topic")
    page.get_by_role("button", name="Details of record").click()
    expect(page.field("the value")).to_contain_text('"currency": "EUR"')
    page.check("record")
    page.button("Bytes").click()
    expect(page.field("the bytes")).to_contain_text("7b 22 69 64")

    page.open("records?topic=logs.shop")
    page.field("Start").select_option(label="From an offset")
    page.field("Offset").fill("3")
    expect(page.get_by_role("row").nth(1)).to_contain_text("The voucher exceeds the total")
    page.field("Start").select_option(label="From a time")
    page.field("Time").fill("2001-01-01T00:00")
    expect(page.get_by_role("row").nth(1)).to_contain_text("ord-10200")
    page.field("Time").fill("2101-01-01T00:00")
    page.shows("There are no records here")


def follow_and_send(c, page):
    page.open("records?topic=marketing.reviews")
    page.button("Follow live").click()
    c.writ("send", "marketing.reviews", '{"sku": "sent-meanwhile", "stars": 4}')
    expect(page.row("sent-meanwhile")).to_have_count(1)
    page.button("Send a record").click()
    page.field("Value").fill('{"sku": "by-form", "stars": 7}')
    page.shows("The record would be quarantined.")
    page.shows("/stars must be <= 5")
    page.check("send")
    page.field("Value").fill('{"sku": "by-form", "stars": 5}')
    page.shows("The record would be accepted.")
    assert not items(c, "/v1/topics/marketing.reviews/records?contains=by-form")
    page.button("Send").click()
    page.shows("Stored in partition 0")
    page.button("Done").click()
    expect(page.row("by-form")).to_be_visible()

    page.open("records?topic=sales.orders&send=1")
    page.shows("The record would be rejected.")
    expect(page.button("Send")).to_be_disabled()


def explain_rejections(page):
    page.open("rejections")
    expect(page.row("/total must be >= 0")).to_contain_text("storefront/k1")
    page.shows("Producers3")  # storefront, with and without its key, is one
    page.row("signature.missing").get_by_role("button").click()
    expect(page.locator("mark")).to_have_text("required: true")
    page.row("/total must be >= 0").get_by_role("button").click()
    expect(page.locator("mark")).to_have_text('"minimum": 0,')
    expect(page.locator("mark")).to_be_in_viewport()
    page.check("rejections")
    page.locator(".detail li a").last.click()  # the trace ID of the first of them
    page.shows("The voucher exceeds the total")


def follow_an_order(c, page):
    wait(lambda: any(item.get("topic") == "marketing.emails" for item in items(c, "/v1/trace/ord-10203")))
    page.open("trace")
    page.check("trace-empty")
    page.field("ID").fill("ord-10203")
    page.keyboard.press("Enter")
    expect(page.field("Time line")).to_contain_text(re.compile(
        "rejected.*must be >= 0.*sales.orders.*payments-cashier.*Attempt 1 failed: The bank timed out.*payments.captured"))
    expect(page.field("Time line")).to_contain_text(re.compile("log line.*cashier ?Payment captured."))
    page.check("trace")


def edit_a_contract(c, page):
    page.open("changes/edit?topic=marketing.reviews")
    schema = page.field("Schema").input_value()
    page.field("Schema").fill(re.sub(r'"maxLength": ?2000', '"maxLength": 11', schema))
    page.button("Plan").click()
    expect(page.field("Impact")).to_contain_text(re.compile(r"would re(ject|fuse) \d"))
    page.field("Schema").fill(re.sub(r'"maximum": ?5', '"maximum": 10', schema))
    expect(page.button("Apply")).to_have_count(0)
    page.field("Retention").fill("2d")
    page.button("Plan").click()
    expect(page.locator(".diff .added")).to_contain_text('"maximum": 10')
    expect(page.button("Apply")).to_be_disabled()
    page.check("editor")
    page.field("Accept loses-records").check()
    expect(page.button("Apply")).to_be_disabled()
    page.field("Accept breaks-schema").check()
    page.field("Reason, for the audit log").fill("Zehn Sterne für die App")
    page.button("Apply").click()
    page.shows("The contract was changed.")
    page.button("Copy the YAML").click()
    copied = pathlib.Path(c.base, "copied.yaml")
    copied.write_text(wait_for_clipboard(page, "kind: Topic"))
    assert "Nothing to change" in c.writ("apply", "-f", str(copied)).stdout


def wait_for_clipboard(page, text):
    wait(lambda: text in page.clipboard())
    return page.clipboard()


def redrive(c, page):
    page.open("rejections/quarantine")
    page.check("quarantine")
    for topic, arrived in (("marketing.reviews", lambda: any(
            item["value"]["stars"] > 5 for item in items(c, "/v1/topics/marketing.reviews/records?limit=1000"))),
            ("sales.orders", lambda: items(c, "/v1/topics/sales.orders.retry-1.payments-cashier/records?header=writ-retry-redrives"))):
        page.row(topic).get_by_role("button", name="Redrive").click()
        page.shows("Would be redriven")
        page.check("redrive")
        assert not arrived()
        page.get_by_role("button", name=re.compile(r"Redrive \d+ record")).click()
        page.shows("The redrive has finished.")
        wait(arrived)
        page.button("Done").click()


def read_and_edit_rules(c, page):
    page.open("topics/sales.orders")
    page.shows("from the Policy sales")
    page.field("the rule retail-quantities").scroll_into_view_if_needed()
    page.check("rules")
    c.events("POST", "/v1/topics/sales.page-views/records", {"path": "/", "visitor": "ada@example.com"},
             token=pathlib.Path(c.dir, "shop/storefront.token").read_text().strip(), admin=True)
    wait(lambda: items(c, "/v1/topics/sales.page-views/rejections"))
    page.open("rejections")
    for name in "anonymous-visitors", "local-currency":
        page.row(name).get_by_role("button").click()
        expect(page.locator("mark")).to_contain_text("name: " + name)
    page.check("rule-failed")

    page.open("changes/edit?topic=payments.captured")
    page.button("Add a rule").click()
    page.field("Expression").last.fill("key != '' && value.cnets < 100")
    expect(page.field("Rule 4").locator("mark")).to_have_text("cnets")
    expect(page.field("Rule 4")).to_contain_text(re.compile("column 20.*cents"))
    page.check("rule-mistake")
    page.field("Expression").last.fill("value.order == 'ord-10482'")  # only the example satisfies it
    page.shows("The rules are valid.")
    page.button("Plan").click()
    expect(page.field("Impact")).to_contain_text(re.compile(r"rules#rule-4 fails for [1-9]"))
    page.check("rule-sample")
    page.button("Remove rule 4").click()
    expect(page.field("Rule 4")).to_have_count(0)


def test_rules():
    with Shop() as c, browser(c) as page:
        wait(lambda: items(c, "/v1/topics/warehouse.stock/records"))
        c.close_shop()
        read_and_edit_rules(c, page)


def test_records_rejections_and_traces():
    with Shop() as c, browser(c) as page:
        follow_an_order(c, page)
        c.close_shop()
        read_records(page)
        follow_and_send(c, page)
        explain_rejections(page)
        c.kill_node(3)
        edit_a_contract(c, page)
        redrive(c, page)
        page.open("cluster/audit?action=records.read")
        expect(page.row("Topic/sales.orders")).to_be_visible()
        page.open("cluster/audit?target=Topic/marketing.reviews")
        page.shows("Zehn Sterne für die App")
        assert not items(c, "/v1/flows?topic=logs.shop")[0]["http_readers"], "the console is no reader on the map"


def reset_offsets(c, page):
    def committed():
        return sum(offset["committed"] for offset in c.http("GET", "/v1/groups/marketing-analytics")[1]["offsets"])

    page.open("groups")
    expect(page.row("payments-cashier")).to_contain_text("active")
    page.check("groups")
    page.link("payments-cashier").click()
    page.button("Reset offsets").click()
    page.shows("The group has 1 member.")
    expect(page.button("Reset offsets")).to_be_disabled()
    c.close_shop()
    page.open("groups?q=analyt")
    expect(page.get_by_role("row")).to_have_count(2)
    page.link("marketing-analytics").click()
    expect(page.get_by_role("img", name="Lag in time")).to_be_visible(timeout=180_000)
    page.check("group")
    page.button("Reset offsets").click()
    page.shows(re.compile(r"reads \d+ again"))
    page.check("reset")
    assert committed() > 0
    page.button("Reset offsets").click()
    page.shows("The offsets were reset.")
    assert committed() == 0


def decide_changes(c, page):
    page.open("changes")
    page.check("changes")
    page.link("A new value schema for payments.captured").click()
    expect(page.locator(".diff .added").filter(has_text="fee_cents")).to_be_visible()
    page.shows("The plan shows no impact on running applications.")  # version 1 stays accepted
    page.check("proposal")
    page.button("Accept").click()
    page.shows("The change was applied.")
    assert "fee_cents" in json.dumps(contract(c, "payments.captured"))
    page.link("All changes").click()
    page.link("Shorten the retention of sales.page-views").click()
    expect(page.locator("ins")).to_have_text("6h")
    page.shows("A shorter retention may delete up to")
    page.check("change")
    page.button("Accept").click()
    page.shows("The change was applied.")
    assert contract(c, "sales.page-views")["retention"]["time"] == "6h"

    page.open("changes/edit?topic=sales.orders")
    page.field("Retention").fill("2h")
    page.button("Plan").click()
    page.field("Accept loses-records").check()
    page.button("Apply").click()
    page.shows("The change waits for a second person.")
    page.link("All changes").click()
    page.get_by_role("link", name="the retention of sales.orders").click()
    page.button("Accept").click()
    expect(page.get_by_role("alert")).to_contain_text("change.other-person")
    page.button("Refuse").click()
    page.shows("It was refused")
    assert not items(c, "/v1/changes") and contract(c, "sales.orders")["retention"]["time"] == "30d"


def administer(c, page):
    page.open("cluster/logs?node=2")
    expect(page.get_by_role("row").nth(1).get_by_role("cell").nth(2)).to_have_text("2")
    page.check("logs")
    page.link("Keys").click()
    page.button("Revoke picker/k1").click()
    page.field("Reason").fill("scanner lost")
    page.button("Revoke the key").click()
    expect(page.row("picker/k1")).to_contain_text("revokedscanner lost")
    page.check("keys")
    page.open("cluster/access?topic=sales.orders&principal=storefront&name=sales.orders")
    page.shows("Denied")
    page.field("Operation").select_option("write")
    page.shows("Allowed")
    expect(page.row("the token storefront")).to_be_visible()
    expect(page.row("everyone, because access control is off")).to_be_visible()
    page.check("access")
    page.link("Audit").click()
    page.row("key.revoke").get_by_role("button").click()
    page.button("Verify the chain").click()
    page.shows("is intact")
    page.check("audit")


def drain(c, page):
    page.open("cluster")
    page.check("nodes")
    third = page.locator("section").filter(has=page.get_by_role("heading", name="Node 3"))
    third.get_by_role("button", name="Drain").click()
    page.get_by_role("dialog").get_by_role("button", name="Drain").click()
    page.shows("have nowhere to go")
    c.call("add", "--wait")
    page.get_by_role("dialog").get_by_role("button", name="Drain").click()
    expect(third.get_by_role("progressbar")).to_be_visible()
    page.check("drain")
    expect(third.get_by_role("progressbar")).to_have_attribute("aria-valuenow", "100", timeout=400_000)
    third.get_by_role("button", name="End the drain").click()
    expect(third).to_contain_text("active")


def test_groups_changes_and_the_cluster():
    with Shop() as c, browser(c) as page:
        reset_offsets(c, page)
        c.kill_node(3)
        decide_changes(c, page)
        administer(c, page)
        c.call("start", "3", "--wait")
        drain(c, page)


def search_further(c, page):
    c.make_topic("shop.long")
    c.produce("shop.long", ["a needle", *["hay"] * 100_100])
    page.open("records?topic=shop.long&q=needle")
    page.shows("No match so far")
    further, needle = page.button("Search further"), page.row("a needle")
    while not needle.count():  # a page also ends after five seconds
        covered = page.locator(".table-foot span").first.inner_text()
        further.click()
        expect(page.locator(".table-foot span").first).not_to_have_text(covered)
    page.shows("1 match in 100,101 records, to the start of the topic.")
    expect(further).to_have_count(0)

    page.open("records?topic=shop.long&from=100099&q=HAY")
    page.button("Copy the command").click()
    printed = subprocess.check_output(["bash", "-c", wait_for_clipboard(page, "curl")], stderr=subprocess.DEVNULL,
                                      env={**os.environ, "WRIT_TOKEN": c.status["token"]}, timeout=120)
    assert [item["offset"] for item in json.loads(printed)["items"]] == [100_099, 100_100], printed


def reset_to_each_kind_of_position(c, page):
    c.make_topic("shop.hours", retention={"time": "forever"})
    records = [{"value": str(hour), "time": f"2020-01-01T{hour:02}:00:00Z"} for hour in range(10)]
    reply = c.events("POST", "/v1/topics/shop.hours/records", records, {"Content-Type": "application/vnd.writ.records+json"})
    assert reply.status == 200, reply
    c.writ("group", "reset", "clock", "--topic", "shop.hours", "--to", "latest", "--execute")
    page.open("groups?name=clock")
    for target, field, text, effect, offset in (("A time", "Time", "2020-01-01T03:30", "reads 6 again", 4),
                                                ("An offset", "Offset", "7", "skips 3", 7),
                                                ("A distance from the current offset", "Distance", "-2", "reads 2 again", 5),
                                                ("A distance from the current offset", "Distance", "+1 ", "skips 1", 6),
                                                ("An offset", "Offset", "99", "10 (nearest)", 10)):
        page.button("Reset offsets").click()
        page.field("Move to").select_option(label=target)
        page.shows("Complete the form")
        if field != "Time":
            page.field(field).fill("1,000")
            page.shows("without separators")
        page.field(field).fill(text)
        page.shows(effect)
        page.button("Reset offsets").click()
        page.shows("The offsets were reset.")
        assert c.http("GET", "/v1/groups/clock")[1]["offsets"][0]["committed"] == offset, target
        page.button("Done").click()


def test_long_searches_and_resets():
    with EventsCluster() as c, browser(c) as page:
        search_further(c, page)
        reset_to_each_kind_of_position(c, page)


def test_a_share_group():
    with EventsCluster() as c, browser(c) as page:
        c.make_topic("shop.jobs", retry=["1h"])
        c.produce("shop.jobs", ["a", "b", "c"])
        queue, taken = "/v1/topics/shop.jobs/queues/workers/", []

        def has_all():
            taken.extend(c.events("POST", queue + "take?max=3&wait=5s&lock=1h").json.get("items", []))
            return len(taken) >= 3
        wait(has_all)
        for action, item in zip(("acknowledge", "release"), sorted(taken, key=lambda item: item["offset"]), strict=False):
            assert c.events("POST", queue + action, {"receipts": [item["receipt"]]}).status == 200
        page.open("groups")
        expect(page.row("workers")).to_contain_text("share group")
        page.link("workers").click()
        page.shows("Unfinished at last ack21 waiting for a retry")
        page.check("share-group")
        page.button("Reset offsets").click()
        page.shows("reads 1 again")
        page.button("Reset offsets").click()
        page.shows("The offsets were reset.")
        wait(lambda: c.http("GET", "/v1/groups/workers")[1]["lag"] == 3)


if __name__ == "__main__":
    main(sys.modules[__name__])

"""Searching, downloading and sending records in the console, in Chromium."""
import base64
import csv
import json
import re
import sys
import uuid

from suites import suite
from support.console_browser import browser, expect
from support.events_node import EventsCluster

from node import main, wait

CASE_DEFAULTS = suite("soak")
ID = uuid.UUID("00112233-4455-6677-8899-aabbccddeeff")
HEADERS = [{"name": "__TypeId__", "value": "shop.Order"}, {"name": "id", "value_base64": base64.b64encode(ID.bytes).decode()},
           {"name": "id", "value": None}]
KEY = base64.b64encode((-77001).to_bytes(8, "big", signed=True)).decode()


def send(c, topic, *records):
    response = c.events("POST", f"/v1/topics/{topic}/records?envelope=true", {"records": records})
    assert response.status in (200, 202), response.body


def stored(c, topic):
    return c.http("GET", f"/v1/topics/{topic}/records?from=earliest")[1].get("items")


def download(page, form):
    with page.expect_download() as started:
        page.button("Download " + form).click()
    assert "incomplete" not in started.value.suggested_filename
    with open(started.value.path(), encoding="utf-8-sig", newline="") as file:
        return list(csv.DictReader(file)) if form == "CSV" else [json.loads(line) for line in file]


def search_and_download(c, page):
    c.make_topic("shop.plain", retention={"time": "forever"})
    send(c, "shop.plain", *[{"value": "=1+1"}] * 1100,
         {"key_base64": KEY, "headers": HEADERS, "value": {"name": 'Mü "x"', "7": [2**63 - 1]}})
    page.open("records?topic=shop.plain&open=0@1100")
    page.shows(str(ID))
    page.check("binary")
    rows = download(page, "CSV")
    assert (len(rows), rows[0]["key"], rows[1]["value"]) == (1101, "-77001", "'=1+1")
    assert download(page, "NDJSON")[0]["value"]["7"] == [2**63 - 1]
    for scope, text in ("Anywhere", page.field("the value").inner_text()), ("Key", "-77001"), ("Header", f"id={ID}"):
        page.open("records?topic=shop.plain")
        page.field("Search in").select_option(label=scope)
        page.field("Search the records").fill(text)
        page.shows("1 match in 1,101 records")
    page.open("records?topic=shop.plain&q=MÜ")
    page.shows("1 match in 1,101 records")
    page.open("records?topic=shop.plain&in=where&q=name=Mü \"x\"")
    page.shows("1 match in 1,101 records")
    for text, error in ("key=1", "not a JSON Pointer"), ("/a>=1", "tests only for equality"), ('/a="b"', "without quotes"):
        page.field("Search the records").fill(text)
        page.shows(error)


def correct_and_delete(c, page):
    c.make_topic("shop.orders", 3, mode="quarantine", description="One.\nTwo.", value={
        "format": "json", "tombstones": "allow", "schema": {"type": "object", "required": ["n"]}})
    send(c, "shop.orders", {"key_base64": KEY, "headers": HEADERS, "value": {}, "partition": 2})
    wait(lambda: stored(c, "shop.orders.quarantine"))
    page.open("records?topic=shop.orders.quarantine&open=2@0")
    page.button("Correct or discard").click()
    page.field("Value").fill("[]")
    page.shows("must be object")
    page.field("Value").fill('{"n": 1}')
    expect(page.button("Correct 1 record")).to_be_enabled()
    page.check("correction")
    page.button("Correct 1 record").click()
    page.shows("The redrive has finished.")
    assert [(r["key_base64"], r["headers"][:-2], r["value"]) for r in stored(c, "shop.orders")] == [(KEY, HEADERS, {"n": 1})]
    assert stored(c, "shop.orders")[0]["headers"][-2] == {"name": "writ-original", "value": "shop.orders.quarantine/2/0"}
    assert stored(c, "shop.orders.quarantine") == []
    send(c, "shop.orders", {"key": "wrong", "value": {}, "partition": 2})
    wait(lambda: stored(c, "shop.orders.quarantine"))
    page.open("records?topic=shop.orders.quarantine&open=2@1")
    page.button("Correct or discard").click()
    page.button("Change the key").click()
    page.get_by_role("dialog").get_by_label("Key", exact=True).fill("right")
    page.field("Tombstone").check()
    page.get_by_role("dialog").get_by_label("Partition").select_option("1")
    page.button("Send").click()
    page.shows("Stored in partition 1")
    assert [r["partition"] for r in stored(c, "shop.orders") if r.get("tombstone")] == [1]
    wait(lambda: stored(c, "shop.orders.quarantine") == [])
    page.open("changes/edit?topic=shop.orders")
    expect(page.field("Description")).to_have_value("One.\nTwo.")


def plan_after_another_change(c, page):
    c.make_topic("shop.shared")
    page.open("changes/edit?topic=shop.shared")
    page.field("Description").fill("Mine.")
    page.evaluate("Object.defineProperty(document, 'hidden', {value: true})")  # stops polling
    c.make_topic("shop.shared", tags={"domain": "shop"})
    page.button("Plan").click()
    page.shows("Someone else has changed this contract meanwhile.")


def hold_the_live_view(c, page):
    page.open("records?topic=shop.plain&live=1&open=0@1100")
    send(c, "shop.plain", {"value": "meanwhile"})
    page.shows("Paused while a record is open")
    expect(page.row("meanwhile")).to_have_count(0)
    page.button("Details of record 0@1100").click()
    page.shows("meanwhile")


def open_absent_records(page):
    page.open("records?topic=shop.plain&from=9999")
    page.shows("offset 9999 does not exist yet: the next record gets offset 1102.")
    page.open("records?topic=shop.plain&open=0@5")
    page.get_by_role("link", name="Read from its offset").click()
    page.shows("Partition 0, offset 5")


def open_a_wide_record_and_empty_its_topic(c, page):
    fields = {f"a_long_name_of_field_{i}": "text " * 20 for i in range(6)}
    c.make_topic("shop.wide", 1, value={"format": "json", "schema": {"type": "object", "properties": {name: {} for name in fields}}})
    send(c, "shop.wide", *[{"key": "k" * 40, "value": fields}] * 3)
    page.open("records?topic=shop.wide&open=0@0")
    page.check("wide")
    for width in 390, 1280:
        page.set_viewport_size({"width": width, "height": 900})
        box = page.locator("tr.detail .columns").bounding_box()
        assert box["x"] + box["width"] <= width, box
    wait(lambda: c.http("POST", "/v1/topics/shop.wide/cut?starts=3&accept=loses-records", {})[0] == 204)
    wait(lambda: stored(c, "shop.wide") == [])
    page.open("records?topic=shop.wide&partition=0&from=1")
    page.shows("offsets 1 to 2: deleted when admin emptied")
    page.check("emptied")


def choose_utc(c, page):
    page.add_init_script("Date.prototype.getTimezoneOffset = () => -330")
    send(c, "shop.plain", {"value": "old", "time": "2020-01-01T12:00:00Z"})
    page.open("records?topic=shop.plain&open=0@1102")
    page.shows("17:30:00.000 UTC+5:30")
    page.get_by_role("button", name="Time zone").click()
    page.shows("12:00:00.000 UTC")
    page.reload()
    page.shows("12:00:00.000 UTC")


def download_tables(page):
    for path, text in (("topics", "shop.plain"), ("topics/shop.orders/partitions", "size_bytes"), ("cluster/audit", "shop.plain"),
                       ("cluster/logs", "time"), ("rejections/quarantine", "records"), ("rejections", "payload.invalid")):
        page.open(path)
        assert text in str(download(page, "CSV")), path
    page.check("download")


def open_a_large_record(c, page):
    c.make_topic("shop.large", limits={"record": "6MiB"})
    send(c, "shop.large", {"value": json.dumps([{"n": i, "sku": f"item-{i}"} for i in range(140_000)])})
    page.open("records?topic=shop.large")
    print("milliseconds to open 5 MB:", page.evaluate("""async () => {
        const start = performance.now();
        document.querySelector("tbody button").click();
        await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
        return performance.now() - start;
    }"""))
    assert len(page.field("the value").inner_text()) < 10_000
    page.button("Copy the value").click()
    wait(lambda: "item-139999" in page.clipboard())


def sign_in_without_permissions(c, page):
    c.writ("user", "add", "bob", "--password-file", "-", stdin="a long password\n")
    page.button("Sign out").click()
    page.button("User and password").click()
    page.get_by_label("User", exact=True).fill("bob")
    page.locator("input[type=password]").fill("a long password")
    page.button("Sign in").click()
    expect(page.get_by_text(re.compile("^bob has no permissions"))).to_be_visible()


def see_records_lost_with_their_batch(c, page):
    c.make_topic("shop.strict", 1, value={"format": "json", "schema": {"type": "number"}})
    c.produce("shop.strict", ["1", "true", "3"], "-X", "linger.ms=5000", "-X", "batch.num.messages=3", check=False)
    wait(lambda: c.http("GET", "/v1/rejections?topic=shop.strict")[1].get("items"))
    page.open("rejections?topic=shop.strict")
    page.shows("2 records rejected for sharing a batch with an invalid one")
    page.shows("mode: quarantine")
    page.check("neighbours")


def test_daily_work_with_records():
    with EventsCluster() as c, browser(c) as page:
        search_and_download(c, page)
        correct_and_delete(c, page)
        plan_after_another_change(c, page)
        hold_the_live_view(c, page)
        open_absent_records(page)
        open_a_wide_record_and_empty_its_topic(c, page)
        choose_utc(c, page)
        open_a_large_record(c, page)
        download_tables(page)
        see_records_lost_with_their_batch(c, page)
        sign_in_without_permissions(c, page)


if __name__ == "__main__":
    main(sys.modules[__name__])

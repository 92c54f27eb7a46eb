"""What holds on every screen of the console: markup stays text, numbers keep their digits, permissions hide topics,
a node may die, and the keyboard is enough."""
import json
import re
import sys
import urllib.parse

from suites import suite
from support.console_browser import Shop, browser, expect
from support.events_node import EventsCluster

from node import main, wait

CASE_DEFAULTS = suite("soak")
TAG = "<img src=x data-injected onerror=alert(1)>"
OVERRIDE = "\u202e"  # reverses the text that follows
MARKUP = f"{TAG}</text><script data-injected>alert(2)</script>'\"#&@%2F+[{OVERRIDE}"
LARGEST = "9223372036854775807"
PUBLIC_KEY = "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"
ENVELOPE = {"Content-Type": "application/vnd.writ.records+json"}


def url(path, **query):
    return f"{path}?{urllib.parse.urlencode(query, quote_via=urllib.parse.quote)}"


def send(c, topic, record):
    return c.events("POST", f"/v1/topics/{topic}/records", record, ENVELOPE)


def put_markup_everywhere(c):
    schema = {"type": "object", "description": MARKUP, "properties": {MARKUP: {"description": MARKUP, "enum": [MARKUP]}}}
    contract = {"description": MARKUP, "type": MARKUP, "tags": {"note": MARKUP}, "index": ["key"], "retry": ["1s"],
                "value": {"format": "json", "schema": schema, "examples": [{MARKUP: MARKUP}]}}
    c.make_topic("shop.kept", **contract, mode="quarantine")
    c.make_topic("shop.orders", **contract)
    reason = {"X-Writ-Reason": MARKUP.encode()}
    assert c.http("PUT", "/v1/teams/shop", {"description": MARKUP, "contact": "javascript:alert(3)"}, headers=reason)[0] == 200
    assert c.http("PUT", "/v1/grants/g", {"principals": [TAG], "role": "consumer", "topics": ["shop.*"], "groups": [TAG]})[0] == 201
    assert c.http("POST", "/v1/producers/web/keys", {"id": "k1", "public_key": PUBLIC_KEY})[0] == 201
    c.writ("key", "revoke", "web", "k1", "--reason", TAG)
    headers = {MARKUP: MARKUP, "correlation-id": MARKUP}
    assert send(c, "shop.orders", {"key": MARKUP, "value": {MARKUP: MARKUP}, "headers": headers}).status == 200
    assert send(c, "shop.orders", {"value": {"level": MARKUP, "message": MARKUP, "service": MARKUP}, "headers": headers}).status == 200
    assert send(c, "shop.kept", {"key": MARKUP, "value": {MARKUP: 1}}).status == 202
    c.kcat("-P", "-t", "shop.orders.dead.billing", "-k", MARKUP, "-H", "writ-retry-reason=" + MARKUP, stdin="{}")
    client = ("-X", "client.id=" + MARKUP)
    c.kcat("-P", "-t", "shop.orders", *client, "-H", "correlation-id=" + MARKUP, stdin=json.dumps({MARKUP: 1}), check=False)
    c.kcat("-G", MARKUP, *client, "-X", "auto.offset.reset=earliest", "-c", "1", "shop.orders")
    proposal = {"schemaType": "JSON", "schema": json.dumps({**schema, "required": [MARKUP]})}
    assert c.http("POST", "/subjects/shop.orders-value/versions", proposal, headers={"User-Agent": TAG})[0] == 422
    wait(lambda: len(c.http("GET", "/v1/rejections")[1]["items"]) >= 2)


def test_markup_stays_text():
    with EventsCluster() as c, browser(c) as page:
        put_markup_everywhere(c)
        with_markup = [
            "topics", "topics/shop.orders", "records", url("records", topic="shop.orders", open="0@0"),
            url("records", topic="shop.orders", send=1), url("records", topic="shop.kept.quarantine", open="0@0"),
            url("records", topic="shop.orders.dead.billing"), url("records", topic=MARKUP), "rejections", url("trace", id=MARKUP),
            "groups", url("groups", name=MARKUP), "changes", url("changes", proposal=1), "cluster/keys",
            url("cluster/access", topic="shop.orders"), "cluster/audit"]
        others = ["", "map", url("map", topic="shop.orders"), "rejections/quarantine", "changes/edit?topic=shop.orders",
                  "cluster", "cluster/logs"]

        def inspect():
            page.settle()
            assert page.locator("[data-injected], a[href^='javascript' i]").count() == 0, page.url
            shown = page.evaluate("""() => {
                const copy = document.body.cloneNode(true);
                copy.querySelectorAll("textarea").forEach(field => field.remove());
                return document.title + copy.textContent;
            }""")
            assert OVERRIDE not in shown, (page.url, shown[max(shown.find(OVERRIDE) - 200, 0):][:220])
            assert not page.faults, (page.url, page.faults)

        for path in with_markup + others:
            page.open(path)
            if path in with_markup:
                page.shows(TAG)
            inspect()
            if path != url("records", topic="shop.orders", send=1):
                for expander in page.get_by_role("button", name="Details of").all()[:4]:
                    expander.click()
                    inspect()
        page.open("groups?q=%23%26")
        page.row(TAG).get_by_role("link").click()
        expect(page.row("shop.orders")).to_be_visible()
        page.button("Reset offsets").click()
        page.shows("reads 1 again")
        inspect()
        page.open("topics/shop.orders")
        for tab in page.locator(".tabs a").all():
            tab.click()
            inspect()
        page.open(url("records", topic="shop.orders", open="0@0"))
        page.shows("U+202E")
        page.check("markup")


def test_the_largest_number_is_shown_and_copied_unchanged():
    formats = {
        "json": {"properties": {"n": {"maximum": int(LARGEST)}}},
        "msgpack": {},
        "avro": {"type": "record", "name": "R", "fields": [{"name": "n", "type": "long"}]},
        "protobuf": 'syntax = "proto3"; message R { int64 n = 1; }'}
    with EventsCluster() as c, browser(c) as page:
        for name, schema in formats.items():
            c.make_topic("shop." + name, value={"format": name, "schema": schema})
            assert send(c, "shop." + name, {"value": {"n": int(LARGEST)}}).status == 200
            page.open(url("records", topic="shop." + name, open="0@0", q=LARGEST))
            expect(page.get_by_role("row").nth(1)).to_contain_text(LARGEST)
            page.evaluate("navigator.clipboard.writeText('')")
            page.button("Copy the value").click()
            wait(page.clipboard)
            assert str(json.loads(page.clipboard())["n"]) == LARGEST
            page.button("Send a copy").click()
            page.button("Send").click()
            page.shows("at offset 1.")
            first, copy = c.http("GET", f"/v1/topics/shop.{name}/records?raw=true")[1]["items"]
            assert first["value_base64"] == copy["value_base64"] or name == "json"
            assert str(c.http("GET", f"/v1/topics/shop.{name}/records")[1]["items"][1]["value"]["n"]) == LARGEST

        page.open("changes/edit?topic=shop.json")
        page.field("Description").fill("Edited")
        page.button("Plan").click()
        page.button("Apply").click()
        page.shows("The contract was changed.")
        assert LARGEST in json.dumps(c.http("GET", "/v1/topics/shop.json")[1]["document"])
        page.open(url("records", topic="shop.json", **{"from": LARGEST[:-1]}))
        expect(page.field("Offset")).to_have_value(LARGEST[:-1])
        page.shows("--from " + LARGEST[:-1])


def test_a_user_sees_nothing_of_a_topic_without_a_permission():
    with Shop() as c:
        wait(lambda: any(item.get("topic") == "warehouse.shipments" for item in c.http("GET", "/v1/trace/ord-10203")[1]["items"]))
        c.close_shop()
        c.http("PUT", "/v1/users/alice", {"password": "a long password"})
        c.http("PUT", "/v1/grants/root", {"principals": ["bob"], "role": "administrator"})
        c.http("PUT", "/v1/grants/alice", {"principals": ["alice"], "role": "consumer", "topics": ["warehouse.*"],
                                           "groups": ["warehouse-*"]})
        c.writ("access", "on")
        hidden = re.compile(r"payments\.captured|sales\.orders|payments-ledger|PaymentCaptured|must be >= 0")
        with browser(c, token="alice:a long password") as page:
            responses = []
            page.on("requestfinished", lambda request: responses.append(request.response()) if "/v1/" in request.url else None)
            for path in ("", "map", "topics", "topics/warehouse.shipments", "records", "records?topic=warehouse.shipments",
                         "rejections", "rejections/quarantine", "trace?id=ord-10203", "groups", "groups?name=warehouse-picker",
                         "webhooks", "changes", "changes?proposal=1", "changes?change=1", "changes/edit", "cluster", "cluster/logs",
                         "cluster/keys", "cluster/access", "cluster/audit"):
                page.open(path)
                if path in ("topics", "records", "trace?id=ord-10203"):
                    page.shows("warehouse.shipments")
                for text in page.content(), *(response.text() for response in responses):
                    assert not hidden.search(text), (path, hidden.search(text), text[:300])
                page.goto("about:blank")
                responses.clear()
            page.open("records?topic=payments.captured")
            expect(page.get_by_role("alert")).to_contain_text("access.denied")
            expect(page.get_by_role("row")).to_have_count(0)
            page.check("denied")


def test_nodes_die():
    with Shop() as c:
        c.close_shop()
        victim = c.leaders("marketing.reviews")[0]
        host = victim % 3 + 1
        with browser(c, at=host) as page:
            page.open("records?topic=marketing.reviews&live=1")
            c.kill_node(victim)
            c.writ("send", "marketing.reviews", '{"sku": "after-the-failover", "stars": 4}')
            expect(page.row("after-the-failover")).to_be_visible()
            page.open("cluster")
            expect(page.locator("section").filter(has_text=f"Node {victim}")).to_contain_text("down")
            page.check("node-down")
            page.open("rejections")
            page.shows(f"Node {victim} did not respond")
            page.open("trace?id=ord-10203")
            page.shows("Not everything could be searched.")
            expect(page.field("Time line")).to_contain_text("sales.orders")
            page.open("groups")
            expect(page.row("marketing-analytics")).to_be_visible()
            c.call("start", str(victim), "--wait")

            page.open("records?topic=marketing.reviews&live=1")
            c.kill_node(host)
            page.shows("Interrupted")
            c.writ("send", "marketing.reviews", '{"sku": "while-it-was-down", "stars": 4}')
            c.call("start", str(host), "--wait")
            for sku in "while-it-was-down", "after-the-failover":
                expect(page.get_by_role("row").filter(has_text=sku)).to_have_count(1)
            expect(page.get_by_role("alert")).to_have_count(0)


def tab_to(page, target):
    expect(target).to_be_visible()
    # Beyond the page's last element, Firefox moves the focus to its own toolbar, and does not give it back.
    is_earlier = target.evaluate("element => !!(element.compareDocumentPosition(document.activeElement) & Node.DOCUMENT_POSITION_FOLLOWING)")
    for _ in range(120):
        page.keyboard.press("Shift+Tab" if is_earlier else "Tab")
        if target.evaluate("element => element === document.activeElement"):
            assert target.evaluate("element => getComputedStyle(element).outlineStyle") != "none"
            return
    raise AssertionError(f"Tab does not reach {target}")


def press(page, target):
    tab_to(page, target)
    page.keyboard.press("Enter")


def test_the_keyboard_is_enough():
    with Shop() as c, browser(c) as page:
        c.close_shop()
        page.open("")
        press(page, page.link("Records"))
        press(page, page.link("sales.orders"))
        tab_to(page, page.field("Search the records"))
        page.keyboard.type("ord-10203")
        expect(page.get_by_role("row")).to_have_count(2)
        press(page, page.get_by_role("button", name="Details of record"))
        press(page, page.locator(".detail").get_by_role("link", name="Trace"))
        press(page, page.link("payments-cashier"))
        opener = page.get_by_role("button", name="Reset offsets").first
        press(page, opener)
        expect(page.get_by_role("dialog")).to_be_visible()
        page.keyboard.press("Escape")
        expect(page.get_by_role("dialog")).to_have_count(0)
        expect(opener).to_be_focused()
        press(page, page.get_by_role("navigation").get_by_role("link", name="Changes"))
        press(page, page.link("A new value schema for payments.captured"))
        expect(page.button("Accept")).to_be_enabled()
        press(page, page.button("Accept"))
        page.shows("The change was applied.")


if __name__ == "__main__":
    main(sys.modules[__name__])

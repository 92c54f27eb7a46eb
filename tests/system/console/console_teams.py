"""Teams serve themselves in the console: a first contract, a request for access, a declared reader, and retirement."""
import json
import os
import pathlib
import sys
import tempfile

from suites import suite
from support.console_browser import browser, expect
from support.events_node import EventsNode
from support.lost_responses import lost_responses
from support.teams import add_login, admins, apply, set_up, team, topic
from support.users import PASSWORD, ask, user, writ_as

from node import main, wait

CASE_DEFAULTS = suite("soak")
SAMPLES = """{"id": "o-1", "total": 12.5, "lines": [{"sku": "A-1"}]}
{"id": "o-2", "lines": [{"sku": "B-7"}]}
"""
LONG_NAMES = ["logistics.warehouse.inventory-adjustments.v2", "payments.settlement.card-authorization-reversals.eu-west.v1",
              "cdc.postgres.billing_production.public.invoice_line_items"]
# The texts with one of the names that are shortened, or that can be read only by scrolling sideways.
CUT_OFF = """names => [...document.querySelectorAll("main .text, main h1, [role=option] .text")].filter(e => {
    if (!names.some(name => e.textContent.includes(name) || e.closest(".map-node")?.title === name)) return false;
    const frame = e.closest(".table");
    const canClip = getComputedStyle(e).display !== "inline"; // Firefox gives inline elements a scrollWidth too
    return (canClip && (e.scrollWidth > e.clientWidth + 1 || e.scrollHeight > e.clientHeight + 3)) ||
        (frame && e.getBoundingClientRect().right > frame.getBoundingClientRect().right);
}).map(e => e.textContent)"""


def sign_in(page, name):
    page.context.clear_cookies()
    page.goto(page.origin + "/console/")
    page.field("User").fill(name)
    page.field("Password").fill(PASSWORD)
    page.button("Sign in").click()
    expect(page.button("Sign out")).to_be_visible()


def writ(n, name, *words):
    done = writ_as(n, user(name), *words)
    assert done.returncode == 0, done
    return done.stdout


def properties(n):
    return json.loads(n.http("GET", "/v1/topics/shop.orders")[1]["document"]["value"]["schema"])["properties"]


def test_from_a_sample_file_to_a_blocked_rename():
    with EventsNode() as n, tempfile.TemporaryDirectory() as directory, browser(n, signed_in=False) as page:
        set_up(n, "ada sam pia", admins("ada"), team("shop", "sam"), {**team("payments", "pia"), "contact": "#payments-oncall"},
               {"kind": "Policy", "name": "shop", "prefix": "shop.", "owner": "shop", "discoverable": True, "team_logins": True})
        samples, contract, service = (pathlib.Path(directory, name) for name in ("orders.jsonl", "orders.yaml", "billing.yaml"))
        samples.write_text(SAMPLES, encoding="utf-8")
        contract.write_text(writ(n, "sam", "new", "topic", "shop.orders", "--from", str(samples)), encoding="utf-8")
        writ(n, "sam", "apply", "-f", str(contract))
        apply(n, "sam", {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.orders"], "principals": ["sam"]})
        writ(n, "sam", "send", "shop.orders", "-f", str(samples))

        sign_in(page, "pia")
        page.link("Topics").click()
        page.link("shop.orders").click()
        page.shows("total")
        assert writ_as(n, user("pia"), "read", "shop.orders").returncode != 0
        page.button("Request access").click()
        page.field("Reason").fill("Invoices need the totals")
        page.check("request")
        page.button("Send request").click()
        page.shows("waits for the team shop")

        sign_in(page, "sam")
        page.link("Changes").click()
        page.check("inbox")
        page.row("pia").get_by_role("link").click()
        page.shows("Invoices need the totals")
        page.field("Reason").fill("Agreed with finance")
        page.check("approval")
        page.button("Accept").click()
        page.shows("The change was applied.")

        sign_in(page, "pia")
        page.open("records?topic=shop.orders")
        page.shows("o-2")
        service.write_text("{kind: Producer, name: billing, team: payments, reads: [{topic: shop.orders, fields: [/total]}]}", encoding="utf-8")
        writ(n, "pia", "apply", "-f", str(service))

        sign_in(page, "sam")
        page.open("topics/shop.orders")
        expect(page.row("total")).to_contain_text("billing")
        page.check("relied-on")
        page.link("Edit").click()
        page.field("Schema").fill(page.field("Schema").input_value().replace('"total"', '"amount"'))
        page.button("Plan").click()
        for text in ("/total", "billing", "#payments-oncall"):
            expect(page.get_by_role("status").filter(has_text="Accept breaks-reader")).to_contain_text(text)
        expect(page.button("Apply")).to_be_disabled()
        expect(page.locator("main")).not_to_contain_text("no impact")
        page.check("blocked")
        for guard in page.get_by_role("checkbox", name="Accept ").all():
            guard.check()
        page.field("Reason, for the audit log").fill("The total is net now")
        page.button("Apply").click()
        page.shows("The change waits for a second person.")
        assert "total" in properties(n)

        sign_in(page, "pia")
        page.link("Changes").click()
        page.row("sam").get_by_role("link").click()
        page.shows("amount")
        page.shows("The total is net now")
        page.check("rename")
        page.field("Reason").fill("Billing needs a month")
        page.button("Refuse").click()
        page.shows("nothing has changed")
        assert "total" in properties(n) and "amount" not in properties(n)

        sign_in(page, "sam")
        follow_a_refusal(n, page)
        edit_without_surprises(n, page)
        use_a_link_twice(n, page)


def follow_a_refusal(n, page):
    expect(page.row("pia refused it")).to_contain_text("Billing needs a month")
    login = add_login(n, "sam", "team/shop/app")
    assert ask(n, login + ":wrong-password", "GET", "/v1/topics")[0] == 401
    expect(page.row(login)).to_contain_text("log in")
    page.check("refused-request")
    page.row("pia refused it").get_by_role("link").click()
    page.shows("The change was not applied")
    page.shows("Billing needs a month")
    page.check("decided")
    page.link("All changes").click()
    expect(page.row("sam approved it")).to_contain_text("Agreed with finance")
    page.check("recently-decided")


def edit_without_surprises(n, page):
    def stored():
        return n.http("GET", "/v1/topics/shop.orders")[1]["document"]

    def plan(description):
        page.field("Description").fill(description)
        page.button("Plan").click()
        expect(page.button("Apply")).to_be_visible()
        page.settle()

    editor = "changes/edit?topic=shop.orders"
    page.open(editor)
    page.button("Discard it").click()
    page.button("Plan").click()
    page.shows("Nothing would change")

    others, compatibility = page.field("The contract without its schema, as JSON"), stored()["value"]["compatibility"]
    page.get_by_text("All other fields", exact=True).click()
    valid = others.input_value()
    others.fill(valid + ",")
    page.reload()
    expect(page.get_by_text("is not valid JSON.")).to_be_in_viewport()
    expect(page.field("Compatibility")).to_have_value(compatibility)
    expect(page.button("Plan")).to_be_disabled()
    page.check("typo")
    others.fill(valid.replace('"shop.orders"', '"shop.second"'))
    page.button("Plan").click()
    page.shows("This creates a second topic, shop.second.")
    page.check("second-topic")
    page.button("Apply").click()
    page.shows("The topic shop.second was created. shop.orders is unchanged.")

    page.open(editor)
    plan("First.")
    page.field("Reason, for the audit log").fill("Tidying")
    apply(n, "ada", {**stored(), "description": "Ada's."})
    page.button("Apply").click()
    page.shows("the plan has changed meanwhile")
    expect(page.field("Reason, for the audit log")).to_have_value("Tidying")
    assert stored()["description"] == "Ada's."
    page.check("outdated")
    apply(n, "ada", topic("unrelated", "payments"))
    page.field("Reason, for the audit log").press("Enter")
    page.shows("The contract was changed.")
    assert stored()["description"] == "First."

    page.open(editor)
    plan("Second.")
    with lost_responses(page, "/v1/apply"):
        page.button("Apply").click()
        page.shows("Your version of the contract is in force.")

    page.shows(f"version {n.http('GET', '/v1/topics/shop.orders')[1]['version']}")
    page.button("Edit again").click()
    page.field("Schema").fill(page.field("Schema").input_value().replace('"total"', '"amount"'))
    plan("Third.")
    for guard in page.get_by_role("checkbox", name="Accept ").all():
        guard.check()
    page.button("Apply").click()
    page.shows("The change waits for a second person.")
    writ(n, "pia", "change", "accept", str(n.http("GET", "/v1/changes")[1]["items"][0]["id"]))
    page.shows("Your version of the contract is in force.")
    expect(page.locator("main")).not_to_contain_text("Someone else")
    page.check("in-force")


def use_a_link_twice(n, page):
    link = "#link=" + writ(n, "pia", "console").partition("#link=")[2].split()[0]
    page.goto(page.origin + "/console/" + link)
    page.shows("Team payments")
    sign_in(page, "sam")
    page.goto(page.origin + "/console/topics" + link)
    expect(page.get_by_role("dialog")).to_contain_text("still signed in as sam")
    page.check("used-link")


def test_the_form_asks_for_what_a_policy_requires():
    with EventsNode() as n, browser(n) as page:
        apply(n, None, team("shop"), {
            "kind": "Policy", "name": "shop", "prefix": "shop.", "owner": "shop", "naming": {"pattern": "^shop[.][a-z]+$"},
            "required": ["/description", "/type", "/tags/domain", "/headers/required", "/value/examples"],
            "formats": ["json", "avro"], "modes": ["quarantine"], "personal": {"modes": ["none", "label"]},
            "retention": {"min": "30d"}, "defaults": {"partitions": 2}})
        page.open("topics")
        page.button("Create a topic").click()
        page.field("Name").press_sequentially("shop.Returns")
        page.shows("^shop[.][a-z]+$")
        expect(page.field("Owning team")).to_have_value("shop")
        expect(page.field("Format").get_by_role("option")).to_have_text(["JSON", "Avro"])
        expect(page.field("Mode").get_by_role("option")).to_have_text(["quarantine"])
        page.check("form")
        page.button("Plan").click()
        for name in ("Name:", "Description:", "Message type (type):", "Tag domain (tags.domain):", "Personal data (personal.mode):"):
            expect(page.get_by_role("alert")).to_contain_text(name)
        page.check("violations")
        page.button("Cancel").click()
        answers = {"Name": "shop.returns", "Description": "A return.", "Message type": "shop.Return", "Tag domain": "sales",
                   "Required headers": "tenant\nregion\n", "Example": "{}"}
        for label, text in answers.items():
            page.field(label).fill(text)
        page.field("Personal data").select_option("none")
        page.button("Plan").click()
        page.button("Create").click()
        expect(page.get_by_role("heading", level=1)).to_have_text("shop.returns")
        made = n.http("GET", "/v1/topics/shop.returns")[1]["document"]
        assert (made["partitions"], made["retention"]["time"], made["headers"]["required"]) == (2, "30d", ["tenant", "region"]), made


def test_a_deprecated_topic_and_long_names():
    old, new = LONG_NAMES[:2]
    with EventsNode("--set", "group-lag-interval=500ms") as n, browser(n) as page:
        value = {"format": "json", "schema": {"type": "object"}}
        apply(n, None, team("supply-chain"), *(topic(name, "supply-chain", value=value, description="What has changed, and why.") for name in LONG_NAMES),
              {"kind": "Producer", "name": "scanner", "team": "supply-chain", "topics": LONG_NAMES, "principals": ["anonymous"]})
        for name in LONG_NAMES:
            n.produce(name, ["{}"])
        n.produce(new, ["7"], check=False)
        n.kcat("-C", "-t", old, "-o", "stored", "-X", "group.id=stock", "-X", "auto.offset.reset=earliest", "-e")
        wait(lambda: n.http("GET", f"/v1/flows?topic={old}")[1]["items"][0]["groups"])

        page.open(f"changes/edit?topic={old}")
        page.get_by_text("Deprecation", exact=True).click()
        page.field("Successor").fill("logistics.next")
        page.field("Sunset").fill("2999-06-30")
        page.button("Plan").click()
        for text in ("logistics.next does not exist", "The Producer scanner", "The group stock read"):
            page.shows(text)
        page.button("Apply").click()
        page.shows("The contract was changed.")
        page.open(f"topics/{old}")
        for text in ("Its sunset is 2999-06-30", "which does not exist", "Declared: the Producer scanner", "Observed: the group stock"):
            page.shows(text)
        apply(n, None, topic(old, "supply-chain", value=value, deprecated={"successor": new, "sunset": "2020-01-01"}))
        page.open(f"topics/{old}")
        expect(page.link(new)).to_be_visible()
        page.check("deprecated")
        page.open("topics")
        expect(page.row(old)).to_contain_text("Deprecated, past sunset")
        expect(page.row(new)).not_to_contain_text("Deprecated")

        views = ["", "topics", "map", "map?as=diagram", "map?as=table", f"map?topic={new}", f"topics/{new}/usage", "records", "rejections", "groups?name=stock", "personal", "cluster/audit"]
        cut_off = {}
        for number, view in enumerate(views):
            page.open(view)
            page.shows(old if view in ("groups?name=stock", "cluster/audit") else new)
            for width in (1280, 1366):
                page.set_viewport_size({"width": width, "height": 768})
                page.evaluate("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))")
                if "WRIT_SCREENSHOTS" in os.environ:
                    page.screenshot(path=f"{os.environ['WRIT_SCREENSHOTS']}/names-{number}-{width}.png", full_page=True)
                cut_off[view, width] = page.evaluate(CUT_OFF, LONG_NAMES)
                assert view != "topics" or page.locator(".table").evaluate("e => e.scrollWidth <= e.clientWidth"), width
        assert not any(cut_off.values()), cut_off


if __name__ == "__main__":
    main(sys.modules[__name__])

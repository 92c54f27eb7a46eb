"""Daily work in the console: topics and groups, actions without a permission, a proxy's sub-path, and a phone."""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

from suites import suite
from support.console_browser import Shop, browser, expect
from support.events_node import EventsCluster
from support.ports import free_port
from support.webhook_receiver import POLICY, Receiver, apply

from console.console_tour import VIEWS
from node import main, wait

CASE_DEFAULTS = suite("soak")
PHONE = {"width": 390, "height": 844}
# What reaches beyond the screen, unless it is in something that scrolls or shortens it.
TOO_WIDE = """() => [...document.querySelectorAll("body *")].filter(e => {
    for (let p = e.parentElement; p; p = p.parentElement)
        if (getComputedStyle(p).overflowX !== "visible" && !p.matches(".card-flush, dialog")) return false;
    return e.getBoundingClientRect().right > innerWidth + 1;
}).map(e => e.outerHTML.slice(0, 80)).slice(0, 2)"""


@contextlib.contextmanager
def proxy(target):
    """nginx, which serves the node below /tools/writ and nothing else."""
    with tempfile.TemporaryDirectory() as directory:
        port = free_port()
        paths = "".join(f"{kind}_temp_path {directory};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        config = pathlib.Path(directory, "nginx.conf")
        config.write_text(f"""daemon off; master_process off; pid {directory}/pid; events {{}}
            http {{ access_log off; {paths} server {{ listen 127.0.0.1:{port}; location / {{ return 404; }}
                location /tools/writ/ {{ proxy_pass {target}/; proxy_http_version 1.1; proxy_buffering off;
                    proxy_set_header Host $http_host; proxy_cookie_path / /tools/writ/; }} }} }}""")
        with subprocess.Popen(["/usr/sbin/nginx", "-e", "stderr", "-c", config]) as nginx:
            try:
                wait(pathlib.Path(directory, "pid").exists)
                yield f"http://127.0.0.1:{port}/tools/writ"
            finally:
                nginx.terminate()


def plan_topic(page, name):
    page.open("topics")
    page.button("Create a topic").click()
    page.field("Name").fill(name)
    page.field("Owning team").fill("shop")
    page.button("Plan").click()


def lose_records(page, verb):
    page.open("topics/shop.orders")
    page.button("More actions").click()
    page.button(verb + " topic").click()
    page.shows("3 records")
    expect(page.button(verb)).to_be_disabled()
    page.get_by_label("Accept loses-records").check()
    page.check(verb.lower())
    page.button(verb).click()


def test_a_blocked_proposal_shows_a_record():
    with EventsCluster() as c, browser(c) as page:
        c.make_topic("shop.orders", value={"format": "json", "compatibility": "FULL", "schema": {"enum": ["new"]}})
        proposal = {"schemaType": "JSON", "schema": json.dumps({"enum": ["new", "sent"]})}
        assert c.http("POST", "/subjects/shop.orders-value/versions", proposal)[0] == 422
        page.open("changes?proposal=1")
        page.shows("This stops running consumers")
        expect(page.get_by_role("group", name="the example record")).to_have_text('"sent"')
        page.shows("The change is safe if consumers upgrade first")
        page.check("blocked-proposal")


def test_topics_and_groups():
    with EventsCluster() as c, browser(c) as page:
        plan_topic(page, "shop.new")
        page.check("create")
        page.button("Create").click()
        expect(page.get_by_role("heading", level=1)).to_have_text("shop.new")
        assert c.http("GET", "/v1/topics/shop.new")[1]["document"]["replicas"] == 3
        plan_topic(page, "shop.new")
        page.shows("already in use")
        expect(page.button("Create")).to_be_disabled()

        c.make_topic("shop.orders", partitions=3, tags={"tier": "gold"})
        c.produce("shop.orders", ["a", "b", "c"])
        page.open("topics")
        expect(page.row("shop.orders").get_by_role("cell", name="3", exact=True)).to_be_visible()
        expect(page.get_by_role("columnheader", name="Record count (estimate)")).to_be_visible()
        page.check("topics")
        page.link("tier: gold").click()
        expect(page.link("shop.new")).to_have_count(0)
        expect(page.get_by_role("heading", level=1)).to_have_text("Topics")

        c.writ("group", "reset", "a/b", "-t", "shop.new", "-t", "shop.orders", "--to", "earliest", "--execute")
        page.open("groups?name=a%2Fb")
        page.button("Delete offsets").click()
        page.field("Topic").select_option("shop.orders")
        page.check("offsets")
        page.button("Delete").click()
        expect(page.row("shop.orders")).to_have_count(0)
        page.button("Delete group").click()
        page.button("Delete").click()
        wait(lambda: c.http("GET", "/v1/groups/a%2Fb")[0] == 404)

        lose_records(page, "Empty")
        wait(lambda: c.http("GET", "/v1/activity/topics?tag=tier")[1]["items"][0]["stored_records"] == 0)
        c.produce("shop.orders", ["a", "b", "c"])
        second = c.writ("token", "add", "second", "--role", "administrator").stdout.strip()
        c.change("PUT", "/v1/policies/shop", {"prefix": "shop.", "deletion": {"approval": True, "grace": "1d"}}, statuses=(201,))
        lose_records(page, "Delete")
        page.shows("The change waits for a second person.")
        assert c.http("GET", "/v1/topics/shop.orders")[0] == 200
        page.sign_in(second)
        page.open("changes?change=1")
        page.button("Accept").click()
        wait(lambda: c.http("GET", "/v1/topics/shop.orders")[0] == 404)

        c.make_topic("shop.single", partitions=3, replicas=1)
        c.call("kill", str(max(c.leaders("shop.single"))))
        page.open("topics")
        expect(page.row("shop.single")).to_contain_text("unavailable")
        expect(page.row("shop.new")).to_contain_text("under-replicated")
        page.check("topics-outage")
        (single,) = c.http("GET", "/v1/activity/topics?availability=unavailable&limit=1")[1]["items"]
        assert (single["name"], single["stored_records"], single["size_bytes"]) == ("shop.single", None, None), single


def test_a_phone_below_a_path_and_a_viewer():
    with Receiver() as r, Shop() as c, proxy(c.url(admin=True)) as url, browser(c, signed_in=False) as page:
        c.close_shop()
        c.make_topic("shop.orders")
        apply(c, POLICY, r.hook("receipts", "shop.orders"))
        page.origin = url
        page.on("request", lambda request: request.url.startswith(url) or page.faults.append(request.url))
        page.set_viewport_size(PHONE)
        page.goto(url + "/")
        page.get_by_label("Token", exact=True).fill(c.status["token"])
        page.button("Sign in").click()
        page.link("Topics").click()
        assert page.url == url + "/console/topics"
        for path in *VIEWS, "changes?change=1", "changes?proposal=1", "records?topic=sales.orders&send=1":
            page.open(path)
            page.shows(VIEWS.get(path, ""))
            page.faults += [f"{path}: {element}" for element in page.evaluate(TOO_WIDE)]
            if "WRIT_SCREENSHOTS" in os.environ:
                page.screenshot(path=f"{os.environ['WRIT_SCREENSHOTS']}/phone-{re.sub('[^a-z]', '-', path)}.png", caret="initial")
        page.open("topics/sales.orders/connect")
        page.shows(url + "/v1/topics/sales.orders/records")

        page.button("Sign out").click()
        page.get_by_label("Token", exact=True).fill(c.writ("token", "add", "looks", "--role", "viewer").stdout.strip())
        page.button("Sign in").click()
        expect(page.button("Sign out")).to_be_visible()
        for path, *buttons in (
                ("topics", "Create a topic"), ("records?topic=sales.orders", "Send a record"), ("rejections/quarantine", "Redrive"),
                ("groups?name=payments-cashier", "Reset offsets", "Delete offsets", "Delete group"),
                ("webhooks?name=receipts", "Pause", "Send a test", "List records", "Redrive dead letters"),
                ("changes?change=1", "Accept", "Refuse"), ("changes?proposal=1", "Accept", "Refuse"), ("cluster", "Drain"),
                ("cluster/keys", "Revoke storefront/k1"), ("topics/sales.orders", "Edit", "Empty topic", "Delete topic")):
            page.open(path)
            if "Delete topic" in buttons:
                page.button("More actions").click()
            for name in buttons:
                expect(page.button(name)).to_have_accessible_description(re.compile("Not permitted: .*viewer"))
                expect(page.button(name)).to_be_disabled()
        page.locator(".denied").first.click()
        expect(page.get_by_role("tooltip")).to_contain_text('lacks the permission "delete"')
        page.check("viewer")

        page.button("Sign out").click()
        token = c.writ("token", "add", "lead", "--role", "owner", "--prefix", "sales.").stdout.strip()
        page.get_by_label("Token", exact=True).fill(token)
        page.button("Sign in").click()
        expect(page.button("Sign out")).to_be_visible()
        for path in ("map", "topics/sales.orders/usage"):
            page.open(path)
            page.shows("groups that you may not describe")
        page.open("groups?name=payments-cashier")
        expect(page.get_by_text(re.compile("^lead lacks the permission")).first).to_be_visible()


if __name__ == "__main__":
    main(sys.modules[__name__])

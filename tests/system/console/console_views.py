"""Signing in, the Overview, the map and the topics of the console, in Chromium."""
import json
import re
import sys
import tempfile
import urllib.parse

from suites import suite
from support.browser_sessions import CodeIssuer
from support.console_browser import Shop, browser, expect
from support.events_node import EventsCluster, EventsNode

from node import main, wait

CASE_DEFAULTS = suite("soak")
GROUP = "a/b:c [d]%2F?#&+"


def heading(page):
    return page.get_by_role("heading", level=1)


def map_node(page, name):
    return page.locator(".map").get_by_title(name, exact=True)


def put(c, path, document):
    status, body, _ = c.http("PUT", path, document)
    assert status in (200, 201), body


def sign_in_with_a_link(c, page):
    link = c.writ("console", at=1).stdout.strip()
    page.goto(link)
    expect(heading(page)).to_have_text("Overview")
    assert "link=" not in page.url and not page.evaluate("document.cookie")
    other_tab = page.context.new_page()
    other_tab.add_init_script('Object.defineProperty(document, "hidden", {value: true})')  # so that it does not poll
    other_tab.goto(page.origin + "/console/records?q=private")
    expect(heading(other_tab)).to_have_text("Records")
    other_tab.wait_for_load_state("networkidle")
    other_tab.evaluate("sessionStorage.setItem('writ-draft record', 'private')")
    page.open("records?q=private")
    page.open("trace?id=private-earlier")
    page.link("Topics").click()
    page.evaluate("""history.pushState(history.state, "", "trace?id=private")""")
    page.button("Sign out").click()
    expect(heading(page)).to_have_text("Sign in")
    expect(heading(other_tab)).to_have_text("Sign in")
    assert "private" not in page.url + other_tab.url + other_tab.evaluate("JSON.stringify(sessionStorage)")
    other_tab.close()
    for view in ("topics", "trace", "records"):  # the last one loads the page again
        page.go_back()
        page.wait_for_url(f"{page.origin}/console/{view}")
    page.goto(link)
    expect(page.get_by_role("alert")).to_contain_text("link")
    page.check("sign-in")


def sign_in_with_a_token(c, page):
    token = c.http("POST", "/v1/tokens", {"name": "visitor", "role": "viewer"})[1]["token"]
    page.open("topics?search=x")
    page.field("Token").fill("wrong")
    page.keyboard.press("Enter")
    expect(page.get_by_role("alert")).to_contain_text("token.wrong")
    page.field("Token").fill(token + " ")
    page.keyboard.press("Enter")
    expect(page.field("Search topics")).to_have_value("x")
    page.open("records?q=private")
    page.open("topics?search=private")
    c.writ("token", "revoke", "visitor")
    expect(heading(page)).to_have_text("Sign in")
    page.field("Token").fill(c.status["token"])
    page.keyboard.press("Enter")
    expect(heading(page)).to_have_text("Topics")
    assert "private" not in page.url + page.field("Search topics").input_value()
    page.go_back()
    page.wait_for_url(f"{page.origin}/console/records")
    page.context.clear_cookies()


def sign_in_with_a_password(c, page):
    put(c, "/v1/users/alice", {"password": "pässwörd: long enough"})
    put(c, "/v1/grants/alice", {"principals": ["alice"], "role": "administrator"})
    c.writ("access", "on")
    page.open("")
    page.field("User").fill("alice")
    page.field("Password").fill("pässwörd: long enough")
    page.button("Sign in").click()
    expect(page.get_by_role("banner")).to_contain_text("alice")
    page.button("Use the dark theme").click()
    page.reload()
    expect(page.button("Use the light theme")).to_be_visible()


def test_signing_in():
    with EventsCluster() as c, browser(c, at=1, signed_in=False) as page:
        sign_in_with_a_link(c, page)
        sign_in_with_a_token(c, page)
        sign_in_with_a_password(c, page)


def test_single_sign_on():
    with CodeIssuer() as issuer, tempfile.NamedTemporaryFile("w") as secret:
        secret.write("s:e cret\n")
        secret.flush()
        settings = (f"oauth-issuer={issuer.url}", "oauth-audience=writ", "oauth-console-client-id=console",
                    f"oauth-console-secret-file={secret.name}", "cluster-name=<b>staging</b>")
        with EventsNode(*(word for setting in settings for word in ("--set", setting))) as n, browser(n, signed_in=False) as page:
            put(n, "/v1/grants/alice", {"principals": ["alice"], "role": "administrator"})
            put(n, "/v1/access", {"access": "on"})
            wait(lambda: n.metric("writ_oauth_keys"))
            responses = [lambda url: issuer.authorize(url, access_token=issuer.token("alice")),
                         lambda _: {"error": "access_denied", "error_description": "Alice said no."}]

            def authorize(route):
                query = urllib.parse.urlencode(responses.pop()(route.request.url))
                route.fulfill(status=302, headers={"Location": f"{page.origin}/console/signin?{query}"})

            page.route(re.compile("code_challenge="), authorize)
            page.open("map?as=table")
            page.shows("<b>staging</b>")
            page.button("Sign in with single sign-on").click()
            expect(page.get_by_role("alert")).to_contain_text("Alice said no.")
            page.button("Sign in with single sign-on").click()
            expect(page.get_by_role("banner")).to_contain_text(re.compile("<b>staging</b>.*alice"))
            assert page.url.endswith("/console/map?as=table"), page.url
            for user, view in ("alice", "map?as=table"), ("bob", "map"):  # after the session has ended
                page.context.clear_cookies()
                page.reload()
                responses.append(lambda url, user=user: issuer.authorize(url, access_token=issuer.token(user)))
                page.button("Sign in with single sign-on").click()
                expect(page.get_by_role("banner")).to_contain_text(user)
                assert page.url.endswith("/console/" + view), page.url


def read_the_overview(page):
    page.open("")
    page.shows("The cluster is healthy")
    page.shows("1 schema proposal and 1 change are waiting")
    page.shows("Records are waiting in quarantine")
    expect(page.get_by_role("table", name="Groups furthest behind").get_by_role("row").nth(1)).to_contain_text("marketing-analytics")
    expect(page.get_by_role("table", name="Topics with rejected records")).to_contain_text("sales.orders")
    page.check("overview")


def follow_the_chain(page):
    expect(map_node(page, "cashier")).to_contain_text("payments-cashier")
    expect(map_node(page, "marketing-mailer")).to_be_visible()
    chain = ["storefront", "sales.orders", "cashier", "payments.captured", "picker", "warehouse.shipments"]
    places = [map_node(page, name).bounding_box()["x"] for name in chain]
    assert places == sorted(set(places)), places
    cut = page.locator(".map-node :is(.text, small)").evaluate_all("all => all.filter(e => e.scrollWidth > e.clientWidth).map(e => e.textContent)")
    assert not cut, cut
    page.check("map-chain")
    for form in "SVG", "Mermaid":
        with page.expect_download() as download:
            page.button(form).click()
        text = download.value.path().read_text()
        assert all(name in text for name in chain) and "page-views" not in text, text
    page.button("Upstream").click()
    expect(map_node(page, "cashier")).to_have_count(0)
    page.button("Both").click()
    page.button("Teams").click()
    expect(map_node(page, "payments-cashier")).to_be_visible()


def read_the_map(c, page):
    put(c, "/v1/grants/audit", {"principals": ["auditor"], "role": "consumer", "topics": ["sales.orders"], "groups": ["audit"]})
    page.open("map")
    expect(map_node(page, "storefront")).to_contain_text("Signs its records")
    expect(map_node(page, "sales.orders")).to_contain_text("2 derived topics")
    expect(page.locator(".map-label").first).to_contain_text("/s")
    expect(page.row("may read, but has not read")).to_contain_text("Grant/audit")
    expect(map_node(page, "auditor")).to_have_count(0)
    page.check("map")
    page.field("Allowed").check()
    expect(map_node(page, "auditor")).to_be_visible()

    map_node(page, "sales.orders").click()
    follow_the_chain(page)
    expect(map_node(page, "sales.page-views")).to_have_count(0)
    page.get_by_label("neighbours’ neighbours").check()
    expect(map_node(page, "sales.page-views")).to_be_visible()
    page.button("Table").click()
    expect(page.row("storefront")).to_contain_text(re.compile("written by.*observed.*declared"))
    page.check("map-table")


def find_a_topic(page):
    page.open("topics")
    expect(page.row("payments.captured")).to_contain_text("Avro")
    page.check("topics")
    page.button("Lag").click()
    expect(page.get_by_role("row").nth(1)).to_contain_text("sales.page-views")
    page.field("Search topics").fill("MONEY")
    expect(page.get_by_role("row")).to_have_text([re.compile("Topic"), re.compile("payments.captured")])
    page.field("Search topics").fill("nothing like this")
    page.shows("No topic matches.")

    page.get_by_role("heading", level=1).click()
    page.keyboard.type("/payments.cap\n")
    expect(heading(page)).to_have_text("payments.captured")
    page.reload()
    expect(page.row("reference")).to_contain_text(re.compile("long.*uses all 64 bits"))
    expect(page.field("example value 1")).to_contain_text("7203685477580012345")
    page.shows("payments@example.com")
    page.check("topic")
    for topic, field, description in ("warehouse.stock", "on_hand", "can be sold"), ("sales.orders", "country", "ISO 3166"):
        page.open("topics/" + topic)
        expect(page.row(field)).to_contain_text(description)


def inspect_a_topic(c, page):
    page.link("Send and receive").click()
    expect(page.field("the program that sends")).to_contain_text("writ sign")
    page.check("connect")
    page.link("Partitions").click()
    expect(page.get_by_role("row")).to_have_count(4)
    page.check("partitions")

    c.kcat("-G", GROUP, "-X", "auto.offset.reset=earliest", "-c", "1", "sales.orders")
    page.link("Producers and groups").click()
    expect(page.get_by_role("table", name="Producers")).to_contain_text("storefront/k1")
    page.check("usage")
    page.link(GROUP).click()
    page.reload()
    assert urllib.parse.parse_qs(urllib.parse.urlsplit(page.url).query) == {"name": [GROUP]}, page.url

    contract = c.http("GET", "/v1/topics/warehouse.shipments")[1]["document"]
    schema = json.loads(contract["value"]["schema"])
    schema["properties"]["grams"]["maximum"] = 40000
    c.change("POST", "/v1/apply", {"documents": [{**contract, "value": {**contract["value"], "schema": schema}}], "accept": ["breaks-schema"]})
    page.open("topics/warehouse.shipments/history")
    expect(page.locator(".diff .removed")).to_have_text(re.compile('"maximum": 31500'))
    expect(page.locator(".diff .added")).to_have_text(re.compile('"maximum": 40000'))
    page.check("history")
    page.open("topics/sales.orders.dead.payments-cashier")
    page.shows("has given up on")
    page.open("topics/no.such.topic")
    expect(page.get_by_role("alert")).to_contain_text("Check the name.")


def test_overview_map_and_topics():
    with Shop() as c, browser(c, at=1) as page:
        read_the_overview(page)
        read_the_map(c, page)
        find_a_topic(page)
        inspect_a_topic(c, page)

        page.open("")
        c.call("kill", "3")
        page.shows("Node 3 does not respond.")
        page.shows("start it again")
        page.check("overview-degraded")
        page.link("Map").click()
        expect(map_node(page, "sales.orders")).to_be_visible()
        page.link("Overview").click()
        c.call("start", "3", "--wait")
        page.shows("The cluster is healthy")


def test_a_thousand_topics():
    teams = [f"team{i}" for i in range(10)]
    documents = [{"kind": "Team", "name": team} for team in teams]
    documents += [{"kind": "Producer", "name": f"{team}-app{i}", "team": team, "topics": [f"{team}.area{i}.*", f"team0.area{i}.event1"]}
                  for team in teams for i in range(5)]
    documents += [{"kind": "Topic", "name": f"{team}.area{i % 5}.event{i}", "team": team, "value": {"format": "bytes"}}
                  for team in teams for i in range(101)]
    with EventsNode() as n, browser(n) as page:
        page.open("map")
        page.shows("There are no topics that you may see.")
        page.check("map-empty")
        assert n.http("POST", "/v1/apply", {"documents": documents})[0] == 200
        page.open("map")
        expect(map_node(page, "101 topics")).to_have_count(10)
        expect(page.locator(".map-node")).to_have_count(20)
        page.check("map-folded")
        page.button("team1").click()
        map_node(page, "team1.area3.*").click()
        page.locator(".map-fold").filter(has_text="team1.area3.").first.click()
        page.reload()
        expect(map_node(page, "team1.area3.event13")).to_be_visible()
        page.check("map-unfolded")
        page.field("Filter by name").fill("team9.area4.event99")
        expect(page.locator(".map-node")).to_have_text([re.compile("team9-app4"), re.compile("team9.area4.event99")])

        page.open("topics")
        page.shows("1,010 topics")
        page.button("Next page").click()
        page.shows("Page 2")
        page.field("Search topics").fill("team9.area0.event100")  # from the second page, a search starts at the first
        expect(page.get_by_role("row")).to_have_count(2)
        page.field("Search topics").fill("")
        page.get_by_role("button", name="Topic", exact=True).click()  # sorts all topics, not only this page
        expect(page.get_by_role("row").nth(1)).to_contain_text("team9.area4.event99")


if __name__ == "__main__":
    main(sys.modules[__name__])

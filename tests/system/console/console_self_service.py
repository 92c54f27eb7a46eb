"""A user without any permission finds a topic in the console, asks for it, withdraws the request, and changes her password."""
import sys

from access.self_service import grant, policy, producer
from access.team_rights import (
    JSON,
    add_login,
    client_error,
    consume,
    denials,
    found,
    run,
)
from suites import suite
from support.console_browser import browser, expect
from support.events_node import EventsCluster
from support.team_member import MemberNode
from support.teams import admins, request, set_up, team, topic
from support.users import PASSWORD, ask, user

from node import main, wait

CASE_DEFAULTS = suite("soak")


def test_a_newcomer() -> None:
    with EventsCluster() as c:
        set_up(c, "ada nina", admins("ada"), team("hr"), topic("hr.news", "hr", value={"format": "json", "schema": {"type": "object"}}),
               {"kind": "Policy", "name": "hr", "prefix": "hr.", "discoverable": True})
        with browser(c, user("nina")) as page:
            page.open("")
            page.link("Browse the topics").click()
            page.link("hr.news").click()
            page.shows("Value schema")
            expect(page.button("More actions")).to_have_count(0)
            page.button("Request access").click()
            page.field("Reason").fill("For the newsletter")
            page.button("Send request").click()
            page.shows("waits for the team hr")
            page.check("requested")
            page.open("changes")
            page.row("For the newsletter").get_by_role("link").click()
            page.button("Refuse").click()
            page.shows("It was refused")

            page.button("Change your password").click()
            page.field("Old password").fill("not the old one")
            for label in ("New password", "Repeat the new password"):
                page.field(label).fill("a new password")
            page.button("Change password").click()
            expect(page.get_by_role("dialog").get_by_role("alert")).to_be_visible()
            page.field("Old password").fill(PASSWORD)
            page.check("password")
            page.button("Change password").click()
            page.shows("Your password has been changed")
            page.open("topics/hr.news")
            page.shows("Value schema")
        assert ask(c, user("nina"), "GET", "/v1/topics")[0] == 401


def test_a_denied_login() -> None:
    with MemberNode() as n:
        set_up(n, "ada sam eve", admins("ada"))
        found(n, "shop", topic("shop.orders", "shop"))
        login = add_login(n, "sam", "team/shop/app")
        client_error(n, login, "-G", "order-service", "shop.orders")
        wait(lambda: "order-service" in denials(n, "sam", login))
        with browser(n, user("sam")) as page:
            page.open("")
            expect(page.row("describe group order-service")).to_contain_text('use a name that begins with "shop-"')
            page.check("denied-login")


def test_a_member_begins_with_the_team() -> None:
    with MemberNode("--set", "group-lag-interval=200ms", "--set", "group-initial-rebalance-delay=0ms") as n:
        set_up(n, "ada sam bob", admins("ada"), team("shop", "sam", "ada"), team("billing", "bob"), topic("billing.bills", "billing"),
               topic("shop.orders", "shop", value=JSON), topic("shop.old", "shop", access="listed"), producer("p", "shop", "sam", "shop.old"),
               policy("billing.", discoverable=True), grant("g", "bob", role="consumer", topics=["shop.*"], groups=["billing*"]))
        for name in "shop.orders", "shop.old":
            run(n, "sam", "send", name, "{}")
            consume(n, "bob", "billing-invoices", name)
        run(n, "sam", "send", "shop.orders", "7", code=1)
        request(n, "bob", producer("refunds", "billing", "bob", "shop.orders"))
        with browser(n, user("sam")) as page:
            page.open("")
            own = page.get_by_role("table", name="Your topics")
            expect(own.get_by_role("row").filter(has_text="shop.orders").get_by_role("cell").nth(2)).to_have_text("1")
            expect(own.get_by_role("row").filter(has_text="shop.old")).to_contain_text("hidden")
            expect(own).not_to_contain_text("billing.bills")
            expect(page.link("1 rejected record")).to_be_visible()
            page.shows("Producer refunds opens shop.orders")
            page.check("member")
            page.open("changes?change=1")
            expect(page.get_by_role("list", name="Difference in access")).to_contain_text("gains write on shop.orders")
            page.check("member-approval")
            page.open("cluster/access?topic=shop.orders")
            expect(page.get_by_role("table", name="Permissions")).to_contain_text("bob")
            page.open("topics")
            expect(page.row("billing.bills")).to_contain_text("hidden")
            page.check("member-topics")
            page.open("topics/shop.orders/usage")
            expect(page.row("billing-invoices")).to_be_visible()

            expect(page.button("Delete topic")).to_have_count(0)
            page.button("More actions").focus()
            for key in "Enter", "ArrowDown", "ArrowDown":
                page.keyboard.press(key)
            expect(page.button("Delete topic")).to_be_focused()
            page.check("member-menu")
            page.keyboard.press("Enter")
            expect(page.get_by_role("dialog")).to_contain_text("Delete shop.orders")
            for keys in ("Escape",), ("ArrowDown", "Tab", "Escape"):
                for key in keys:
                    page.keyboard.press(key)
                expect(page.button("More actions")).to_be_focused()
                expect(page.button("Empty topic")).to_have_count(0)

            page.sign_in(user("ada"))
            page.open("")
            page.shows("Busiest topics")
            page.check("administrator")
            page.link("Team shop").click()
            expect(own).not_to_contain_text("hidden")


if __name__ == "__main__":
    main(sys.modules[__name__])

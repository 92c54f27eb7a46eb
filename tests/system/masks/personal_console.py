"""Personal data in the console: the inventory, the marks on a topic's fields, masked records and erasures."""
import json
import sys

from suites import suite
from support.console_browser import browser, expect
from support.events_node import EventsNode
from support.teams import add_login, admins, apply, set_up, team, token
from support.users import user, writ

from masks.personal_marks import TEXT, grant, schema, topic
from node import main

CASE_DEFAULTS = suite("gate")


@suite("soak")
def test_long_personal_views() -> None:
    with EventsNode() as c:
        set_up(c, "ada amy", admins("ada"), team("shop", "sam"), team("ads", "amy"),
               {"kind": "Policy", "name": "shop", "prefix": "shop.", "owner": "shop", "team_logins": True, "deletion": {"grace": "7d"}},
               {"kind": "Producer", "name": "web", "team": "shop", "topics": ["*"], "principals": ["anonymous"]})
        value = schema(email=TEXT, contacts={"type": "array", "items": {"properties": {"kind": TEXT, "phone": TEXT}}})
        apply(c, None, topic("shop.customers", "/email", "/contacts/*/phone", value=value, mode="quarantine"),
              topic("shop.visits", personal={"mode": "label", "fields": ["key"]}), topic("shop.stock", personal=None),
              grant("support", "carol", "shop.customers", operations=["read"], personal=True))
        c.produce("shop.customers", [json.dumps({"id": f"c-{i}", "email": "secret@example.com"}) for i in range(3)])
        writ(c, "erase", "shop.customers", "--partition", "0", "--offsets", "1", "--reference", "DSR-17", "--accept", "loses-records")
        subjects = {"/id": "customer", "/email": "email", "/phone": "phone"}
        apply(c, None, topic("shop.gone", personal={"mode": "label", "fields": ["/email"], "subjects": subjects}, retention={"time": "forever"}),
              grant("cleared", "team:ads", "shop.customers", personal=True))
        writ(c, "delete", "topic", "shop.gone")
        add_login(c, None, "team/shop/app")
        token(c, None, "analytics", "consumer", "reports")
        with browser(c, user("ada")) as page:
            page.open("personal")
            expect(page.row("shop.customers")).to_contain_text("carol")
            expect(page.row("shop.stock")).to_be_visible()
            expect(page.row("shop.customers")).not_to_contain_text("ads")
            for reader in "team/shop/", "analytics":
                expect(page.row("shop.visits")).to_contain_text(reader)
            expect(page.row("shop.gone")).to_contain_text("removed in 6 d")
            page.button("Details of shop.gone (deleted)").click()
            for place, kind in subjects.items():
                page.shows(f"{place} ({kind})")
            page.set_viewport_size({"width": 390, "height": 800})
            assert page.locator(".table").first.evaluate("e => e.scrollWidth <= e.clientWidth")
            expect(page.get_by_text("Seen by: ").filter(has_text="carol")).to_be_visible()
            page.check("personal-deleted")
            page.button("Details of shop.customers").click()
            page.shows("shop.customers.quarantine")
            page.check("personal")

            page.open("topics/shop.customers")
            expect(page.row("phone")).to_contain_text("personal")
            expect(page.row("kind")).not_to_contain_text("personal")
            page.check("personal-topic")

            page.open("records?topic=shop.customers&open=0@0")
            page.shows("Personal data in this record is masked")
            expect(page.locator("body")).not_to_contain_text("secret@")
            expect(page.button("Send a copy")).to_have_count(0)
            page.check("personal-records")

            page.open("personal/erasures")
            expect(page.row("DSR-17")).to_contain_text("done")
            page.button("Details of erasure 1").click()
            page.shows("shop.customers: 1 record")
            page.shows("No erasure is in progress")
            page.check("personal-erasures")

            page.context.clear_cookies()
            page.sign_in(user("amy"))
            page.open("personal/erasures")
            page.shows("There are no completed erasures that you may see")
            page.check("personal-hidden")


if __name__ == "__main__":
    main(sys.modules[__name__])

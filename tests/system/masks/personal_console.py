"""Personal data in the console: the inventory, the marks on a topic's fields, masked records and erasures."""
import json
import sys

from suites import suite
from support.console_browser import browser, expect
from support.events_node import EventsNode
from support.teams import admins, apply, set_up, team
from support.users import user, writ

from masks.personal_marks import TEXT, grant, schema, topic
from node import main

CASE_DEFAULTS = suite("gate")


@suite("soak")
def test_long_personal_views() -> None:
    with EventsNode() as c:
        set_up(c, "ada", admins("ada"), team("shop", "sam"),
               {"kind": "Producer", "name": "web", "team": "shop", "topics": ["*"], "principals": ["anonymous"]})
        value = schema(email=TEXT, contacts={"type": "array", "items": {"properties": {"kind": TEXT, "phone": TEXT}}})
        apply(c, None, topic("shop.customers", "/email", "/contacts/*/phone", value=value, mode="quarantine"),
              topic("shop.visits", personal={"mode": "label", "fields": ["key"]}), topic("shop.stock", personal=None),
              grant("support", "carol", "shop.customers", operations=["read"], personal=True))
        c.produce("shop.customers", [json.dumps({"id": f"c-{i}", "email": "secret@example.com"}) for i in range(3)])
        writ(c, "erase", "shop.customers", "--partition", "0", "--offsets", "1", "--reference", "DSR-17", "--accept", "loses-records")
        with browser(c, user("ada")) as page:
            page.open("personal")
            expect(page.row("shop.customers")).to_contain_text("carol")
            expect(page.row("shop.stock")).to_be_visible()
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
            page.check("personal-erasures")


if __name__ == "__main__":
    main(sys.modules[__name__])

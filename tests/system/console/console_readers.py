"""A topic's page in the console shows who relies on each field."""
import sys
from typing import Any

from suites import suite
from support.console_browser import browser, expect
from support.events_node import EventsCluster
from support.teams import admins, set_up, team, topic
from support.users import user

from node import main

CASE_DEFAULTS = suite("soak")


def service(name: str, *fields: str) -> dict[str, Any]:
    return {"kind": "Producer", "name": name, "team": "shop", "reads": [{"topic": "shop.orders", "fields": fields}]}


def test_who_relies_on_a_field() -> None:
    with EventsCluster() as c:
        schema = {"type": "object", "properties": {"total": {"type": "number"}, "email": {"type": "string"}}}
        set_up(c, "sam", admins("ada"), {**team("shop", "sam"), "contact": "pay@example.com"},
               topic("shop.orders", "shop", value={"format": "json", "schema": schema}),
               service("billing", "/total", "/email"), service("picking", "/total"), service("typo", "/totl"))
        with browser(c, user("sam")) as page:
            page.open("topics/shop.orders")
            page.shows("Relied on by")
            for name in "billing", "picking":
                expect(page.row("total")).to_contain_text(name)
            expect(page.row("email")).to_contain_text("billing")
            expect(page.row("email")).not_to_contain_text("picking")
            expect(page.row("typo")).to_contain_text("pay@example.com")
            expect(page.row("typo")).to_contain_text("/totl (not in the schema)")
            page.check("readers")


if __name__ == "__main__":
    main(sys.modules[__name__])

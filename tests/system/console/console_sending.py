"""A newcomer's first topic and first record in the console, sending it again, and a download in a spreadsheet."""
import csv
import json
import pathlib
import subprocess
import sys
import tempfile
import types

from suites import suite
from support.console_browser import browser, expect
from support.events_node import EventsNode
from support.lost_responses import lost_responses
from support.team_member import MemberNode
from support.teams import accept, admins, grant, policy, set_up, team, topic
from support.users import user
from support.writ_dev import Dev

from node import main, wait

CASE_DEFAULTS = suite("soak")
SCHEMA = json.dumps({"type": "object", "properties": {"n": {"type": "integer"}}}, indent=2)


def fill_topic(page, name):
    page.open("topics")
    page.button("Create a topic").click()
    page.field("Owning team").fill("shop")
    page.field("Schema").fill(SCHEMA)
    page.field("Name").fill(name)


def create(page, name):
    page.field("Name").press("Enter")
    page.button("Create").click()
    expect(page.get_by_role("heading", level=1)).to_have_text(name)


def open_form(page, name):
    page.open("records?topic=" + name)
    page.button("Send a record").click()


def stored(page, name):
    response = page.request.get(f"{page.origin}/v1/topics/{name}/records?from=earliest", headers={"X-Writ-Console": "1"})
    return [record["value"] for record in response.json()["items"]]


def keep_the_form(page):
    fill_topic(page, "shop.first")
    for _ in range(2):  # browsers treat a repeated Escape differently
        page.keyboard.press("Escape")
        page.shows("Discard what you have entered?")
        page.keyboard.press("Escape")
        expect(page.button("Plan")).to_be_visible()
    page.button("Close").click()
    page.check("discard")
    page.button("Keep editing").click()
    expect(page.field("Schema")).to_have_value(SCHEMA)
    page.field("Owning team").fill("my team")
    page.button("Plan").click()
    expect(page.get_by_role("alert")).to_contain_text("Owning team")
    expect(page.get_by_role("alert")).not_to_contain_text("Name:")
    page.keyboard.press("Escape")
    page.field("Owning team").fill("shop")
    page.check("first-topic")


def send_once(page, name):
    open_form(page, name)
    page.field("Value").fill('{"n": 1}')
    page.shows("The record would be accepted.")
    page.field("Key").press("Enter")
    expect(page.button("Send")).to_be_enabled()
    assert stored(page, name) == []
    page.button("Send").dblclick()
    page.shows("at offset 0.")
    expect(page.button("Send")).to_be_disabled()

    page.field("Value").fill('{"n": 2}')
    with lost_responses(page, "/records"):
        page.button("Send").click()
        page.shows("it may be stored")
    page.check("in-doubt")
    assert stored(page, name) == [{"n": 1}, {"n": 2}]
    page.keyboard.press("Escape")
    open_form(page, name)
    page.shows("it may be stored")
    page.button("Send").click()
    page.shows("at offset 1.")
    assert stored(page, name) == [{"n": 1}, {"n": 2}]
    page.button("Prepare another").click()
    page.button("Send").click()
    page.shows("at offset 2.")
    page.check("sent")


def allow_and_send(page, name, principal):
    open_form(page, name)
    page.button(f"Allow {principal} to write").click()
    expect(page.get_by_role("dialog").last).to_contain_text("Producer")
    page.check("allow")
    page.button("Allow").click()
    page.button("Send").click()
    page.shows("at offset 0.")


def test_a_first_topic_in_writ_dev():
    with tempfile.TemporaryDirectory() as directory:
        root = pathlib.Path(directory)
        (root / "tmp").mkdir()
        with Dev(root) as dev, browser(types.SimpleNamespace(url=lambda *_, **__: dev.at["admin"]), signed_in=False) as page:
            keep_the_form(page)
            create(page, "shop.first")
            send_once(page, "shop.first")

            page.sign_in(dev.at["token"])
            fill_topic(page, "shop.second")
            page.field("Application that writes").fill("web")
            create(page, "shop.second")
            allow_and_send(page, "shop.second", "admin")
            writers = [(p["document"]["principals"], p["document"]["topics"]) for p in dev.call("/v1/producers")[1]["items"]]
            assert writers == [(["admin"], ["shop.second"]), (["web"], ["shop.second"])], writers


def test_a_first_topic_without_access_control():
    with EventsNode() as n, browser(n) as page:
        fill_topic(page, "shop.first")
        expect(page.field("Allow me (admin) to send records")).to_be_checked()
        create(page, "shop.first")
        open_form(page, "shop.first")
        page.button("Send").click()
        page.shows("at offset 0.")

        assert n.http("POST", "/v1/apply", {"documents": [topic("shop.other", "shop")]})[0] == 200
        n.produce("shop.other", ["x"], check=False)
        wait(lambda: n.http("GET", "/v1/rejections?topic=shop.other")[1].get("items"))
        page.open("rejections?topic=shop.other")
        page.row("write.not-granted").get_by_role("button").click()
        page.button("Allow anonymous to write").click()
        page.shows("every client without a login")
        page.check("allow-rejected")
        page.button("Allow").click()
        page.shows("anonymous is declared as a writer")
        n.produce("shop.other", ["x"])

        page.open("topics/shop.first")
        page.button("More actions").click()
        page.button("Delete topic").click()
        page.get_by_label("Accept loses-records").check()
        page.button("Delete").click()
        expect(page.get_by_role("heading", level=1)).to_have_text("Topics")


def test_a_member_with_access_control():
    with MemberNode() as n:
        value = {"format": "json", "schema": SCHEMA}
        set_up(n, "ada sam bob", admins("ada"), team("shop", "sam"), team("billing", "bob"),
               policy("shop.", owner="shop", retention={"max": "30d"}), policy("billing.", owner="billing"),
               topic("shop.ledger", "shop", value=value, access="listed"),
               topic("billing.bills", "billing", value=value), grant("reads", "sam", operations=["read"], topics=["billing.bills"]))
        with browser(n, user("sam")) as page:
            fill_topic(page, "billing.mine")
            page.button("Plan").click()
            page.get_by_text("Policy billing", exact=True).click()
            page.shows("owner: billing")
            page.check("leads")
            fill_topic(page, "shop.orders")
            page.field("Retention").fill("90d")
            page.button("Plan").click()
            page.get_by_text("Policy shop", exact=True).click()  # the violation does not name it
            page.shows("max: 30d")
            page.keyboard.press("Escape")
            page.field("Retention").fill("7d")
            create(page, "shop.orders")
            open_form(page, "shop.orders")
            page.button("Send").click()
            page.shows("at offset 0.")
            assert n.http("GET", "/v1/producers")[1]["items"] == []

            allow_and_send(page, "shop.ledger", "sam")

            open_form(page, "billing.bills")
            page.shows("You may not send to this topic.")
            page.check("denied")
            page.button("Allow sam to write").click()
            expect(page.get_by_role("list", name="Difference in access")).to_contain_text("gains write on billing.bills")
            page.button("Allow").click()
            page.shows("The change waits")
            page.check("waits")
            assert accept(n, "bob", 1) == "done"
            open_form(page, "billing.bills")
            page.button("Send").click()
            page.shows("at offset 0.")


PLAIN = ["Tel.; +49 170", "a; -5 Rabatt", "Müller;-1", "To do:\n- milk"]
FORMULAS = ["=1+1", "a;=1+1;", "a; =SUM(1);", 'a;"=1+1";', "a;+A1;", "a\n=1+1\n", "a\t=1+1\t", "@SUM(1)", "a;-1+"]
JSON_VALUE = {"note": "a;=1+1;", "phone": "Tel.; +49 170"}


def convert(file, separator, form):
    """Opens a CSV file in LibreOffice Calc, which evaluates formulas and trims spaces, and saves it in another form."""
    out = file.parent / "out"
    subprocess.run(["soffice", f"-env:UserInstallation={(file.parent / 'profile').as_uri()}", "--headless",
                    f"--infilter=CSV:{ord(separator)},34,76,1,,0,false,true,false,false,true,0,true",
                    "--convert-to", form, "--outdir", out, file], check=True, capture_output=True, timeout=600)
    return out / f"{file.stem}.{form.split(':')[0]}"


def test_a_download_in_libreoffice():
    with EventsNode() as n, tempfile.TemporaryDirectory() as directory:
        n.make_topic("shop.notes", 1)
        records = [{"value": value} for value in (*PLAIN, *FORMULAS, JSON_VALUE)]
        assert n.events("POST", "/v1/topics/shop.notes/records?envelope=true", {"records": records}).status == 200
        file, control = pathlib.Path(directory, "notes.csv"), pathlib.Path(directory, "control.csv")
        with browser(n) as page:
            page.open("records?topic=shop.notes&from=earliest")
            with page.expect_download() as started:
                page.button("Download CSV").click()
            started.value.save_as(file)
            page.shows(f"An apostrophe was added in {len(FORMULAS)} cells")
            page.check("csv")
        control.write_text('=1+1,"a;=1+1;"\r\n')
        for separator in ",;":
            assert "table:formula" in convert(control, separator, "fods").read_text(), separator
            assert "table:formula" not in convert(file, separator, "fods").read_text(), separator
        with open(convert(file, ",", "csv:Text - txt - csv (StarCalc):44,34,76"), encoding="utf-8-sig", newline="") as saved:
            values = [row["value"] for row in csv.DictReader(saved)]
        assert values[:len(PLAIN)] == PLAIN and json.loads(values[-1]) == JSON_VALUE, values


if __name__ == "__main__":
    main(sys.modules[__name__])

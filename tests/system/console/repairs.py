"""Steps that repair records in the console. They share the cluster and the browser of console_dead_letters.py."""
import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess

from support.console_browser import expect
from support.lost_responses import lost_responses
from support.teams import admins, apply, grant, send, set_up, team
from support.users import user, writ

from node import BINARY, wait

PRICED = {"format": "json", "schema": {"type": "object", "required": ["currency"], "properties": {
    "n": {"type": "integer"}, "currency": {"type": "string"}, "email": {"type": "string"}, "note": {"type": "string"}}}}


def fill(c, topic, numbers, *options, **members):
    c.produce(topic, [f"k{n}|" + json.dumps({"n": n, **members}) for n in numbers], "-K", "|", *options)


def values(c, topic):
    items = c.http("GET", f"/v1/topics/{topic}/records?from=earliest")[1]["items"]
    return sorted((item["value"] for item in items), key=lambda value: value["n"])


def counted(c, topic):
    return c.http("GET", f"/v1/topics/{topic}/count")[1].get("records")


def stat(page, label):
    return page.locator(".stat").filter(has_text=label).locator(".stat-value")


def press(page, *names):
    for name in names:
        page.get_by_role("dialog").get_by_role("button", name=name, exact=True).first.click()


def open_dialog(page, topic):
    page.open("rejections/quarantine?topic=" + topic)
    page.button("Redrive").click()


def run_shown_command(c, page, token):
    command = page.get_by_role("dialog").locator(".command code").get_attribute("title")
    environment = {**os.environ, "WRIT": BINARY, "WRIT_SERVER": c.url(admin=True), "WRIT_TOKEN": token}
    done = subprocess.run(["bash", "-c", 'writ() { "$WRIT" "$@"; }; ' + command], env=environment, capture_output=True, text=True,
                          timeout=120, check=False)
    assert done.returncode == 0, (command, done)


@contextlib.contextmanager
def frozen_operation(c):
    """Pauses the node's child process, so that it cannot finish first."""
    [child] = [int(pid) for task in pathlib.Path(f"/proc/{c.me['pid']}/task").iterdir() for pid in (task / "children").read_text().split()]
    os.kill(child, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(child, signal.SIGCONT)


def repair_a_quarantine(c, page):
    c.make_topic("shop.jobs", 2, mode="quarantine", value=PRICED)
    fill(c, "shop.jobs", range(8), "-X", "transactional.id=jobs")
    fill(c, "shop.jobs", [100], currency="USD")
    open_dialog(page, "shop.jobs")
    expect(stat(page, "Cannot be redriven")).to_have_text("8")
    press(page, "Correct", "By a condition")
    page.field("Condition").fill("value.n < 2")
    page.field("Fields to set").fill('/currency="EUR"\n/note="it\'s $HOME `id` \\\\ ü!"')
    expect(page.get_by_role("dialog").locator(".diff .added").first).to_be_visible()
    page.check("repair-correct")
    run_shown_command(c, page, c.status["token"])
    assert [value.get("note") for value in values(c, "shop.jobs")] == ["it's $HOME `id` \\ ü!"] * 2 + [None]
    press(page, "Correct 2 records")
    page.shows("No record was corrected.")
    assert counted(c, "shop.jobs") == 3

    press(page, "Repair more", "Discard", "Choose records")
    page.get_by_role("dialog").get_by_role("row").filter(has_text="k2").get_by_role("checkbox").check()
    expect(page.button("Discard 1 record")).to_be_disabled()
    page.field("Delete these records permanently").check()
    page.check("repair-discard")
    press(page, "Discard 1 record")
    expect(stat(page, "Left in the quarantine")).to_have_text("5")

    # A discard takes no record that has arrived after its preview.
    press(page, "Repair more", "Discard", "By a condition")
    page.field("Condition").fill("value.n >= 5 // late")
    page.field("Delete these records permanently").check()
    fill(c, "shop.jobs", [8])
    press(page, "Discard 3 records")
    expect(stat(page, "Records discarded")).to_have_text("3")
    page.check("repair-done")
    assert [value["n"] for value in values(c, "shop.jobs.quarantine")] == [3, 4, 8]


def see_true_counts(c, page):
    c.writ("redrive", "shop.jobs", "--where", "value.n == 8", "--set", '/currency="EUR"')
    assert writ(c, "redrive", "shop.jobs", check=False).returncode == 1  # the other two are rejected again
    page.open("rejections?topic=shop.jobs")
    expect(stat(page, "In quarantine now")).to_have_text("2")
    page.check("repair-causes")
    page.open("")
    page.shows("shop.jobs.quarantine: 2 records")
    page.open("topics/shop.jobs")
    page.button("More actions").click()
    page.button("Delete topic").click()
    for text in "shop.jobs holds 4 records now", "shop.jobs.quarantine holds 2 records now":
        page.shows(text)
    page.check("repair-delete")
    page.open("topics/shop.jobs.quarantine")
    page.button("More actions").click()
    page.button("Delete topic").click()
    page.shows("change that topic's mode first")
    expect(page.get_by_role("dialog")).not_to_contain_text("administrator")


def stop_a_redrive(c, page):
    total = 2000
    c.make_topic("shop.many", mode="quarantine", value=PRICED)
    fill(c, "shop.many", range(total), "-X", "batch.num.messages=5")
    c.make_topic("shop.many", mode="quarantine", value={"format": "json", "schema": {"type": "object"}, "compatibility": "NONE"})
    open_dialog(page, "shop.many")
    press(page, "Redrive 2,000 records")
    wait(lambda: counted(c, "shop.many"))
    with frozen_operation(c), page.expect_response("**/cancel"):
        press(page, "Stop")
    page.shows("The redrive was stopped.")
    written = counted(c, "shop.many")
    expect(stat(page, "Records redriven")).to_have_text(f"{written:,}")
    expect(stat(page, "Left in the quarantine")).to_have_text(f"{total - written:,}")
    page.check("repair-stopped")
    with lost_responses(page, "/redrives"):
        press(page, "Continue", f"Redrive {total - written:,} records")
        page.shows("The outcome is unknown.")
    wait(lambda: counted(c, "shop.many.quarantine") == 0)
    press(page, "Try again")
    expect(stat(page, "Would be redriven")).to_have_text("0")
    assert counted(c, "shop.many") == total


def repair_as_a_member(c, page):
    """bob's team only reads shop.mail, which is masked. This turns access control on."""
    dead, retry = "shop.mail.dead.billing", "shop.mail.retry-1.billing"
    c.make_topic("shop.mail", retry=["100ms"], value=PRICED)
    c.writ("group", "reset", "billing", "--topic", "shop.mail", "--to", "earliest", "--execute")
    fill(c, dead, range(3), "-H", "writ-retry-reason=no stock", currency="?", email="ann@example.com")
    c.kcat("-L", "-t", retry)
    set_up(c, "ada bob", admins("ada"), team("billing", "bob"),
           grant("billing", "team:billing", role="consumer", topics=["shop.mail"], groups=["billing"]))
    c.make_topic("shop.mail", retry=["100ms"], value=PRICED, personal={"mode": "mask", "fields": ["/email"]})
    page.context.clear_cookies()
    page.sign_in(user("bob"))
    page.open(f"records?topic={dead}&open=0@0")
    expect(page.button("Correct or discard")).to_be_disabled()

    # The page still has the masked record when the clearance arrives.
    apply(c, None, grant("cleared", "bob", topics=["shop.mail"], personal=True))
    page.get_by_role("button", name="record 0@0").click()
    page.get_by_role("button", name="record 0@0").click()
    page.button("Correct or discard").click()
    expect(page.field("Value")).to_have_value(re.compile("ann@example.com"))
    page.field("Value").fill(page.field("Value").input_value().replace("?", "EUR"))
    expect(page.button("Correct 1 record")).to_be_enabled()
    page.check("repair-value")
    press(page, "Correct 1 record")
    expect(stat(page, "Dead letters left")).to_have_text("2")

    open_dialog(page, "shop.mail")
    press(page, "Correct", "By a condition")
    page.field("Condition").fill("value.n == 1")
    page.field("Fields to set").fill("/note=value.email")
    press(page, "Correct 1 record")
    page.field("Copy the hidden field to where readers without clearance see it").check()
    page.check("repair-guard")
    press(page, "Correct 1 record", "Repair more", "Discard")
    page.field("Delete these records permanently").check()
    run_shown_command(c, page, user("bob"))
    assert counted(c, dead) == 0
    email = "ann@example.com"
    assert [item["value"] for item in send(c, "bob", "GET", f"/v1/topics/{retry}/records?from=earliest")[1]["items"]] == [
        {"n": 0, "currency": "EUR", "email": email}, {"n": 1, "currency": "?", "email": email, "note": email}]


def discard_with_approval(c, page):
    apply(c, None, {"kind": "Policy", "name": "jobs", "prefix": "shop.jobs", "deletion": {"approval": True}})
    page.context.clear_cookies()
    page.sign_in(user("ada"))
    open_dialog(page, "shop.jobs")
    press(page, "Discard")
    page.field("Delete these records permanently").check()
    press(page, "Discard 2 records")
    page.shows("The change waits for a second person.")
    expect(stat(page, "Left in the quarantine")).to_have_text("2")


def delete_without_the_only_replica(c, page):
    c.make_topic("shop.single", 3, replicas=1)
    lost = next(leader for leader in c.leaders("shop.single") if leader != c.me["id"])
    c.call("kill", str(lost))
    page.context.clear_cookies()
    page.sign_in(c.status["token"])
    wait(lambda: c.http("GET", "/v1/cluster")[1]["nodes"]["fenced"] == 1, 120)
    page.open("topics/shop.single")
    page.button("More actions").click()
    page.button("Delete topic").click()
    page.shows("is assumed to hold records")
    expect(page.field("Accept loses-records")).not_to_be_checked()
    expect(page.button("Delete")).to_be_disabled()
    page.check("repair-unknown")

"""Single sign-on in a browser, at the OpenID provider oidc-provider."""
import contextlib
import json
import shutil
import subprocess
import sys

from suites import suite
from support.console_browser import WORK, Page, browser, expect
from support.events_node import EventsNode
from support.events_reader import apply, writ

from node import ROOT, main, wait

CASE_DEFAULTS = suite("soak")
DIRECTORY = WORK / "provider"
SUBJECT = "7f0c2d1e-5b7a-4c39-9a55-0e6f1d2c3b4a"


def set_account(**claims):
    (DIRECTORY / "account.new").write_text(json.dumps({"sub": SUBJECT, "name": "Ada <b>Lovelace</b>", **claims}))
    (DIRECTORY / "account.new").replace(DIRECTORY / "account.json")


@contextlib.contextmanager
def provider():
    shutil.copytree(ROOT + "/tests/system/provider", DIRECTORY, dirs_exist_ok=True)
    subprocess.run(["npm", "ci", "--silent", "--ignore-scripts", "--no-audit"], cwd=DIRECTORY, check=True)
    with subprocess.Popen(["node", "provider.mjs"], cwd=DIRECTORY, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield next(line.strip() for line in process.stdout or () if line.startswith("http"))
        finally:
            process.kill()


def join_a_group(page):
    set_account(groups=[])
    page.open("changes/edit?topic=shop.t")
    page.button("Sign in with single sign-on").click()
    expect(page.get_by_role("banner")).to_contain_text("Ada <b>Lovelace</b>")
    page.shows("Ask platform@example.com")
    page.shows(SUBJECT)
    page.check("newcomer")
    set_account(groups=["editors"])
    page.field("Description").fill("careful work")  # after the next renewal


def outlast_tokens_in_two_tabs(page):
    other = Page(page.context.new_page(), page.origin)
    other.open("topics")
    page.wait_for_timeout(45_000)
    expect(other.link("shop.t")).to_be_visible()
    other.close()
    expect(page.get_by_label("Description")).to_have_value("careful work")
    expect(page.button("Discard it")).to_have_count(0)


def lose_the_session(page):
    set_account(disabled=True)
    page.shows("Your unsaved edits are kept")
    page.check("session-ended")
    set_account(groups=["editors"])
    page.button("Sign in with single sign-on").click()
    expect(page.get_by_label("Description")).to_have_value("careful work")
    page.check("draft")
    page.button("Sign out").click()
    page.button("Sign in with single sign-on").click()
    expect(page.button("Sign out")).to_be_visible()
    page.open("changes/edit?topic=shop.t")
    expect(page.get_by_label("Description")).to_have_value("")


def keep_an_unsent_record(page):
    page.open("records?topic=shop.t")
    page.button("Send a record").click()
    value = page.get_by_role("dialog").get_by_role("textbox", name="Value")
    value.fill("unsent")
    page.reload()
    expect(value).to_have_value("unsent")


def keep_a_new_topic(page):
    name = page.get_by_role("dialog").get_by_label("Name", exact=True)
    for expected in "", "shop.new":
        page.open("topics")
        page.button("Create a topic").click()
        expect(name).to_have_value(expected)
        name.fill("shop.new")
    page.button("Cancel").click()
    page.button("Create a topic").click()
    expect(name).to_have_value("")


def renew_in_a_hidden_tab_after_a_failure(page):
    page.evaluate("Object.defineProperty(document, 'hidden', {value: true})")
    with page.expect_event("requestfailed", lambda request: request.url.endswith("/v1/session")):
        page.route("**/v1/session", lambda route: route.abort(), times=1)
    page.wait_for_event("response", lambda response: response.url.endswith("/v1/session") and response.status == 201)


def test_a_working_day():
    with provider() as url:
        settings = (f"oauth-issuer={url}", "oauth-audience=writ, console", "oauth-console-client-id=console",
                    "oauth-console-scope=openid profile offline_access", "oauth-console-parameters=prompt=consent",
                    "oauth-groups-claim=groups", "access-contact=platform@example.com")
        with EventsNode(*(word for setting in settings for word in ("--set", setting))) as n, browser(n, signed_in=False) as page:
            n.make_topic("shop.t")
            apply(n, "{kind: Grant, name: editors, issuer_groups: [editors], role: administrator}")
            writ(n, "access", "on")
            wait(lambda: n.metric("writ_oauth_keys"))
            join_a_group(page)
            outlast_tokens_in_two_tabs(page)
            lose_the_session(page)
            keep_an_unsent_record(page)
            keep_a_new_topic(page)
            renew_in_a_hidden_tab_after_a_failure(page)


if __name__ == "__main__":
    main(sys.modules[__name__])

"""Every view of the console in a healthy cluster, with one node down, and without a majority.

With WRIT_SCREENSHOTS=DIRECTORY, each is saved as STAGE-VIEW-light.png, -dark.png and .txt.
WRIT_VIEWS=REGEX selects views by their names.
"""
import contextlib
import os
import pathlib
import re
import subprocess
import sys

from suites import suite
from support.console_browser import Shop, browser, expect
from support.webhook_receiver import POLICY, Receiver, apply

from console.console_tour import CHANGES, VIEWS
from node import BINARY, main, wait

CASE_DEFAULTS = suite("soak")
PATIENCE_MS = 15_000  # a view that still loads then is saved as it is
WITHOUT_MAJORITY = {"cluster": "Node 2 does not respond", "cluster/partitions": "unavailable", "groups": "may be missing",
                    "webhooks": "unknown", "trace?id=unused": re.compile(r", partitions? [0-9, ]+: only followers")}


def save(page, name):
    if "WRIT_SCREENSHOTS" not in os.environ:
        return
    directory = pathlib.Path(os.environ["WRIT_SCREENSHOTS"])
    directory.mkdir(parents=True, exist_ok=True)
    (directory / f"{name}.txt").write_text(page.locator("main").inner_text())
    for scheme in "dark", "light":
        page.emulate_media(color_scheme=scheme)
        page.screenshot(path=directory / f"{name}-{scheme}.png", caret="initial")


def show(page, path):
    """Without loading the page again. The detour discards what the previous view has loaded."""
    page.evaluate("""async path => {
        for (const to of ["trace", path]) {
            history.pushState(null, "", "/console/" + to);
            dispatchEvent(new PopStateEvent("popstate"));
            await new Promise(done => setTimeout(done, to === path ? 500 : 0));
        }
    }""", path)
    with contextlib.suppress(AssertionError):
        expect(page.locator("[aria-busy=true]")).to_have_count(0, timeout=PATIENCE_MS)


def tour(page, stage, views):
    for name, path in views.items():
        if re.search(os.environ.get("WRIT_VIEWS", ""), name):
            show(page, path)
            save(page, f"{stage}-{name}")
            assert "The console cannot show this view" not in page.locator("main").inner_text(), path


def writ(c, *words):
    environment = {**os.environ, "WRIT_SERVER": c.url(1, admin=True), "WRIT_TOKEN": c.status["token"]}
    return subprocess.run([BINARY, *words], env=environment, capture_output=True, text=True, timeout=120, check=False)


def both_say(c, page, text, exit_code):
    def command_says():
        result = writ(c, "status", "--health", "--check")
        return text in result.stdout and result.returncode == exit_code
    wait(command_says, 120)
    show(page, "")
    page.shows(text)


def test_views_are_true_while_nodes_fail():
    with Receiver() as r, Shop() as c, browser(c, at=1) as page:
        c.close_shop()
        c.make_topic("shop.orders")
        apply(c, POLICY, r.hook("receipts", "shop.orders"))
        page.set_viewport_size({"width": 1440, "height": 1100})
        page.open("changes")
        views = {re.sub(r"\W", "-", path) or "overview": path for path in VIEWS}
        for i, link in enumerate(CHANGES, 1):
            views[f"changes-{i}"] = page.link(link).get_attribute("href").removeprefix("/console/")
        both_say(c, page, "The cluster is healthy", 0)
        wait(lambda: (made := writ(c, "console")).returncode == 0 and "the link cannot work" not in made.stderr)
        tour(page, "healthy", views)

        c.kill_node(3)
        both_say(c, page, "Node 3 does not respond.", 1)
        page.shows("the curves are incomplete")
        page.check()
        page.link("Affected partitions").click()
        page.shows("3: no response")
        for problem in c.http("GET", "/v1/status")[1]["health"]["problems"]:
            assert writ(c, *problem["command"]).stdout, problem
        tour(page, "node-down", views)

        c.call("kill", "2")
        wait(lambda: "the link cannot work" in writ(c, "console").stderr, 120)
        both_say(c, page, "The cluster has an outage", 1)
        tour(page, "no-majority", views)
        for path, text in WITHOUT_MAJORITY.items():
            show(page, path)
            page.shows(text)
            expect(page.locator("main .good")).to_have_count(0)


if __name__ == "__main__":
    main(sys.modules[__name__])

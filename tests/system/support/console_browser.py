"""The console in Debian's Chromium, or with WRIT_BROWSER=firefox in Debian's Firefox, for tests. Importing this module
installs Playwright and axe beside the program under test, and restarts the test with that Python.

    with Shop() as c, browser(c) as page:
        page.open("topics")
        expect(page.link("sales.orders")).to_be_visible()
        page.check()    # axe, in the light and the dark theme

A violation of the Content-Security-Policy, an uncaught exception or a dialog of the browser fails the test.
With WRIT_SCREENSHOTS=DIRECTORY, check(NAME) also saves screenshots. Use Chromium for that: in Firefox, Playwright adds
a style for each, which violates the policy.
"""
import base64
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import types

from node import BINARY, ROOT, wait
from support.events_node import EventsCluster

BROWSER = os.environ.get("WRIT_BROWSER", "chromium")
# Playwright drives Firefox by WebDriver BiDi. From 1.65 on, it sends a command that Firefox 153 does not have.
PLAYWRIGHT = {"chromium": "playwright==1.66.1", "firefox": "playwright==1.64.1"}[BROWSER]
TOOLS = pathlib.Path(os.environ.get("WRIT_BROWSER_TOOLS") or pathlib.Path(BINARY).parent / "clients" / "browser")
WORK = TOOLS / "firefox" if BROWSER == "firefox" else TOOLS
AXE = "axe-core-4.14.1.tgz"
TIMEOUT_MS = 90_000
FIREFOX_PREFERENCES = {
    "dom.events.testing.asyncClipboard": True, "ui.prefersReducedMotion": 1,
    # A download must not take the focus from the page.
    "browser.download.alwaysOpenPanel": False, "browser.download.panel.shown": True, "browser.download.viewableInternally.enabledTypes": "",
}
# In Firefox, fill() assigns a field's value and sends an event. React notes assignments, and so would see no change.
# This sets the value again behind React's back, as typing does.
FILL_AS_TYPED = """addEventListener("input", ({isTrusted, target}) => {
    if (isTrusted || !target.matches("textarea, input:not([type=checkbox], [type=radio], [type=file])")) return;
    const text = target.value;
    target.value = text ? "" : " ";
    Reflect.set(Object.getPrototypeOf(target), "value", text, target);
}, true)"""

if pathlib.Path(sys.prefix) != WORK / "venv":
    WORK.mkdir(parents=True, exist_ok=True)
    subprocess.run([ROOT + "/tests/clients/lib/prepare-python", WORK, PLAYWRIGHT, "greenlet==3.5.6"],
                   check=True, stdout=subprocess.DEVNULL)
    if not (WORK / AXE).exists():
        subprocess.run(["npm", "pack", "--silent", "axe-core@4.14.1"], cwd=WORK, check=True, stdout=subprocess.DEVNULL)
    os.execv(WORK / "venv/bin/python", [str(WORK / "venv/bin/python"), *sys.orig_argv[1:]])

from playwright.sync_api import expect, sync_playwright

expect.set_options(timeout=TIMEOUT_MS)
DOWNLOADS = tempfile.TemporaryDirectory(prefix="writ-downloads-")


class Shop(EventsCluster):
    """Three nodes on which deploy/samples/shop runs. Its first orders are ord-10200 to ord-10211."""
    shop = None

    def __enter__(self):
        super().__enter__()
        try:
            self.shop = int(subprocess.check_output([ROOT + "/deploy/samples/shop/run", "--dir", self.dir, "--detach",
                                                     "--rate", "0.5", "--minutes", "15"], timeout=300))
            wait(lambda: self.http("GET", "/v1/topics/sales.orders.dead.payments-cashier/records")[1].get("items"), 180)
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def kill_node(self, number):
        """Returns when the others have taken over."""
        self.call("kill", str(number))

        def taken_over():
            cluster = self.http("GET", "/v1/cluster")[1]
            return cluster["nodes"]["fenced"] == 1 and not cluster["partitions"]["leaderless"]
        wait(taken_over, 120)

    def close_shop(self):
        if self.shop:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.shop, signal.SIGTERM)
        self.shop = None

    def __exit__(self, kind, value, trace):
        self.close_shop()
        super().__exit__(kind, value, trace)


@contextlib.contextmanager
def saved_download(page):
    """Playwright gets no event when Firefox saves a blob, so this waits for the file."""
    directory = pathlib.Path(DOWNLOADS.name)
    before, started = set(directory.iterdir()), types.SimpleNamespace()
    yield started

    def is_saved():
        page.evaluate("0")  # lets Playwright handle the page's events
        new = set(directory.iterdir()) - before
        return len(new) == 1 and all(file.suffix != ".part" and file.stat().st_size for file in new)
    wait(is_saved, TIMEOUT_MS // 1000)
    [file] = set(directory.iterdir()) - before
    started.value = types.SimpleNamespace(suggested_filename=file.name, path=lambda: file, save_as=lambda to: shutil.copy(file, to))


class Page:
    """Playwright's page, with a few additions."""

    def __init__(self, page, origin):
        self.page, self.origin, self.faults = page, origin, []
        page.expose_function("reportViolation", lambda text: self.faults.append("policy: " + text))
        page.add_init_script("""addEventListener("securitypolicyviolation",
            e => reportViolation(`${e.violatedDirective} ${e.blockedURI} ${e.sample}`))""")
        page.on("pageerror", lambda error: self.faults.append(f"exception: {error}"))
        page.on("dialog", lambda dialog: (self.faults.append("dialog: " + dialog.message), dialog.dismiss()))

    def __getattr__(self, name):
        return getattr(self.page, name)

    def sign_in(self, token):
        """The token can also be USER:PASSWORD."""
        credential = "Basic " + base64.b64encode(token.encode()).decode() if ":" in token else "Bearer " + token
        response = self.page.request.post(self.origin + "/v1/session", data={}, headers={
            "Authorization": credential, "X-Writ-Console": "1", "Origin": self.origin})
        assert response.status == 201, response.text()

    def open(self, path):
        self.page.goto(f"{self.origin}/console/{path}")
        expect(self.page.get_by_role("heading", level=1)).to_be_visible()
        self.settle()

    def settle(self):
        """Waits until nothing is loading."""
        expect(self.page.locator("[aria-busy=true]")).to_have_count(0)

    def link(self, name):
        return self.page.get_by_role("link", name=name, exact=True).first

    def button(self, name):
        return self.page.get_by_role("button", name=name, exact=True).last

    def field(self, label):
        return self.page.get_by_label(label, exact=True)

    def row(self, text):
        return self.page.get_by_role("row").filter(has_text=text).first

    def shows(self, text):
        expect(self.page.locator("body")).to_contain_text(text)

    def expect_download(self):
        return saved_download(self.page) if BROWSER == "firefox" else self.page.expect_download()

    def clipboard(self):
        return self.page.evaluate("navigator.clipboard.readText()")

    def use_theme(self, scheme):
        if BROWSER == "firefox":  # it cannot emulate the system's theme
            self.page.evaluate("scheme => document.documentElement.dataset.theme = scheme", scheme)
        else:
            self.page.emulate_media(color_scheme=scheme)

    def check(self, name=None):
        """axe finds nothing in either theme, and nothing is wider than a tablet."""
        self.settle()
        if not self.page.evaluate("'axe' in window"):
            with tarfile.open(WORK / AXE) as archive:
                self.page.evaluate(archive.extractfile("package/axe.min.js").read().decode() + ";0")
        for scheme, width in ("dark", 820), ("light", 1440):
            self.use_theme(scheme)
            self.page.set_viewport_size({"width": width, "height": 900})
            found = self.page.evaluate("""async () => (await axe.run({preload: false, resultTypes: ["violations"]})).violations
                .map(v => `${v.id}: ${v.nodes[0].html} ${v.nodes[0].failureSummary}`)""")
            if name and "WRIT_SCREENSHOTS" in os.environ:
                self.page.screenshot(path=f"{os.environ['WRIT_SCREENSHOTS']}/{name}-{scheme}.png", caret="initial")
            assert not found, (self.page.url, scheme, found)
            assert self.page.evaluate("document.documentElement.scrollWidth") <= width, f"{self.page.url} is too wide"
        assert not self.faults, self.faults


def launch(playwright):
    if BROWSER == "firefox":
        return playwright.firefox.launch(channel="moz-firefox", executable_path="/usr/bin/firefox-esr", timeout=300_000,
                                         downloads_path=DOWNLOADS.name, firefox_user_prefs=FIREFOX_PREFERENCES)
    return playwright.chromium.launch(executable_path="/usr/bin/chromium", args=["--disable-gpu"], timeout=300_000)


@contextlib.contextmanager
def browser(c, token=None, at=None, signed_in=True):
    """A page at node `at`, signed in with the token, by default the admin token."""
    with sync_playwright() as playwright:
        program = launch(playwright)
        try:
            permissions = ["clipboard-read", "clipboard-write"] if BROWSER == "chromium" else []
            context = program.new_context(viewport={"width": 1440, "height": 900}, reduced_motion="reduce", locale="en-US",
                                          timezone_id="UTC", permissions=permissions)
            context.set_default_timeout(TIMEOUT_MS)
            if BROWSER == "firefox":
                context.add_init_script(FILL_AS_TYPED)
            page = Page(context.new_page(), c.url(at, admin=True))
            if signed_in:
                page.sign_in(token or c.status["token"])
            yield page
            assert not page.faults, page.faults
        finally:
            program.close()

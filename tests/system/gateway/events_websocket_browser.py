"""Chromium's WebSocket, with the script of docs/reference/events.md in a page that is loaded from a file."""
import json
import pathlib
import sys

from suites import suite
from support.events_node import EventsNode
from support.examples import example

from gateway.events_read_browser import running
from node import main, wait

CASE_DEFAULTS = suite("soak")
SCRIPT = example("docs/reference/events.md", "websocket")
# What the script prints is sent to another topic, by a socket with a token.
PAGE = """<script>
const report = new WebSocket("%s/v1/topics/shop.seen/records?receive=false", ["writ", "writ.bearer.%s"]);
console.log = (message) => report.send(JSON.stringify({send: {value: message}}));
report.onopen = () => { %s };
</script>"""


def test_chromium_sends_and_receives() -> None:
    with EventsNode() as n:
        n.make_topic("shop.orders")
        n.make_topic("shop.seen")
        url, page = n.url().replace("http", "ws", 1), pathlib.Path(n.base, "page.html")
        page.write_text(PAGE % (url, n.status["token"], SCRIPT.replace("ws://127.0.0.1:9492", url)))

        def seen():
            items = n.events("GET", "/v1/topics/shop.seen/records?from=earliest").json["items"]
            return {item["value"]["event"]: item["value"] for item in items}

        with running("chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--no-proxy-server",
                     "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", f"--user-data-dir={n.base}/chromium", page.as_uri()):
            wait(lambda: {"sent", "record"} <= set(seen()), 120, seen)
        messages = seen()
        assert (messages["sent"]["id"], messages["sent"]["status"]) == (1, 200), json.dumps(messages)
        assert (messages["record"]["key"], messages["record"]["value"]) == ("c-17", {"id": "o-1"})


if __name__ == "__main__":
    main(sys.modules[__name__])

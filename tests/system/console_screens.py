"""The main task of each of the console's screens, in Chromium, against the sample shop on three nodes."""
import sys

from console_browser import Shop

from node import main, wait


def test_the_shop_has_everything_to_show():
    with Shop() as c:
        def items(path):
            return c.http("GET", path)[1]["items"]
        for topic in "payments.captured", "warehouse.stock", "marketing.emails", "marketing.reviews.quarantine":
            wait(lambda topic=topic: items(f"/v1/topics/{topic}/records"))
        wait(lambda: {"payload.invalid", "signature.missing"} <= {entry["code"] for entry in items("/v1/rejections")})
        assert len(items("/v1/proposals")) == len(items("/v1/changes")) == 1


if __name__ == "__main__":
    main(sys.modules[__name__])

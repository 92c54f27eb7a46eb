"""A pair whose primary still runs release 0.4.0."""
import json
import sys

from standby.standby_commands import SWITCHOVER
from suites import needs, suite
from support.releases import Upgraded
from support.site_proxy import Balancer
from support.standby_node import SiteNode

from node import main, wait


@suite("soak")
@needs("0.4.0")
def test_a_primary_hands_over_before_its_upgrade():
    with Balancer() as name:
        east, shared = Upgraded(1, "0.4.0"), ("--set", f"listener=clients=127.0.0.1:0 advertise={name.address}")
        east.flags += shared
        with east, SiteNode("--as-standby", *shared) as west:
            def east_site():
                return east.http("GET", "/v1/status")[1]["site"]

            token = east.writ("token", "add", "site", "--role", "standby").stdout.strip()
            west.link_site(east.status["admin"], token)
            link = {"kind": "Link", "name": "site", "source": {"kind": "writ", "servers": west.admin_urls(), "tls": "off"}}
            east.change("PUT", "/v1/links/site", link, statuses=(201,))
            east.change("PUT", "/v1/links/site/secret", {"secret": token}, statuses=(204,))
            wait(lambda: (west.link_status()["site"]["partner"] or {}).get("links_back"), seen=west.link_status)
            west.await_health("healthy")
            assert "0.5.0" in west.command(*SWITCHOVER, "--to", "here", "--max-pause", "5s", code=1).stderr
            west.command(*SWITCHOVER, "--to", "here")
            assert "it is skipped" in west.command("apply", "-f", "-", stdin=json.dumps(link)).stdout

            east.restart(1)
            wait(lambda: east_site()["term"] == 1 and east_site()["closed_listeners"] == ["clients"], seen=east_site)


if __name__ == "__main__":
    main(sys.modules[__name__])

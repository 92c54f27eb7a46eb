"""Events over HTTP while a cluster is upgraded from release 0.2.0."""
import sys

from events_node import Events
from upgrade import Upgraded

from node import main, wait

RECORDS = "/v1/topics/shop.t/records"


class UpgradedEvents(Events, Upgraded):
    pass


def test_forwarding_waits_for_every_node() -> None:
    with UpgradedEvents(3, "0.2.0") as c:
        c.make_topic("shop.t", partitions=3, replicas=1)
        leaders = c.leaders("shop.t")
        c.restart(1)

        def send(leader):
            return c.events("POST", f"{RECORDS}?partition={leaders.index(leader)}", "{}", at=1, token=c.status["token"], admin=True)

        assert "events" not in c.at(1, "GET", "/v1/status")[1]  # an upgrade opens no port
        wait(lambda: send(1).status == 200)
        reply = send(2)
        assert reply.status == 503 and b"0.3.0" in reply.body and reply.headers["Retry-After"], reply
        c.restart(2)
        c.restart(3)
        wait(lambda: send(2).status == 200)


if __name__ == "__main__":
    main(sys.modules[__name__])

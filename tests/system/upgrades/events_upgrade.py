"""Events over HTTP while a cluster is upgraded from release 0.2.0."""
import sys

from suites import needs
from support.events_node import Events
from support.events_reader import Stream, page, path_of
from support.releases import Upgraded

from node import main, wait

RECORDS = "/v1/topics/shop.t/records"
BY_CLOUDEVENT = {"team": "shop", "value": {"format": "bytes"}, "once": {"id": "cloudevent"}}
QUEUES = [{"team": "shop", "value": {"format": "bytes"}, "queue": queue} for queue in ({"ordering": "key"}, {"dead_letters": "keep"})]


class UpgradedEvents(Events, Upgraded):
    def url(self, at=None, admin=False):
        return super().url(at, admin=True)


def check_beside_one_old_node(c) -> None:
    """Node 3 runs 0.2.0. It replicates what the others store, and they serve the partitions that they lead."""
    token = c.status["token"]
    login = {"Authorization": "Bearer " + token}
    c.make_topic("shop.r", partitions=3, replicas=3)
    leaders = c.leaders("shop.r")
    own, old = leaders.index(1), leaders.index(3)

    def send():
        return c.events("POST", f"/v1/topics/shop.r/records?partition={own}", "{}", {"Idempotency-Key": "k"}, at=1, token=token)
    wait(lambda: send().status == 200)
    assert send().headers["Idempotent-Replayed"]
    assert c.kcat("-C", "-t", "shop.r", "-e").stdout == "{}\n"
    assert len(page(c, "shop.r", token=token, at=1, partition=own)["items"]) == 1
    stream = Stream(c, "shop.r", login, at=1, from_="earliest")
    assert stream.value() == {}
    stream.close()
    reply = c.events("GET", path_of("shop.r", partition=old, from_="latest"), at=1, token=token)
    assert reply.problem == (503, "partition.unavailable") and b"0.3.0" in reply.body, reply
    ticket = c.events("POST", "/v1/topics/shop.r/tickets", at=2, token=token).json["ticket"]
    assert page(c, "shop.r", at=1, partition=own, ticket=ticket)["items"]
    assert c.at(1, "PUT", "/v1/topics/shop.events", BY_CLOUDEVENT)[0] >= 400
    assert all(c.at(1, "PUT", "/v1/topics/shop.jobs", contract)[0] >= 400 for contract in QUEUES)


@needs("0.2.0")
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
        check_beside_one_old_node(c)
        c.restart(3)
        wait(lambda: send(2).status == 200)
        wait(lambda: c.http("PUT", "/v1/topics/shop.events", BY_CLOUDEVENT)[0] == 201)
        wait(lambda: c.http("PUT", "/v1/topics/shop.jobs", QUEUES[0])[0] in (200, 201))


if __name__ == "__main__":
    main(sys.modules[__name__])

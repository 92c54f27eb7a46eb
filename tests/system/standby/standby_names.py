"""Names that both sites advertise, and Links that belong to the other site.

A Balancer stands for a DNS name: a change of its targets affects only new connections."""
import contextlib
import json
import pathlib
import socket
import ssl
import struct
import subprocess
import sys

from suites import suite
from support.events_node import connect, request
from support.ports import port_stem
from support.raw_client import Client, text
from support.site_proxy import Balancer
from support.standby_node import SiteNode, pair
from support.tls_door import Authority

from node import main, wait
from standby.standby_roles import (
    NOT_ENOUGH_REPLICAS,
    OPTIONAL,
    balanced,
    values,
    write_error,
)

CASE_DEFAULTS = suite("gate")
API_VERSIONS = struct.pack(">hhi", 18, 0, 1) + text("test")
RECORDS = "/v1/topics/shop.t/records?from=earliest"


def serves(port, authority):
    """Does the TLS listener respond to a request?"""
    context = ssl.create_default_context(cafile=authority.path)
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), 60) as plain, \
            context.wrap_socket(plain, server_hostname="127.0.0.1") as tls:
        tls.sendall(struct.pack(">i", len(API_VERSIONS)) + API_VERSIONS)
        return bool(tls.recv(4))
    return False


def read_events(port, path=RECORDS):
    with contextlib.closing(connect(f"http://127.0.0.1:{port}")) as connection:
        return request(connection, "GET", path)


def site_of(site):
    return site.http("GET", "/v1/status")[1]["site"]


def listeners(port, name, certificate, option=""):
    return ("--set", f"listener=clients=127.0.0.1:{port} advertise={name} tls=on {option}",
            "--set", f"events-listen=127.0.0.1:{port + 1} anonymous=on advertise=https://{name} {option}",
            "--set", f"tls-certificate={certificate}", "--set", f"tls-key={certificate}")


def test_a_former_primary_closes_its_shared_listeners():
    east_port, west_port = port_stem() * 10 + 1, port_stem() * 10 + 1
    with Balancer() as name, contextlib.ExitStack() as stack:
        east, west = SiteNode(*OPTIONAL), SiteNode("--as-standby")
        authority = Authority(east.base)
        certificate = authority.issue("broker", "127.0.0.1")
        for site, port in (east, east_port), (west, west_port):
            site.flags += listeners(port, name.address, certificate)
            stack.enter_context(site)
        token = east.standby_token()
        west.link_site(east.admin_urls(), token)
        east.make_topic("shop.t")
        east.produce("shop.t", ["a"])
        west.await_records(east, "shop.t")
        east.link_site(west.admin_urls(), token)
        wait(lambda: site_of(east)["shared_addresses"] == site_of(west)["shared_addresses"] == [name.address])
        assert serves(west_port, authority) and read_events(west_port + 1).status == 200  # it has never been the primary

        stream = stack.enter_context(contextlib.closing(connect(f"http://127.0.0.1:{east_port + 1}")))
        stream.request("GET", RECORDS, headers={"Accept": "text/event-stream"})
        events = stream.getresponse()
        assert events.status == 200
        east.switch_over(west)
        events.read()  # the stream ends
        assert not serves(east_port, authority) and read_events(east_port + 1).problem == (503, "site.standby")
        assert serves(west_port, authority) and read_events(west_port + 1).status == 200
        assert [read_events(port + 1, "/readyz").status for port in (east_port, west_port)] == [503, 200]
        assert values(east, "shop.t") == ["a"] and write_error(east, "shop.t") == NOT_ENOUGH_REPLICAS
        assert east.http("GET", RECORDS)[0] == 200
        assert f"clients, https://{name.address}" in east.command("status", "--check", code=None).stderr

        west.kill()  # east must remember the names
        east.kill()
        east.start()
        assert not serves(east_port, authority)
        east.fail_over()
        wait(lambda: serves(east_port, authority))
        west.start()
        west.await_role("deposed")
        wait(lambda: not serves(west_port, authority))

        west.call("down", "--keep")
        west.call("up", *listeners(west_port, name.address, certificate, "after-handover=serve"), "--set", "kafka-after-handover=refuse")
        assert serves(west_port, authority) and read_events(west_port + 1).problem == (503, "catalogue.unconfirmed")
        assert site_of(west)["closed_listeners"] == ["kafka"]
        with Client(west) as client:
            assert client.responses.read(1) == b""


def test_running_clients_follow_the_name():
    with Balancer() as name, pair(SiteNode, SiteNode, "--set", "kafka-advertise=" + name.address) as (a, b):
        name.targets, sent, output = [a.kafka], [], pathlib.Path(a.base, "consumed")
        a.new_topic("t")
        kcat = ["kcat", "-b", name.address, "-E", "-X", "reconnect.backoff.max.ms=200"]
        produce = [*kcat, "-P", "-t", "t", "-X", "enable.idempotence=true", "-X", "message.timeout.ms=120000"]
        consume = [*kcat, "-u", "-X", "auto.offset.reset=earliest", "-X", "session.timeout.ms=120000", "-G", "g", "t"]
        with output.open("w") as file, subprocess.Popen(consume, stdout=file, stderr=subprocess.DEVNULL) as consumer:
            try:
                with subprocess.Popen(produce, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as producer:
                    def feed_until(condition):
                        def feed():
                            sent.extend(f"{i:0100}" for i in range(len(sent), len(sent) + 50))
                            print(*sent[-50:], sep="\n", file=producer.stdin, flush=True)
                            return condition()
                        wait(feed, 120)

                    for new in b, a:
                        before = len(sent)
                        feed_until(lambda before=before: len(output.read_text().split()) > before)
                        new.change("POST", "/v1/links/site/switchover", {"timeout": "60s"})
                        feed_until(lambda site=new: site.role() == "primary")
                        name.targets = [new.kafka]
                wait(lambda: sent[-1] in output.read_text(), 120)
            finally:
                consumer.kill()
        assert values(a, "t") == output.read_text().split() == sent


def test_an_export_does_not_point_a_link_at_its_own_site():
    with balanced(SiteNode, SiteNode, *OPTIONAL) as (east, west):
        def own_link():
            return west.command("get", "link", "site", "-o", "yaml").stdout

        east.make_topic("shop.t")
        export, before = east.command("export").stdout, own_link()
        link = east.command("get", "link", "site", "-o", "yaml").stdout.partition("\ndocument:\n")[2]
        east.switch_over(west)
        wait(lambda: "link.own-site" in west.command("plan", "-f", "-", "-o", "json", stdin=link, code=None).stdout)
        assert "it is skipped" in west.command("plan", "-f", "-", stdin=export).stdout
        west.command("apply", "-f", "-", stdin=export + '---\n{"kind": "Team", "name": "new"}\n')
        west.command("apply", "-f", "-", stdin=link)
        west.command("apply", "-f", "-", "--prune", "--scope", "site", stdin=export.replace("name: site", "name: to-west"))
        direct = {"kind": "Link", "name": "other", "source": {"kind": "writ", "servers": west.admin_urls(), "tls": "off"}}
        assert "leads to this site" in west.command("apply", "-f", "-", stdin=json.dumps(direct), code=1).stderr
        assert own_link() == before and west.http("GET", "/v1/teams/new")[0] == 200
        west.switch_over(east)  # both Links still have their secrets


if __name__ == "__main__":
    main(sys.modules[__name__])

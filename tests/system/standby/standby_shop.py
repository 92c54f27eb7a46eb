"""The sample shop moves to a standby and back, by switchovers and after the loss of its site. The standby has one node
for the primary's three, and each site has its own certificate authority."""
import contextlib
import json
import runpy
import sys
import tempfile
from pathlib import Path

from suites import suite
from support.standby_node import SiteNode
from support.tls_door import Authority
from support.webhook_receiver import Receiver, apply

from node import ROOT, main, wait

CASE_DEFAULTS = suite("gate")
SAMPLE = runpy.run_path(f"{ROOT}/deploy/samples/shop/run")
ORDERS, INVOICES = "sales.orders", "payments.invoices"
QUEUE = f"/v1/topics/{ORDERS}/queues/warehouse-packers"


class SecuredSite(SiteNode):
    def __init__(self, directory: str, name: str, *flags: str) -> None:
        self.authority = Authority(directory, name)
        certificate = self.authority.issue(name + "-nodes", "127.0.0.1", ends_in_s=90 * 86400)
        settings = (f"tls-certificate={certificate}", f"tls-key={certificate}", "admin-tls=optional",
                    "listener=clients=127.0.0.1:0 tls=on login=scram-sha-512")
        super().__init__("--governance", "on", *flags, *(f"--set={s}" for s in settings))

    def login(self, password: str) -> list[str]:
        address = self.http("GET", "/v1/status")[1]["listeners"][0]["address"]
        return ["-b", address, "-Xsecurity.protocol=sasl_ssl", f"-Xssl.ca.location={self.authority.path}",
                "-Xsasl.mechanism=SCRAM-SHA-512", "-Xsasl.username=ledger", f"-Xsasl.password={password}"]


class Shop:
    """The services keep their keys, tokens and passwords. Only their addresses change."""

    def __init__(self, site: SecuredSite, receiver: Receiver) -> None:
        self.site, self.receiver, self.services = site, receiver, SAMPLE["Cluster"](site.dir)
        self.numbers = iter(range(10200, 10300))
        self.orders: list[str] = []
        self.booked: list[str] = []
        self.packed: list[str] = []
        self.invoices: dict[str, bytes] = {}
        SAMPLE["install"](self.services)
        self.password = site.command("user", "add", "ledger").stdout.strip()
        apply(site, {"kind": "Topic", "name": INVOICES, "team": "payments", "value": {"format": "bytes"}, "replicas": 3,
                     "min_insync_replicas": 2, "attachments": {"max_size": "4MiB"}},
              {"kind": "Policy", "name": "hooks", "prefix": ORDERS, "webhooks": {"networks": ["127.0.0.1"]}},
              receiver.hook("receipts", ORDERS, team="sales", start="earliest"))

    def move_to(self, site: SecuredSite) -> None:
        self.site, self.services.status = site, site.status

    def call(self, service: str, method: str, path: str, body: object = None, **headers: str):
        reply = self.site.events(method, path, body, headers, token=self.services.tokens[service], admin=True)
        assert reply.status < 300, reply
        return reply

    def sell(self) -> list[str]:
        orders = []
        for _ in range(3):
            SAMPLE["storefront"](self.services, number := next(self.numbers))
            orders.append(f"ord-{number}")
        return orders

    def attach_invoice(self) -> None:
        content = self.orders[-1].encode() * 150000
        reference = self.call("cashier", "PUT", f"/v1/topics/{INVOICES}/objects", content).json["reference"]
        self.call("cashier", "POST", f"/v1/topics/{INVOICES}/records", b"{}", **{"Writ-Object": reference})
        self.invoices[reference] = content

    def pack(self) -> bool:
        if items := self.call("analytics", "POST", QUEUE + "/take?max=100&wait=200ms&lock=5m").json["items"]:
            self.call("analytics", "POST", QUEUE + "/acknowledge", {"receipts": [item["receipt"] for item in items]})
        self.packed += [item["value"]["id"] for item in items]
        return set(self.packed) >= set(self.orders)

    def work(self) -> None:
        """Every consumer gets every order. It leaves a backlog for the next site."""
        self.orders += self.sell()
        self.attach_invoice()
        self.booked += self.site.kcat(*self.site.login(self.password), "-Xauto.offset.reset=earliest", "-e", "-q", "-f", "%k\n",
                                      "-G", "payments-ledger", ORDERS).stdout.split()
        assert sorted(self.booked) == self.orders, (self.booked, self.orders)
        wait(self.pack, seen=self.packed)
        assert sorted(self.packed) == self.orders, self.packed
        wait(lambda: {d.json["id"] for d in self.receiver.of("receipts")} >= set(self.orders))
        for reference, content in self.invoices.items():
            assert self.call("analytics", "GET", f"/v1/topics/{INVOICES}/objects/{reference}").body == content
        self.orders += self.sell()


@contextlib.contextmanager
def running_shop():
    with (tempfile.TemporaryDirectory() as directory, Receiver() as receiver, SecuredSite(directory, "east", "--nodes", "3") as east,
          SecuredSite(directory, "west", "--as-standby") as west):
        shop = Shop(east, receiver)
        token = east.standby_token()
        shop.work()
        for here, there in (west, east), (east, west):
            here.link_site([url.replace("http:", "https:") for url in there.status["admin"]], token,
                         {"ca": Path(there.authority.path).read_text()})
            here.await_health("healthy")
        yield shop, east, west


def await_silence(*sites: SiteNode) -> None:
    def findings() -> list[object]:
        verdicts = [site.http("GET", "/v1/status")[1]["health"] for site in sites]
        return [finding for v in verdicts for finding in v["problems"] + v["notices"] if "this node alone" not in finding["summary"]]
    wait(lambda: not findings(), seen=findings)


def test_there_and_back() -> None:
    with running_shop() as (shop, east, west):
        keys, old_proof, proof = (Path(east.base, name) for name in ("sites.pub", "old.proof", "new.proof"))
        keys.write_text("".join(site.command("audit", "key").stdout for site in (east, west)))
        first = east.records(ORDERS, "%p %o")[0].split()
        east.command("prove", ORDERS, *first, "--out", old_proof)

        def verify(file: Path) -> None:
            result = json.loads(shop.services.writ("verify-proof", file, "--public", keys, "-o", "json"))
            assert result["valid"] and "storefront" in result["signed_by"] and result["contract_version"] == 1, result

        def continue_at(site: SecuredSite) -> None:
            shop.move_to(site)
            shop.work()
            site.command("prove", ORDERS, *first, "--out", proof)
            verify(proof)

        await_silence(east, west)
        assert "Webhook" not in west.command("status", "--check").stdout
        assert "only by the primary" in west.command("describe", "group", "payments-ledger", code=1).stderr
        for site in west, east:
            site.command("link", "switchover", "site", "--to", "here")
            continue_at(site)
        west.await_records(east, ORDERS)
        wait(lambda: west.link_status()["lag_seconds"] == 0, seen=west.link_status)

        west.call("term", "all")
        lost = shop.sell()
        east.call("kill", "all")
        west.start()
        west.command("link", "failover", "site", "--accept", "loses-records")
        west.open_hold()
        continue_at(west)

        east.call("start", "all", "--wait")
        east.follow_again()
        saved = b"".join(file.read_bytes() for file in Path(east.base, "surplus").rglob(f"*{ORDERS}*/**/*") if file.is_file())
        assert all(order.encode() in saved for order in lost), list(Path(east.base, "surplus").rglob("*"))
        east.command("link", "switchover", "site", "--to", "here")
        continue_at(east)

        verify(old_proof)
        west.await_records(east, ORDERS)
        assert sorted(west.records(ORDERS, "%k")) == shop.orders
        assert {len(p["replicas"]) for p in east.http("GET", f"/v1/topics/{ORDERS}/partitions")[1]["items"]} == {3}
        for site in east, west:
            site.command("audit", "verify")
        await_silence(east, west)


if __name__ == "__main__":
    main(sys.modules[__name__])

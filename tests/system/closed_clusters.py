"""Nothing creates a cluster that the network can use without a login, unless it is told to."""
import contextlib
import http.client
import os
import pathlib
import sys
import tempfile

from membership.formation import Named
from suites import suite
from support.namespace import enter_namespace
from support.ports import port_stem
from support.serving import Served, run

from node import main, wait

CASE_DEFAULTS = suite("gate")
NETWORK = "192.0.2.1"


def enter_network():
    enter_namespace(f"ip address add {NETWORK}/24 dev lo")


def status_of(server, path):
    with contextlib.closing(http.client.HTTPConnection(server, timeout=60)) as connection:
        connection.request("GET", path)
        return connection.getresponse().status


@suite("quick")
def test_init_chooses_the_profile():
    with tempfile.TemporaryDirectory() as base:
        def files(*words, code=0):
            out = pathlib.Path(tempfile.mkdtemp(dir=base))
            run("init", *words, "--out", out, code=code)
            return {path.name: path.read_text() for path in out.iterdir()}

        for hosts in "192.0.2.1,192.0.2.2,192.0.2.3", "127.0.0.1,localhost,broker", "broker", "2001:db8::1":
            for role in (), ("--restore",), ("--standby",):
                written = files("--hosts", hosts, "--governance", "optional", *role)
                script = written[hosts.split(",")[0] + ".sh"]
                assert "\nkafka-listen: off\n" in script and " tls=on login=" in script and 'governance: "optional"' in script, script
                assert ("admin.token" in written) == bool(role), written.keys()
        for words in ("--hosts", "127.0.0.1,localhost,::1"), ("--voters", "1@127.0.0.1:1"):
            written = files(*words)
            assert "\nopen:" not in written["node-1.conf"] and all(name.startswith("node-") for name in written.keys() - {"admin.token"}), written
        for words in ("--hosts", "a,b,c"), ("--voters", "1@a:1"):
            assert "\nopen: on\n" in files("--open", *words)["node-1.conf"]
        for flags in ("--production",), ("--backup", "/backup"):
            assert "127.0.0.1.sh" in files("--hosts", "127.0.0.1,127.0.0.2,127.0.0.3", *flags)
            assert not files("--hosts", "a,b,c", "--open", *flags, code=2)
        for words in ("--voters", "1@a:1"), ("--hosts", "127.0.0.1", "--edition", "2027"), ("--hosts", "a,b,c", "--edition=2027"):
            assert not files(*words, code=2)


def test_a_node_alone():
    enter_network()
    address = f"{NETWORK}:0"
    with tempfile.TemporaryDirectory() as base:
        data = pathlib.Path(base, "data")
        run("init", "--voters", f"1@127.0.0.1:{port_stem()}1", "--out", base)
        for settings, named in (({"kafka_listen": address}, "kafka-listen"), ({"listener": f"outside={address}"}, "listener"),
                                ({"events_listen": f"{address} anonymous=on"}, "events-listen"), ({"admin_listen": address}, "registry"),
                                ({"kafka_listen": address, "bundle": f"{base}/node-1.bundle"}, "kafka-listen")):
            why = Served(data=data, **settings).failure()
            assert named in why and "open: on" in why and not data.exists(), why
        with Served(kafka_listen=address, open="on"):
            pass
        with Served(data=data, listener=f"outside={address} login=scram-sha-512", events_listen=address):
            pass
        with Served(data=data, kafka_listen=address, admin_listen=address):  # the cluster exists
            pass


def test_a_node_alone_begins_with_access_control():
    enter_network()
    with tempfile.TemporaryDirectory() as base:
        server = f"{NETWORK}:{port_stem()}1"
        settings = {"data": f"{base}/data", "admin_listen": server, "form_production": "on", "first_password_file": f"{base}/password"}
        assert "password" in Served(**settings).failure() and not os.listdir(base)
        pathlib.Path(base, "password").write_text("a long enough password\n")
        with Served(**settings):
            assert "administrators" in run("get", "grants", WRIT_SERVER=f"http://{server}", WRIT_TOKEN="administrator:a long enough password")
            assert status_of(server, "/subjects") == 403


def test_named_nodes_only_join():
    enter_network()
    with Named() as c:
        def start(n, **settings):
            c.start(n, kafka_listen=c.address(n, "kafka").replace("127.0.0.1", NETWORK), **settings)

        start(3)
        c.waits(3, "open: on")  # a silent node may be a member
        start(1, open="on")
        start(2, open="on")
        wait(lambda: c.process[3].poll() is not None, seen=lambda: c.log(3))
        assert c.process[3].returncode == 1 and not any(os.path.exists(f"{c.base}/{n}/cluster.json") for n in (1, 2, 3))
        start(3, open="on")
        first = c.cluster_of(1, 2, 3)

        c.kill(2)
        c.kill(3, lose=True)
        start(2)
        start(3)
        assert c.cluster_of(1, 2, 3) == first


if __name__ == "__main__":
    main(sys.modules[__name__])

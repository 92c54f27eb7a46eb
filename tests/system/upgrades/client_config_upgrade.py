"""`writ client-config` and the AsyncAPI servers while nodes of the previous release remain."""
import pathlib
import sys

from suites import needs, suite
from support.client_config_cluster import (
    USER,
    Scene,
    kcat_round_trip,
    make_keys,
    settings,
)
from support.ports import port_stem
from support.releases import Upgraded

from node import main


@suite("soak")
@needs("0.4.0")
def test_nodes_of_the_previous_release_are_included():
    c, stem = Upgraded(3, "0.4.0"), port_stem()
    s = Scene(c, pathlib.Path(c.base))
    make_keys(s.directory)
    c.flags += ("--governance", "off", *settings({
        "listener": f"company=127.0.0.1:{stem}%i advertise=localhost:{stem}%i tls=on login=scram-sha-512",
        "tls-certificate": s.directory / "server.crt", "tls-key": s.directory / "server.key"}))
    with c:
        (s.directory / "alice.password").write_text(s.writ("user", "add", "alice").stdout)
        assert "0.5.0 or later" in s.writ("client-config", "kcat", code=1).stderr
        c.restart(2)
        servers = ",".join(c.node(number)["admin"] for number in (1, 2, 3))
        done = s.writ("client-config", "kcat", *USER, "--out", "kcat.conf", server=servers)
        assert "node 1 is down or runs an earlier release" in done.stderr, done
        config = s.directory / "kcat.conf"
        assert f"bootstrap.servers=localhost:{stem}2,localhost:{stem}1,localhost:{stem}3\n" in config.read_text()
        kcat_round_trip(config, "mixed", "value")
        found = c.at(2, "GET", "/v1/asyncapi.json")[1]["servers"]
        assert (found["node-3"]["protocol"], found["node-3-kafka-company"]["protocol"]) == ("kafka", "kafka-secure"), found


if __name__ == "__main__":
    main(sys.modules[__name__])

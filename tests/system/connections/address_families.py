"""Nodes on a host whose interface has addresses of one family only."""
import contextlib
import os
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path

from support.namespace import enter_namespace

import node


@contextlib.contextmanager
def interface(address, has_ipv6):
    def ip(line):
        subprocess.run(["ip", *line.split()], check=True)
    Path("/proc/sys/net/ipv6/conf/default/disable_ipv6").write_text(str(int(not has_ipv6)), "ascii")
    ip("link add eth0 type veth peer name eth1")
    try:
        ip(f"address add {address} dev eth0" + " nodad" * has_ipv6)
        ip("link set eth0 up")
        ip("link set eth1 up")
        yield
    finally:
        ip("link delete eth0")


def test_one_family():
    """With IPv4 alone, a node with cluster-nodes listens on all addresses. With IPv6 alone, nodes still use 127.0.0.1."""
    with interface("192.0.2.1/24", has_ipv6=False), tempfile.TemporaryDirectory() as directory:
        secret = Path(directory, "secret")
        secret.touch(0o600)
        secret.write_text(os.urandom(24).hex(), "ascii")
        command = [node.BINARY, "serve", "--data", directory + "/data", "--node", "1", "--cluster-nodes", "192.0.2.1",
                   "--cluster-secret-file", secret, "--open=on"]
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with subprocess.Popen(command, env={}) as serving:
            try:
                node.wait(lambda: serving.poll() is not None or direct.open("http://127.0.0.1:9192/readyz", timeout=30).status == 200)
                assert serving.poll() is None
            finally:
                serving.terminate()
    with interface("2001:db8::1/64", has_ipv6=True), node.Node("--nodes", "2") as n:
        assert len(n.http("GET", "/v1/nodes")[1]["items"]) == 2


if __name__ == "__main__":
    enter_namespace()
    node.main(sys.modules[__name__])

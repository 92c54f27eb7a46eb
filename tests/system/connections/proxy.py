"""The admin API behind nginx, configured as docs/how-to/tls.md says."""
import base64
import contextlib
import email.utils
import http.client
import json
import pathlib
import re
import shutil
import ssl
import subprocess
import sys
import urllib.request
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.examples import example
from support.ports import is_free, port_stem
from support.serving import Served, run

from connections.key_files import company
from node import Node, main, wait

CASE_DEFAULTS = suite("gate")
PAGE = "docs/how-to/tls.md"
PROXY = "127.0.0.2"  # the address from which nginx connects


@contextlib.contextmanager
def nginx(upstreams: dict[int, str], without: str = "^$", more: str = "") -> Iterator[None]:
    """A server on each port, in the directory of company(). Lines of the page that match `without` are omitted."""
    shown = "".join(line for line in example(PAGE, "nginx").splitlines(True) if not re.search(without, line))
    start, server = shown.split("server {")
    servers = "".join("server {" + server.replace("listen 443", f"listen 127.0.0.1:{port}").replace("http://10.0.0.1:9192", upstream)
                      .replace("/etc/nginx/writ.crt", "node.chain").replace("/etc/nginx/writ.key", "node.key")
                      for port, upstream in upstreams.items())
    temporary = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    pathlib.Path("nginx.conf").write_text(f"""daemon off; master_process off; pid nginx.pid; events {{}}
        http {{ access_log off; proxy_bind {PROXY}; {temporary} {more} {start} {servers} }}""")
    program = shutil.which("nginx") or "/usr/sbin/nginx"
    with subprocess.Popen([program, "-p", pathlib.Path.cwd(), "-c", "nginx.conf", "-e", "stderr"]) as process:
        try:
            wait(lambda: process.poll() is not None or not any(map(is_free, upstreams)))
            assert process.poll() is None
            yield
        finally:
            process.terminate()


def request(address: str, source: str, password: str, *forwarded: str, tls: bool = True) -> Any:
    """GET /v1/topics as the user ada."""
    options: dict[str, Any] = {"context": ssl.create_default_context(cafile="root.crt")} if tls else {}
    kind = http.client.HTTPSConnection if tls else http.client.HTTPConnection
    with contextlib.closing(kind(address, timeout=60, source_address=(source, 0), **options)) as connection:
        connection.putrequest("GET", "/v1/topics")
        connection.putheader("Authorization", "Basic " + base64.b64encode(f"ada:{password}".encode()).decode())
        for line in forwarded:
            connection.putheader("X-Forwarded-For", line)
        connection.endheaders()
        return connection.getresponse()


def test_commands_through_nginx() -> None:
    port = port_stem() * 10 + 1
    with company(), Node("--governance", "off") as n:
        env = {"WRIT_SERVER": f"https://127.0.0.1:{port}", "WRIT_TOKEN": n.status["token"], "WRIT_CA": "root.crt"}
        large = "".join(f"---\n{{kind: Team, name: t{i}, description: {'x' * 4000}}}\n" for i in range(300))
        n.produce("t", ["one"])
        upstream = {port: n.me["admin"]}
        # A filter makes nginx drop Content-Length, and send chunks or end the body by closing the connection.
        for framing in ("on", "off"):
            with nginx(upstream, more=f"sub_filter absent absent; sub_filter_types *; chunked_transfer_encoding {framing};"):
                run("apply", "-f", "-", stdin=large, **env)
                assert len(json.loads(run("get", "teams", "-o", "json", **env))) == 300
                assert "one" in run("read", "t", **env)
                run("user", "add", "a/b%", **env)
                run("user", "remove", "a/b%", **env)
                assert "no user named a/b%" in run("user", "remove", "a/b%", code=1, **env)
        with nginx(upstream, without="proxy_http_version|proxy_set_header|client_max_body_size"):
            assert "pass on the headers Upgrade and Connection" in run("read", "t", code=1, **env)
            assert "client_max_body_size" in run("apply", "-f", "-", stdin=large, code=1, **env)
            n.kill()
            assert "a proxy cannot reach the node" in run("status", code=3, **env)


def test_records_of_another_node_come_through_its_proxy() -> None:
    stem, peers = port_stem() * 10, port_stem() * 10

    def settings(i: int) -> dict[str, object]:
        return {"admin_advertise": f"127.0.0.1:{stem + i}", "peer_listen": f"127.0.0.1:{peers + i}", "default_replicas": 1,
                "default_partitions": 2}

    with company(), Served(**settings(1)) as first:
        token = first.writ("node", "add").split()[0]
        with Served(**settings(2), join=first.status()["admin_local"], join_token=token) as second, \
                nginx({stem + 1: first.status()["admin_local"], stem + 2: second.status()["admin_local"]}):
            for partition in "01":
                subprocess.run(["kcat", "-P", "-t", "t", "-p", partition, "-b", second.status()["kafka"]],
                               input=f"record-{partition}", text=True, timeout=120, check=True)
            output = run("read", "t", WRIT_SERVER=f"https://127.0.0.1:{stem + 1}", WRIT_TOKEN=first.token(), WRIT_CA="root.crt")
            assert "record-0" in output and "record-1" in output, output
            wait(lambda: '"path":"/v1/kafka","status":101' in second.log(), seen=second.log)


def test_client_addresses() -> None:
    port = port_stem() * 10 + 1
    with company(), Served(trusted_proxies=f"{PROXY}, 10.1.0.0/16") as n, nginx({port: n.status()["admin"]}):
        proxy, direct = f"127.0.0.1:{port}", n.status()["admin"].removeprefix("http://")
        n.writ("user", "add", "ada", "--password-file", "password")
        n.writ("apply", "-f", "-", stdin="{kind: Grant, name: g, principals: [ada], role: administrator}\n---\n"
               "{kind: Grant, name: d, principals: [ada], role: administrator, effect: deny, hosts: [127.0.0.9]}")
        n.writ("access", "on", "--accept", "no-administrator")

        response = request(proxy, "127.0.0.3", "wrong", "192.0.2.1")  # a client cannot choose its address
        assert response.status == 401 and response.headers["WWW-Authenticate"].startswith('Basic realm="')
        response = request(direct, "127.0.0.4", "wrong", "192.0.2.2", tls=False)
        assert email.utils.parsedate_to_datetime(response.headers["Date"]).year >= 2024
        for lines in (["192.0.2.3, 192.0.2.4:4711, 10.1.2.3"], ["192.0.2.5", "[2001:DB8:0::1]:80 ,10.1.0.1"],
                      ["192.0.2.6, unknown, 10.1.9.9"], ["::ffff:192.0.2.7"], ["192.0.2.0/24"]):
            assert request(direct, PROXY, "wrong", *lines, tls=False).status == 401

        def logged() -> set[str]:
            query = urllib.request.Request(f"http://{direct}/v1/audit/refused", headers={"Authorization": "Bearer " + n.token()})
            with urllib.request.urlopen(query, timeout=60) as entries:
                return {entry["address"] for entry in json.load(entries)["items"]}
        wait(lambda: logged() == {"127.0.0.3", "127.0.0.4", "192.0.2.4", "2001:db8::1", "10.1.9.9", "192.0.2.7", PROXY}, seen=logged)
        assert [request(proxy, source, "for-this-test").status for source in ("127.0.0.8", "127.0.0.9")] == [200, 403]
    assert "is not an IP address or a CIDR range" in run("serve", "--data", "unused", "--trusted-proxies", "proxy.example", code=2)


if __name__ == "__main__":
    main(sys.modules[__name__])

"""The console's files, as a browser requests them."""
import gzip
import http.client
import re
import sys
import urllib.parse
from email.message import Message

from suites import suite

import node

CASE_DEFAULTS = suite("gate")
DOWNLOAD_MAX_BYTES = 250_000


def request(n: node.Node, path: str, method: str = "GET", **headers: str) -> tuple[int, Message, bytes]:
    connection = http.client.HTTPConnection(n.me["admin"].removeprefix("http://"), timeout=120)
    try:
        connection.request(method, path, headers={name.replace("_", "-"): value for name, value in headers.items()})
        response = connection.getresponse()
        return response.status, response.headers, response.read()
    finally:
        connection.close()


def test_served_without_a_credential() -> None:
    with node.Node() as n:
        status, headers, page = request(n, "/console")
        assert status == 200 and headers["Content-Type"].startswith("text/html"), status
        for view in ("/console/", "/console/topics/a.b/history?x=1", "/console/assets"):
            assert request(n, view)[2] == page, view

        files = ["/console", *re.findall(r'(?:src|href)="([^"]+)"', page.decode())]
        assert len(files) == 4, files
        download = 0
        for path in files:
            status, headers, packed = request(n, path, Accept_Encoding="br, GZIP;q=0.5")
            assert status == 200 and headers["Content-Encoding"] == "gzip", path
            download += len(packed)
            policy = headers["Content-Security-Policy"]
            assert "default-src 'none'" in policy and "unsafe" not in policy, policy
            assert headers["X-Content-Type-Options"] == "nosniff" and headers["Cache-Control"] == "no-cache"
            for encoding in ("identity", "gzip; q=0.0"):
                assert request(n, path, Accept_Encoding=encoding)[2] == gzip.decompress(packed), (path, encoding)
            assert request(n, path, If_None_Match='"other", ' + headers["ETag"])[::2] == (304, b""), path
            assert request(n, path, If_None_Match='"other"')[0] == 200, path
            assert request(n, path, "HEAD")[::2] == (200, b""), path
        assert download <= DOWNLOAD_MAX_BYTES, download

        assert request(n, "/console/assets/other.js")[0] == 404
        assert request(n, "/console", "POST")[0] == 405
        assert request(n, "/consoles")[0] in (401, 404)

        for view in ("/console", "/console/", "/console/topics/a%2Fb/history?x=/"):
            links = re.findall(r'(?:src|href)="([^"]+)"', request(n, view, Accept="text/html,*/*")[2].decode())
            assert [urllib.parse.urljoin("/a/b" + view, link) for link in links] == ["/a/b" + f for f in files[1:]], links
        for navigation in {"Sec_Fetch_Mode": "navigate"}, {"Upgrade_Insecure_Requests": "1"}:
            status, headers, _ = request(n, "/", Accept="text/html", **navigation)
            assert (status, headers["Location"]) == (302, "./console"), navigation
        for program in {"User_Agent": "Java/17"}, {"Sec_Fetch_Mode": "cors"}:
            status, _, body = request(n, "/", Accept="text/html, image/gif, */*; q=.2", **program)
            assert (status, body.strip()) == (200, b"{}"), program


if __name__ == "__main__":
    node.main(sys.modules[__name__])

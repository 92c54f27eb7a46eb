"""The guide "Secure a cluster", step by step as it stands: three nodes, a producer and a consumer that go
on through all of it."""
import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator

from support.examples import example
from support.ports import free_ports

from node import BINARY, ROOT, wait

sys.path.insert(0, os.path.join(ROOT, "tests", "harness"))
import certificates

GUIDE = "docs/how-to/secure-a-cluster.md"
NODES = (1, 2, 3)


class Company:
    """Three nodes with a writ.conf each, as `writ init` makes them."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        ports = free_ports(5 * len(NODES))
        self.port = {name: dict(zip(NODES, ports[i::5], strict=True))
                     for i, name in enumerate(("kafka", "admin", "peer", "replica", "company"))}
        self.process: dict[int, subprocess.Popen[bytes]] = {}
        self.exports = ""  # what the reader has exported so far
        voters = ",".join(f"{n}@127.0.0.1:{self.port['peer'][n]}" for n in NODES)
        subprocess.run([BINARY, "init", "--voters", voters, "--governance", "off", "--out", folder], check=True,
                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, timeout=60)
        for n in NODES:
            self.configure(n, f"data: {folder}/data-{n}\n" + "".join(
                f"{name}-listen: 127.0.0.1:{self.port[name][n]}\n" for name in ("kafka", "admin", "replica")))

    def configure(self, node: int, lines: str) -> None:
        """Adds lines to the node's file; a key that is there already gets its new value."""
        path = self.folder / f"node-{node}.conf"
        text = path.read_text()
        for key in re.findall(r"^([a-z-]+):", lines, re.MULTILINE):
            text = re.sub(rf"^{key}:.*\n", "", text, flags=re.MULTILINE)
        path.write_text(text + lines)

    def start(self, node: int) -> None:
        bundle = self.folder / f"node-{node}.bundle"
        with open(self.folder / f"node-{node}.log", "ab") as log:
            self.process[node] = subprocess.Popen(
                [BINARY, "serve", "--config", self.folder / f"node-{node}.conf",
                 *(["--bundle", str(bundle)] if bundle.exists() else [])], stdout=log, stderr=log)

    def stop(self, node: int) -> None:
        self.process[node].send_signal(signal.SIGTERM)
        self.process[node].wait(timeout=60)

    def restart_in_turn(self) -> None:
        for n in NODES:
            self.stop(n)
            self.start(n)
            self.typed(f"writ node wait {n} --timeout 40s")

    def typed(self, lines: str, refused: bool = False) -> str:
        """What somebody sees who types these lines."""
        env = dict(os.environ, PATH=os.path.dirname(BINARY) + ":" + os.environ["PATH"],
                   WRIT_SERVER=",".join(f"http://127.0.0.1:{p}" for p in self.port["admin"].values()),
                   WRIT_TOKEN=(self.folder / "data-1" / "token").read_text().strip())
        done = subprocess.run(["bash", "-ec", self.exports + lines], cwd=self.folder, env=env, text=True, timeout=60,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        assert bool(done.returncode) == refused, (lines, done.stdout)
        self.exports += "".join(re.findall(r"^export .*\n", lines, re.MULTILINE))
        return done.stdout

    def kcat(self, user: str | None, *words: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        how = ["-F", f"{user}.properties"] if user else ["-b", ",".join(f"localhost:{p}" for p in self.port["kafka"].values())]
        return subprocess.run(["kcat", *how, "-X", "enable.idempotence=true", *words], input=stdin, text=True,
                              cwd=self.folder, capture_output=True, timeout=60, check=False)


class Writer(threading.Thread):
    """An application that writes a record every moment; by the door that it is told."""

    def __init__(self, company: Company) -> None:
        super().__init__()
        self.company, self.user, self.ends = company, None, False
        self.user: str | None
        self.written: list[str] = []
        self.failed: list[str] = []

    def run(self) -> None:
        while not self.ends:
            line = f"record {len(self.written)}"
            done = self.company.kcat(self.user, "-P", "-t", "shop.orders", stdin=line + "\n")
            if done.returncode:
                self.failed.append(done.stderr)
                return
            self.written.append(line)
            time.sleep(0.1)


@contextlib.contextmanager
def running(folder: pathlib.Path) -> Iterator[tuple[Company, Writer]]:
    company = Company(folder)
    writer = Writer(company)
    try:
        for n in NODES:
            company.start(n)
        tokens = [folder / f"data-{n}" / "token" for n in NODES]
        while not all(t.exists() for t in tokens):
            time.sleep(0.1)
        for n in NODES:
            company.typed(f"writ node wait {n} --timeout 40s")
            (folder / f"node-{n}.bundle").unlink()
        writer.start()
        while len(writer.written) < 3 and not writer.failed:
            time.sleep(0.1)
        yield company, writer
    except BaseException:
        for n in NODES:
            sys.stderr.write(f"--- node {n}\n{(folder / f'node-{n}.log').read_text()[-1500:]}\n")
        raise
    finally:
        writer.ends = True
        if writer.ident:
            writer.join()
        for process in company.process.values():
            process.kill()
            process.wait()


def main() -> int:
    with tempfile.TemporaryDirectory(prefix="writ-opening-") as name, running(pathlib.Path(name)) as (company, writer):
        folder = company.folder
        certificates.make(folder)

        for n in NODES:
            lines = example(GUIDE, "listener").replace("/etc/writ/tls", str(folder / "server"))
            lines = lines.replace("0.0.0.0:9093", f"127.0.0.1:{company.port['company'][n]}")
            lines = lines.replace("broker-1.example.com:9192", f"localhost:{company.port['admin'][n]}")
            company.configure(n, lines.replace("broker-1.example.com:9093", f"localhost:{company.port['company'][n]}"))
        company.restart_in_turn()

        company.typed(example(GUIDE, "users"))
        (folder / "permissions.yaml").write_text(example(GUIDE, "permissions"))
        told = company.typed(example(GUIDE, "apply"))
        assert "create Grant administrators" in told, told

        for user in "shop", "reports":
            company.typed(example(GUIDE, "client-config").replace("shop", user))
        told = company.typed(example(GUIDE, "preview"))
        assert "anonymous" in told and "shop.orders" in told, (told, len(writer.written), writer.failed)
        writer.user = "shop"
        before = len(writer.written)
        wait(lambda: len(writer.written) > before + 10 or writer.failed, 120)
        assert not writer.failed, writer.failed

        told = company.typed(example(GUIDE, "enforce"), refused=True)  # by the last of its questions
        assert "yes: the grant shop-writes" in told and "\nno: " in told, told
        refused = company.kcat("reports", "-P", "-t", "shop.orders", "-X", "message.timeout.ms=5000", stdin="x\n")
        assert "authorization" in refused.stderr.lower(), refused.stderr
        refused = company.kcat(None, "-C", "-t", "shop.orders", "-e")
        assert "authorization" in refused.stderr.lower(), refused.stderr

        for n in NODES:
            company.configure(n, example(GUIDE, "close-plaintext"))
        company.restart_in_turn()
        assert company.kcat(None, "-L", "-m", "3").returncode

        company.typed(example(GUIDE, "tokens"))

        lines = example(GUIDE, "check-https")
        for n in NODES:
            lines = lines.replace(f"broker-{n}.example.com:9192", f"localhost:{company.port['admin'][n]}")
            company.configure(n, example(GUIDE, "require-https"))
        company.typed(lines)
        company.restart_in_turn()
        company.typed(lines)
        company.typed("unset WRIT_CA WRIT_SERVER; SSL_CERT_FILE=ca.crt writ node list --data data-1")
        company.typed(f"curl -fsS http://localhost:{company.port['admin'][1]}/readyz", refused=True)

        writer.ends = True
        writer.join()
        assert not writer.failed, writer.failed
        read = company.kcat("reports", "-C", "-t", "shop.orders", "-e", "-q", "-o", "beginning")
        assert sorted(read.stdout.splitlines()) == sorted(writer.written), (len(writer.written), read)
    return 0


if __name__ == "__main__":
    sys.exit(main())

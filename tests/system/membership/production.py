"""writ init --production, by the commands of its page."""
import datetime
import hashlib
import ipaddress
import itertools
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile

import yaml
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from support.examples import example
from support.machines import PAGE, Machines
from support.shell import typed

from membership.formation import Named
from node import BINARY, ROOT, Node, main, wait

sys.path.insert(0, os.path.join(ROOT, "tests", "harness"))
import certificates
from suites import suite

PATIENCE_S = 120


def files_below(directory):
    return {path: hashlib.sha256(path.read_bytes()).digest() for path in directory.rglob("*") if path.is_file()}


def check_closed(m):
    with socket.socket() as probe:
        assert probe.connect_ex((m.network + "1", 9092)) != 0
    m.fails("curl -fsS --noproxy '*' http://broker-1:9192/healthz")
    assert [m.get(1, path) for path in ("/healthz", "/metrics", "/v1/topics", "/subjects")] == [200, 401, 401, 403]
    m.fails("kcat -L -m 2 -b broker-1:9093 -X security.protocol=ssl -X ssl.ca.location=prod/ca.crt")
    key = (m.dir / "prod/ca.key").read_text().splitlines()[1].encode()
    password = (m.dir / "prod/administrator.login").read_text().strip().split(":")[1].encode()
    for path in [*m.dir.glob("prod/*.sh"), *m.dir.glob("127.*/etc/writ/*"), *m.dir.glob("127.*/var/lib/writ/cluster.json")]:
        assert key not in path.read_bytes() and password not in path.read_bytes(), path
    assert not list(m.dir.glob("127.*/etc/writ/node.bundle"))
    assert (m.of(1) / "etc/writ/tls.key").stat().st_mode & 0o777 == 0o640


@suite("gate")
def test_the_page():
    commands = example(PAGE, "create").replace("\\\n", "").splitlines()
    assert len(commands) == 5 and not re.search(r"[|&]|\$\(", "".join(commands)), commands
    with Machines() as m:
        output = m.create()
        assert "all 3 nodes are ready" in output and "offset 0" in output, output
        check_closed(m)
        before = files_below(m.of(1) / "etc")
        assert "nothing was changed" in m.type("ssh broker-1 sudo sh < prod/broker-1.sh")
        assert "another node" in m.fails("ssh broker-1 sudo sh < prod/broker-2.sh") and files_below(m.of(1) / "etc") == before

        assert "administrator" in m.follow("finish")
        assert ["writ-backup.timer" in (m.of(n) / "systemctl.log").read_text() for n in (1, 2, 3)] == [True, False, False]
        assert json.loads(m.type("writ doctor -o json 2>/dev/null"))["items"] == []
        topic = json.loads(m.type("writ get topic shop.orders -o json"))["document"]
        assert [topic[key] for key in ("replicas", "min_insync_replicas", "derived_topics")] == [3, 2, "unlisted"], topic
        assert (topic["value"]["formats"], topic["value"]["compatibility"]) == ("assert", "FULL"), topic
        assert topic["value"]["fallback"] == "none", topic
        assert "kind: Policy" not in m.type("writ export"), topic
        assert [n["rack"] for n in json.loads(m.type("writ node list -o json"))] == ["zone-a", "zone-b", "zone-c"]

        m.follow("connect")
        assert re.search(r"9\.8.*25", m.type("writ read shop.orders --from start"), re.DOTALL)
        m.fails("kcat -F shop.conf -C -t shop.orders -e")

        m.follow("prometheus-token", "docs/how-to/monitor.md")
        (job,) = yaml.safe_load(example("docs/how-to/monitor.md", "prometheus"))["scrape_configs"]
        token = (m.dir / job["authorization"]["credentials_file"]).read_text().strip()
        assert m.get(2, "/metrics", token, job["tls_config"]["ca_file"]) == 200

        m.follow("add-production-node", "docs/how-to/run-a-cluster.md")
        assert all("login=scram-sha-512,scram-sha-256" in (m.of(n) / "etc/writ/writ.conf").read_text() for n in (1, 4))
        assert m.get(4, "/healthz") == 200 and not (m.of(4) / "etc/writ/join-token").exists()
        wait(lambda: json.loads(m.type("writ doctor -o json 2>/dev/null || true"))["items"] == [], PATIENCE_S, lambda: m.type("writ doctor || true"))

        old = m.presented(2)
        m.follow("renew")
        wait(lambda: m.presented(2) != old, PATIENCE_S)
        assert "offset 2" in m.type("""writ send shop.orders '{"total": 1}'""")


@suite("soak")
def test_long_changes_outlast_restarts_replacements_and_restores():
    with Machines() as m:
        m.create()
        shutil.copy(m.dir / "prod" / f"{m.network}3.sh", m.dir / "first.sh")
        m.follow("finish")
        m.type("""writ user add ada | sed s/^/ada:/ > ada.login
                  echo '{kind: Grant, name: administrators, principals: [ada], role: administrator}' | writ apply -f -
                  export WRIT_TOKEN=$(cat ada.login) WRIT_SERVER=https://broker-1:9192 WRIT_CA=prod/ca.crt
                  writ user remove administrator
                  ssh broker-1 sudo systemctl start writ-backup""")

        def state(host, directory):
            return m.type(f"""export WRIT_TOKEN=$(cat ada.login) WRIT_SERVER=https://{host}:9192 WRIT_CA={directory}/ca.crt
                              writ export; writ user list | cut -d' ' -f1; writ read shop.orders --from start --raw""")

        changed, ada = state("broker-1", "prod"), "--server https://broker-1:9192 --ca prod/ca.crt --token-file ada.login"
        assert "kind: Policy" not in changed and "\nadministrator\n" not in changed and "9.8" in changed, changed
        m.kill(1, 2, 3)
        shutil.rmtree(m.of(3) / "var/lib/writ")
        with open(m.of(3) / "etc/writ/writ.conf", "a", encoding="utf-8") as conf:
            conf.write("cluster-name: kept\n")
        assert "replace the node" in m.fails("ssh broker-3 sudo sh < first.sh")
        m.type("for host in broker-1 broker-2; do ssh $host sudo systemctl restart writ; done")
        wait(lambda: m.get(1, "/readyz") == 200, PATIENCE_S)
        wait(lambda: m.type(f"writ node replace 3 {ada} > token"), PATIENCE_S)
        m.type(f"""writ init --production --out prod --hosts broker-3 --join https://broker-1:9192 --join-token-file token
                   ssh broker-3 sudo sh < prod/broker-3.sh
                   writ node wait 3 {ada}""")
        assert state("broker-3", "prod") == changed and "cluster-name: kept" in (m.of(3) / "etc/writ/writ.conf").read_text()

        m.kill(1, 2, 3)
        m.type("""writ init --production --restore --out new --hosts broker-5,broker-6,broker-7 --backup /mnt/backup/new
                  ssh broker-5 sudo sh < new/broker-5.sh""")
        assert {m.get(5, path, ca="new/ca.crt") for path in ("/metrics", "/v1/status", "/v1/topics")} <= {401, 503}  # no cluster yet
        m.type("for host in broker-6 broker-7; do ssh $host sudo sh < new/$host.sh; done")
        root = "--server https://broker-5:9192 --ca new/ca.crt --token-file new/admin.token"
        wait(lambda: m.type(f"writ node list {root}").count("active") == 3, PATIENCE_S)
        assert m.get(5, "/v1/topics", ca="new/ca.crt") == 401 and not re.search("enable.*timer", (m.of(5) / "systemctl.log").read_text())
        m.type(f"writ restore /mnt/backup/writ {root} && writ restore --open {root}")
        assert state("broker-5", "new") == changed


@suite("gate")
def test_named_nodes():
    """As in the Helm chart. A node that forms the cluster again would need the password, so none is formed without it."""
    with Named() as c:
        settings = {"form_production": "on", "first_administrator": "ada", "first_password_file": f"{c.base}/password"}
        for n in 1, 2, 3:
            c.start(n, **settings)
        c.waits(1, "will not form a new cluster")
        c.kill(1, 2, 3)
        c.write("password", "a password of her own")
        for n in 1, 2, 3:
            c.start(n, **settings)
        c.cluster_of(1, 2, 3)
        c.write("login", "ada:a password of her own")
        ada = f"--server http://{c.address(2, 'admin')} --token-file login"
        assert "administrators" in typed(f"writ get grants {ada}; ! writ get topics --server http://{c.address(2, 'admin')}", c.base)
        os.remove(f"{c.base}/password")
        c.kill(1)
        c.start(1, **settings)
        c.cluster_of(1, 2, 3)
        assert c.get(1, "/v1/policies")[1]["items"] == []


def init(directory, *words, out="prod", stdin=""):
    return subprocess.run([BINARY, "init", "--production", "--out", out, *words], cwd=directory, input=stdin, capture_output=True, text=True,
                          timeout=60, check=False)


def unpacked(directory, script):
    root = pathlib.Path(tempfile.mkdtemp(dir=directory))
    typed(f"sh {script}", directory, DESTDIR=str(root))
    return root


def test_wrong_input_writes_nothing():
    three = "--hosts", "a,b,c"
    with tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        for words, status, message in (
                (("--hosts", "a"), 2, "at least three"), (("--hosts", "a,b,c,d"), 2, "--join"), (("--hosts", "a,b,a"), 2, "twice"),
                ((*three, "--racks", "x,y"), 2, "one rack for each"), ((*three, "--backup", "relative"), 2, "absolute"),
                ((*three, "--backup", "/a b"), 2, "spaces"), ((*three, "--administrator", "anonymous"), 2, "other callers"),
                ((*three, "--voters", "1@a:1"), 2, "unknown"), ((*three, "--renew", "--racks", "x,y,z"), 2, "--renew"),
                ((*three, "--backup"), 2, "needs a value"), ((*three, "--renew"), 1, "cluster.conf"), ((*three, "--certificates", "none"), 1, "ca.crt")):
            done = init(directory, *words)
            assert (done.returncode, done.stdout) == (status, "") and message in done.stderr, (words, done.stderr)
        for line in ("kafka-listen: 0.0.0.0:9092", "events-listen: 0.0.0.0:9492", "cluster-tls: off", "cluster-id: x", "no-such-key: 1",
                     "{memory: 1GiB}", "open: on", "edition: none"):
            (directory / "settings").write_text(line)
            assert init(directory, *three, "--settings", "settings").returncode == 1, line
        assert os.listdir(directory) == ["settings"]

        done = init(directory, *three, "--racks", "x,x,y")
        assert done.stdout == "prod/a.sh\nprod/b.sh\nprod/c.sh\n" and "rack x fails" in done.stderr and "without --backup" in done.stderr, done
        before = files_below(directory)
        assert {path.name for path in before if path.stat().st_mode & 0o077} - {"settings"} == {"ca.crt", "cluster.conf"}
        assert "not empty" in init(directory, *three).stderr
        assert init(directory, "--hosts", "d", "--join", "https://a:9192", "--join-token-file", "-", stdin="no token\n").returncode == 1
        assert files_below(directory) == before


def test_options_reach_the_machines():
    with tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        (directory / "settings").write_text("replace-after: 1h\naccess-contact: \"Ada's $team\"\noauth-issuer: https://login.test\noauth-audience: writ")
        (directory / "env").write_text("AWS_SECRET_ACCESS_KEY='a$b'\n")
        done = init(directory, "--hosts", "a.test,192.0.2.1,2001:db8::1", "--data", "/srv/writ", "--settings", "settings", "--names", "kafka.test",
                    "--backup", "s3://b/p", "--backup-environment", "env")
        assert done.returncode == 0, done.stderr
        first, third = unpacked(name, "prod/a.test.sh"), unpacked(name, "prod/2001:db8::1.sh")
        typed(f"writ check-config {third}/etc/writ/writ.conf", name)
        settings = yaml.safe_load((third / "etc/writ/writ.conf").read_text())
        assert [settings[key] for key in ("replace-after", "access-contact", "rack", "data")] == ["1h", "Ada's $team", "2001:db8::1", "/srv/writ"]
        assert settings["listener"] == "clients=[2001:db8::1]:9093 tls=on login=scram-sha-512,scram-sha-256,oauthbearer"
        assert "ReadWritePaths=/srv/writ" in (third / "etc/systemd/system/writ.service.d/data.conf").read_text()
        assert (first / "etc/writ/backup.env").read_text() == (directory / "env").read_text()
        assert " backup s3://b/p " in (first / "etc/systemd/system/writ-backup.service").read_text()
        assert "AWS_SECRET" not in (directory / "prod/2001:db8::1.sh").read_text()

        assert init(directory, "--renew", "--hosts", "2001:db8::1").returncode == 0
        renewed = x509.load_pem_x509_certificate((unpacked(name, "prod/2001:db8::1.renew.sh") / "etc/writ/tls.crt").read_bytes())
        names = renewed.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        assert [str(each.value) for each in names] == ["2001:db8::1", "kafka.test"]


def test_the_timer_saves_the_secrets():
    with tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        words = "--hosts", "a,b,c", "--backup", "/backup"
        assert "prod/backup.passphrase" in init(directory, *words).stderr
        kept = directory / "prod/backup.passphrase"
        assert kept.stat().st_mode & 0o777 == 0o600 and len(passphrase := kept.read_text()) > 32
        assert init(directory, "--renew", "--hosts", "a").returncode == 0 and kept.read_text() == passphrase
        assert [path.name for path in directory.glob("prod/*.sh") if passphrase in path.read_text()] == ["a.sh"]
        first = unpacked(name, "prod/a.sh")
        installed = first / "etc/writ/backup.passphrase"
        assert (installed.read_text(), installed.stat().st_mode & 0o777) == (passphrase, 0o640)
        assert " --secrets --passphrase-file /etc/writ/backup.passphrase\n" in (first / "etc/systemd/system/writ-backup.service").read_text()

        kept.unlink()  # release 0.7.0 wrote none without its edition
        with Node() as n:
            token = n.change("POST", "/v1/join-tokens", '{"node": 4}', (200, 201))["token"]
        done = init(directory, "--hosts", "d", "--backup", "/backup", "--join", "https://a:9192", "--join-token-file", "-", stdin=token)
        assert done.returncode == 0 and kept.read_text() in (directory / "prod/d.sh").read_text(), done


def test_the_authority_of_a_company():
    root = certificates.Authority("Root")
    issuing = certificates.Authority("Issuing", root)
    three = "--hosts", "a.test,b.test,192.0.2.1"
    with tempfile.TemporaryDirectory() as name:
        directory, count = pathlib.Path(name), itertools.count()
        (own := directory / "own").mkdir()

        def attempt():
            return init(directory, *three, "--certificates", "own", out=f"out-{next(count)}")

        def verify(script):
            etc = unpacked(name, script) / "etc/writ"
            typed(f"openssl verify -CAfile own/root.crt -untrusted {etc}/tls.crt -verify_hostname a.test {etc}/tls.crt", name)
            return x509.load_pem_x509_certificate((etc / "tls.crt").read_bytes())

        for file in "ca.crt", "root.crt":
            (own / file).write_bytes(certificates.pem(root.certificate))
        issuing.write(own, "a.test", "a", hosts=[x509.DNSName("a.test")])
        assert "b.test.crt" in attempt().stderr
        issuing.write(own, "192.0.2.1", "c", hosts=[x509.IPAddress(ipaddress.ip_address("192.0.2.1"))])
        issuing.write(own, "b.test", "b", hosts=[x509.DNSName("other.test")])
        assert "b.test is not among" in attempt().stderr
        issuing.write(own, "b.test", "b", hosts=[x509.DNSName("b.test")], until=certificates.NOW - datetime.timedelta(days=1))
        assert "expired" in attempt().stderr
        certificates.Authority("Stranger").write(own, "b.test", "b", hosts=[x509.DNSName("b.test")])
        assert "would reject" in attempt().stderr
        issuing.write(own, "b.test", "b", hosts=[x509.DNSName("b.test")])
        assert attempt().returncode == 0 and [path.name for path in directory.glob("out-*")] == ["out-4"]
        verify("out-4/a.test.sh")
        assert "--certificates" in init(directory, "--renew", *three, out="out-4").stderr

        for path in own.glob("a.test.*"):
            path.unlink()
        key = issuing.key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
        (own / "ca.key").write_bytes(key)
        (own / "ca.crt").write_bytes(key + certificates.pem(root.certificate) + certificates.pem(issuing.certificate))
        assert attempt().returncode == 0
        assert verify("out-5/a.test.sh").not_valid_after == issuing.certificate.not_valid_after
        assert not any(key.splitlines()[1] in path.read_bytes() for path in directory.glob("out-5/*"))


if __name__ == "__main__":
    main(sys.modules[__name__])

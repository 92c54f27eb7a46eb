"""Certificates, keys and authorities in the forms in which companies issue them."""
import contextlib
import os
import pathlib
import re
import shlex
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Iterator

from suites import suite
from support.serving import Served, run

from node import BINARY, main, wait

CASE_DEFAULTS = suite("gate")
TLS = "tls=127.0.0.1:0 tls=on"
MUTUAL = TLS + " certificates=required"
CA = "basicConstraints=critical,CA:TRUE keyUsage=keyCertSign,cRLSign"  # Python 3.13 requires the key usage


def shell(line: str) -> str:
    done = subprocess.run(["sh", "-ec", line], capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0, (line, done.stderr)
    return done.stdout


def issue(name: str, issuer: str, extension: str = "keyUsage=digitalSignature", subject: str = "", curve: str = "P-256",
          days: int = 30) -> None:
    """NAME.key, NAME.crt, and NAME.chain with all certificates up to the root."""
    # From 3.4 on, OpenSSL rejects a negative number of days, and takes dates instead.
    has_dates = days < 0 and "-not_after" in shell("openssl x509 -help 2>&1")
    period = "-not_before 20200101000000Z -not_after 20200102000000Z" if has_dates else f"-days {days}"
    shell(f"""printf '%s\\n' {extension} >extension
        openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:{curve} -nodes -keyout {name}.key \
            -subj {shlex.quote(subject or "/CN=" + name)} |
        openssl x509 -req -CA {issuer}.crt -CAkey {issuer}.key {period} -extfile extension -out {name}.crt
        cat {name}.crt {issuer}.chain >{name}.chain""")


@contextlib.contextmanager
def company() -> Iterator[None]:
    """A temporary working directory with a root, the authority "ours" below it, and a node's certificate."""
    with tempfile.TemporaryDirectory() as directory, contextlib.chdir(directory):
        shell("""openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout root.key -subj /CN=root \
                -addext keyUsage=keyCertSign,cRLSign -days 900 -out root.crt
            cp root.crt root.chain; echo for-this-test >password""")
        issue("ours", "root", CA, days=900)
        issue("node", "ours", "subjectAltName=IP:127.0.0.1")
        yield


def gets_in(address: str, name: str = "", version: ssl.TLSVersion = ssl.TLSVersion.TLSv1_3) -> bool:
    """True if the node responds to ApiVersions."""
    context = ssl.create_default_context(cafile="root.crt")
    context.maximum_version = version
    if name:
        context.load_cert_chain(f"{name}.chain", f"{name}.key")
    host, port = address.split(":")
    try:
        with socket.create_connection((host, int(port)), 60) as plain, context.wrap_socket(plain, server_hostname=host) as s:
            s.sendall(struct.pack(">ihhih", 10, 18, 0, 1, -1))
            return len(s.recv(4)) == 4
    except (ssl.SSLError, ConnectionError):
        return False


def revoke(authority: str, *names: str) -> None:
    """Writes AUTHORITY.crl."""
    pathlib.Path("ca.conf").write_text("[ca]\ndefault_ca=it\n[it]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=9\n")
    tool = f"openssl ca -config ca.conf -cert {authority}.crt -keyfile {authority}.key"
    shell(": >index;" + "".join(f"{tool} -revoke {name}.crt;" for name in names) + f"{tool} -gencrl -out {authority}.crl")


def test_check_config_loads_the_files() -> None:
    with company():
        issue("other", "ours")
        shell("openssl pkcs8 -topk8 -in node.key -out locked.key -passout file:password; echo other >wrong")
        for key, password, code, told in (("node.key", "", 0, ""), ("locked.key", "password", 0, ""), ("other.key", "", 1, "tls-key"),
                                          ("locked.key", "wrong", 1, "password"), ("absent.key", "", 0, "warning: tls-key: absent.key")):
            pathlib.Path("conf").write_text(f"data: data\nlistener: {TLS}\ntls-certificate: node.chain\ntls-key: {key}\n"
                                            f"tls-key-password-file: '{password}'\n")
            done = subprocess.run([BINARY, "check-config", "conf"], capture_output=True, text=True, timeout=60, check=False)
            assert done.returncode == code and told in done.stderr and bool(told) == bool(done.stderr), (key, done)


def test_an_intermediate_authority_alone() -> None:
    with company():
        for name, issuer in (("sister", "root"), ("below", "ours")):
            issue(name, issuer, CA)
        issue("expired", "root", CA, days=-1)
        for name, issuer in (("alice", "ours"), ("carol", "ours"), ("deep", "below"), ("stranger", "sister"), ("direct", "root"),
                             ("late", "expired")):
            issue(name, issuer)
        shell("cp alice.crt bare.chain; cp alice.key bare.key; cat ours.crt expired.crt >two.crt")
        node = {"listener": MUTUAL, "tls_certificate": "node.chain", "tls_key": "node.key"}

        def accepted(**settings: object) -> set[str]:
            with Served(**node, **settings) as n:
                at = n.listener()
                return {name for name in ("alice", "bare", "carol", "deep", "stranger", "direct", "late") if gets_in(at, name)}

        assert accepted(tls_client_ca="two.crt") == {"alice", "bare", "carol", "deep"}
        assert accepted(tls_client_ca="alice.crt") == {"alice", "bare"}  # a trust store with the client's own certificate
        revoke("ours", "carol")
        revoke("root")
        shell("cat ours.crl root.crl >all.crl")
        assert accepted(tls_client_ca="ours.crt", tls_client_crl="all.crl") == {"alice", "bare"}
        # With the root in the file, the root can still revoke the intermediate.
        revoke("root", "ours")
        shell("cat ours.crl root.crl >all.crl")
        assert accepted(tls_client_ca="ours.chain", tls_client_crl="all.crl") == {"direct"}


LISTS = """[ca]
default_ca=it
[it]
database=index
default_md=sha256
[complete]
authorityKeyIdentifier=keyid
[delta]
authorityKeyIdentifier=keyid
2.5.29.27=critical,ASN1:INTEGER:1
[next_delta]
authorityKeyIdentifier=keyid
2.5.29.27=critical,ASN1:INTEGER:2
[without_key_id]
2.5.29.20=ASN1:INTEGER:2
[clients_only]
issuingDistributionPoint=critical,@scope
[scope]
onlyuser=TRUE
"""


def add_list(authority: str, kind: str, hours: int, *revocations: str) -> None:
    """Appends a list to all.crl. It is valid for 100 hours, from the given number of hours after its CA was created."""
    pathlib.Path("ca.conf").write_text(LISTS)
    tool = f"openssl ca -config ca.conf -cert {authority}.crt -keyfile {authority}.key"
    created = os.stat(f"{authority}.crt").st_mtime
    begin, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(created + h * 3600)) for h in (hours, hours + 100))
    shell(": >index;" + "".join(f"{tool} -revoke {words};" for words in revocations) +
          f"{tool} -gencrl -crlexts {kind} -crl_lastupdate {begin} -crl_nextupdate {end} >>all.crl")


@suite("soak")
def test_several_lists_of_one_authority() -> None:
    with company():
        issue("twice", "root", CA)
        clients = {"ours": ("valid", "in_base", "in_delta", "resumed", "in_old_list"), "twice": ("first", "second", "early"),
                   "root": ("direct", "in_scope")}
        for authority, names in clients.items():
            for name in names:
                issue(name, authority)
        add_list("ours", "complete", -200, "in_old_list.crt")
        add_list("ours", "complete", -2, "in_base.crt", "resumed.crt -crl_reason certificateHold")
        add_list("ours", "delta", -1, "in_delta.crt", "resumed.crt -crl_reason removeFromCRL")
        add_list("twice", "complete", -1, "first.crt")
        add_list("twice", "complete", -1, "second.crt")
        add_list("twice", "delta", 1, "early.crt")  # the CA's clock is ahead
        add_list("root", "clients_only", -1, "in_scope.crt")
        with Served(listener=MUTUAL, tls_certificate="node.chain", tls_key="node.key", tls_client_ca="root.crt",
                    tls_client_crl="all.crl") as n:
            at = n.listener()
            accepted = {name for names in clients.values() for name in names if gets_in(at, name)}
            assert accepted == {"valid", "resumed", "in_old_list", "direct"}, accepted
            assert "revocation list" not in str(n.status()["alarms"])  # the one that has expired is replaced


@suite("soak")
def test_several_lists_of_authorities_with_one_name() -> None:
    with company():
        for authority in ("old", "new", "unlisted"):
            issue(authority, "root", CA, subject="/CN=clients")
            for name in ("valid", "revoked"):
                issue(f"{authority}-{name}", authority)
        for authority in ("old", "new"):
            revoke(authority, f"{authority}-revoked")  # without a key identifier
        shell("cat old.crl new.crl >all.crl")
        with Served(listener=MUTUAL, tls_certificate="node.chain", tls_key="node.key", tls_client_ca="root.crt",
                    tls_client_crl="all.crl") as n:
            at = n.listener()
            names = ("old-valid", "old-revoked", "new-valid", "new-revoked", "unlisted-valid")
            accepted = {name for name in names if gets_in(at, name)}
            assert accepted == {"old-valid", "new-valid"}, accepted


@suite("soak")
def test_several_lists_above_an_intermediate_anchor() -> None:
    with company():
        issue("alice", "ours")
        revoke("ours")
        shell("cp ours.crl all.crl")
        add_list("root", "without_key_id", -2)
        node = {"listener": MUTUAL, "tls_certificate": "node.chain", "tls_key": "node.key", "tls_client_ca": "ours.crt",
                "tls_client_crl": "all.crl"}
        with Served(**node) as n:
            assert gets_in(n.listener(), "alice")
        add_list("root", "without_key_id", -1, "ours.crt")
        with Served(**node) as n:
            assert not gets_in(n.listener(), "alice")


@suite("soak")
def test_several_lists_end_only_an_earlier_suspension() -> None:
    with company():
        names = "resumed", "stolen", "held_again"
        for name in names:
            issue(name, "ours")
        add_list("ours", "delta", -3, *(f"{name}.crt -crl_reason removeFromCRL" for name in names))
        add_list("ours", "without_key_id", -2, "stolen.crt -crl_reason keyCompromise", "held_again.crt -crl_reason certificateHold")
        add_list("ours", "next_delta", -1)
        with Served(listener=MUTUAL, tls_certificate="node.chain", tls_key="node.key", tls_client_ca="root.crt",
                    tls_client_crl="all.crl") as n:
            assert [name for name in names if gets_in(n.listener(), name)] == ["resumed"]


@suite("soak")
def test_a_certificate_that_is_not_valid_yet() -> None:
    with company():
        pathlib.Path("ca.conf").write_text("[ca]\ndefault_ca=it\n[it]\ndatabase=index\nserial=serial\npolicy=any\n"
                                           "[any]\ncommonName=supplied\n")
        shell(""": >index; openssl req -new -key node.key -subj /CN=node -out node.csr
            openssl ca -config ca.conf -batch -cert ours.crt -keyfile ours.key -md sha256 -rand_serial -outdir . -notext \
                -startdate 20900101000000Z -enddate 20910101000000Z -in node.csr -out future.crt""")
        with Served(listener=TLS, tls_certificate="future.crt", tls_key="node.key") as n:
            assert "is not valid before 2090-01-01" in str(n.status()["alarms"]), n.status()["alarms"]


@suite("soak")
def test_limits_name_the_client() -> None:
    with company(), Served(listener=TLS, tls_certificate="node.chain", tls_key="node.key", cores=4, idle_timeout="3s",
                           write_timeout="1s") as n:
        at = n.listener()
        shell(f"yes $(printf %01000d 0) | head -n 12000 | kcat -P -b {at} -t t -p 0 -X security.protocol=ssl "
              "-X ssl.ca.location=root.crt")
        host, port = at.split(":")
        fetch = struct.pack(">hhihiiiibih1siiqi", 1, 4, 1, -1, -1, 0, 1, 1 << 25, 0, 1, 1, b"t", 1, 0, 0, 1 << 25)
        for sent, told in ((struct.pack(">i", 1 << 30), "request refused"),
                           (struct.pack(">i", len(fetch)) + fetch, '"limit":"idle-timeout"')):
            context = ssl.create_default_context(cafile="root.crt")
            with context.wrap_socket(socket.create_connection((host, int(port)), 60), server_hostname=host) as s:
                address = f'"from":"{host}:{s.getsockname()[1]}"'
                s.sendall(sent)
                wait(lambda address=address: address in n.log(), seen=n.log)
                assert any(address in line and told in line for line in n.log().splitlines()), n.log()


def test_larger_curves() -> None:
    with company():
        for curve in ("P-384", "P-521"):
            issue(curve, "ours", "subjectAltName=IP:127.0.0.1", curve=curve)
        with Served(listener=MUTUAL, tls_certificate="P-384.chain", tls_key="P-384.key", tls_client_ca="root.crt") as n:
            for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
                for client in ("node", "P-384", "P-521"):
                    assert gets_in(n.listener(), client, version), (client, version, n.log())


def test_long_subjects() -> None:
    """Two subjects that differ only in their last byte are two principals."""
    def subject(first: str, units: int) -> tuple[str, str]:
        parts = [f"O={first}", *(f"OU={str(i) * 60}" for i in range(units)), "CN=orders"]
        return "/" + "/".join(parts), ",".join(reversed(parts))

    with company():
        for name, first, units in (("medium", "a", 2), ("long", "a", 7), ("twin", "b", 7), ("huge", "a", 9)):
            issue(name, "ours", subject=subject(first, units)[0])
        granted = [subject("a", 2)[1], subject("a", 7)[1]]
        assert [len(name) for name in granted] == [141, 461]
        with Served(listener=MUTUAL, tls_certificate="node.chain", tls_key="node.key", tls_client_ca="root.crt",
                    admin_tls="optional", admin_certificates="optional") as n:
            n.writ("apply", "-f", "-", stdin=f"{{kind: Grant, name: long, principals: {granted}, role: administrator}}")
            n.writ("access", "on")
            at, admin = n.listener(), n.status()["admin"].replace("http:", "https:")
            assert not gets_in(at, "huge")
            wait(lambda: "add a rule to certificate-principal" in n.log(), seen=n.log)
            for name, code in (("medium", 0), ("long", 0), ("twin", 1)):
                done = subprocess.run(["kcat", "-P", "-b", at, "-t", "t", "-X", "security.protocol=ssl", "-X", "ssl.ca.location=root.crt",
                                       "-X", f"ssl.certificate.location={name}.chain", "-X", f"ssl.key.location={name}.key"],
                                      input="one\n", capture_output=True, text=True, timeout=120, check=False)
                assert done.returncode == code and (not code or "authorization failed" in done.stderr), (name, done.stderr)
                shell(f"cat {name}.chain {name}.key >own.pem")
                run("user", "add", name, "--server", admin, "--ca", "root.crt", "--client-certificate", "own.pem", code=code)
            audit = n.writ("audit", "-o", "json")
            assert all(name in audit for name in granted), audit


FORMS = r"""
    secret="-passout file:password"
    openssl pkcs8 -topk8 -in node.key $secret -out encrypted.key
    openssl pkcs8 -topk8 -in node.key $secret -outform der -out encrypted.der
    openssl ec -in node.key -aes256 $secret -out traditional.key
    openssl pkey -in node.key -outform der -out key.der
    store="openssl pkcs12 -export -in node.chain -inkey node.key"
    $store $secret -out node.p12; $store $secret -legacy -out legacy.p12; $store -passout pass: -out open.p12
    openssl pkcs12 -export -nokeys -in root.crt $secret -out trust.p12
    for name in node ours root; do openssl x509 -in $name.crt -outform der -out $name.der; done
    cat node.der ours.der >chain.der
    openssl crl2pkcs7 -nocrl -certfile node.chain -out chain.p7b
    cat root.crt node.crt ours.crt >mixed.crt
    for name in node ours; do printf '\357\273\277'; sed 's/$/\r/' $name.crt; done >windows.crt
    printf '\357\273\277for-this-test\r\n' >windows.password
    echo another >wrong.password
    printf '\376\355\376\355\0\0\0\2' >node.jks
    head -n 3 node.key >half.key
    openssl req -new -key node.key -subj /CN=node -out node.csr
    iconv -t utf-16 node.crt | head -c 201 >wide.crt
"""


def test_formats_are_used() -> None:
    with company():
        shell(FORMS)
        for certificate, key, authority in (("mixed.crt", "encrypted.key", "root.der"), ("node.p12", "node.p12", "trust.p12"),
                                            ("legacy.p12", "legacy.p12", "root.crt"), ("chain.der", "key.der", "root.crt"),
                                            ("chain.p7b", "encrypted.der", "root.crt"), ("windows.crt", "traditional.key", "root.crt"),
                                            ("open.p12", "open.p12", "root.crt")):
            with Served(listener=MUTUAL, tls_certificate=certificate, tls_key=key, tls_client_ca=authority,
                        tls_key_password_file="windows.password") as n:
                assert gets_in(n.listener(), "node"), (certificate, n.log())
                shown = shell(f"openssl s_client -connect {n.listener()} </dev/null || true")
                assert re.findall(r"^ \d s:CN ?= ?(\w+)", shown, re.MULTILINE)[:2] == ["node", "ours"], shown


def test_formats_on_the_command_line() -> None:
    with company():
        shell(FORMS)
        with Served(admin_tls="on", admin_certificates="required", tls_certificate="node.chain", tls_key="node.key",
                    tls_client_ca="root.crt") as n:
            words = ["get", "topics", "--server", n.status()["admin"], "--ca", "ours.der", "--client-certificate", "node.p12"]
            run(*words, WRIT_TOKEN=n.token(), WRIT_CLIENT_KEY_PASSWORD_FILE="password")
            assert "set WRIT_CLIENT_KEY_PASSWORD_FILE" in run(*words, WRIT_TOKEN=n.token(), code=3)


def test_causes_are_named() -> None:
    with company():
        shell(FORMS)
        for certificate, key, password, cause in (
                ("node.crt", "encrypted.key", "", "tls-key encrypted.key: the key is encrypted: set tls-key-password-file"),
                ("node.crt", "encrypted.der", "wrong.password", "the password in wrong.password does not open it"),
                ("node.crt", "encrypted.key", "absent", "tls-key-password-file: absent: No such file"),
                ("node.p12", "node.p12", "", "encrypted PKCS#12 store: set tls-key-password-file"),
                ("node.p12", "node.p12", "wrong.password", "does not open it"),
                ("node.crt", "trust.p12", "password", "certificates, but no private key"),
                ("node.jks", "node.jks", "password", "keytool -importkeystore"),
                ("node.crt", "ours.key", "", "the key does not belong to any of the certificates"),
                ("node.crt", "half.key", "", "damaged or incomplete"),
                ("node.csr", "node.key", "", "CERTIFICATE REQUEST"),
                ("node.key", "node.crt", "", "no usable certificate"),
                ("wide.crt", "node.key", "", "text; save it as UTF-8")):
            more = {"tls_key_password_file": password} if password else {}
            why = Served(listener=TLS, tls_certificate=certificate, tls_key=key, **more).failure()
            assert cause in why, (certificate, key, why)


@suite("soak")
def test_an_unreadable_key_is_an_alarm_until_it_is_fixed() -> None:
    obeys_modes = ["setpriv", "--bounding-set", "-dac_override,-dac_read_search"] if os.geteuid() == 0 else []
    with company():
        issue("renewed", "ours", "subjectAltName=IP:127.0.0.1", days=400)
        with Served(*obeys_modes, listener=TLS, tls_certificate="node.chain", tls_key="node.key") as n:
            def metric(name: str) -> float:
                with urllib.request.urlopen(n.status()["admin"] + "/metrics", timeout=60) as response:
                    return float(re.findall(rf"^writ_tls_{name} (.*)", response.read().decode(), re.MULTILINE)[0])

            first = metric("certificate_expiry_seconds")
            assert "certificate" not in str(n.status()["alarms"]) and metric("reload_failed") == 0
            assert first - metric("certificate_renewal_seconds") == 30 * 86400 / 4
            shell("chmod 0 renewed.key; mv renewed.key node.key; mv renewed.chain node.chain")
            wait(lambda: "tls-key node.key: Permission denied" in str(n.status()["alarms"]), seen=n.log)
            assert metric("reload_failed") == 1 and gets_in(n.listener())
            os.chmod("node.key", 0o600)
            wait(lambda: "certificate" not in str(n.status()["alarms"]), seen=n.log)
            assert metric("reload_failed") == 0 and metric("certificate_expiry_seconds") > first
            assert metric("certificate_expiry_seconds") - metric("certificate_renewal_seconds") == 14 * 86400


if __name__ == "__main__":
    main(sys.modules[__name__])

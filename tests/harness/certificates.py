#!/usr/bin/python3
"""certificates.py DIR: certificates for tests of TLS, as files in PEM.

NAME.crt (with what stands between it and its authority) and NAME.key for each of:
  server          localhost and 127.0.0.1, by an authority below the root
  renewed         the same, another key
  server-old      the same, ended yesterday
  server-other    for another host
  server-client   only for client authentication
  server-lapsed   with an expired copy of its intermediate
  server-bare     without its intermediate
  server-direct   by the root itself
  alice, bob      clients: CN=alice,OU=shop,O=Example
  alice-old       ended yesterday
  stranger        CN=alice, too, of an authority that nobody trusts
and ca.crt, the root; stranger-ca.crt.
"""

import datetime
import ipaddress
import pathlib
import sys

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

DAY = datetime.timedelta(days=1)
NOW = datetime.datetime.now(datetime.UTC).replace(tzinfo=None)


def subject(name, unit=None):
    parts = [x509.NameAttribute(NameOID.ORGANIZATION_NAME, "Example")]
    if unit:
        parts.append(x509.NameAttribute(NameOID.ORGANIZATIONAL_UNIT_NAME, unit))
    return x509.Name([*parts, x509.NameAttribute(NameOID.COMMON_NAME, name)])


class Authority:
    def __init__(self, name, parent=None):
        self.name = subject(name)
        self.key = ec.generate_private_key(ec.SECP256R1())
        self.chain = []
        signer = parent or self
        self.certificate = signer.sign(self.name, self.key.public_key(), NOW + 365 * DAY, authority=True)
        if parent:
            self.chain = [self.certificate, *parent.chain]

    def sign(self, name, key, until, authority=False, hosts=(), usage=None):
        builder = (
            x509.CertificateBuilder()
            .subject_name(name)
            .issuer_name(self.name)
            .public_key(key)
            .serial_number(x509.random_serial_number())
            .not_valid_before(NOW - 10 * DAY)
            .not_valid_after(until)
            .add_extension(x509.BasicConstraints(ca=authority, path_length=None), critical=True)
            .add_extension(x509.SubjectKeyIdentifier.from_public_key(key), critical=False)
            .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(self.key.public_key()), critical=False)
        )
        if usage:
            builder = builder.add_extension(x509.ExtendedKeyUsage([usage]), critical=False)
        if hosts:
            builder = builder.add_extension(x509.SubjectAlternativeName(hosts), critical=False)
        return builder.sign(self.key, hashes.SHA256())

    def write(self, folder, file, name, unit=None, hosts=(), until=NOW + 90 * DAY, usage=None):
        key = ec.generate_private_key(ec.SECP256R1())
        own = self.sign(subject(name, unit), key.public_key(), until, hosts=hosts, usage=usage)
        (folder / f"{file}.crt").write_bytes(b"".join(pem(c) for c in [own, *self.chain]))
        (folder / f"{file}.key").write_bytes(
            key.private_bytes(
                serialization.Encoding.PEM,
                serialization.PrivateFormat.PKCS8,
                serialization.NoEncryption(),
            )
        )


def pem(certificate):
    return certificate.public_bytes(serialization.Encoding.PEM)


def make(folder):
    folder = pathlib.Path(folder)
    folder.mkdir(parents=True, exist_ok=True)
    here = [x509.DNSName("localhost"), x509.IPAddress(ipaddress.ip_address("127.0.0.1"))]
    root = Authority("root")
    nodes, strangers = Authority("nodes", root), Authority("strangers")
    (folder / "ca.crt").write_bytes(pem(root.certificate))
    (folder / "stranger-ca.crt").write_bytes(pem(strangers.certificate))
    nodes.write(folder, "server", "broker", hosts=here)
    nodes.write(folder, "renewed", "broker", hosts=here)
    nodes.write(folder, "server-old", "broker", hosts=here, until=NOW - DAY)
    nodes.write(folder, "server-other", "broker", hosts=[x509.DNSName("elsewhere.example")])
    nodes.write(folder, "server-client", "broker", hosts=here, usage=ExtendedKeyUsageOID.CLIENT_AUTH)
    nodes.chain = [root.sign(nodes.name, nodes.key.public_key(), NOW - DAY, authority=True)]
    nodes.write(folder, "server-lapsed", "broker", hosts=here)
    nodes.chain = []
    nodes.write(folder, "server-bare", "broker", hosts=here)
    root.write(folder, "server-direct", "broker", hosts=here)
    root.write(folder, "alice", "alice", "shop")
    root.write(folder, "bob", "bob", "shop")
    root.write(folder, "alice-old", "alice", "shop", until=NOW - DAY)
    strangers.write(folder, "stranger", "alice", "shop")


if __name__ == "__main__":
    make(sys.argv[1])

"""Certificates, and a door with TLS in front of a plain server: made by a test, on loopback."""
import datetime
import ipaddress
import os
import socket
import ssl
import threading
from typing import Self

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID


class Authority:
    """Signs certificates; its own is the file `path`."""

    def __init__(self, folder: str, name: str = "authority") -> None:
        self.folder, self.name = folder, name
        self.key = ec.generate_private_key(ec.SECP256R1())
        self.certificate = self._sign(name, self.key, [], 3600, authority=True)
        self.path = os.path.join(folder, name + ".pem")
        with open(self.path, "wb") as f:
            f.write(self.certificate.public_bytes(serialization.Encoding.PEM))

    def _sign(self, subject: str, key: ec.EllipticCurvePrivateKey, names: list[str], ends_in_s: int,
              authority: bool = False) -> x509.Certificate:
        def name_of(text: str) -> x509.Name:
            return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, text)])

        now = datetime.datetime.now(datetime.UTC)
        made = (x509.CertificateBuilder().subject_name(name_of(subject)).issuer_name(name_of(self.name))
                .public_key(key.public_key()).serial_number(x509.random_serial_number())
                .not_valid_before(now - datetime.timedelta(hours=2))
                .not_valid_after(now + datetime.timedelta(seconds=ends_in_s))
                .add_extension(x509.BasicConstraints(ca=authority, path_length=None), critical=True)
                # Python 3.13 requires the key identifiers and the authority's key usage.
                .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
                .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(self.key.public_key()), critical=False))
        if authority:
            made = made.add_extension(x509.KeyUsage(
                digital_signature=True, content_commitment=False, key_encipherment=False, data_encipherment=False,
                key_agreement=False, key_cert_sign=True, crl_sign=True, encipher_only=False, decipher_only=False), critical=True)
        if names:
            made = made.add_extension(x509.SubjectAlternativeName([general_name(n) for n in names]), critical=False)
        return made.sign(self.key, hashes.SHA256())

    def issue(self, subject: str, *names: str, ends_in_s: int = 3600) -> str:
        """A file in PEM with a new certificate and its key."""
        key = ec.generate_private_key(ec.SECP256R1())
        path = os.path.join(self.folder, f"{subject}-{os.urandom(4).hex()}.pem")
        with open(path, "wb") as f:
            f.write(self._sign(subject, key, list(names), ends_in_s).public_bytes(serialization.Encoding.PEM))
            f.write(key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8,
                                      serialization.NoEncryption()))
        return path


def general_name(text: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(text))
    except ValueError:
        return x509.DNSName(text)


class Door:
    """with Door("127.0.0.1:9192", certificate) as d: d.url leads there over TLS."""

    def __init__(self, target: str, certificate: str, client_authority: str = "") -> None:
        host, port = target.rsplit(":", 1)
        self.target = (host, int(port))
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(certificate)
        if client_authority:
            self.context.verify_mode = ssl.CERT_REQUIRED
            self.context.load_verify_locations(client_authority)
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"https://127.0.0.1:{self.listener.getsockname()[1]}"

    def __enter__(self) -> Self:
        threading.Thread(target=self._accept, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self) -> None:
        while True:
            try:
                plain, _ = self.listener.accept()
            except OSError:
                return
            threading.Thread(target=self._serve, args=(plain,), daemon=True).start()

    def _serve(self, plain: socket.socket) -> None:
        """One thread for both ways: a TLS connection is not for two at once."""
        plain.settimeout(30)
        try:
            with self.context.wrap_socket(plain, server_side=True) as outside, \
                    socket.create_connection(self.target) as inside:
                outside.settimeout(0.002)
                inside.settimeout(0.002)
                while pump(outside, inside) and pump(inside, outside):
                    pass
        except OSError:  # refused certificates are what some tests want
            plain.close()


def pump(source: socket.socket, sink: socket.socket) -> bool:
    """False at the end."""
    try:
        data = source.recv(65536)
    except (TimeoutError, ssl.SSLWantReadError):
        return True
    sink.settimeout(30)
    sink.sendall(data)
    sink.settimeout(0.002)
    return bool(data)

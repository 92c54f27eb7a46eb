"""A listener with TLS and logins on each node, and what a client needs to come in by it: certificates, tokens
of an issuer, and the settings in the words of librdkafka and of Java."""
import os
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "harness"), str(ROOT / "tests" / "system")]
import certificates
from support import issuer
from support.ports import port_stem

USER, ADMINISTRATOR = "alice", "ada"  # with one password
MECHANISMS = {"scram-sha-512": "SCRAM-SHA-512", "scram-sha-256": "SCRAM-SHA-256", "plain": "PLAIN"}
WAYS = (*MECHANISMS, "oauthbearer", "certificate")
# Who comes by the plain listener looks at things for the driver; alice has what an application has.
RIGHTS = """
{kind: Grant, name: administrators, principals: [ada], role: administrator}
---
{kind: Grant, name: driver, principals: [anonymous], operations: [read, describe], topics: ["*"], groups: ["*"]}
---
{kind: Grant, name: applications, principals: [alice], role: owner, topics: [free.*], groups: ["*"], transactional_ids: ["*"]}
"""


class Door:
    """One for a cluster: `settings` go to its nodes, `environment` to a client."""

    def __init__(self, folder: str) -> None:
        self.folder = pathlib.Path(folder)
        certificates.make(self.folder)
        self.base = port_stem()
        self.issuer = issuer.Issuer(lifetime_s=3600)
        self.issuer.__enter__()
        self.password = ""

    def close(self) -> None:
        self.issuer.__exit__()

    def settings(self) -> list[str]:
        listener = (f"outside=127.0.0.1:{self.base}%i advertise=localhost:{self.base}%i tls=on certificates=optional "
                    "login=plain,scram-sha-256,scram-sha-512,oauthbearer")
        return [f"listener={listener}", f"tls-certificate={self.folder}/server.crt", f"tls-key={self.folder}/server.key",
                f"tls-client-ca={self.folder}/ca.crt", "certificate-principal=RULE:^CN=(.*?),.*$/$1/",
                f"oauth-issuer={self.issuer.url}", "oauth-audience=writ"]

    def environment(self, way: str, hurry: bool = False, ca: str = "ca", certificate: str = USER,
                    password: str = "", user: str = USER) -> dict[str, str]:
        """As it should be, or with a wrong password, or with files of these names. In a hurry who does not get in
        gives up soon; Java needs longer to begin."""
        files = f"{way}-{ca}-{certificate}-{password}-{user}"
        ca = str(self.folder / f"{ca}.crt")
        env = {"CLIENTS_BOOTSTRAP": ",".join(f"localhost:{self.base}{i}" for i in (1, 2, 3)), "CLIENTS_CA": ca}
        rdkafka = {"security.protocol": "ssl" if way == "certificate" else "sasl_ssl", "ssl.ca.location": ca}
        java = {"security.protocol": rdkafka["security.protocol"].upper(), "ssl.truststore.type": "PEM",
                "ssl.truststore.location": ca}
        if way == "certificate":
            own = self.folder / certificate
            env |= {"CLIENTS_CERTIFICATE": f"{own}.crt", "CLIENTS_CERTIFICATE_KEY": f"{own}.key"}
            rdkafka |= {"ssl.certificate.location": f"{own}.crt", "ssl.key.location": f"{own}.key"}
            both = own.with_suffix(".pem")
            both.write_text(own.with_suffix(".key").read_text() + own.with_suffix(".crt").read_text())
            java |= {"ssl.keystore.type": "PEM", "ssl.keystore.location": str(both)}
        elif way == "oauthbearer":
            env |= {"CLIENTS_MECHANISM": "OAUTHBEARER", "CLIENTS_TOKEN": self.issuer.token(user)}
            rdkafka["sasl.mechanism"] = java["sasl.mechanism"] = "OAUTHBEARER"
            java |= {"sasl.oauthbearer.token.endpoint.url": self.issuer.url + "/token",
                     "sasl.login.callback.handler.class":
                         "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
                     "sasl.jaas.config": "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "
                                         f'clientId="{user}" clientSecret="secret";'}
            env["JAVA_TOOL_OPTIONS"] = f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={self.issuer.url}/token"
        else:
            mechanism, password = MECHANISMS[way], password or self.password
            env |= {"CLIENTS_MECHANISM": mechanism, "CLIENTS_USER": user, "CLIENTS_PASSWORD": password}
            rdkafka |= {"sasl.mechanism": mechanism, "sasl.username": user, "sasl.password": password}
            module = "plain.PlainLoginModule" if way == "plain" else "scram.ScramLoginModule"
            java |= {"sasl.mechanism": mechanism, "sasl.jaas.config":
                     f'org.apache.kafka.common.security.{module} required username="{user}" password="{password}";'}
        if hurry:
            rdkafka["message.timeout.ms"] = "10000"
            java |= {"max.block.ms": "30000", "delivery.timeout.ms": "30000", "request.timeout.ms": "20000"}
        env["KCAT_CONFIG"] = self.write(files + ".rdkafka", rdkafka)
        env["CLIENTS_PROPERTIES"] = self.write(files + ".properties", java)
        return env

    def write(self, name: str, settings: dict[str, str]) -> str:
        path = self.folder / name
        path.write_text("".join(f"{k}={v}\n" for k, v in settings.items()), encoding="utf-8")
        return os.fspath(path)

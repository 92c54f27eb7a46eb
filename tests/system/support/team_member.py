"""A node as teams meet it in production: with the edition, access control and logins.

    with MemberNode() as n:
        shell = n.admit("shop")      # variables with which writ, curl and kcat log in as the member sam
"""
import pathlib
from typing import Any

from support.events_node import EventsNode
from support.ports import port_stem
from support.users import PASSWORD, user, writ

MEMBER = "sam"


class MemberNode(EventsNode):
    def __init__(self, *flags: str) -> None:
        self.inside = f"127.0.0.1:{port_stem()}1"
        super().__init__("--set", f"listener=inside={self.inside} login=plain", *flags)

    def admit(self, team: str) -> dict[str, str]:
        """Does what an administrator does for a new team, and no more: there is no Grant and no Producer."""
        self.change("PUT", f"/v1/users/{MEMBER}", {"password": PASSWORD})
        policies = self.http("GET", "/v1/policies")[1]["items"]  # a prefix has only one
        policy = next((p["document"] for p in policies if p["document"]["prefix"] == f"{team}."), {"name": team})
        self.change("POST", "/v1/apply", {"documents": [
            {"kind": "Team", "name": team, "members": [MEMBER]}, {**policy, "kind": "Policy", "prefix": f"{team}.", "owner": team}]})
        writ(self, "access", "on", "--accept", "no-administrator")
        pathlib.Path(self.base, ".curlrc").write_text(f'user = "{user(MEMBER)}"\n', "utf-8")
        config = pathlib.Path(self.base, "kcat.conf")
        config.write_text("".join(f"{name}={value}\n" for name, value in kafka_login(MEMBER).items()), "utf-8")
        return {"WRIT_SERVER": self.me["admin"], "WRIT_TOKEN": user(MEMBER), "WRIT_EVENTS": self.url(), "BOOTSTRAP": self.inside,
                "CURL_HOME": self.base, "KCAT_CONFIG": str(config)}

    def administrator(self) -> dict[str, str]:
        return {"WRIT_SERVER": self.me["admin"], "WRIT_TOKEN": self.status["token"]}

    def kcat_as(self, name: str, *words: str, **more: Any) -> Any:
        """The last -b counts."""
        login = [word for pair in kafka_login(name).items() for word in ("-X", "=".join(pair))]
        return self.kcat("-b", self.inside, *login, *words, **more)


def kafka_login(name: str) -> dict[str, str]:
    """librdkafka's settings."""
    return {"security.protocol": "sasl_plaintext", "sasl.mechanism": "PLAIN", "sasl.username": name, "sasl.password": PASSWORD}

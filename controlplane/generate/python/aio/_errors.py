"""The exceptions. The class of a failed send tells whether the record can be in the topic."""
from __future__ import annotations


class SendError(Exception):
    """A record was not confirmed."""


class Rejected(SendError):
    """The record is not in the topic, because of a verdict.

    `code` is the verdict, such as "payload.invalid". `rule` is the place in the contract, such as
    "value.schema#minimum". `path` is the field as a JSON Pointer, such as "/total", or the name of
    a header. Both are empty if the verdict has none.
    """

    def __init__(self, code: str, detail: str, path: str = "", rule: str = "") -> None:
        super().__init__(code, detail, path, rule)
        self.code, self.detail, self.path, self.rule = code, detail, path, rule

    def __str__(self) -> str:
        place = f" at {self.path}" if self.path else ""
        rule = f" ({self.rule})" if self.rule else ""
        return f"{self.code}{place}: {self.detail}{rule}"


class Quarantined(Rejected):
    """The record is in the topic's quarantine, from which an operator can redrive it."""


class NotSent(SendError):
    """The record is not stored, because the cluster was unavailable. It can be sent again."""


class Unconfirmed(SendError):
    """The record may or may not be stored. Sending it again can duplicate it, unless the contract has `once`."""


class DeadLetter(Exception):
    """A handler raises it to send its record to the group's dead letters without a retry. The text is the reason."""


class Undecodable(Exception):
    """A stored key or value does not fit the generated type."""

    _payload: object = None  # if it is a message that this package lacks: the value, in no message's class


def unknown_message(why: str, payload: object) -> Undecodable:
    error = Undecodable(why)
    error._payload = payload
    return error

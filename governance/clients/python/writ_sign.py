"""Signs and verifies Kafka records for Writ (docs/reference/signatures.md): one detached JWS in the record
header SIGNATURE_HEADER. Install it (`pip install ./governance/clients/python`), or copy this file; needs
`cryptography` (Debian: python3-cryptography). SPDX-License-Identifier: Apache-2.0

    signer = Signer.from_file("shop.key")                       # made by `writ key new --out`
    headers = [("tenant", tenant)]
    signature = signer.sign("shop.orders.placed", key, value, headers, cover=["tenant"])
    producer.send(topic, key=key, value=value, headers=headers + [(SIGNATURE_HEADER, signature)])

    signatures = signer.sign_many([(topic, key, value, headers), ...])    # one signature for a group of records

    keys = Keys("http://broker-1:9192")                         # who wrote it, whatever brokers did with it
    keys.verify(record.topic, record.key, record.value, record.headers)["kid"]

    refusal(error).action                                       # what to do about a refused record

Sign when sending: the broker compares the signature's time with its own.
"""
import base64
import binascii
import datetime
import hashlib
import http.client
import json
import os
import re
import ssl
import struct
import threading
import time
import urllib.error
import urllib.request
from typing import Any, Callable, Dict, Iterable, List, NamedTuple, Optional, Sequence, Tuple, Union

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey

__all__ = ["GROUP_MAX", "SIGNATURE_HEADER", "Keys", "KeysUnavailable", "Refusal", "Refused", "Signer", "context",
           "refusal", "verify"]
SIGNATURE_HEADER = "x-jws-signature"
Headers = Iterable[Tuple[str, Optional[bytes]]]  # as old Pythons write it: 3.6 loads the file
FindKey = Callable[[str, int], Optional[bytes]]
Record = Tuple[str, Optional[bytes], Optional[bytes], Headers]  # topic, key, value, headers
GROUP_MAX = 1024
_SHAPE = re.compile(rb"([A-Za-z0-9_-]+)\.\.([A-Za-z0-9_-]{86})(?:~([A-Za-z0-9_-]{62,488}))?", re.ASCII)
_URL_SAFE = bytes.maketrans(b"+/", b"-_")
_dumps = json.JSONEncoder(separators=(",", ":"), ensure_ascii=False).encode
_MEMBERS = {"alg", "b64", "crit", "kid", "iat", "jti", "ctx"}


class Refused(Exception):
    """The signature does not hold. code: malformed, algorithm, key-unknown, context or invalid; of
    Keys.verify also missing, duplicate, key-inactive or key-revoked."""

    def __init__(self, code: str, why: str) -> None:
        super().__init__(f"{code}: {why}")
        self.code = code


def _b64(data: bytes) -> bytes:
    return binascii.b2a_base64(data).translate(_URL_SAFE, b"=\n")


def _unb64(text: bytes) -> bytes:
    try:
        data: Optional[bytes] = base64.urlsafe_b64decode(text + b"=" * (-len(text) % 4))
    except (binascii.Error, ValueError):
        data = None
    if data is None or _b64(data) != text:  # unused bits must be zero
        raise Refused("malformed", "not base64url")
    return data


def _lp(data: Optional[bytes]) -> bytes:
    return b"\xff\xff\xff\xff" if data is None else struct.pack(">I", len(data)) + data


def context(topic: str, key: Optional[bytes], value: Optional[bytes], headers: Headers,
            cover: Iterable[str]) -> bytes:
    """SHA-256 over topic, key, null-ness and the covered headers."""
    headers = list(headers)
    text = b"ctx1" + _lp(topic.encode()) + _lp(key) + (b"\1" if value is None else b"\0")
    for name in cover:
        values = [v for n, v in headers if n == name]
        text += _lp(name.encode()) + struct.pack(">I", len(values)) + b"".join(map(_lp, values))
    return hashlib.sha256(text).digest()


def _tree(nodes: List[bytes]) -> Tuple[bytes, List[bytes]]:
    """The root over these leaf hashes, and the path of each leaf (RFC 9162, section 2.1)."""
    if len(nodes) == 1:
        return nodes[0], [b""]
    odd = nodes[-1:] if len(nodes) % 2 else []  # a node without a sibling moves up unchanged
    root, above = _tree([hashlib.sha256(b"\1" + a + b).digest() for a, b in zip(nodes[::2], nodes[1::2])] + odd)
    paired = len(nodes) - len(odd)
    return root, [nodes[i ^ 1] + above[i >> 1] for i in range(paired)] + above[paired >> 1:]


class Signer:
    """Signs with one Ed25519 key. kid is "<producer>/<key>"."""

    def __init__(self, kid: str, seed: bytes) -> None:
        self.kid = kid
        self._key = Ed25519PrivateKey.from_private_bytes(seed)

    @classmethod
    def from_file(cls, path: Union[str, "os.PathLike[str]"], kid: Optional[str] = None) -> "Signer":
        """Reads a JWK (RFC 8037) such as `writ key new --out FILE` writes."""
        with open(path, "rb") as file:
            jwk = json.load(file)
        if jwk.get("kty") != "OKP" or jwk.get("crv") != "Ed25519" or "d" not in jwk:
            raise ValueError(f"{path} is not a secret Ed25519 key (JWK, kty OKP)")
        return cls(kid or jwk["kid"], _unb64(jwk["d"].encode()))

    def sign(self, topic: str, key: Optional[bytes], value: Optional[bytes], headers: Headers = (),
             cover: Sequence[str] = (), *, iat: Optional[int] = None, jti: Optional[bytes] = None) -> bytes:
        """The header's value as bytes. key and value: bytes or None, as given to the client;
        headers: (name, bytes or None) in record order; cover: names that the signature binds."""
        members = b'"crit":["b64"],"kid":%s,"iat":%d,"jti":"%s","ctx":"%s"' % (
            _dumps(self.kid).encode(), time.time() * 1000 if iat is None else iat, _b64(jti or os.urandom(12)),
            _b64(context(topic, key, value, headers, cover)))
        return self._jws(members, cover, value or b"")

    def sign_many(self, records: Iterable[Record], cover: Sequence[str] = (), *, iat: Optional[int] = None,
                  jti: Optional[Sequence[bytes]] = None) -> List[bytes]:
        """The header's value for each record, with one signature for every GROUP_MAX records. A record is
        (topic, key, value, headers), as for sign. The contracts need `signing.groups: allow`. jti: 12 bytes for
        each record, if the application chooses the ids."""
        todo = list(records)
        if jti is None:
            random = os.urandom(12 * len(todo))
            jti = [random[i:i + 12] for i in range(0, len(random), 12)]
        elif len(jti) != len(todo) or any(len(one) != 12 for one in jti):
            raise ValueError("jti must have 12 bytes for each record")
        made: List[bytes] = []
        for at in range(0, len(todo), GROUP_MAX):
            group = todo[at:at + GROUP_MAX]
            heads = [one + context(topic, key, value, headers or (), cover)
                     for one, (topic, key, value, headers) in zip(jti[at:at + GROUP_MAX], group)]
            root, paths = _tree([hashlib.sha256(b"\0" + h + (r[2] or b"")).digest() for h, r in zip(heads, group)])
            members = b'"crit":["b64","leaves"],"kid":%s,"iat":%d,"leaves":%d' % (
                _dumps(self.kid).encode(), time.time() * 1000 if iat is None else iat, len(group))
            jws = self._jws(members, cover, root) + b"~"
            made += [jws + _b64(i.to_bytes(2, "big") + heads[i] + paths[i]) for i in range(len(group))]
        return made

    def _jws(self, members: bytes, cover: Sequence[str], payload: bytes) -> bytes:
        """members: some of the protected header, as JSON text."""
        covered = b',"sh":' + _dumps(list(cover)).encode() if cover else b""
        text = b'{"alg":"EdDSA","b64":false,%s%s}' % (members, covered)
        if len(text) > 512:
            raise ValueError("key id and covered header names are too long")
        head = _b64(text)
        return head + b".." + _b64(self._key.sign(head + b"." + payload))


def _unique(pairs: List[Tuple[str, Any]]) -> Dict[str, Any]:
    if len(dict(pairs)) != len(pairs):
        raise ValueError("a member twice")
    return dict(pairs)


def _levels(leaves: int, index: int) -> List[int]:
    """The levels at which this leaf's branch has a sibling."""
    return [level for level in range(10) if (index >> level) ^ 1 <= (leaves - 1) >> level]


def _take_proof(p: Dict[str, Any], proof: bytes) -> None:
    """Validates the proof of a group signature, and adds its jti and ctx to the protected header."""
    leaves, index = p.get("leaves"), int.from_bytes(proof[:2], "big")
    if "jti" in p or "ctx" in p or not isinstance(leaves, int) or leaves is True or not index < leaves <= GROUP_MAX:
        raise Refused("malformed", "the protected header does not match the proof")
    if len(proof) != 46 + 32 * len(_levels(leaves, index)):
        raise Refused("malformed", "the path has the wrong length")
    p["jti"], p["ctx"] = _b64(proof[2:14]).decode(), _b64(proof[14:46]).decode()


def _root(leaves: int, proof: bytes, value: bytes) -> bytes:
    index = int.from_bytes(proof[:2], "big")
    node = hashlib.sha256(b"\0" + proof[2:46] + value).digest()
    for i, level in enumerate(_levels(leaves, index)):
        sibling = proof[46 + 32 * i:78 + 32 * i]
        node = hashlib.sha256(b"\1" + (sibling + node if index >> level & 1 else node + sibling)).digest()
    return node


def _decode(signature: bytes) -> Tuple[Dict[str, Any], bytes, bytes, bytes]:
    match = _SHAPE.fullmatch(signature) if len(signature) <= 1536 else None
    if match is None:
        raise Refused("malformed", "not a detached JWS: protected..signature")
    text, sig = _unb64(match[1]), _unb64(match[2])
    try:
        p = json.loads(text.decode(), object_pairs_hook=_unique)
    except (ValueError, RecursionError) as error:
        raise Refused("malformed", f"the protected header: {error}") from None
    if not isinstance(p, dict) or len(text) > 512:
        raise Refused("malformed", "the protected header is no object of at most 512 bytes")
    if isinstance(p.get("alg"), str) and p["alg"] not in ("EdDSA", "Ed25519"):
        raise Refused("algorithm", p["alg"])
    sh = p.get("sh", [])
    proof = _unb64(match[3] or b"")
    if proof:
        _take_proof(p, proof)

    def member(name: str) -> str:
        return p[name] if isinstance(p[name], str) else ""

    if (not _MEMBERS <= p.keys() or not member("alg") or p["b64"] is not False
            or p["crit"] != (["b64", "leaves"] if proof else ["b64"]) or not 0 < len(member("kid")) <= 128
            or type(p["iat"]) is not int or not 0 <= p["iat"] < 2**53
            or len(member("jti")) != 16 or len(member("ctx")) != 43 or not isinstance(sh, list)
            or len(sh) > 16 or not all(isinstance(n, str) for n in sh) or len(set(sh)) < len(sh)):
        raise Refused("malformed", "a member of the protected header is missing or wrong")
    _unb64(p["jti"].encode())
    return p, match[1], sig, proof


def verify(signature: bytes, topic: str, key: Optional[bytes], value: Optional[bytes], headers: Headers,
           find_key: FindKey) -> Dict[str, Any]:
    """Raises Refused, or returns the protected header (kid, iat, jti, ...). find_key(kid, iat_ms)
    returns the 32 bytes of the public key that was valid at that time, or None."""
    p, head, sig, proof = _decode(signature)
    public = find_key(p["kid"], p["iat"])
    if public is None:
        raise Refused("key-unknown", p["kid"])
    if _unb64(p["ctx"].encode()) != context(topic, key, value, headers, p.get("sh", [])):
        raise Refused("context", "made for another topic, key or header value")
    payload = _root(p["leaves"], proof, value or b"") if proof else value or b""
    try:
        Ed25519PublicKey.from_public_bytes(public).verify(sig, head + b"." + payload)
    except InvalidSignature:
        raise Refused("invalid", "does not fit the value and the key") from None
    return p


class KeysUnavailable(Exception):
    """No node told the keys: nothing is known of the signature. Try again later."""


class _Stay(urllib.request.HTTPRedirectHandler):
    """The token goes to the servers that were named, and nowhere else."""

    def redirect_request(self, *_: Any) -> None:
        return None


def _ms(text: Optional[str]) -> Optional[int]:
    """2026-12-01T00:00:00.000Z in milliseconds."""
    if text is None:
        return None
    since = datetime.datetime.strptime(text, "%Y-%m-%dT%H:%M:%S.%fZ") - _EPOCH
    return since // datetime.timedelta(milliseconds=1)


_EPOCH = datetime.datetime(1970, 1, 1)
_KID = re.compile(r"([A-Za-z0-9_.-]+)/([A-Za-z0-9_.-]+)", re.ASCII)
_ANSWER_MAX = 1 << 20


class _Known(NamedTuple):
    """A producer's keys, as the cluster told them."""

    keys: Dict[str, Dict[str, Any]]
    asked: float
    missed: float = -1e9  # when it was asked again for a key that was not there


class Keys:
    """Verifies records with the public keys that the cluster has. May be shared by threads.

    servers: admin addresses of one node or several ("http://broker-1:9192"); the first that answers counts.
    A producer's keys are asked for once in max_age seconds, so a revocation is seen after that time at the
    latest; a key that is new at once. The keys of `most` producers are kept.
    ca_file: a PEM file with the authorities to trust for https://, in place of the system's. context: all TLS
    settings instead, for example with a client certificate.
    """

    def __init__(self, servers: Union[str, Iterable[str]], token: Optional[str] = None, *, max_age: float = 60,
                 timeout: float = 5, most: int = 1000, ca_file: Union[str, "os.PathLike[str]", None] = None,
                 context: Optional[ssl.SSLContext] = None) -> None:
        if ca_file is not None:
            if context is not None:
                raise ValueError("give ca_file or context, not both")
            context = ssl.create_default_context(cafile=os.fspath(ca_file))
        self._servers = [s.rstrip("/") for s in ([servers] if isinstance(servers, str) else servers)]
        self._headers = {"Authorization": "Bearer " + token} if token else {}
        self._max_age, self._timeout, self._most = max_age, timeout, most
        self._known: Dict[str, _Known] = {}
        self._lock = threading.Lock()
        self._http = urllib.request.build_opener(_Stay(), urllib.request.HTTPSHandler(context=context))

    def verify(self, topic: str, key: Optional[bytes], value: Optional[bytes],
               headers: Optional[Headers]) -> Dict[str, Any]:
        """Verifies a record as a consumer got it, with its signature among its headers. Returns the
        signature's protected header: kid says who wrote the record, iat when. Raises Refused, or
        KeysUnavailable when no node answers."""
        headers = list(headers or ())
        found = [v for n, v in headers if n == SIGNATURE_HEADER]
        if len(found) != 1:
            raise Refused("duplicate" if found else "missing", f"{len(found)} headers {SIGNATURE_HEADER}")
        return verify(found[0] or b"", topic, key, value, headers, self._find)

    def _find(self, kid: str, iat: int) -> Optional[bytes]:
        parts = _KID.fullmatch(kid)
        if not parts or parts[1] in (".", ".."):
            return None
        found = self._key(parts[1], parts[2])
        if found is None:
            return None
        first, last, revoked = (_ms(found.get(n)) for n in ("not_before", "not_after", "revoked_at"))
        if revoked is not None and iat >= revoked:
            raise Refused("key-revoked", f"{kid} was revoked before this was signed")
        if (first is not None and iat < first) or (last is not None and iat > last):
            raise Refused("key-inactive", f"{kid} was not valid when this was signed")
        return _unb64(found["public_key"].encode())

    def _key(self, producer: str, key: str) -> Optional[Dict[str, Any]]:
        with self._lock:
            now = time.monotonic()
            known = self._known.get(producer)
            if known is None or now - known.asked >= self._max_age:
                known = self._remember(producer, _Known(self._ask(producer), now))
            elif key not in known.keys and now - known.missed >= 1:  # it may be new
                known = self._remember(producer, _Known(self._ask(producer), now, now))
            return known.keys.get(key)

    def _remember(self, producer: str, known: _Known) -> _Known:
        self._known.pop(producer, None)  # to the end: the oldest go first
        self._known[producer] = known
        if len(self._known) > self._most:
            del self._known[next(iter(self._known))]
        return known

    def _ask(self, producer: str) -> Dict[str, Dict[str, Any]]:
        faults = []
        for server in self._servers:
            request = urllib.request.Request(f"{server}/v1/producers/{producer}/keys", headers=self._headers)
            try:
                with self._http.open(request, timeout=self._timeout) as answer:
                    return {k["id"]: k for k in json.loads(answer.read(_ANSWER_MAX))["items"]}
            except urllib.error.HTTPError as error:
                with error:
                    if error.code == 404:
                        return {}  # no such producer
                    faults.append(f"{server}: {error}")
            except (OSError, http.client.HTTPException, ValueError, KeyError, TypeError) as error:
                faults.append(f"{server}: {error}")
        raise KeysUnavailable("; ".join(faults) or "no server was named")


class Refusal(NamedTuple):
    """What the broker said of a refused record, and what to do."""

    action: str  #: again, later, one by one, new producer, dead letter, never, ask the ledger, stop
    code: str = ""  #: the verdict, "payload.invalid" (docs/reference/verdicts.md); "" when the client does not tell it
    path: str = ""  #: the place in the record: "/total", or a header's name
    detail: str = ""  #: "must be >= 0"
    topic: str = ""
    version: int = 0  #: of the contract

    @property
    def retry(self) -> bool:
        """May the same record be accepted when it is sent again?"""
        return self.action in ("again", "later", "one by one", "new producer")


# Generated from the broker's table by make-verdicts.
_VERDICTS_FAMILIES = ("access|catalogue|header|key|object|once|payload|rate|record|rule|schema|"
                      "signature|timestamp|tombstone|topic|type|write")
_VERDICTS_DEAD_LETTER = "header|key|once|payload|record|rule|object.invalid|object.not-allowed"
_VERDICTS_LATER = "catalogue|rate"
_VERDICTS_NEVER = "signature.replayed"
# End of the generated lists.
_MESSAGE = r"(?<![\w.-])((?:{})\.[a-z-]+)(?: at (.+?))?: (.*?)(?: \((?:contract|topic) ([\w.-]+)(?: v(\d+))?\)){}\s*$"
_VERDICT = re.compile(_MESSAGE.format(_VERDICTS_FAMILIES, "?"), re.ASCII | re.DOTALL)
# A family of a later release is recognized by the contract or topic at the end of its message.
_NEWER_VERDICT = re.compile(_MESSAGE.format("[a-z]+", ""), re.ASCII | re.DOTALL)
_LATER = {2, 5, 6, 7, 8, 13, 19, 20, 41, 56, 74, 75, 89, 100, -184, -185, -187, -192, -195}
_NEW_PRODUCER = {45, 47, 59, -150}


def _listed(names: str, verdict: str) -> bool:
    return not {verdict, verdict.split(".")[0]}.isdisjoint(names.split("|"))


def _action(number: Optional[int], text: str, verdict: str, together: int, retriable: bool) -> str:
    if "part of a batch" in text or number == -138:
        return "again"  # another record of its batch is at fault
    if together > 1 and number in (10, 87):
        return "one by one"  # one of them is at fault, the others are good
    if _listed(_VERDICTS_NEVER, verdict):
        return "never"  # it is stored already
    if verdict:
        return ("dead letter" if _listed(_VERDICTS_DEAD_LETTER, verdict)
                else "later" if _listed(_VERDICTS_LATER, verdict) else "stop")
    if number in (87, -1):  # -1: clients that do not know 87
        return "ask the ledger"
    if number == 10:
        return "dead letter"
    if number in _NEW_PRODUCER:
        return "new producer"
    return "later" if number in _LATER or (retriable and number != 3) else "stop"


def _number(error: object) -> Tuple[Optional[int], bool]:
    """Kafka's error number in a client's exception, and whether the client calls it retriable."""
    inner = next(iter(getattr(error, "args", ())), None)
    if callable(getattr(inner, "code", None)):  # confluent_kafka.KafkaException
        error = inner
    if isinstance(error, OSError) or type(error).__name__.endswith("TimeoutError"):
        return None, True  # an errno of OSError is none of Kafka's; aiokafka does not call its time-outs retriable
    code, retriable = getattr(error, "code", None), getattr(error, "retriable", False)
    return (code() if callable(code) else getattr(error, "errno", None),
            bool(retriable() if callable(retriable) else retriable))


def refusal(error: object, message: Optional[str] = None, together: int = 1) -> Refusal:
    """What to do about a record that was not accepted. error: what the Kafka client raised or handed to the
    callback (kafka-python, aiokafka, confluent-kafka), or Kafka's error number with the message. together:
    how many records share this outcome, when the client does not tell one from the other.

    again: another record of its batch was at fault. later: the cluster could not take it now. one by one:
    one of those sent together is at fault. new producer: this one is at its end. dead letter: it breaks the
    contract and will tomorrow. never: it is stored already. ask the ledger: the client hides the reason,
    `writ rejections` has it. stop: keys, grants, clocks or topics; a person must change something.
    """
    number, retriable = (error, False) if isinstance(error, int) else _number(error)
    text = message if message is not None else "" if isinstance(error, int) else str(error)
    found = _VERDICT.search(text) or _NEWER_VERDICT.search(text)
    code, path, detail, topic, version = found.groups("") if found else ("",) * 5
    return Refusal(_action(number, text, code, together, retriable), code, path, detail, topic, int(version or 0))

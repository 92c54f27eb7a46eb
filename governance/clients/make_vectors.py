#!/usr/bin/python3
"""Makes vectors.json, the shared test vectors of record signatures (docs/reference/signatures.md).

An implementation of its own: hashlib and python3-cryptography, none of the helpers beside it and
none of Writ's C. Run it after a change of the specification: ./make_vectors.py > vectors.json
"""
import base64
import hashlib
import json
import struct
import sys

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

L = 2**252 + 27742317777372353535851937790883648493  # the group's order
IAT = 1795597380123


def b64(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def unb64(text):
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


def lp(data):
    return b"\xff\xff\xff\xff" if data is None else struct.pack(">I", len(data)) + data


def context(topic, key, value, headers, names):
    text = b"ctx1" + lp(topic.encode()) + lp(key) + (b"\1" if value is None else b"\0")
    for name in names:
        values = [v for n, v in headers if n == name]
        text += lp(name.encode()) + struct.pack(">I", len(values)) + b"".join(map(lp, values))
    return hashlib.sha256(text).digest()


class Key:
    def __init__(self, kid, seed):
        self.kid, self.seed = kid, seed
        self.private = Ed25519PrivateKey.from_private_bytes(seed)
        self.public = self.private.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)


# The first is the key of RFC 8037, appendix A.1.
KEYS = [
    Key("shop/main", unb64("nWGxne_9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A")),
    Key("shop/k\"2\"", hashlib.sha256(b"the second key").digest()),
]


def record(topic, key, value, headers=()):
    return {"topic": topic, "key": key, "value": value, "headers": list(headers)}


def protected(r, key, jti, names=(), **changes):
    p = {"alg": "EdDSA", "b64": False, "crit": ["b64"], "kid": key.kid, "iat": IAT,
         "jti": b64(jti),
         "ctx": b64(context(r["topic"], r["key"], r["value"], r["headers"], names))}
    if names:
        p["sh"] = list(names)
    p.update(changes)
    return {k: v for k, v in p.items() if v is not ...}


def sign(r, key, text):
    head = b64(text.encode())
    return head + ".." + b64(key.private.sign(head.encode() + b"." + (r["value"] or b"")))


def compact(p):
    return json.dumps(p, separators=(",", ":"), ensure_ascii=False)


def written(r):
    e = lambda x: None if x is None else base64.b64encode(x).decode()
    return {"topic": r["topic"], "key": e(r["key"]), "value": e(r["value"]),
            "headers": [[n, e(v)] for n, v in r["headers"]]}


def tree_hash(leaves):
    """MTH of RFC 9162, section 2.1.1, written as there."""
    if len(leaves) == 1:
        return hashlib.sha256(b"\0" + leaves[0]).digest()
    k = 1 << (len(leaves) - 1).bit_length() - 1
    return hashlib.sha256(b"\1" + tree_hash(leaves[:k]) + tree_hash(leaves[k:])).digest()


def tree_path(m, leaves):
    """PATH of RFC 9162, section 2.1.3.1."""
    if len(leaves) == 1:
        return b""
    k = 1 << (len(leaves) - 1).bit_length() - 1
    if m < k:
        return tree_path(m, leaves[:k]) + tree_hash(leaves[k:])
    return tree_path(m - k, leaves[k:]) + tree_hash(leaves[:k])


class Group:
    def __init__(self, seed, records, key=KEYS[0], names=(), **changes):
        self.records, self.key, self.names = records, key, list(names)
        self.jti = [hashlib.sha256(b"%s %d" % (seed, i)).digest()[:12] for i in range(len(records))]
        self.ctx = [context(r["topic"], r["key"], r["value"], r["headers"], names) for r in records]
        self.leaves = [j + c + (r["value"] or b"") for j, c, r in zip(self.jti, self.ctx, records)]
        p = {"alg": "EdDSA", "b64": False, "crit": ["b64", "leaves"], "kid": key.kid, "iat": IAT,
             "leaves": len(records), "sh": self.names or ..., **changes}
        self.root = tree_hash(self.leaves)
        self.jws = sign({"value": self.root}, key, compact({k: v for k, v in p.items() if v is not ...}))

    def path(self, i):
        return tree_path(i, self.leaves)

    def header(self, i, **changes):
        part = {"jws": self.jws, "index": i, "jti": self.jti[i], "ctx": self.ctx[i], "path": self.path(i), **changes}
        return part["jws"] + "~" + b64(struct.pack(">H", part["index"]) + part["jti"] + part["ctx"] + part["path"])


def orders(n):
    return [record("shop.orders", b"o-%d" % i, b'{"n":%d}' % i, [("trace", b"t-%d" % i)]) for i in range(n)]


def groups():
    mixed = [record("a", None, None), record("b", b"", b""), record("a", b"k", bytes(range(256)), [("h", None)]),
             record("c", b"k", b"v", [("h", b"1"), ("x", b""), ("h", b"2")])]
    made = {f"{n} records": Group(b"size %d" % n, orders(n)) for n in (1, 2, 3, 5, 7, 13)}
    made["several topics, nulls and covered headers"] = Group(b"mixed", mixed, KEYS[1], ["h", "absent"])
    made["equal records"] = Group(b"equal", orders(1) * 2)
    return [{"name": name, "kid": g.key.kid, "iat": IAT, "sh": g.names, "records": list(map(written, g.records)),
             "jti": list(map(b64, g.jti)), "headers": [g.header(i) for i in range(len(g.records))]}
            for name, g in made.items()]


def group_threats():
    """Each is derived from the group "7 records", so that a verifier can be tested with that root in its cache."""
    r = orders(7)
    g, other, covered = Group(b"size 7", r), Group(b"other", r), Group(b"covered", r, names=["trace"])
    variant = lambda **c: Group(b"size 7", r, **c).header(2)
    unsigned = lambda **c: g.header(2, jws=Group(b"size 7", r, **c).jws.split("..")[0] + ".." + g.jws.split("..")[1])
    flip = lambda data, at: data[:at] + bytes([data[at] ^ 1]) + data[at + 1:]
    moved = {**r[2], "topic": "shop.refunds"}
    single = sign({"value": g.root}, KEYS[0], compact(protected(record("t", None, g.root), KEYS[0], g.jti[0])))
    inner = tree_hash(g.leaves[4:5]) + tree_hash(g.leaves[5:6])  # what the parent of leaves 4 and 5 hashes
    cases = [
        ("a path moved to another record", "context", r[3], g.header(2)),
        ("a path moved to another record with the same key", "invalid", {**r[2], "value": r[3]["value"]}, g.header(2)),
        ("a path moved to another record, with its context", "invalid", r[3], g.header(3, path=g.path(2))),
        ("a path moved to another index", "invalid", r[2], g.header(2, index=3)),
        ("a path moved to another tree", "invalid", r[2], g.header(2, jws=other.jws)),
        ("a path taken from another tree", "invalid", r[2], g.header(2, path=other.path(2))),
        ("a path moved to another topic", "context", moved, g.header(2)),
        ("a path moved to another topic, with its context", "invalid", moved,
         g.header(2, ctx=context("shop.refunds", moved["key"], b"", [], []))),
        ("a covered header altered", "context", {**r[2], "headers": [("trace", b"x")]}, covered.header(2)),
        ("a new jti for a replay", "invalid", r[2], g.header(2, jti=flip(g.jti[2], 0))),
        *((f"hash {i} of the path altered", "invalid", r[2], g.header(2, path=flip(g.path(2), 32 * i))) for i in range(3)),
        ("a path truncated by a hash", "malformed", r[2], g.header(2, path=g.path(2)[:-32])),
        ("a path truncated by a byte", "malformed", r[2], g.header(2, path=g.path(2)[:-1])),
        ("an empty path", "malformed", r[2], g.header(2, path=b"")),
        ("a path too long by a hash", "malformed", r[6], g.header(6, path=g.path(6) + bytes(32))),
        ("a path too long by a byte", "malformed", r[2], g.header(2, path=g.path(2) + b"\0")),
        ("a path too long for any group", "malformed", r[2], g.header(2, path=bytes(32 * 40))),
        ("an inner node presented as a leaf", "malformed", {**r[4], "value": inner[44:]},
         g.header(4, jti=inner[:12], ctx=inner[12:44], path=g.path(4)[32:])),
        ("an index beyond the group", "malformed", r[6], g.header(6, index=7)),
        ("an index with a high bit", "malformed", r[2], g.header(2, index=0x8002)),
        ("the size altered", "invalid", r[2], unsigned(leaves=8)),
        ("the time altered", "invalid", r[2], unsigned(iat=IAT + 1)),
        ("another key's signature", "invalid", r[2], variant(key=KEYS[1]).replace(
            Group(b"size 7", r, KEYS[1]).jws.split("..")[0], g.jws.split("..")[0])),
        ("a root presented as a single signature", "malformed", record("t", None, g.root), g.jws),
        ("a single signature presented as a root", "malformed", r[2], g.header(2, jws=single)),
        ("an empty proof", "malformed", r[2], g.jws + "~"),
        ("a proof without its context", "malformed", r[2], g.header(2, ctx=b"", path=b"")),
        ("two proofs", "malformed", r[2], g.header(2) + "~" + g.header(3).split("~")[1]),
        ("a padded proof", "malformed", r[2], g.header(2) + "=="),
        ("unused bits set in the proof", "malformed", r[2], g.header(2)[:-1] + chr(ord(g.header(2)[-1]) + 1)),
        ("alg none", "algorithm", r[2], variant(alg="none")),
        *((f"leaves {json.dumps(n)}", "malformed", r[2], variant(leaves=n)) for n in (0, -1, 1025, 7.5, "7", True, None)),
        ("no leaves", "malformed", r[2], variant(leaves=...)),
        ("leaves not critical", "malformed", r[2], variant(crit=["b64"])),
        ("crit in another order", "malformed", r[2], variant(crit=["leaves", "b64"])),
        ("jti in the protected header", "malformed", r[2], variant(jti=b64(g.jti[2]))),
        ("ctx in the protected header", "malformed", r[2], variant(ctx=b64(g.ctx[2]))),
    ]
    return [{"name": name, "status": status, "record": written(rec), "kid": KEYS[0].kid, "lax": False,
             "header": header} for name, status, rec, header in cases]


def main():
    order = record("shop.orders.placed", b"o-1", b'{"id":"o-1","total":12.5}',
                   [("traceparent", b"00-aa-bb-01"), ("other", b"x")])
    jti = lambda n: hashlib.sha256(b"jti%d" % n).digest()[:12]
    accept, refuse = [], []

    def good(name, r, key=KEYS[0], names=(), text=None):
        j = jti(len(accept))
        p = protected(r, key, j, names)
        accept.append({"name": name, "record": written(r), "kid": key.kid, "iat": IAT,
                       "jti": b64(j), "sh": list(names), "exact": text is None,
                       "header": sign(r, key, compact(p) if text is None else text(p))})

    # A verifier on a general JSON reader may take these: RFC 7515 (section 4) lets it use the last
    # of two members. Writ does not.
    lax = {"a member twice", "a member twice, escaped", "an unknown member twice",
           "a lone surrogate", "nested too deep"}

    def bad(name, status, r, header, key=KEYS[0]):
        refuse.append({"name": name, "status": status, "record": written(r), "kid": key.kid,
                       "lax": name in lax, "header": header})

    good("a keyed JSON record", order)
    good("RFC 7797's detached payload", record("money", None, b"$.02"))
    good("no key, empty value", record("t", None, b""))
    good("empty key, null value", record("t", b"", None))
    good("null key, null value", record("t", None, None))
    good("a covered header", order, names=["traceparent"])
    good("a covered header that is absent", order, names=["absent"])
    good("headers twice, null and empty", record("t", b"k", b"v", [
        ("a", b"1"), ("b", None), ("a", b"2"), ("b", b""), ("c", b"3")]), names=["b", "a"])
    good("names beyond ASCII", record("t", "\u00e4".encode(), b"\x00\xff", [("\u20ac\U0001f600", b"1")]),
         names=["\u20ac\U0001f600"])
    good("a kid to escape", order, key=KEYS[1])
    good("10 kB", record("big", b"k", bytes(range(256)) * 40))
    good("alg Ed25519 (RFC 9864)", order, text=lambda p: compact({**p, "alg": "Ed25519"}))
    good("members in another order, spaces", order,
         text=lambda p: json.dumps(dict(reversed(list(p.items()))), indent=1))
    good("escaped member names and values", order,
         text=lambda p: compact(p).replace('"alg":"EdDSA"', '"\\u0061lg":"Ed\\u0044SA"'))
    good("unknown members", order,
         text=lambda p: compact({**p, "x": [{"y": [1.5e3, None, True]}, -0.1], "typ": "writ"}))

    good("leaves, which version 1 ignores", order, text=lambda p: compact({**p, "leaves": "x"}))

    p = protected(order, KEYS[0], jti(100))
    h = sign(order, KEYS[0], compact(p))
    head, sig = h.split("..")
    text = compact(p)
    variant = lambda **c: sign(order, KEYS[0], compact({k: v for k, v in {**p, **c}.items()
                                                        if v is not ...}))
    for name, header in {
        "empty": "", "not a JWS": "hello", "one dot": head + "." + sig,
        "three dots": head + "..." + sig, "a payload inside": head + ".e30." + sig,
        "padded signature": h + "==", "short signature": h[:-1],
        "unused bits set": h[:-1] + chr(ord(h[-1]) + 1), "plus and slash": head + ".." + "+/" + sig[2:],
        "no protected header": ".." + sig, "a space": " " + h,
        "not JSON": sign(order, KEYS[0], text[:-1]), "an array": sign(order, KEYS[0], "[]"),
        "bytes after": sign(order, KEYS[0], text + "x"),
        "a member twice": sign(order, KEYS[0], text[:-1] + ',"iat":%d}' % IAT),
        "a member twice, escaped": sign(order, KEYS[0], text[:-1] + ',"\\u0069at":%d}' % IAT),
        "an unknown member twice": sign(order, KEYS[0], text[:-1] + ',"x":1,"x":1}'),
        "a lone surrogate": sign(order, KEYS[0], text[:-1] + ',"x":"\\ud800"}'),
        "nested too deep": sign(order, KEYS[0], text[:-1] + ',"x":' + "[" * 20 + "]" * 20 + "}"),
        "a leading zero": sign(order, KEYS[0], text[:-1] + ',"x":01}'),
        "a raw newline": sign(order, KEYS[0], text[:-1] + ',"x":"\n"}'),
        "too long": sign(order, KEYS[0], text[:-1] + ',"x":"' + "y" * 400 + '"}'),
        "no alg": variant(alg=...), "no b64": variant(b64=...), "no crit": variant(crit=...),
        "no kid": variant(kid=...), "no iat": variant(iat=...), "no jti": variant(jti=...),
        "no ctx": variant(ctx=...),
        "b64 true": variant(b64=True), "b64 as text": variant(b64="false"),
        "crit empty": variant(crit=[]), "crit with more": variant(crit=["b64", "exp"]),
        "crit other": variant(crit=["exp"]), "crit as text": variant(crit="b64"),
        "iat as text": variant(iat=str(IAT)), "iat negative": variant(iat=-1),
        "iat with a fraction": variant(iat=IAT + 0.5), "iat above 2^53": variant(iat=2**53),
        "jti short": variant(jti="abc"), "jti long": variant(jti="a" * 20),
        "ctx short": variant(ctx="AA"), "kid empty": variant(kid=""), "kid a number": variant(kid=1),
        "sh a text": variant(sh="a"), "sh twice": variant(sh=["a", "a"]),
        "sh a number": variant(sh=[1]), "sh too many": variant(sh=[chr(97 + i) for i in range(17)]),
    }.items():
        bad(name, "malformed", order, header)
    for alg in ["none", "HS256", "ES256", "RS256", "Ed448", "eddsa", ""]:
        bad("alg " + (alg or "empty"), "algorithm", order, variant(alg=alg))
    moved = lambda **c: {**order, **c}
    bad("another topic", "context", moved(topic="shop.orders.paid"), h)
    for part in (".retry-1.g", ".dead.g"):  # an ordinary topic can have such a name
        bad("a topic that ends in " + part, "context", moved(topic=order["topic"] + part), h)
    bad("another key", "context", moved(key=b"o-2"), h)
    bad("the key taken away", "context", moved(key=None), h)
    bad("an empty value made null", "context", record("t", None, None),
        sign(record("t", None, b""), KEYS[0], compact(protected(record("t", None, b""), KEYS[0], jti(101)))))
    covered = sign(order, KEYS[0], compact(protected(order, KEYS[0], jti(102), ["traceparent"])))
    bad("a covered header altered", "context",
        moved(headers=[("traceparent", b"00-aa-cc-01")]), covered)
    bad("a covered header taken away", "context", moved(headers=[]), covered)
    bad("a covered header added", "context",
        moved(headers=order["headers"] + [("traceparent", b"2")]), covered)
    bad("the value altered", "invalid", moved(value=b'{"id":"o-1","total":12.6}'), h)
    bad("the value longer", "invalid", moved(value=order["value"] + b" "), h)
    bad("another key's signature", "invalid", order, sign(order, KEYS[1], text))
    bad("the signature altered", "invalid", order,
        head + ".." + b64(bytes([unb64(sig)[0] ^ 1]) + unb64(sig)[1:]))
    raw = unb64(sig)
    s = int.from_bytes(raw[32:], "little") + L
    bad("S above the group's order", "invalid", order,
        head + ".." + b64(raw[:32] + s.to_bytes(32, "little")))
    json.dump({"about": "Made by make_vectors.py; docs/reference/signatures.md says what they mean.",
               "keys": [{"kid": k.kid, "seed": b64(k.seed), "public": b64(k.public)} for k in KEYS],
               "accept": accept, "refuse": refuse, "groups": groups(), "group_threats": group_threats()},
              sys.stdout, indent=1)
    print()


main()

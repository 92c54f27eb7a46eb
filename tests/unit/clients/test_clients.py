"""The Python helper against the shared vectors: test_clients.py FOLDER (governance/clients)."""
import base64
import json
import sys

sys.path.insert(0, sys.argv[1] + "/python")
try:
    import writ_sign
except ModuleNotFoundError as error:
    print(f"skipped: {error} (install python3-cryptography)")
    sys.exit(77)


def unb64url(text):
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


def record(r):
    plain = lambda x: None if x is None else base64.b64decode(x)
    return (r["topic"], plain(r["key"]), plain(r["value"]), [(n, plain(v)) for n, v in r["headers"]])


def status(header, r, find_key):
    try:
        writ_sign.verify(header.encode(), *record(r), find_key)
        return "ok"
    except writ_sign.Refused as refused:
        return refused.code


vectors = json.load(open(sys.argv[1] + "/vectors.json"))
public = {k["kid"]: unb64url(k["public"]) for k in vectors["keys"]}
seeds = {k["kid"]: unb64url(k["seed"]) for k in vectors["keys"]}
find = lambda kid, iat: public.get(kid)
checks = 0

for v in vectors["accept"]:
    assert status(v["header"], v["record"], find) == "ok", v["name"]
    assert status(v["header"], v["record"], lambda kid, iat: None) == "key-unknown", v["name"]
    if v["exact"]:
        made = writ_sign.Signer(v["kid"], seeds[v["kid"]]).sign(
            *record(v["record"]), v["sh"], iat=v["iat"], jti=unb64url(v["jti"]))
        assert made.decode() == v["header"], v["name"]
    checks += 1
for v in vectors["refuse"] + vectors["group_threats"]:
    got = status(v["header"], v["record"], find)
    assert got == v["status"] or (v["lax"] and got == "ok"), (v["name"], got)
    checks += 1

# What it makes with its own clock and randomness holds, and never twice alike.
signer = writ_sign.Signer("shop/main", seeds["shop/main"])
one, two = (signer.sign("t", b"k", b"v", [("a", b"1")], ["a"]) for _ in range(2))
assert one != two
p = writ_sign.verify(one, "t", b"k", b"v", [("a", b"1")], find)
assert p["kid"] == "shop/main" and p["sh"] == ["a"]
print(f"{checks} vectors")
assert checks > 75

for g in vectors["groups"]:
    made = writ_sign.Signer(g["kid"], seeds[g["kid"]]).sign_many(
        map(record, g["records"]), g["sh"], iat=g["iat"], jti=list(map(unb64url, g["jti"])))
    assert [m.decode() for m in made] == g["headers"], g["name"]
    assert [writ_sign.verify(m, *record(r), find)["jti"] for m, r in zip(made, g["records"])] == g["jti"], g["name"]
many = [("t", None, b"%d" % i, []) for i in range(writ_sign.GROUP_MAX + 1)]
told = [writ_sign.verify(m, *r, find) for m, r in zip(signer.sign_many(many), many)]
assert [p["leaves"] for p in told[-2:]] == [1024, 1] and len({p["jti"] for p in told}) == len(many)
assert signer.sign_many([]) == []

# What it makes of refusals.
cases = json.load(open(sys.argv[1] + "/refusals.json"))["cases"]
for c in cases:
    r = writ_sign.refusal(c["number"], c["message"], c["together"])
    for name in ("action", "retry", "code", "path", "detail", "topic", "version"):
        assert getattr(r, name) == c[name], (c["message"], name, getattr(r, name))
print(f"{len(cases)} refusals")
assert len(cases) > 20
assert writ_sign.refusal(ConnectionError(10, "reset")).action == "later"
assert writ_sign.refusal(ValueError("no record")).action == "stop"

"""Random tokens, whole and damaged: does governance/jwt say what joserfc says?

jwt_tokens.py PROGRAM [SEED [COUNT]]
"""
import json
import random
import subprocess
import sys
import tempfile
from typing import Any

from joserfc import jwk, jws, jwt
from joserfc.errors import JoseError

NOW = 1_700_000_000
ALGORITHMS = {"RS256": "RSA", "RS384": "RSA", "RS512": "RSA", "PS256": "RSA", "PS384": "RSA", "PS512": "RSA",
              "ES256": "P-256", "ES384": "P-384", "ES512": "P-521", "EdDSA": "Ed25519"}
MAKE: dict[str, Any] = {"RSA": lambda kid: jwk.RSAKey.generate_key(2048, {"kid": kid}),
                        "Ed25519": lambda kid: jwk.OKPKey.generate_key("Ed25519", {"kid": kid})}
CLAIMS = jwt.JWTClaimsRegistry(now=NOW, leeway=0, iss={"essential": True, "value": "https://issuer"},
                               aud={"essential": True, "value": "writ"}, exp={"essential": True},
                               sub={"essential": True})


def make_keys() -> tuple[dict[str, Any], dict[str, Any]]:
    """What signs, by algorithm; strangers have the same names."""
    def one(kind: str, kid: str) -> Any:
        return MAKE[kind](kid) if kind in MAKE else jwk.ECKey.generate_key(kind, {"kid": kid})
    kinds = sorted(set(ALGORITHMS.values()))
    ours, strangers = ({kind: one(kind, kind) for kind in kinds} for _ in range(2))
    return ours, strangers


def make_token(r: random.Random, ours: dict[str, Any], strangers: dict[str, Any]) -> tuple[str, Any]:
    """And the one key that joserfc must be told, for a token that names none."""
    algorithm = r.choice(list(ALGORITHMS))
    kind = ALGORITHMS[algorithm]
    claims: dict[str, Any] = {"iss": "https://issuer", "aud": "writ", "sub": "alice", "exp": NOW + 60}
    if r.random() < 0.5:
        name, value = r.choice([
            ("iss", "https://other"), ("aud", ["a", "writ"]), ("aud", ["a"]), ("aud", "writ2"), ("exp", NOW + 1),
            ("exp", NOW - 1), ("nbf", NOW), ("nbf", NOW + 1), ("nbf", NOW - 1), ("iat", NOW - 5), ("iat", NOW + 5),
            ("sub", "zoë"), ("other", {"deep": [1, 2, {"a": None}]}), ("sub", None), ("exp", None), ("aud", None)])
        claims[name] = value
        if value is None:
            del claims[name]
    keys = strangers if r.random() < 0.1 else ours
    named = r.random() < 0.8
    header = {"alg": algorithm} | ({"kid": kind} if named else {})
    token: str = jws.serialize_compact(header, json.dumps(claims).encode(), keys[kind], algorithms=[algorithm])
    if r.random() < 0.2:
        at = r.randrange(len(token) - 2)  # the last letter has bits that do not count
        token = token[:at] + r.choice("ABCabc012-_.") + token[at + 1:]
    return token, None if named else ours[kind]


def judge(token: str, keys: Any) -> str | None:
    try:
        decoded = jwt.decode(token, keys, algorithms=list(ALGORITHMS))
        CLAIMS.validate(decoded.claims)
    except (JoseError, ValueError):  # also what is no JSON, no UTF-8, no key of the set
        return None
    return str(decoded.claims["sub"])


def main() -> int:
    program, seed, count = sys.argv[1], int((sys.argv[2:] or ["1"])[0]), int((sys.argv[3:] or ["1000"])[0])
    r = random.Random(seed)
    ours, strangers = make_keys()
    keys = jwk.KeySet(list(ours.values()))
    tokens = [make_token(r, ours, strangers) for _ in range(count)]
    with tempfile.NamedTemporaryFile("w", suffix=".json") as f:
        json.dump(keys.as_dict(private=False), f)
        f.flush()
        answers = subprocess.run([program, f.name, str(NOW)], input="".join(token + "\n" for token, _ in tokens), text=True, check=True,
                                 stdout=subprocess.PIPE).stdout.splitlines()
    assert len(answers) == count
    passed = failed = good = 0
    for (token, key), answer in zip(tokens, answers, strict=True):
        expected = judge(token, key or keys)
        good += expected is not None
        if (None if answer.startswith("- ") else answer) == expected:
            passed += 1
        else:
            failed += 1
            print(f"{token}\n  writ: {answer}\n  joserfc: {expected}")
    print(f"{good} of them good")
    print(f"{passed} passed, {failed} failed")
    return 1 if failed or not count // 4 < good < count else 0


if __name__ == "__main__":
    sys.exit(main())

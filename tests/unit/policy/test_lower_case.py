"""Compares the canonical form of e-mail addresses with str.lower, for every code point."""
import subprocess
import sys
import unicodedata

BLOCKS = ((0, 0x58F), (0x10A0, 0x10FF), (0x1C90, 0x1CBF), (0x1E00, 0x1FFF), (0x2100, 0x218F), (0x2C60, 0x2C7F), (0xA640, 0xA69F),
          (0xA720, 0xA7FF), (0xFF21, 0xFF3A))
AFTER_UNICODE_14 = range(0xA7CB, 0xA7D0), (0xA7D2, 0xA7D4), range(0xA7DA, 0xA7F2)
EXCEPTIONS = {"\u0130": "i", "\u03c2": "\u03c3"}


def canonical(text: bytes) -> bytes:
    return subprocess.run([sys.argv[1]], input=text, capture_output=True, check=True).stdout


def expected(c: str) -> str:
    is_covered = any(first <= ord(c) <= last for first, last in BLOCKS) and not any(ord(c) in new for new in AFTER_UNICODE_14)
    return EXCEPTIONS.get(c, c.lower()) if is_covered else c


def main() -> None:
    text = "x" + "".join(chr(c) for c in range(0x110000) if not 0xD800 <= c <= 0xDFFF)
    lower = canonical(text.encode())
    knows_all = int(unicodedata.unidata_version.split(".")[0]) >= 14
    assert len(lower.decode()) == len(text)
    wrong = [hex(ord(c)) for c, got in zip(text, lower.decode())
             if got != expected(c) and (knows_all or unicodedata.category(c) != "Cn")]
    assert not wrong, wrong
    assert canonical(lower) == lower
    assert canonical(b"A\xff\xe1\xbbB\xc3") == b"a\xff\xe1\xbbb\xc3"


if __name__ == "__main__":
    main()

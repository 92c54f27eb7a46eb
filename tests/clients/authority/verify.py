"""See run."""
import sys

from writ_sign import SIGNATURE_HEADER, Keys, KeysUnavailable

url, signature, *files = sys.argv[1:]
for file in files:
    try:
        keys = Keys(url, timeout=60, ca_file=None if file == "-" else file)
        print(keys.verify("shop.orders", None, b"v", [(SIGNATURE_HEADER, signature.encode())])["kid"])
    except (KeysUnavailable, OSError):
        print("failed")

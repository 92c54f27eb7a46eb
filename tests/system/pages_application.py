"""The tutorial "Your first application" works as written. It installs packages from PyPI."""
import os
import shutil
import sys
import tempfile

from pages import assert_in_order, blocks, typed

from node import ROOT, main

PAGE = "docs/start/first-application.md"
HELPER = "governance/clients/python"


def test_first_application() -> None:
    """Every command is typed, and every output that the page shows appears, in order."""
    with tempfile.TemporaryDirectory() as directory:
        # pip builds the helper in place, so it gets a copy. The helper's own dependency is pinned.
        shutil.copytree(os.path.join(ROOT, HELPER), directory + "/helper")
        lines = "".join(blocks(PAGE, "sh")).replace(f'"$WRIT_SOURCE/{HELPER}"', "/tmp/helper cryptography==43.0.3")
        told = typed(lines, directory, timeout=600)
    produced, consumed, revoked = blocks(PAGE, "text")
    assert_in_order((produced, "payload.invalid", "/total", "must be >= 0", consumed, "billing", revoked,
                     "signature.key-revoked", '"removed":true'), told)
    assert "Traceback" not in told, told


if __name__ == "__main__":
    main(sys.modules[__name__])

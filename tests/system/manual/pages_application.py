"""The tutorial "Signed records with a Kafka client" works as written. Run it with a Python that has confluent-kafka."""
import importlib.metadata
import os
import sys
import tempfile

from suites import needs
from support.examples import example, examples
from support.transcripts import assert_in_order, typed
from support.tutorials import STOPPED, with_own_node

from node import ROOT, main

CASE_DEFAULTS = needs("confluent")
PAGE = "docs/start/signed-records.md"
HELPER = "governance/clients/python"


def test_signed_records() -> None:
    """The commands are typed, and every output that the page shows appears, in order."""
    lines = example(PAGE, "commands")
    # This program's environment takes the place of a new one. tests/clients/installed tests the helper's package.
    install = f'pip install confluent-kafka=={importlib.metadata.version("confluent-kafka")} ./{HELPER}\n'
    assert install in lines, "the page installs other packages than the test has"
    lines = lines.replace(install, "").replace("\npython ", '\nPYTHONPATH="$HELPER" "$PYTHON" -B ')
    os.environ.update(HELPER=os.path.join(ROOT, HELPER), PYTHON=sys.executable)
    with tempfile.TemporaryDirectory() as directory:
        told = typed(with_own_node(lines), directory)
    produced, consumed, revoked = examples(PAGE, "output")
    assert_in_order((produced, "payload.invalid", "/total", "must be >= 0", consumed, "billing", revoked,
                     "signature.key-revoked", STOPPED), told)
    assert "Traceback" not in told and "GETSUBSCRIPTIONS" not in told, told


if __name__ == "__main__":
    main(sys.modules[__name__])

"""Writ, a Kafka-compatible event broker, as a Python package: the program and a pytest plugin."""
# Every `writ` command imports this module, and pathlib or typing would double the time that it takes.
import os

TYPE_CHECKING = False
if TYPE_CHECKING:
    import pathlib

_PROGRAM = os.path.join(os.path.dirname(os.path.abspath(__file__)), "bin", "writ")


def program() -> "pathlib.Path":
    """The path of the program `writ` in this package."""
    import pathlib
    return pathlib.Path(_PROGRAM)

"""The decorators with which a case says in which suite it runs, and what it needs.

    CASE_DEFAULTS = suite("gate"), needs("confluent")    # for every case of the file

    @suite("soak")                                       # replaces the file's suite
    @needs("0.3.0", "idle machine")                      # adds to the file's needs
    def test_something() -> None:

A case runs in the first suite that provides all its needs, but in none before the one that it names. The decorators do
nothing when a test runs: list_cases.py reads them from the source, so each is one line with literal arguments."""
from collections.abc import Callable
from typing import TypeVar

# The commit of each release. The gate builds only the last one.
RELEASES = {"0.1.0": "bb47573", "0.2.0": "a6785ca", "0.3.0": "64f4ee2d", "0.4.0": "e132e98f", "0.5.0": "8f56890a",
            "0.6.0": "e4f5f0c87", "0.7.0": "4874ba3fd"}
PREVIOUS = list(RELEASES)[-1]

SUITES = ("quick", "gate", "soak")
# Each need, and the first suite that provides it.
NEEDS = {
    **dict.fromkeys(RELEASES, "soak"),
    PREVIOUS: "gate",
    "previous release": "gate",  # whichever that is
    "chromium": "gate",
    "prometheus": "gate",
    # Sets of packages from PyPI, which cases.cmake lists. A case can have one of them.
    "confluent": "gate",
    "generated": "gate",
    "opentelemetry": "gate",
    "serializers": "gate",
    "idle machine": "soak",  # no other test runs beside it
}
Case = TypeVar("Case")


def suite(name: str, stores: tuple[str, ...] = ()) -> Callable[[Case], Case]:
    """The soak repeats the case with each of the stores as WRIT_TEST_STORE. Those of the file's default always apply."""
    return lambda case: case


def needs(*names: str) -> Callable[[Case], Case]:
    return lambda case: case

"""The pytest fixture `writ`: a node of `writ dev` with the contracts that pyproject.toml names.

Every project in the environment loads this module, so it has no hooks or options until a test uses the fixture.
"""
from __future__ import annotations

import collections
import contextlib
import importlib
import os
import pathlib
import sys
from collections.abc import Generator, Iterator
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from writ_broker.node import Node

REPORTED_MAX = 50
KEYS = "contracts", "arguments", "reset", "max-retry-delay"


def _find_settings(config: pytest.Config) -> tuple[pathlib.Path, dict[str, Any]]:
    """Returns the nearest pyproject.toml that has [tool.writ], and that table."""
    toml = importlib.import_module("tomllib" if sys.version_info >= (3, 11) else "tomli")  # pytest requires tomli
    for start in config.rootpath, config.invocation_params.dir:
        for file in (directory / "pyproject.toml" for directory in (start, *start.parents)):
            if file.is_file():
                table = toml.loads(file.read_text(encoding="utf-8")).get("tool", {}).get("writ")
                if table is not None:
                    return file, table
    return config.rootpath / "pyproject.toml", {}


def _strings(file: pathlib.Path, settings: dict[str, Any], key: str) -> list[str]:
    value = settings.get(key, [])
    items = [value] if isinstance(value, str) else value
    if not isinstance(items, list) or not all(isinstance(item, str) for item in items):
        raise ValueError(f"{file}: {key} of [tool.writ] must be a list of strings")
    return items


def _arguments(file: pathlib.Path, settings: dict[str, Any]) -> list[str]:
    """Checks all settings, and returns the arguments of `writ dev`."""
    for key in settings:
        if key not in KEYS:
            raise ValueError(f"{file}: [tool.writ] has no key {key}; the keys are {', '.join(KEYS)}")
    if settings.get("reset", False) not in (True, False):
        raise ValueError(f"{file}: reset of [tool.writ] must be true or false")
    words = [word for path in _strings(file, settings, "contracts") for word in ("-f", path)]
    if "max-retry-delay" in settings:
        words += ["--max-retry-delay", str(settings["max-retry-delay"])]
    return words + _strings(file, settings, "arguments")


def _describe(entry: dict[str, Any]) -> str:
    outcome = "rejected" if entry["outcome"] == "refused" else entry["outcome"]
    topic = f"{entry['topic']}: " if entry.get("topic") else ""
    place = f" at {entry['path']}" if entry.get("path") else ""
    return f"{outcome} {topic}{entry['code']}{place}: {entry['detail']} (from {entry['principal']})"


class _Notice:
    """Prints a line at the end of the run. A warning would fail a run with -W error."""

    def __init__(self, text: str) -> None:
        self._text = text

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        terminalreporter.write_line(self._text)


class _Resetter:
    """Resets the node before the fixtures of each test, also of one that uses the node without naming `writ`."""

    def __init__(self, node: Node) -> None:
        self._node = node

    @pytest.hookimpl(tryfirst=True)  # type: ignore[untyped-decorator,unused-ignore]
    def pytest_runtest_setup(self, item: pytest.Item) -> None:
        try:
            self._node.reset()
        except Exception:
            if "writ" in getattr(item, "fixturenames", ()):
                raise


class _Reporter:
    """Adds the rejections since a test's start to its report if it fails. A node that is down fails no test here."""

    def __init__(self, node: Node, notice: str) -> None:
        self._node, self._notice = node, notice

    @pytest.hookimpl(tryfirst=True)  # type: ignore[untyped-decorator,unused-ignore]
    def pytest_runtest_setup(self) -> None:
        try:
            self._node.forget_rejections()
        except Exception:  # noqa: BLE001, S110 (other plugins block sockets with exceptions of their own)
            pass

    def _text(self) -> str:
        try:
            counts: collections.Counter[str] = collections.Counter()
            for entry in self._node.rejections():
                counts[_describe(entry)] += entry.get("count") or 1
        except Exception as error:  # noqa: BLE001
            return f"The node did not list its rejections: {error}\n{self._node.output()}".rstrip()
        lines = [line if count == 1 else f"{line}, {count} times" for line, count in counts.items()]
        if len(lines) > REPORTED_MAX:
            lines[REPORTED_MAX:] = [f"and {len(lines) - REPORTED_MAX} more"]
        return "\n".join([self._notice, *lines] if self._notice else lines)

    @pytest.hookimpl(hookwrapper=True)  # type: ignore[untyped-decorator,unused-ignore]
    def pytest_runtest_makereport(self) -> Generator[None, Any, None]:
        report = (yield).get_result()
        text = self._text() if report.failed and not self._node.is_closed else ""
        if text and hasattr(report.longrepr, "addsection"):
            report.longrepr.addsection("Writ rejections", text)
        elif text:
            report.sections.append(("Writ rejections", text))


@pytest.fixture(scope="session")  # type: ignore[untyped-decorator,unused-ignore]
def writ(pytestconfig: pytest.Config) -> Iterator[Node]:
    """A Writ node with the contracts of [tool.writ] in pyproject.toml. Each xdist worker has its own."""
    from writ_broker.node import Node, StartError

    program = os.environ.get("WRIT_BINARY") or importlib.import_module("writ_broker").program()
    try:
        file, settings = _find_settings(pytestconfig)
        node = Node(os.path.abspath(program), _arguments(file, settings), file.parent)
    except (ValueError, StartError) as error:
        raise pytest.fail.Exception(str(error), pytrace=False) from None
    if hasattr(pytestconfig, "workerinput"):  # a worker of xdist outlives a killed run by several seconds
        node.stop_with_parent()
    with contextlib.ExitStack() as stack:
        stack.callback(node.close)
        notice = ""
        if settings.get("contracts") != [] and not node.has_contracts():
            notice = (f"writ: the node has no contracts, so no record is validated. Name them as `contracts` under "
                      f"[tool.writ] in {file}, or set contracts = [] if there are none.")
            pytestconfig.pluginmanager.register(_Notice(notice))
        plugins: list[object] = [_Reporter(node, notice)]
        if settings.get("reset"):
            node.reset()  # --data may name a directory that has records
            plugins.append(_Resetter(node))
        for plugin in plugins:
            pytestconfig.pluginmanager.register(plugin)
            stack.callback(pytestconfig.pluginmanager.unregister, plugin)
        yield node

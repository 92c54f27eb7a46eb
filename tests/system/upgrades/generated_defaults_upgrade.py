"""Generated Python follows the values that a topic keeps, before and after the nodes are upgraded."""
import os
import pathlib
import sys
import tempfile

from suites import needs
from support.backup_shop import TEAM, apply
from support.release_commands import run
from support.releases import MAIN, Upgraded

import node


@needs("0.7.0")
def test_a_package_from_the_cluster_has_the_values_that_a_topic_keeps() -> None:
    with tempfile.TemporaryDirectory() as base, Upgraded(1, "0.7.0") as c:
        def modules() -> list[str]:
            run(MAIN, c, "generate", "python", os.path.join(base, "p"))
            return [pathlib.Path(base, "p/p", name + ".py").read_text() for name in ("kept", "safe")]

        topic = {"kind": "Topic", "team": "shop", "partitions": 2, "value": {"format": "json", "schema": {"format": "date"}}}
        apply(c, TEAM, topic | {"name": "kept"}, topic | {"name": "safe", "edition": 2027})
        kept, safe = before = modules()
        assert "partitioner" not in kept and "formats_count" not in kept, kept
        assert 'partitioner="murmur2"' in safe and "formats_count=True" in safe, safe
        c.restart(1)
        assert modules() == before


if __name__ == "__main__":
    node.main(sys.modules[__name__])

"""A node releases the memory of its start, and goes on working."""
import json
import sys

import node


def test_released_once() -> None:
    with node.Node("--governance", "off", "--set", "log-level=debug") as n:
        def releases() -> list[str]:
            return [line for line in n.log().split("\n")[:-1] if '"startup memory released"' in line]
        node.wait(releases)
        assert json.loads(releases()[0])["unmapped_bytes"] > 1 << 20
        for codec in "gzip", "snappy", "lz4", "zstd":
            n.produce("t", [codec * 100], "-z", codec)
        assert len(n.consume("t")) == 4
        assert len(releases()) == 1


if __name__ == "__main__":
    node.main(sys.modules[__name__])

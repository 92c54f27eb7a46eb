"""inside.py PACKAGES WORK image BASE | compose | chart: one part of tests/containers/run."""
import pathlib
import sys

import chart
import compose
import engine
import runtime

if __name__ == "__main__":
    packages, work, part = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), sys.argv[3]
    if part == "image":
        engine.build_image(sys.argv[4], packages, work)
    elif part == "compose":
        compose.check(packages, work)
    elif part == "chart":
        chart.check(runtime.Host(work), packages)
    else:
        sys.exit(__doc__)

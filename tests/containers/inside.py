"""inside.py PACKAGES WORK image BASE | compose | chart: one part of tests/containers/run."""
import pathlib
import sys

import chart
import compose
import runtime

if __name__ == "__main__":
    packages, work, part = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), sys.argv[3]
    if part == "image":
        runtime.build_image(sys.argv[4], packages, work)
    else:
        {"compose": compose, "chart": chart}[part].check(runtime.Host(work), packages)

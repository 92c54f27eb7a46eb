"""Importing this makes the modules of tests/system, tests/harness and tests/lib available."""
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
sys.path += [str(ROOT / "tests" / name) for name in ("system", "harness", "lib")]

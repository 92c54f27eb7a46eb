"""Importing this makes the modules of tests/system and tests/harness available."""
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
sys.path += [str(ROOT / "tests" / name) for name in ("system", "harness")]

"""The build backend (PEP 517) of the wheel. `stage` builds the files, Hatchling packs them, and auditwheel adds
the shared libraries and chooses the platform tag."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import hatchling.build

HERE = Path(__file__).resolve().parent
build_sdist = hatchling.build.build_sdist


def wheel_version() -> str:
    """The packages' version in the form of PEP 440: 0.6.0~BUILD becomes 0.6.0.dev0+BUILD."""
    version = os.environ.get("WRIT_PACKAGE_VERSION") or subprocess.check_output([HERE.parent / "package-version"], text=True)
    parts = re.match(r"(\d+(?:\.\d+)*)(~?)(.*)", version)
    if not parts:
        sys.exit(f"the version {version} does not begin with a number")
    local = ".".join(re.findall(r"[A-Za-z0-9]+", parts[3]))
    return parts[1] + (".dev0" if parts[2] else "") + (f"+{local}" if local else "")


def build_wheel(wheel_directory: str, config_settings: dict[str, str] | None = None,
                metadata_directory: str | None = None) -> str:
    if not shutil.which("dpkg-query"):
        sys.exit("Writ builds on Debian 12 and 13. On this system, build it in a container: see docs/how-to/install.md.")
    if subprocess.call([HERE / "stage"]) != 0:
        sys.exit(1)
    with tempfile.TemporaryDirectory() as work:
        packed = Path(work, hatchling.build.build_wheel(work, config_settings))
        repaired = Path(work, "repaired")
        subprocess.run([sys.executable, "-m", "auditwheel", "repair", "--wheel-dir", repaired, packed], check=True)
        (wheel,) = repaired.iterdir()
        shutil.move(wheel, Path(wheel_directory, wheel.name))
    return wheel.name

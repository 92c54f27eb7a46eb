"""The controls and counters of the volumes that disk_model.c provides."""
import ctypes
import mmap
import subprocess
import sys

from paths import HERE

SYNC_US, OPERATIONS_PER_S, BYTES_PER_S = 3000, 3000, 125_000_000


class Disk(ctypes.Structure):
    """`struct volume`. The first five fields may be changed at any time."""
    _fields_ = [(name, ctypes.c_int64) for name in ("sync_us", "operations_per_s", "bytes_per_s", "capacity_bytes", "is_hung",
                                                    "used_bytes", "operations", "written_bytes", "syncs", "cold_syncs", "lone_cold_syncs")]

    def heal(self):
        self.sync_us, self.operations_per_s, self.bytes_per_s, self.is_hung = SYNC_US, OPERATIONS_PER_S, BYTES_PER_S, 0

    @property
    def is_healthy(self):
        return not self.is_hung and self.sync_us <= SYNC_US


def attach(path):
    with open(path, "r+b") as file:
        return Disk.from_buffer(mmap.mmap(file.fileno(), 0))


def create(root, capacity_bytes):
    """Returns the Disk of the directory `root`, and the environment of the one process that may use it."""
    library, path = root.parent / "disk_model.so", root.with_suffix(".disk")
    if not library.exists():
        subprocess.run(["cc", "-shared", "-fPIC", "-O1", "-o", library, HERE / "disk_model.c"], check=True)
    path.write_bytes(bytes(ctypes.sizeof(Disk)))
    disk = attach(path)
    disk.heal()
    disk.capacity_bytes = capacity_bytes
    return disk, {"LD_PRELOAD": str(library), "DISK_MODEL": str(path), "DISK_MODEL_ROOT": str(root)}


if __name__ == "__main__":  # disks.py FILE [FIELD=VALUE...]
    shown = attach(sys.argv[1])
    for field, value in (word.split("=") for word in sys.argv[2:]):
        getattr(Disk, field).__set__(shown, int(value))
    print(*(f"{name}={getattr(shown, name)}" for name, _ in Disk._fields_))

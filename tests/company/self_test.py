"""Tests of the company's own instruments. Times are only compared with lower bounds, which a busy machine cannot break."""
import concurrent.futures
import contextlib
import ctypes
import errno
import functools
import io
import math
import os
import re
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

import disks
import load
import report
from bucket import Bucket
from findings import Findings
from paths import HERE, ROOT

# isort: split
from expected_failures import ceilings_of, read_list

from node import main, wait

LIBC, MIB = ctypes.CDLL(None), 1 << 20
WRITE_AND_WAIT = 6  # flags of sync_file_range


def on_volume(case):
    """Runs the case in a process whose current directory is on a volume of 64 MiB, of which a file occupies 1 MiB."""
    def run():
        if "DISK_MODEL" in os.environ:
            case(disks.attach(os.environ["DISK_MODEL"]))
            return
        with tempfile.TemporaryDirectory() as directory:
            (root := Path(directory, "data")).mkdir()
            (root / "old").write_bytes(os.urandom(MIB))
            _, env = disks.create(root, 64 * MIB)
            subprocess.run([sys.executable, __file__, "=" + case.__name__], env={**os.environ, **env}, cwd=root, check=True)
    return run


def written(name, size=100, flags=0):
    descriptor = os.open(str(name), os.O_WRONLY | os.O_CREAT | flags)
    os.write(descriptor, bytes(size))
    return descriptor


@contextlib.contextmanager
def costs(disk, operations, seconds):
    before, start = disk.operations, time.monotonic()
    yield
    assert disk.operations - before == operations, disk.operations - before
    assert time.monotonic() - start >= seconds, time.monotonic() - start


def sync_range(descriptor):
    LIBC.sync_file_range(descriptor, ctypes.c_int64(0), ctypes.c_int64(0), WRITE_AND_WAIT)


WAYS_TO_SYNC = [
    *(lambda name, sync=sync: sync(written(name)) for sync in (os.fsync, os.fdatasync, LIBC.syncfs, sync_range)),
    *(functools.partial(written, flags=flag) for flag in (os.O_DSYNC, os.O_SYNC, os.O_DIRECT)),
    lambda name: os.pwritev(written(name, 0), [b"x"], 0, os.RWF_DSYNC),
]


@on_volume
def test_each_dirty_file_costs_an_operation(disk):
    for way in WAYS_TO_SYNC:
        with costs(disk, 30, 30 / 3000):
            list(map(way, range(30)))
    with costs(disk, 0, 0):
        for name in [*range(600)] * 2:
            os.close(written(name))
    for operations in 600, 0:
        with costs(disk, operations, operations / 3000):
            LIBC.syncfs(os.open(".", os.O_RDONLY))


@on_volume
def test_threads_share_the_limits(disk):
    for files, size, operations, seconds in (900, 100, 900, 900 / 3000), (40, MIB, 160, 40 * MIB / 125e6):
        descriptors = [written(name, size) for name in range(files)]
        with costs(disk, operations, seconds), concurrent.futures.ThreadPoolExecutor(40) as pool:
            list(pool.map(os.fdatasync, descriptors))


@on_volume
def test_normal_slow_and_hung_syncs(disk):
    with costs(disk, 50, 50 * 0.003):
        for _ in range(50):
            os.fsync(written("a"))
    subprocess.run([sys.executable, HERE / "disks.py", os.environ["DISK_MODEL"], "sync_us=200000"], check=True)
    with costs(disk, 1, 0.2):
        written("a", flags=os.O_DSYNC)
    disk.heal()
    disk.is_hung = True
    threads = [threading.Thread(target=way, args=(name,), daemon=True) for name, way in enumerate(WAYS_TO_SYNC)]
    for thread in threads:
        thread.start()
    time.sleep(0.3)
    assert all(thread.is_alive() for thread in threads)
    disk.heal()
    wait(lambda: not any(thread.is_alive() for thread in threads))


@on_volume
def test_serial_syncs_are_told_from_concurrent_ones(disk):
    for name in range(10):
        os.fsync(written(name))
    assert (disk.cold_syncs, disk.lone_cold_syncs) == (10, 10)
    disk.is_hung = True
    for name in range(10, 20):
        threading.Thread(target=os.fsync, args=(written(name),), daemon=True).start()
    wait(lambda: disk.syncs == 20)
    assert (disk.cold_syncs, disk.lone_cold_syncs) == (20, 11)


@on_volume
def test_free_space_follows_use(_disk):
    def free_mib():
        return round(os.statvfs(".").f_bavail * os.statvfs(".").f_frsize / MIB)

    assert free_mib() == 63
    descriptor = written("a", 10 * MIB)
    assert free_mib() == 53
    os.posix_fallocate(descriptor, 0, 60 * MIB)
    assert free_mib() == 3
    try:
        error_number = written("b", 4 * MIB) and 0
    except OSError as error:
        error_number = error.errno
    assert error_number == errno.ENOSPC
    os.ftruncate(descriptor, 5 * MIB)
    assert free_mib() == 58
    os.rename("old", "a")
    assert free_mib() == 63
    os.unlink("a")
    assert free_mib() == 64


def test_expected_failures_must_fail():
    listed = read_list("# comment\na.x company A fault.\nb.x company>=1 Another fault.\nc.x varies<=1 A third.\nd simulator A fourth.\n")
    for scale, results, skipped, problems in [
            (0.1, [("a.x", False), ("a.x", True), ("b.x", True)], (), 0), (0.1, [("a.x", True)], (), 1),
            (0.1, [("a.x", False), ("b.x", False)], (), 1), (1, [("a.x", False)], (), 1), (1, [("a.x", False)], ("b",), 0),
            (0.1, [("c.x", False)], ("a",), 1), (0.1, [("c.x", True)], ("a",), 0), (0.1, [("d", False)], ("a",), 1)]:
        findings = Findings(listed, scale, lambda _: None)
        for name, ok in results:
            findings.check(name, ok)
        assert len(findings.problems(skipped)) == problems, (scale, results)


def test_the_list_is_well_formed():
    listed = read_list()
    assert {kind for name, kind, _ in listed if name not in ceilings_of(listed)} <= {"simulator", "unit", "company", "company>=1", "tolerated"}
    assert len({name for name, _, _ in listed}) == len(listed)


def test_each_fault_of_the_kind_unit_has_its_case():
    sources = "".join(path.read_text() for path in (HERE.parent / "unit").rglob("*.c"))
    assert set(re.findall(r'expect_failure\(\s*"([^"]+)"', sources)) == {name for name, kind, _ in read_list() if kind == "unit"}


def test_missed_targets_are_printed_as_missed():
    findings, printed = Findings(read_list("a.x varies<=4 A fault.\nb.x varies<=4 Another fault.\n")), io.StringIO()
    for name, value in ("a.x", 2), ("b.x", 1), ("c.x", 3):
        findings.target(name, value <= 1, value, 1, value)
    with contextlib.redirect_stdout(printed):
        report.show([report.Row("slow", 9, 2, 1, 1, "ok"), report.Row("fast", 9, 1, 1, 1, "ok")], findings, findings.problems())
    lines = printed.getvalue().splitlines()
    assert [line.split()[0] for line in lines if " missed " in line and " s " in line] == ["slow"], lines
    assert [line for line in lines if ".x" in line] == [
        "met    b.x: 1 (target: 1); listed as missed", "MISSED a.x: 2 (target: 1); listed with the ceiling 4",
        "MISSED c.x: 3 (target: 1); not in tests/expected-failures.txt"], lines
    assert lines[-1].startswith("ok:") and lines[-1].endswith("missed targets: 2 of 3"), lines


def test_a_result_beyond_its_ceiling_fails_only_a_run_that_has_ceilings():
    listed = read_list()
    for name, (relation, number) in ceilings_of(listed).items():
        worse = number * (1.01 if relation == "<=" else 0.99)
        for result, has_ceilings, problems in (number, True, 0), (worse, True, 1), (math.nan, True, 1), (worse, False, 0):
            findings = Findings([line for line in listed if line[0] == name], has_ceilings=has_ceilings)
            findings.target(name, False, result, 0, result)
            assert len(findings.problems()) == problems, (name, result)


def test_a_script_can_compare_a_result_with_its_ceiling():
    name, ceiling = next((name, c) for name, c in ceilings_of(read_list()).items() if c.relation == "<=")
    for line, result, status in (name, ceiling.number, 0), (name, ceiling.number + 1, 1), ("not.listed", 0, 1):
        done = subprocess.run([ROOT / "tests/lib/expected_failures.py", line, str(result)], capture_output=True, check=False)
        assert done.returncode == status, done


def test_each_ceiling_is_compared_with_a_result():
    company = "".join(path.read_text() for path in HERE.glob("*.py"))
    targets = set(re.findall(r'\.target\("([^"]+)"', company))
    targets |= {f"{event}.{name}" for event in re.findall(r'(?m)^    "([\w-]+)": \(', (HERE / "story.py").read_text()) for name in targets}
    others = "".join(path.read_text() for path in (*ROOT.glob("tests/bench/run_*"), ROOT / "tests/network/main.py"))
    named = set(re.findall(r"\bbenchmark\.[\w-]+", others))
    assert ceilings_of(read_list()).keys() - targets == named


def test_the_load_leaves_the_wanted_share_idle():
    for wanted, factor in (0.5, 2.5), (0.9, 1), (0.1, 4):
        assert math.isclose(load.largest_factor((1, 2, 4), lambda f: 1 - f / 5, wanted), factor)


def test_the_bucket_goes_back():
    with tempfile.TemporaryDirectory() as directory, Bucket(Path(directory, "bucket")) as bucket:
        bucket.write("changed", b"1")
        bucket.write("deleted", b"2")
        moment = time.monotonic()
        for name in "changed", "changed", "new":
            bucket.write(name, b"3")
        bucket.delete("deleted")
        bucket.go_back(moment)
        assert {name: bucket.read(name) for name in bucket.sizes()} == {"changed": b"1", "deleted": b"2"}


def test_a_killed_run_leaves_nothing():
    script = "import supervisor; s = supervisor.Supervisor(); s.spawn(['sleep', 900]); print(s.dir, flush=True); input()"
    with subprocess.Popen([sys.executable, "-Bc", script], cwd=HERE, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as run:
        directory = Path(run.stdout.readline().strip())
        assert directory.name.startswith("writ-company-") and directory.exists()
        run.kill()
        run.communicate(timeout=60)  # the child has the same output, which therefore ends only with it
    wait(lambda: not directory.exists())


if __name__ == "__main__":
    main(sys.modules[__name__])

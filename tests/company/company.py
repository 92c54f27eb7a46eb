"""The company's main cluster, with its bucket and its backup."""
import contextlib
import os
import shutil
import threading
import time
from pathlib import Path

from bucket import Bucket
from sites import Site
from supervisor import Supervisor

RACKS, SMALL_NODE = "aabbcc", 6
BACKUP = "s3://bucket/backup"
STARTED = time.monotonic()


def say(text):
    minutes, seconds = divmod(int(time.monotonic() - STARTED), 60)
    print(f"{minutes:2}:{seconds:02} {text}", flush=True)


class Company(Site):
    """with Company(seed, scale) as company: six running nodes from writ init --production, with the administrator `operator`."""
    say = staticmethod(say)

    def __init__(self, seed, scale, settings=None, is_timed=False):
        self.is_timed = is_timed or scale >= 1
        self.seed, self.scale, self.passwords, self.backing_up = seed, scale, {}, threading.RLock()
        self.replace_after_s = 25 if self.is_timed else 3  # stands for ten minutes
        self.settings = {"tier-upload-after": "10s" if self.is_timed else "1s", "replace-after": f"{self.replace_after_s}s", **(settings or {})}
        if not self.is_timed:
            self.settings = {"journal-file": "4MiB", "journal-total": "32MiB", "journal-group": "1MiB",
                             "group-initial-rebalance-delay": "0ms", "rebalance-after": "2s", **self.settings}

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self.supervisor = stack.enter_context(contextlib.closing(Supervisor()))
            self.dir = self.supervisor.dir
            self.ca = str(self.dir / "node-init/ca.crt")
            self.bucket = stack.enter_context(Bucket(self.dir / "bucket"))
            super().__init__(self, "node", {**self.bucket.settings, **self.settings})
            self.plan(RACKS)
            self.disk[SMALL_NODE].capacity_bytes = int((1 + 2 * self.scale) * (1 << 30))
            self.form("--administrator", "operator", "--backup", BACKUP)
            self.admit_operator()
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *_):
        self.stack.close()

    def admit_operator(self):
        self.passwords["operator"] = (self.files / "administrator.login").read_text().strip().removeprefix("operator:")

    def backup(self, *options, check=True, timeout=1800):
        with self.backing_up:
            return self.writ("backup", BACKUP, *options, check=check, timeout=timeout)

    @contextlib.contextmanager
    def backup_job(self, interval_s):
        """Yields the list of the finished runs. As under a timer, a failed run is followed by the next one."""
        ended, runs = threading.Event(), []

        def repeat():
            with contextlib.suppress(ChildProcessError):
                while not ended.wait(interval_s):
                    with self.backing_up:
                        runs.append(self.backup(check=False))
                    say(f"  backup: {(runs[-1].stderr if runs[-1].returncode else runs[-1].stdout).strip()[-160:].splitlines()[-1]}")

        threading.Thread(target=repeat, daemon=True).start()
        try:
            yield runs
        finally:
            ended.set()

    def cpu_seconds(self):
        """Of the running nodes."""
        fields = [Path(f"/proc/{n.pid}/stat").read_text().rpartition(")")[2].split() for n in self.nodes.values() if n.pid]
        return sum(int(f[11]) + int(f[12]) for f in fields) / os.sysconf("SC_CLK_TCK")

    def save_logs(self, directory):
        os.makedirs(directory, exist_ok=True)
        for log in self.dir.glob("*.log"):
            shutil.copy(log, directory)

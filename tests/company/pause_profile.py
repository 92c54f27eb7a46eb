"""Samples the processor time of the nodes and of the clients in this process during a run, to say where the time of a long wait went."""
import collections
import itertools
import os
import threading
import time
from pathlib import Path

from load import processor_ticks

INTERVAL_S = 0.1
# `used` has the processor ticks of this process (key 0) and of each node's process (its ID).
Sample = collections.namedtuple("Sample", "at idle_ticks ticks used")


def clock(at):
    """A time of time.monotonic(), as the nodes' logs write it."""
    seconds = time.time() - time.monotonic() + at
    return f"{time.strftime('%T', time.gmtime(seconds))}.{int(seconds % 1 * 1000):03}"


def used_ticks(pid):
    try:
        return sum(map(int, Path(f"/proc/{pid}/stat").read_text("ascii").rpartition(")")[2].split()[11:13]))
    except OSError:
        return None


def describe(samples, start, end):
    """The samples from the last one before `start` to the first one after `end` count."""
    begin = max((i for i, s in enumerate(samples) if s.at <= start), default=0)
    samples = samples[begin:next((i for i, s in enumerate(samples) if s.at >= end), len(samples)) + 1]
    steps = list(itertools.pairwise(samples))
    ticks = sum(b.ticks - a.ticks for a, b in steps)
    if not ticks:
        return "there are no samples"
    used = collections.Counter()
    for a, b in steps:
        for pid in a.used.keys() & b.used.keys():
            used["nodes" if pid else "clients"] += b.used[pid] - a.used[pid]
    idle = samples[-1].idle_ticks - samples[0].idle_ticks
    shares = {"idle": idle, **used, "other processes": max(0, ticks - idle - used.total())}
    return "processor time: " + ", ".join(f"{name} {share / ticks:.0%}" for name, share in shares.items())


class Profile:
    def __init__(self, company):
        self.company, self.samples, self.ended = company, collections.deque(maxlen=10_000), threading.Event()
        company.stack.callback(self.ended.set)
        threading.Thread(target=self._sample, daemon=True).start()

    def _sample(self):
        while not self.ended.wait(INTERVAL_S):
            used = {pid: used_ticks(pid or os.getpid()) for pid in (0, *(n.pid for n in list(self.company.nodes.values()))) if pid is not None}
            self.samples.append(Sample(time.monotonic(), *processor_ticks(), {pid: ticks for pid, ticks in used.items() if ticks is not None}))

    def explain(self, start, end):
        time.sleep(2 * INTERVAL_S)  # for a sample after the end
        return f"from {clock(start)} to {clock(end)}; {describe(list(self.samples), start, end)}"

"""Plays events one after another, repairs the cluster between them, and records a row of the table for each."""
import collections
import contextlib
import json
import random
import threading
import time

from load import idle_share_since, processor_ticks
from pause_profile import Profile
from probes import ARCHIVE, PULSE, QUIET, Probes
from report import Row, duration, quantile
from sites import PATIENCE_S

from node import tried, wait

PAUSE_MAX_S, STATUS_INTERVAL_S = 10, 4
SEVERITIES = ("ok", "idle", "unknown", "warning", "no response", "critical")


class Week:
    def __init__(self, company, catalogue, traffic, findings):
        self.company, self.catalogue, self.traffic, self.findings = company, catalogue, traffic, findings
        self.random, self.is_timed = random.Random(company.seed), company.is_timed
        self.rows, self.event, self.verdicts, self.more_waits, self.more_spans = [], "", [], [], []
        self.ordinary_p90_s = None  # of the waits on the ordinary day
        self.probes, self.profile = Probes(company), Profile(company)
        wait(self.probes.send(ARCHIVE, 100), PATIENCE_S)
        self.settle()

    def seconds(self, at_scale_1, below):
        return at_scale_1 if self.is_timed else below

    def members(self):
        """The nodes as the controller sees them, without those that are lost for ever."""
        return [n for n in self.company.get("/v1/nodes")["items"] if n["id"] in self.company.nodes]

    def partitions(self, topic):
        return self.company.get(f"/v1/topics/{topic}/partitions")["items"]

    def waits(self, since):
        return [*self.traffic.waits(since, time.monotonic()), *self.probes.waits(since, time.monotonic())]

    def explain_longest_wait(self, since):
        now = time.monotonic()
        spans = [(r.sent_at, min(r.acknowledged_at, now), f"{r.topic}/{r.partition}") for r in self.traffic.everyday(since)]
        spans += [(*span, "a probe") for span in self.probes.spans(since, now)]
        start, end, name = max(spans + self.more_spans, key=lambda span: span[1] - span[0])
        return f"{name} waited {self.profile.explain(start, end)}"

    def check(self, name, ok, detail):
        return self.findings.check(f"{self.event}.{name}", ok, detail)

    def target(self, name, is_met, value, wanted, result):
        self.findings.target(f"{self.event}.{name}", is_met, value, wanted, result)

    def patience_s(self, name, usual_s):
        """An expected failure gets the time that a correct cluster usually needs. Other checks allow for an overloaded machine."""
        return usual_s if f"{self.event}.{name}" in self.findings.known else max(usual_s, PATIENCE_S / 3)

    def expect(self, name, usual_s, problem):
        """Checks that problem() ceases to return the description of a problem."""
        end = time.monotonic() + self.patience_s(name, usual_s)
        while (found := tried(lambda: problem() or None)) is not None and time.monotonic() < end:
            time.sleep(0.25)
        return self.check(name, found is None, "" if found is None else found)

    def expect_writes(self, usual_s):
        is_done = self.probes.send(PULSE)
        self.expect("writes", usual_s, lambda: not is_done() and "records are not acknowledged while the fault lasts")

    def ask_status(self, site=None):
        verdicts, done = self.verdicts, (site or self.company).writ("status", "-o", "json", check=False, timeout=20)
        failure = {"state": "no response", "problems": [{"code": " ".join(done.stderr.split())[:80]}]}
        health = json.loads(done.stdout)["health"] if done.stdout else failure
        verdicts.append((health["state"], [p.get("name") or p["code"] for p in health["problems"]]))
        return health

    def unsettled(self):
        members, status = self.members(), self.company.get("/v1/status")
        arriving = {n["id"]: n["arriving"] for n in members}
        return [f"node {n['id']} is not in service" for n in members if n["fenced"] or n["slow"] or n["id"] in status["missing"]] + [
            f"node {n['node']}: {n['partitions']}" for n in status["nodes"]
            if not n["ready"] or n["partitions"]["leaderless"] or n["partitions"]["out_of_sync"] > arriving.get(n["node"], 0)]

    def settle(self):
        for node in self.company.nodes.values():
            node.disk.heal()
        self.company.start(*(self.company.nodes.keys() - self.company.serving))
        wait(lambda: not self.unsettled(), PATIENCE_S, self.unsettled)
        for is_done in self.probes.send(PULSE), self.probes.send(QUIET):
            wait(is_done, PATIENCE_S)

    @contextlib.contextmanager
    def watching_status(self):
        ended = threading.Event()

        def watch():
            with contextlib.suppress(ChildProcessError):
                while not ended.wait(STATUS_INTERVAL_S):
                    self.ask_status()

        threading.Thread(target=watch, daemon=True).start()
        try:
            yield
        finally:
            ended.set()

    def worst_status(self):
        problems = collections.Counter(name for _, names in self.verdicts for name in dict.fromkeys(names))
        state = max((state for state, _ in self.verdicts), key=SEVERITIES.index, default="not asked")
        return state + (": " + ", ".join(name for name, _ in problems.most_common(3)) if problems else "")

    def begin(self, name):
        self.company.say(name)
        self.event, self.verdicts, self.more_waits, self.more_spans = name, [], [], []
        return time.monotonic()

    def play(self, name, event, target_s):
        start, ticks = self.begin(name), processor_ticks()
        with self.findings.attempt(f"{name}.played"), self.watching_status():
            event(self)
            if not self.verdicts:
                self.ask_status()
        with self.findings.attempt(f"{name}.recovery"):
            self.settle()
            tried(self.probes.archive)
            settled_at = time.monotonic()  # a backlog must not count against the next event
            wait(lambda: not self.traffic.pending(settled_at), PATIENCE_S, lambda: self.traffic.pending(settled_at))
        waits = self.waits(start) + self.more_waits
        row = Row(name, time.monotonic() - start, max(waits, default=0), target_s, quantile(waits, 0.99), self.worst_status(), idle_share_since(ticks))
        self.rows.append(row)
        self.company.say(f"  longest pause {row.pause_s:.1f} s; {row.status}")
        if target_s and row.pause_s > target_s and self.is_timed:
            self.company.say(f"  {self.explain_longest_wait(start)}")
        if target_s:
            self.target("pause-target", row.pause_s <= target_s, duration(row.pause_s), duration(target_s), row.pause_s)
        if self.is_timed:
            self.check("pause", row.pause_s < PAUSE_MAX_S,
                       f"a write waited {row.pause_s:.1f} s; {self.traffic.describe_waits(start, PAUSE_MAX_S / 2)}")

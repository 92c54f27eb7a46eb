"""Starts processes, restarts the nodes that exit, and leaves nothing behind."""
import os
import signal
import subprocess
import tempfile
import threading
from pathlib import Path

RESTART_AFTER_S, STOP_TIMEOUT_S = 1, 90
GAVE_UP = 70  # the exit status of a node whose disk has hung for too long
# Leads the process group. Its input ends when this process does, even by SIGKILL.
GUARD = """trap '' HUP INT TERM; read -r _; setsid sh -c 'kill -9 -"$0"; sleep 0.2; rm -rf "$1" || rm -rf "$1"' $$ "$0"; exit"""


class Supervisor:
    """Owns a temporary directory and a process group."""

    def __init__(self):
        self.dir = Path(tempfile.mkdtemp(prefix="writ-company-"))
        self.guard = subprocess.Popen(["sh", "-c", GUARD, self.dir], stdin=subprocess.PIPE, stdout=subprocess.PIPE, process_group=0)
        self.wanted, self.crashes = set(), []
        self.lock, self.ended = threading.RLock(), threading.Event()
        threading.Thread(target=self._watch, daemon=True).start()

    def close(self):
        with self.lock:
            self.ended.set()
        self.guard.communicate(b"\n")

    def spawn(self, command, env=None, **options):
        """As subprocess.Popen. The caller's own settings for Writ, AWS and proxies are not passed on."""
        inherited = {k: v for k, v in os.environ.items() if not k.startswith(("WRIT_", "AWS_")) and not k.lower().endswith("_proxy")}
        with self.lock:
            if self.ended.is_set():
                raise ChildProcessError("the run has ended")
            return subprocess.Popen([str(word) for word in command], env={**inherited, **(env or {})}, process_group=self.guard.pid,
                                    **{"stdin": subprocess.DEVNULL, **options})

    def run(self, command, env=None, stdin="", timeout=300):
        """A command that exceeds its time is killed, and has a negative status."""
        process = self.spawn(command, env, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        try:
            out, errors = process.communicate(stdin, timeout)
        except subprocess.TimeoutExpired:
            process.kill()
            out, errors = process.communicate()
            errors += f"\nkilled after {timeout:.0f} s"
        return subprocess.CompletedProcess(command, process.returncode, out, errors)

    def start(self, node):
        with self.lock, open(node.log, "ab") as log:
            if not node.pid:
                node.process = self.spawn(node.command, node.env, stdout=log, stderr=log)
            self.wanted.add(node)

    def stop(self, node, how=signal.SIGTERM):
        with self.lock:
            self.wanted.discard(node)
        node.process.send_signal(how)
        try:
            node.process.wait(STOP_TIMEOUT_S)
        finally:
            node.process.kill()

    def _watch(self):
        while not self.ended.wait(RESTART_AFTER_S):
            with self.lock:
                for node in [n for n in self.wanted if not n.pid and not self.ended.is_set()]:
                    if (status := node.process.returncode) and not (status == GAVE_UP and "has not completed" in node.log_tail()):
                        self.crashes.append(f"{node.log.stem} exited with status {status}: {node.log_tail()}")
                    self.start(node)

"""The company's object store, which can go back in time."""
import collections
import os
import threading
import time

import paths  # noqa: F401
from support.object_stores import PREFIX, SmallStore

DELAY_S, UNDO_S = 0.030, 120


class Bucket(SmallStore):
    def __init__(self, directory):
        super().__init__()
        self.base, self.undo, self.writing = directory, collections.deque(), threading.Lock()

    def __enter__(self):
        self.base.mkdir()
        self.start()
        self.server.delay, self.server.checks_payload = DELAY_S, False
        self.store, self.server.store = self.server.store, self._store_with_undo
        return self

    def _store_with_undo(self, key, body):
        with self.writing:
            if key.startswith(PREFIX + "/"):
                kept = None
                if old := self.server.files.get(key):
                    os.link(old[0], kept := self.base / os.path.basename(old[0]))
                self.undo.append((time.monotonic(), key, kept))
            while self.undo and self.undo[0][0] < time.monotonic() - UNDO_S:
                if expired := self.undo.popleft()[2]:
                    expired.unlink()
            self.store(key, body)

    def go_back(self, since):
        """Undoes the tier's latest uploads and deletions, as a failover to a lagging replica does. Returns their keys."""
        keys = []
        with self.writing:
            while self.undo and self.undo[-1][0] >= since:
                _, key, kept = self.undo.pop()
                self.store(key, kept and kept.read_bytes())
                keys.append(key)
        return keys

"""Measures everything that can grow."""
import collections
import contextlib
import os
import re
import sqlite3

from age_client import limit
from sites import DISK_BYTES, PATIENCE_S

from node import wait

# The lists of the admin API whose length has a limit.
COUNTED = {"topics": "TOPICS", "teams": "TEAMS", "producers": "PRODUCERS", "policies": "POLICIES", "grants": "GRANTS", "users": "CREDENTIALS",
           "changes": "CHANGES", "proposals": "PROPOSALS"}
LIMITS = {
    "catalogue-bytes": limit("CATALOGUE_STATE_MAX_BYTES"),  # of its rows, without the next
    "result-bytes": None,  # the stored results of requests with an idempotency key
    "audit-bytes": DISK_BYTES // 2,
    "data-bytes": DISK_BYTES // 4,
    "data-files": DISK_BYTES // 16384,  # the inodes of ext4
    "group-bytes": 64 << 20,  # `group-memory`, as if all groups had the same coordinator
    "bucket-bytes": None,
    "bucket-objects": None,
    "backup-bytes": None,
    "backup-files": (256 << 20) // 256,  # the largest manifest, and the size of an entry
    "subjects": limit("CATALOGUE_SUBJECTS_MAX"),
    "group-settings": limit("GROUPS_MAX"),
    **{name: limit(f"CATALOGUE_{constant}_MAX") for name, constant in COUNTED.items()},
}
# The entries of a data directory that a setting or the catalogue's size bounds, or that have a gauge of their own.
BOUNDED = ("journal", "raft", "catalogue.image", "ledger", "recent-logs", "flows", "audit", "start-reserve")


def file_sizes(root, without=()):
    sizes = []
    for directory, _, names in os.walk(root):
        for path in (os.path.join(directory, name) for name in names):
            with contextlib.suppress(FileNotFoundError):
                sizes += [] if path[len(str(root)) + 1:].startswith(without) else [os.stat(path).st_size]
    return sizes


def audit_bytes(node):
    """Leaves out the elections and changes of in-sync sets that a busy machine causes at any time."""
    lines = (node.data / "audit/audit.log").read_bytes().splitlines(keepends=True)
    return sum(len(line) for line in lines if not re.search(rb'"action":"(node|partition)\.', line))


def row_bytes(image):
    """Returns the version of a catalogue's image, and the size of each table's cells. A number counts as eight bytes, whatever its value."""
    with contextlib.closing(sqlite3.connect(":memory:")) as db:
        db.deserialize(image[image.index(b"SQLite format 3"):])
        tables = [name for name, in db.execute("SELECT name FROM sqlite_schema WHERE type = 'table'")]
        db.text_factory = bytes
        sizes = {name: sum(len(cell) if isinstance(cell, bytes) else 8 for row in db.execute(f'SELECT * FROM "{name}"') for cell in row)
                 for name in tables}
        return db.execute("SELECT version FROM head").fetchone()[0], sizes


def catalogue_rows(c):
    """Waits until a node that does not vote has stored the present catalogue."""
    observer = c.company.nodes[min(n["id"] for n in c.items("/v1/nodes") if n["role"] == "observer" and n["id"] in c.company.nodes)]
    wanted = metric(c.company.get("/metrics", at=c.controller), "writ_catalogue_version")
    found = {}

    def is_current():
        path = observer.data / "catalogue.image"
        if found.get("time") != (time_ns := path.stat().st_mtime_ns):
            found["version"], found["sizes"] = row_bytes(path.read_bytes())
            found["time"] = time_ns
        return found["version"] >= wanted

    wait(is_current, PATIENCE_S)
    return found["sizes"]


def metric(text, name):
    return float(re.search(rf"(?m)^{name} (\S+)", text)[1])


def measure(c):
    """Data directories are averaged over the nodes, because a new topic is on only some of them."""
    company, nodes = c.company, c.company.nodes
    rows = catalogue_rows(c)
    metrics = {number: company.get("/metrics", at=number) for number in nodes}
    data = [size for node in nodes.values() for size in file_sizes(node.data, BOUNDED)]
    objects, saved = company.bucket.server.sizes().values(), file_sizes(c.backup)
    return collections.Counter({
        "result-bytes": rows.pop("idempotency"),
        "catalogue-bytes": sum(rows.values()),
        "audit-bytes": audit_bytes(company.node(c.controller)),
        "data-bytes": sum(data) / len(nodes), "data-files": len(data) / len(nodes),
        "group-bytes": sum(metric(text, "writ_group_memory_bytes") for text in metrics.values()),
        "bucket-bytes": sum(objects), "bucket-objects": len(objects),
        "backup-bytes": sum(saved), "backup-files": len(saved),
        "subjects": len(c.call("GET", "/subjects?subjectPrefix=:*:")),
        "group-settings": len(c.groups_with_settings),  # no request lists them
        **{name: len(list(c.items("/v1/" + name))) for name in COUNTED},
    })

"""The tables that the outbox and the inbox keep in the application's database. Both kinds of package have this file."""
from __future__ import annotations

DIALECTS = ("postgresql", "sqlite")
OUTBOX_ID_HEADER = "writ-outbox-id"  # the same in each copy of a record that a relay sends

_OUTBOX = """CREATE TABLE IF NOT EXISTS writ_outbox (
    position {position},
    id text NOT NULL,
    topic text NOT NULL,
    key {bytes},
    value {bytes},
    headers {bytes} NOT NULL,
    route text NOT NULL,
    lane bigint NOT NULL,
    created_at double precision NOT NULL,
    held boolean NOT NULL DEFAULT false,
    retry_at double precision,
    verdict text
)"""
_OUTBOX_REST = [
    "CREATE INDEX IF NOT EXISTS writ_outbox_ready ON writ_outbox (position) WHERE NOT held",
    "CREATE INDEX IF NOT EXISTS writ_outbox_held ON writ_outbox (lane, retry_at) WHERE held",
    "CREATE TABLE IF NOT EXISTS writ_outbox_lease (id integer PRIMARY KEY, holder text NOT NULL, expires_at double precision NOT NULL)",
]
# A transaction can call send before it gets the lock that serializes it. Its rows therefore get their final positions
# during the commit, when it has all its locks. Unlike any other scan, one by ctid causes no serialization failures.
# SQLite needs none of this, because it has one writer at a time.
_POSITION_AT_COMMIT = [
    """CREATE OR REPLACE FUNCTION writ_outbox_position() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off AS $$
BEGIN
    UPDATE writ_outbox SET position = DEFAULT WHERE ctid = NEW.ctid;
    RETURN NULL;
END $$""",
    "DROP TRIGGER IF EXISTS writ_outbox_position ON writ_outbox",
    """CREATE CONSTRAINT TRIGGER writ_outbox_position AFTER INSERT ON writ_outbox
    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION writ_outbox_position()""",
]
_INBOX = """CREATE TABLE IF NOT EXISTS writ_inbox (
    consumer text NOT NULL,
    topic text NOT NULL,
    id {bytes} NOT NULL,
    source_partition integer NOT NULL,
    source_offset bigint NOT NULL,
    key_digest {bytes},
    handled_at double precision NOT NULL,
    expires_at double precision,
    PRIMARY KEY (consumer, topic, id)
)"""

# The statements that create each table, by dialect. They can be repeated.
TABLES: dict[str, dict[str, list[str]]] = {
    "writ_outbox": {
        "postgresql": [_OUTBOX.format(position="bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY", bytes="bytea"),
                       *_OUTBOX_REST, *_POSITION_AT_COMMIT],
        "sqlite": [_OUTBOX.format(position="integer PRIMARY KEY AUTOINCREMENT", bytes="blob"), *_OUTBOX_REST],
    },
    "writ_inbox": {"postgresql": [_INBOX.format(bytes="bytea")], "sqlite": [_INBOX.format(bytes="blob")]},
}


def ddl(dialect: str) -> list[str]:
    """Returns the statements that create the tables of the outbox and the inbox in "postgresql" or "sqlite"."""
    if dialect not in DIALECTS:
        raise ValueError(f"the dialect must be {' or '.join(DIALECTS)}, not {dialect!r}")
    return [statement for table in TABLES.values() for statement in table[dialect]]

/* The audit log's file: DIR/audit/audit.log, one record a line, hash-chained (audit/audit.h).
 * Records are added at apply by the control thread. Any thread may write and sync them. The chain's
 * head is in the catalogue, and Raft has every record that is not yet in a snapshot, so the file
 * needs no sync of its own: it is synced before a snapshot takes the records' entries away. At
 * start records that are applied again are compared, not doubled. */
#ifndef AUDITSTORE_AUDITLOG_H
#define AUDITSTORE_AUDITLOG_H

#include "audit/audit.h"
#include "base/bytes.h"
#include "policy/trace/trace_id.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

/* Lines that wait for room: beyond that they are fetched from another node later. */
enum { AUDITLOG_WAITING_MAX_BYTES = 16 << 20 };

#define AUDITLOG_PATH "audit/audit.log"

struct auditlog {
    int fd;
    pthread_mutex_t write_lock; /* held during a write */
    pthread_mutex_t lock;       /* for the next two; never held during a write */
    uint64_t size_bytes;
    struct bytes waiting;     /* lines that are not written yet */
    bool deferred;            /* the owner calls auditlog_write; auditlog_append does not */
    atomic_bool failing;      /* the last write failed */
    uint64_t last_seq;        /* of the last line, these included; 0: none */
    struct audit_head filled; /* of the last line that was fetched: the chain goes on from it */
    atomic_bool damaged;      /* told once in the log, then shown in status */
};

/* Opens or makes it; cuts a torn last line. */
int auditlog_open(struct auditlog *a, int dir_fd, struct err *err);
/* A record with its number. One that the file has already is skipped; a gap, or a write that
 * fails for another reason than a full disk, marks the log damaged and goes on. */
void auditlog_append(struct auditlog *a, uint64_t seq, struct slice line);
/* Tries to write what waits: 0 when nothing does any more, or -errno. */
int auditlog_write(struct auditlog *a);
size_t auditlog_waiting_bytes(struct auditlog *a);
/* Told once in the log. */
void auditlog_mark_damaged(struct auditlog *a, uint64_t seq, const char *why);
/* A record that was fetched from another node: the next one of the chain, which is checked. */
int auditlog_fill(struct auditlog *a, struct slice line, struct err *err);
int auditlog_sync(struct auditlog *a); /* 0 or -errno */
void auditlog_close(struct auditlog *a);

/* For readers, with a descriptor of their own. */
struct auditlog_query {
    /* NULL: any correlation ID. No spellings: the records that have none. */
    const struct trace_id_spellings *correlation_ids;
    struct slice principal, action, target; /* NULL p: any */
    int64_t since_ms, until_ms;             /* 0: open */
    int64_t after;                          /* -1: from the end (or the start) */
    bool ascending;
    bool by_people; /* not what the cluster does by itself */
    int32_t limit;
    size_t copy; /* for the index: 0 is the cluster's own log, and 1 the first copied one */
};
enum { AUDITLOG_PAGE_MAX_BYTES = 64 << 20 }; /* read for one page; the cursor continues after it */
bool auditlog_matches(struct slice line, const struct auditlog_query *q);
/* Adds the matching records, comma-separated, to out. *next: the cursor that goes on, or -1. */
int auditlog_find(int dir_fd, const struct auditlog_query *q, struct bytes *out, int64_t *next,
                  struct err *err);
/* The lines from record `from` on, with their newlines, about max_bytes of them. */
int auditlog_range(int dir_fd, uint64_t from, size_t max_bytes, struct bytes *out, struct err *err);
/* Checks the whole chain against the catalogue's head: *ok, and {"ok":...} with the reason in out.
 */
int auditlog_verify(int dir_fd, const struct audit_head *head, bool *ok, struct bytes *out,
                    struct err *err);

#endif

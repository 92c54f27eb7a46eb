/* The journal groups that are not synced yet, and their syncs (docs/internals/log.md).
 * Private to the log. */
#ifndef LOG_COMMIT_H
#define LOG_COMMIT_H

#include "log/store.h"

/* A place in a plog: between two batches. */
struct log_mark {
    int64_t offset;
    int64_t segment; /* base offset of the segment */
    uint32_t position;
};

/* A replica that has records in such a group. */
struct log_touched {
    struct plog *plog;
    struct log_mark mark; /* its end in the group; offset -1: the group has none of its batches */
    uint64_t lsn;         /* the end of the group */
    bool is_deferred;     /* the mark counts when the group is written */
    int32_t epoch;        /* of its last LOG_EPOCH in the group; 0: none */
};

struct log_journal_sync {
    uint64_t lsn; /* it covers the groups below */
    int64_t began_ms;
    bool is_done;
};

/* journal.synced_lsn <= covered_lsn, written_lsn <= journal.lsn */
struct log_commits {
    struct log_touched *touched; /* owned; in the order of the groups */
    size_t touched_n, touched_cap;
    size_t written_n; /* the first so many are of written groups */

    uint64_t written_lsn;
    uint64_t covered_lsn;  /* by the syncs that have begun, or follow a write in its queue */
    uint64_t wanted_lsn;   /* something waits for a sync up to here */
    uint64_t barrier_lsn;  /* no group is packed until the journal is synced up to here */
    uint64_t deferred_lsn; /* the end of the last group with a deferred mark */
    uint64_t reported_lsn; /* store_report_packed */
    int64_t due_ms;        /* of the next sync, if covered_lsn < written_lsn */

    struct log_journal_sync sync[DISK_JOURNAL_SYNCS_N]; /* a ring; each has its own queue */
    uint32_t sync_first, syncs_n;

    uint64_t sync_ns;        /* the latest measurement; 0: the disk is fast */
    bool write_syncs;        /* the write in progress is a DISK_WRITE_SYNC */
    bool has_deferred_entry; /* a batch in the queue will not wait for a sync */
    bool syncs_everything;   /* store_sync_soon */
};

/* May the next group be packed now? */
bool log_commit_may_pack(const struct store *s, int64_t now_ms);
/* A group can begin a file only when all earlier groups are synced, because recovery takes a newer
 * file as proof of that. Returns false and requests the sync if they are not. */
bool log_commit_may_begin_file(struct store *s);
void log_commit_want_sync(struct store *s); /* of all groups so far */
/* The entry of a replica in the group that is being packed, which ends at `lsn`. */
struct log_touched *log_commit_touch(struct store *s, struct plog *p, uint64_t lsn);
/* Ends the packing of the group, and returns the kind of operation that writes it. */
enum disk_op_kind log_commit_packed(struct store *s, uint64_t start_lsn);
/* Adds that operation to `ops`, and with it the group's sync if that is wanted and can overlap. */
void log_commit_issue(struct store *s, struct disk_op write, int64_t now_ms, struct disk_ops *ops);
void log_commit_start_sync(struct store *s, int64_t now_ms, struct disk_ops *ops); /* if due */
/* These take a successful completion, and advance written_lsn and journal.synced_lsn. */
void log_commit_written(struct store *s, int64_t now_ms);
void log_commit_synced(struct store *s, uint32_t sync, int64_t now_ms);
/* After a truncation: lowers the replica's marks at or above `from` to `to`. */
void log_commit_cut(struct store *s, struct plog *p, int64_t from, const struct log_mark *to);

#endif

/* The changes of a partition's history (docs/internals/history.md). An unclean election, a recovery
 * and a restore assign offsets again. Whatever remembers an offset asks history_locate whether it
 * still refers to the same records. */
#ifndef CATALOGUE_PARTITION_HISTORY_H
#define CATALOGUE_PARTITION_HISTORY_H

#include "base/bytes.h"
#include "catalogue/features.h"

enum {
    HISTORY_CHANGES_MAX = 16,    /* for each partition; beyond it the two oldest are merged */
    HISTORY_OFFSET_PENDING = -1, /* the elected node has not reported the end of its log yet */
};

/* These numbers are stored. */
enum history_cause {
    HISTORY_BY_ELECTION,
    HISTORY_BY_RECOVERY,
    HISTORY_BY_RESTORE,
    HISTORY_BY_SNAPSHOT,
    HISTORY_BY_FAILOVER,
    HISTORY_BY_POWER_LOSS,
    HISTORY_CAUSES
};

struct history_change {
    int32_t leader_epoch; /* the first one of the new history */
    enum history_cause cause;
    int64_t offset; /* this history and the previous one have the same records below it */
    int64_t time_ms;
};

struct partition_history {
    const struct history_change *change; /* borrowed; oldest first; pending ones come last */
    int32_t n;
    /* A restore is putting back records that the partition has lost, and will then raise the offset
     * of the last change. The partition accepts no other records, and serves none to clients. */
    bool refilling;
    /* Of a restored partition, the text of its chain up to the restore (history_chain.h). Borrowed.
     */
    struct slice inherited;
};

struct view_topic;

/* Valid as long as the view. Empty for a partition that the topic does not have. */
struct partition_history view_history(const struct view_topic *t, int32_t partition);

enum history_verdict {
    HISTORY_VALID,   /* *resume is the offset itself */
    HISTORY_REWIND,  /* other records, or none yet, have the offsets from *resume on */
    HISTORY_PENDING, /* not known yet; the partition serves nothing meanwhile */
};

/* Validates a remembered position. `offset` is that of the next record to read, and `leader_epoch`
 * is the partition's leader epoch when the position was last known to be valid. An earlier epoch is
 * safe: it can only cause records to be read again. */
enum history_verdict history_locate(struct partition_history h, int64_t offset,
                                    int32_t leader_epoch, int64_t *resume);
/* Is there a change with a higher epoch? */
bool history_changed_since(struct partition_history h, int32_t leader_epoch);
bool history_is_pending(struct partition_history h);
int32_t history_settled_count(struct partition_history h); /* the changes that are not pending */
/* Without the changes after that time. */
struct partition_history history_until(struct partition_history h, int64_t time_ms);
/* For a position that has a time but no epoch: the first epoch of the history at that time. */
int32_t history_epoch_at(struct partition_history h, int64_t time_ms);
/* Where to continue from a position that was valid at that time. A pending change is ignored. */
int64_t history_resume_since(struct partition_history h, int64_t offset, int64_t time_ms);
/* The lowest offset that more than one record may have had. INT64_MAX: none. */
int64_t history_reused_from(struct partition_history h);
const char *history_cause_name(enum history_cause cause);

/* ---- for the catalogue itself ---- */

struct history_list {
    struct history_change change[HISTORY_CHANGES_MAX];
    int32_t n;
    bool refilling;
    struct slice inherited; /* borrowed from the text or the view that the list was made from */
};

static inline struct partition_history history_of(const struct history_list *list)
{
    return (struct partition_history){list->change, list->n, list->refilling, list->inherited};
}

void history_copy(struct history_list *list, struct partition_history h);
/* Appends a change whose offset is pending. It replaces a pending one, under which nothing was
 * read or written, but not a failover: that shows which partitions both sites have had. */
void history_append(struct history_list *list, int32_t leader_epoch, enum history_cause cause,
                    int64_t time_ms);
/* Sets the offset of the last change, whose history begins with a log that ends at `end` and in
 * `last_epoch`. If that log has missed earlier changes, the offset is at most theirs. Pending
 * failovers before it get their offsets too. */
void history_settle(struct history_list *list, int64_t end, int32_t last_epoch);

/* The stored form is "epoch:cause:offset+1:time," for each change, after an "R" during a refill.
 * From VIEW_LEVEL_FIFTH on, "<" and the inherited chain follow, if there is one.
 * Reading accepts any text, and stops at the first change that is malformed or out of order. */
void history_write(struct partition_history h, enum view_level level, struct bytes *out);
void history_read(struct slice text, struct history_list *out);

#endif

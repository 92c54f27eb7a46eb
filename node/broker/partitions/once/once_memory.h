/* The IDs that a partition has stored within its contract's window, kept on every replica. They
 * are derived from the log. The leader adds the IDs that it appends. All others are read from the
 * log or the tier one slice at a time (once_log.h). The newest are in a table in memory, from which
 * they move to files (once_files.h):
 *
 *   files | table: committed | table: outcome still to be checked | unread
 *     flushed_to         settled_to                            known_to
 *
 * An ID is at home if it is its record's key, and this is the key's partition. That depends on the
 * contract's partitioner and partition count, for which a "home layout" is a number other than 0.
 *
 * A leader may have a second memory, without files, for idempotency keys (idempotency.c). */
#ifndef BROKER_PARTITIONS_ONCE_MEMORY_H
#define BROKER_PARTITIONS_ONCE_MEMORY_H

#include "broker/partitions/partition.h"
#include "broker/partitions/transactions/txn_outcome.h"

struct once_memory {
    struct partition *partition;
    LIST_ENTRY(once_memory) link;    /* the broker's list of all of them */
    struct once_memory *behind_next; /* queue of those with unread records */
    bool behind;
    bool of_keys;         /* it is the partition's `keys`, not its `once` */
    struct txn_once *ids; /* owned */
    uint64_t rule;        /* hash of the contract's ID definition */
    int64_t window_ms;
    int64_t known_to;  /* all IDs below this offset are loaded; -1: start unknown */
    int32_t led_epoch; /* leader epoch in which all IDs are known and kept current, or -1 */
    bool stuck;        /* memory full or log unreadable; retried every second */
    bool is_full;      /* it is stuck for the first reason */
    struct once_state *node;

    /* The rest is unused if it is of_keys. */
    struct id_index *index; /* owned */
    uint64_t serial;        /* identifies it to work that returns */
    int64_t flushed_to, settled_to;
    uint64_t home_layout; /* under which the table's IDs from home_from on are at home; 0: none */
    int64_t home_from;
    int64_t skipped_from, skipped_to; /* the last offsets that were deleted before they were read */
    bool is_opening;                  /* its files are being loaded */
    bool is_loading; /* that or a long backlog of the log keeps a follower out of the ISR */
    bool has_file_error, wants_flush, may_merge, is_due, has_lookups;
    TAILQ_ENTRY(once_memory) due_link;
    LIST_ENTRY(once_memory) lookup_link;
    int64_t unflushed_since_ms; /* 0: nothing can be flushed */
    int64_t unflushed_bytes;    /* by which the log has grown since the last flush */
    int64_t log_bytes, retry_at_ms;
};

/* Returns the topic's retention time, extended slightly if its IDs need that. */
int64_t once_memory_retention_ms(const struct view_topic *t);
/* Creates, updates or frees p->once to match the contract in the current view. */
void once_memory_apply(struct broker *b, struct partition *p);
void once_memory_free(struct broker *b, struct partition *p);
void once_memory_moved(struct broker *b, struct partition *p); /* the stable offset has advanced */
/* The first local offset that a replica reads to reload the IDs. May read from the disk. */
int64_t once_memory_window_start(struct broker *b, const struct once_memory *m);
void once_memory_truncated(struct broker *b, struct partition *p);
/* Call when the leader appends records without adding their IDs. */
void once_memory_bypassed(struct partition *p);
/* Forgets the IDs and keys of records that are no longer in the log. */
void once_memory_restart(struct broker *b, struct partition *p);
/* Call when the wall clock was set back, because expired IDs may count again. */
void once_memory_reload(struct broker *b);

enum once_knows {
    ONCE_KNOWS_ALL,
    ONCE_KNOWS_SOON, /* once the whole log is stable, and the files are loaded */
    ONCE_KNOWS_LATER,
    ONCE_KNOWS_NO_MORE, /* the memory is full */
};
/* For a leader: does it know the IDs of its whole log? */
enum once_knows once_memory_knows(struct broker *b, struct partition *p);
enum { ONCE_MEMORY_PENDING = -2 };
/* Returns the offset of the ID's first copy, or -1 if there is none. ONCE_MEMORY_PENDING: a file
 * must be read first, and the partition then gets CHANGED_HEAD. Look up all IDs of a batch before
 * waiting, so that they are read together. */
int64_t once_memory_find(const struct broker *b, const struct partition *p, const uint8_t *id);
/* As txn_outcome_of, for such an offset, whose record may have been compacted or tiered. */
enum txn_outcome once_memory_outcome(struct broker *b, struct partition *p, int64_t offset,
                                     struct txn_outcome_asker *requester);
/* The same for idempotency keys. The first call creates p->keys. See txn_once_get for `stored`. */
enum once_knows once_memory_knows_keys(struct broker *b, struct partition *p);
/* As once_memory_window_start, whether or not p->keys exists. */
int64_t once_memory_keys_start(struct broker *b, struct partition *p);
/* Returns true once the keys below `end` are loaded. If there are none, p->keys may be NULL. */
bool once_memory_loads_keys(struct broker *b, struct partition *p, int64_t end);
int64_t once_memory_find_key(const struct broker *b, const struct partition *p, const uint8_t *id,
                             uint8_t *stored);

/* See txn_once_add. `c` is the contract that gave the ID its home, and is unused for keys. */
void once_memory_add(struct once_memory *m, const struct contract *c, const struct admit_id *id,
                     int64_t offset, int64_t stored_ms);
/* The digest of the record that has this ID (wire/once_checksum.h), or 0. */
uint64_t once_memory_digest(const struct broker *b, const struct partition *p, const uint8_t *id);

/* Upper bounds of the IDs that a listing would give now, and of those that it would omit because
 * they are at home under the current contract. */
struct once_count {
    uint64_t listed_n, omitted_n;
};
struct once_count once_memory_count(const struct partition *p);
enum { ONCE_LIST_CURSOR_BYTES = 32, ONCE_LIST_PREFIX_BYTES = 8 };
enum once_list { ONCE_LIST_MORE, ONCE_LIST_END, ONCE_LIST_LATER };
/* For a leader: appends the prefixes of up to 8,192 IDs, and may read from the disk. From a cursor
 * of zeros to ONCE_LIST_END, it gives at least every ID that counted at the first call, in any
 * order and with repeats, except those that once_memory_count reported as omitted just before a
 * call. A cursor is valid only for the replica, leader epoch and contract that made it. */
enum once_list once_memory_list(struct broker *b, struct partition *p,
                                uint8_t cursor[ONCE_LIST_CURSOR_BYTES], struct bytes *out);

/* Compaction must stay below this offset, because it hides which records were aborted. */
int64_t once_memory_unsettled_from(const struct partition *p);
/* Returns the first offset whose ID a restart would read from the log. If that is below `wanted`,
 * the IDs are written to a file soon. */
int64_t once_memory_unsaved_from(struct partition *p, int64_t wanted);

/* Records that a topic with `once` found the memory full. Logs at most once a minute. */
void once_memory_note_full(struct broker *b, struct topic_row *t);
/* These search the topics with `once`, and return NULL if none qualifies. */
const struct topic_row *once_memory_full_topic(const struct broker *b, int64_t since_ms);
const struct topic_row *once_memory_largest_topic(const struct broker *b);

void once_memory_step(struct broker *b);
int64_t once_memory_deadline_ms(const struct broker *b);
void once_memory_metrics(const struct broker *b, struct metric_set *out);

#endif

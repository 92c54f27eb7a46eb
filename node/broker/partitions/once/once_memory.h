/* The IDs that a partition has stored within its contract's window, kept on every replica. They
 * are derived from the log. The leader adds the IDs that it appends. All others are read from
 * the log one slice at a time: after a restart, on followers, and after a contract change.
 * A leader may have a second memory, for idempotency keys (idempotency.c). */
#ifndef BROKER_PARTITIONS_ONCE_MEMORY_H
#define BROKER_PARTITIONS_ONCE_MEMORY_H

#include "broker/partitions/partition.h"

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
};

/* Returns the topic's retention time, extended slightly if its IDs need that. */
int64_t once_memory_retention_ms(const struct view_topic *t);
/* Creates, updates or frees p->once to match the contract in the current view. */
void once_memory_apply(struct broker *b, struct partition *p);
void once_memory_free(struct broker *b, struct partition *p);
void once_memory_moved(struct broker *b, struct partition *p); /* the stable offset has advanced */
/* The first offset that a replica reads to reload the IDs. May read from the disk. */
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
    ONCE_KNOWS_SOON, /* once the whole log is stable */
    ONCE_KNOWS_LATER,
    ONCE_KNOWS_NO_MORE, /* stuck */
};
/* For a leader: does it know the IDs of its whole log? */
enum once_knows once_memory_knows(struct broker *b, struct partition *p);
int64_t once_memory_find(const struct broker *b, const struct partition *p, const uint8_t *id);
/* The same for idempotency keys. The first call creates p->keys. See txn_once_get for `stored`. */
enum once_knows once_memory_knows_keys(struct broker *b, struct partition *p);
/* As once_memory_window_start, whether or not p->keys exists. */
int64_t once_memory_keys_start(struct broker *b, struct partition *p);
/* Returns true once the keys below `end` are loaded. If there are none, p->keys may be NULL. */
bool once_memory_loads_keys(struct broker *b, struct partition *p, int64_t end);
int64_t once_memory_find_key(const struct broker *b, const struct partition *p, const uint8_t *id,
                             uint8_t *stored);

/* See txn_once_add. */
void once_memory_add(struct once_memory *m, const struct admit_id *id, int64_t offset,
                     int64_t stored_ms);
/* The checksum of the record that has this ID (wire/once_checksum.h), or 0. */
uint32_t once_memory_checksum(const struct broker *b, const struct partition *p, const uint8_t *id);

/* Records that a topic with `once` found the memory full. Logs at most once a minute. */
void once_memory_note_full(struct broker *b, struct topic_row *t);
/* These search the topics with `once`, and return NULL if none qualifies. */
const struct topic_row *once_memory_full_topic(const struct broker *b, int64_t since_ms);
const struct topic_row *once_memory_largest_topic(const struct broker *b);

void once_memory_step(struct broker *b);
int64_t once_memory_deadline_ms(const struct broker *b);
void once_memory_metrics(const struct broker *b, struct metric_set *out);

#endif

/* The ids that a partition has stored within its contract's window, on every replica. They are a
 * function of the log: the leader adds what it appends, and all else is read from the log, a slice
 * at a time, after a start, by followers, and when the contract has changed. */
#ifndef BROKER_ONCE_MEMORY_H
#define BROKER_ONCE_MEMORY_H

#include "broker/partition.h"

struct once_memory {
    struct partition *partition;
    struct once_memory *prev, *next; /* all of the broker */
    struct once_memory *behind_next; /* those that have something to read */
    bool behind;
    struct txn_once *ids; /* owned */
    uint64_t rule;        /* says what an id is */
    int64_t window_ms;
    int64_t known_to;  /* the ids of all offsets below are here; -1: where to begin is not known */
    int32_t led_epoch; /* it has led in this epoch with all known, and added what came; else -1 */
    bool stuck;        /* no room, or the log cannot be read: tried again each second */
};

/* The topic's retention by time, or the little more that its ids need. */
int64_t once_memory_retention_ms(const struct view_topic *t);
/* The view has the partition's contract: makes, changes or frees p->once. */
void once_memory_apply(struct broker *b, struct partition *p);
void once_memory_free(struct broker *b, struct partition *p);
void once_memory_moved(struct broker *b, struct partition *p); /* more of the log is stable */
void once_memory_truncated(struct broker *b, struct partition *p);
/* The leader appends what once_memory_add is not told of. */
void once_memory_bypassed(struct partition *p);
/* The time of the day was set back: what has expired may count again. */
void once_memory_reload(struct broker *b);

enum once_knows {
    ONCE_KNOWS_ALL,
    ONCE_KNOWS_SOON, /* when the log is stable to its end */
    ONCE_KNOWS_LATER,
    ONCE_KNOWS_NO_MORE, /* stuck */
};
/* Of a leader: does it know the ids of its whole log? */
enum once_knows once_memory_knows(struct broker *b, struct partition *p);
int64_t once_memory_find(const struct broker *b, const struct partition *p, const uint8_t *id);

/* The topic, which has `once`, found no room: logged, at most once a minute. */
void once_memory_note_full(struct broker *b, struct topic_row *t);
/* Among the topics with `once`; NULL: there is none. */
const struct topic_row *once_memory_full_topic(const struct broker *b, int64_t since_ms);
const struct topic_row *once_memory_largest_topic(const struct broker *b);

void once_memory_step(struct broker *b);
int64_t once_memory_deadline_ms(const struct broker *b);
void once_memory_metrics(const struct broker *b, struct bytes *out);

#endif

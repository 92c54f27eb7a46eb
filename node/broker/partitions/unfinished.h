/* What retention does with the records that a queue has not finished, in a topic with a contract.
 *
 * 1. They get a second period of retention by time.
 * 2. When that ends, or the limit of size is reached, those that the queue has *begun* (all below
 *    its front) become dead letters, and the deletion waits for that. The queue skips the others,
 *    so that it begins no more of them.
 * 3. A Policy's maximum and the retention of personal data delete them regardless. So does a wait
 *    of UNFINISHED_WAIT_MS, because the topic must not grow without bound.
 *
 * Only an open queue can do this. A leader therefore deletes nothing until it has had the list of
 * its queues from all coordinators (queues/listing.c). superseded.h has the rules of compaction. */
#ifndef BROKER_PARTITIONS_UNFINISHED_H
#define BROKER_PARTITIONS_UNFINISHED_H

#include "broker/partitions/partition.h"

enum {
    UNFINISHED_WAIT_MS = 15 * 60000,  /* for the list of queues, or for dead letters */
    UNFINISHED_WAIT_SHORT_MS = 10000, /* while the disk is short of space */
    UNFINISHED_LOCK_WAIT_MS = 60000,  /* for a worker that holds such a record */
};

enum unfinished_kind {
    UNFINISHED_ANY,    /* also one that no worker has reached */
    UNFINISHED_NEEDED, /* likewise, but only in the queues that keep dead letters */
    UNFINISHED_BEGUN,  /* of those, one that the queue has begun */
};

/* ---- which queues there are ---- */

bool unfinished_serves_queues(const struct broker *b,
                              const struct partition *p); /* may one open? */
void unfinished_lead(const struct broker *b, struct partition *p);
void unfinished_tick(const struct broker *b, struct partition *p); /* on a leader */
/* A queue that may have unfinished records has been closed. */
void unfinished_doubt(const struct broker *b, struct partition *p);
/* Are all its queues open or opening, or has that taken too long? If not, it asks for a list. */
bool unfinished_knows_queues(struct broker *b, struct partition *p);
bool unfinished_take_list_request(struct broker *b); /* has it asked since the last call? */
void unfinished_listed(struct broker *b, int64_t as_of_ms);
/* On a leader: the first such record in the log; INT64_MAX: none; 0: it is not known. */
int64_t unfinished_first(struct broker *b, struct partition *p, enum unfinished_kind kind);

/* ---- limits ---- */

/* Can the topic's queues have dead letters? */
static inline bool unfinished_may_have_letters(const struct view_topic *t)
{
    return t->contract != NULL && !view_is_derived(t);
}

bool unfinished_are_kept(const struct view_topic *t); /* rule 1 applies */
/* The retention under rule 1, and the limit of rule 3; -1: unlimited. */
int64_t unfinished_retention_ms(const struct broker *b, const struct view_topic *t);
int64_t unfinished_limit_ms(const struct broker *b, const struct view_topic *t);
int64_t unfinished_wait_ms(const struct broker *b);
int64_t unfinished_lock_wait_ms(const struct broker *b, const struct view_topic *t);

/* ---- retention ---- */

struct unfinished_expiry {
    int64_t start;   /* the log start, or a higher one that is already requested */
    int64_t overdue; /* the records below it are older than unfinished_limit_ms */
    int64_t end;     /* the log start that retention asks for */
};
/* Rules 2 and 3. Returns the log start that is permitted now. */
int64_t unfinished_expire(struct broker *b, struct partition *p, struct unfinished_expiry expiry);
/* All rules, for a partition that is not tiered. `offset` is what the usual retention asks for. */
int64_t unfinished_limit_start(struct broker *b, struct partition *p, int64_t offset);

#endif

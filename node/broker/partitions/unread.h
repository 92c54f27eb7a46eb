/* Finds the next record that a consumer would receive. Many offsets have none: transaction
 * markers, aborted and quarantined records, repeats dropped by `once`, and records removed by
 * compaction or an erasure. Clients commit the offset after the last record that they received, so
 * these must not count as lag. */
#ifndef BROKER_PARTITIONS_UNREAD_H
#define BROKER_PARTITIONS_UNREAD_H

#include "broker/partitions/partition.h"

struct unread {
    int64_t offset; /* in the batch of the first record; `end` if there is none */
    bool settled;   /* false: its transaction may abort, or the search is unfinished */
};
/* Searches [from, end) of a partition that this node leads. May read the disk. Unreadable data
 * counts as a record. */
struct unread unread_first(const struct broker *b, struct partition *p, int64_t from, int64_t end);
/* The same for an offset that tier_serves. Only the last offsets before `end` are searched, so
 * that nothing is downloaded for a consumer that is far behind. */
struct unread unread_first_tiered(struct broker *b, struct partition *p, int64_t from, int64_t end);
/* The number of offsets from the first record of [from, end) on, without the erased ones. */
int64_t unread_count(const struct broker *b, struct partition *p, int64_t from, int64_t end);
/* Can erasures have removed all records of the range, although an earlier search found one? */
bool unread_may_be_erased(const struct partition *p, int64_t from, int64_t end);
/* Has an earlier search shown that the range has no record? Does not read the disk. */
bool unread_is_known_empty(const struct partition *p, int64_t from, int64_t end);

#endif

/* Where the next record for a consumer lies. Many offsets have none: transaction markers, aborted
 * and quarantined records, repeats of `once`, and what compaction has removed. Clients commit the
 * offset after the last record that they received, so these must not count as lag. */
#ifndef BROKER_UNREAD_H
#define BROKER_UNREAD_H

#include "broker/partition.h"

struct unread {
    int64_t offset; /* in the batch of the first record; `end` if there is none */
    bool settled;   /* false: its transaction may abort, or the search will go on next time */
};
/* Searches [from, end) of a partition that is led here. It may read the disk. What cannot be read
 * counts as a record. */
struct unread unread_first(const struct broker *b, struct partition *p, int64_t from, int64_t end);
/* Has an earlier search shown that there is none? This reads nothing. */
bool unread_is_known_empty(const struct partition *p, int64_t from, int64_t end);

#endif

/* What each partition of a topic with `once.replay: topic` may hold. A node that leads a partition
 * of the topic reads the IDs of all partitions once, and then adds those of every query. It can
 * thus do without a partition that is down, and without the query for an ID that is its record's
 * key. docs/internals/broker.md explains when a summary is complete. */
#ifndef BROKER_PARTITIONS_ONCE_SUMMARY_H
#define BROKER_PARTITIONS_ONCE_SUMMARY_H

#include "broker/partitions/partition.h"

/* Creates, updates or frees t->once_summary to match the topic's view. */
void once_summary_apply(struct broker *b, struct topic_row *t);
void once_summary_free(struct broker *b, struct topic_row *t);

/* The number of partitions whose IDs this node needs in a summary, and does not have. */
uint64_t once_summary_count_missing(const struct broker *b);

/* The other functions need t->once_summary. */

/* Increases whenever the contract, the partition count or a leader changes. Nodes exchange IDs
 * only if they agree on this value, so a node never responds for a partition that it has lost. */
uint64_t once_summary_state(const struct topic_row *t);
/* Do records reach the topic only through its leaders' checks? Restores and copies bypass them. */
bool once_summary_is_checked(const struct broker *b, const struct topic_row *t);

/* Notes a query, before the response to it. `uses_home`: the partition is the home of all these
 * IDs, and from now on may store such IDs without a query. */
void once_summary_add(struct broker *b, struct topic_row *t, int32_t partition, struct slice ids,
                      bool uses_home);
bool once_summary_may_hold(const struct broker *b, const struct topic_row *t, int32_t partition,
                           const struct admit_id *id);
/* Is it complete for all partitions? */
bool once_summary_is_complete(const struct broker *b, const struct topic_row *t);
/* For a complete summary, and an ID whose home is `p`: may another partition hold it? */
bool once_summary_has_elsewhere(const struct partition *p, const struct admit_id *id);

/* Have all leaders confirmed that `p` uses its home, since the state last changed? */
bool once_summary_is_home_confirmed(const struct partition *p);
void once_summary_confirm_home(struct partition *p);

/* A request for some of a partition's IDs, big-endian: topic ID (16), topic state (8), partition
 * (4), and a cursor, which is zero at first. Response: enum once_page (1), whether the partition
 * uses its home or omits IDs that are at home (1), an upper bound of the IDs in all pages (8), the
 * next cursor, and the first ID_FILTER_KEY_BYTES of each ID. */
enum {
    ONCE_CURSOR_BYTES = 32, /* ONCE_LIST_CURSOR_BYTES */
    ONCE_PAGE_REQUEST_BYTES = 28 + ONCE_CURSOR_BYTES,
    ONCE_PAGE_HEAD_BYTES = 10 + ONCE_CURSOR_BYTES,
};
enum once_page { ONCE_PAGE_MORE, ONCE_PAGE_LAST, ONCE_PAGE_AGAIN, ONCE_PAGE_UNAVAILABLE };

#endif

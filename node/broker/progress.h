/* Whether groups have passed a record, as their coordinators and the partition's leader know it
 * now. Call on the data thread. */
#ifndef BROKER_PROGRESS_H
#define BROKER_PROGRESS_H

#include "policy/contract.h"

struct broker;

enum { PROGRESS_CHECKS_MAX = 200000 }; /* in one turn of the data thread */

enum record_progress {
    PROGRESS_PASSED,    /* committed past it, or finished by a queue */
    PROGRESS_QUEUED,    /* a queue has not finished it, and remembers no failure */
    PROGRESS_FAILED,    /* a queue has not finished it, and an attempt has failed */
    PROGRESS_UNDECIDED, /* it lies among a queue's unfinished records, which only the leader lists
                         */
};

struct progress_query {
    size_t *budget; /* of lookups, which are counted off */
    void (*visit)(void *arg, struct slice group, enum record_progress progress);
    void *arg;
};

static inline bool progress_lists_group(const struct name_list *groups, struct slice group)
{
    for (size_t i = 0; i < groups->n; i++)
        if (access_pattern_fits(groups->item[i], group))
            return true;
    return false;
}

/* Visits the groups with these names or prefixes that have reached the record, as far as this node
 * knows them. Of the consumer groups, it visits only one. Returns false if the budget ran out. */
bool broker_find_progress(struct broker *b, const struct name_list *groups, struct slice topic,
                          int32_t partition, int64_t offset, const struct progress_query *q);
/* The partitions of __consumer_offsets whose groups this node serves with current offsets. */
int32_t broker_count_coordinators(const struct broker *b);

#endif

/* Counts the records of a dead-letter topic that a reader of committed records would receive. */
#ifndef BROKER_DEAD_LETTER_COUNT_H
#define BROKER_DEAD_LETTER_COUNT_H

#include "base/slice.h"

struct broker;

/* What one request may read, for all its topics. */
enum { DEAD_LETTER_COUNT_BUDGET_BYTES = 4 << 20 };

struct dead_letter_count {
    int64_t partitions; /* that this node leads; the other members are sums over them */
    int64_t records;
    int64_t bounds;      /* of the first and the end offsets, so it grows with every change */
    bool is_upper_bound; /* some offsets were counted without being read */
};

/* Reading lowers *budget_bytes. Of a partition without transactions or erasures, only the beginning
 * is read, unless that has the empty offsets of forwarded letters. */
struct dead_letter_count broker_count_dead_letters(const struct broker *b, struct slice topic,
                                                   int64_t *budget_bytes);

#endif

/* Counts the records of a topic that a reader of committed records would receive. */
#ifndef BROKER_STORED_COUNT_H
#define BROKER_STORED_COUNT_H

#include "base/slice.h"

struct broker;

/* What one request may read, for all its topics. */
enum { STORED_COUNT_BUDGET_BYTES = 4 << 20 };

struct stored_count {
    int64_t partitions; /* that this node leads; the other members are sums over them */
    int64_t records;
    int64_t bounds;      /* of the first and the end offsets, so it grows with every change */
    bool is_upper_bound; /* some offsets were counted without being read */
};

/* Reading lowers *budget_bytes. Of dead letters without transactions or erasures, only the
 * beginning is read, unless that has the empty offsets of forwarded letters. In other topics, the
 * records from an open transaction on are included, as an upper bound. */
struct stored_count broker_count_records(const struct broker *b, struct slice topic,
                                         int64_t *budget_bytes);

#endif

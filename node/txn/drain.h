/* A coordinator's unfinished transactions, for a site that hands over to another one. */
#ifndef TXN_DRAIN_H
#define TXN_DRAIN_H

#include "txn/coordinator.h"

struct txn_unfinished {
    int32_t n;               /* open, or lacking markers */
    int64_t ending_since_ms; /* the oldest decision that lacks markers; INT64_MIN: unknown */
};

bool txn_is_open(const struct txn_coordinator *c, struct slice id);
void txn_add_unfinished(const struct txn_coordinator *c, struct txn_unfinished *sum);

#endif

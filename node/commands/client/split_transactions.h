/* Finds the transactions that have ended in some partitions of a standby, but have left no trace in
 * others. A coordinator's decision is copied after all its markers, so a marker without a decision
 * is the evidence, and the coordinator's previous record says where the producer writes. */
#ifndef KAFKACLIENT_SPLIT_TRANSACTIONS_H
#define KAFKACLIENT_SPLIT_TRANSACTIONS_H

#include "base/map.h"
#include "wire/message.h"

struct splits {
    struct arena arena, scratch;
    struct map producers; /* those that have a marker, by ID */
};

typedef void split_visit(void *arg, struct slice transactional_id, int64_t producer_id,
                         const struct wire_txn_state_value_place *place);

void splits_init(struct splits *s);
void splits_free(struct splits *s);
void splits_add_marker(struct splits *s, const struct wire_site_response_marker *marker);
/* After all markers, in the order of the log. `state` is a txn_state_value without its version. */
void splits_add_state(struct splits *s, struct slice transactional_id, int64_t producer_id,
                      struct slice state);
/* Visits the partitions that may lack their part. The arguments are valid until splits_free. */
void splits_each(struct splits *s, split_visit *visit, void *arg);

#endif

/* The transactions that a failover aborts (docs/internals/standby.md). */
#ifndef KAFKACLIENT_CUT_TRANSACTIONS_H
#define KAFKACLIENT_CUT_TRANSACTIONS_H

#include "commands/client/kafka.h"

/* The records of one transaction in one partition. */
struct cut_transaction {
    struct slice transactional_id; /* SLICE_NULL: this site has no record of it */
    int64_t producer_id;
    struct slice topic;
    int32_t partition;
    int64_t first_offset; /* -1: it has ended elsewhere, and its part here, if any, is lost */
};

/* At a standby, those that a failover would abort now; at a primary, those of its last failover.
 * They are in the arena, sorted by producer, topic and partition. The caller must be an
 * administrator. It retries, as kafka_again does, until every partition has a leader. */
int cut_transactions_list(struct kafka *k, struct arena *a, struct cut_transaction **out, size_t *n,
                          struct err *err);

#endif

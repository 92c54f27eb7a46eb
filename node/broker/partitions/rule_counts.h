/* The violations of each rule of a topic, for the metrics and to limit entries in the ledger. */
#ifndef BROKER_PARTITIONS_RULE_COUNTS_H
#define BROKER_PARTITIONS_RULE_COUNTS_H

#include "broker/partitions/partition.h"

/* Counts n records, unless the verdict is not that of a rule. Returns whether the rule may have
 * another entry in the ledger in this minute, so that a frequent one displaces no others. */
bool rule_counts_add(struct topic_row *t, const struct verdict *v, enum rejection_outcome outcome,
                     uint32_t n, int64_t now_ms);
void rule_counts_report(const struct broker *b, struct metric_set *out);

#endif

/* The transactions that a failover has cut. Some of their records may be missing, and coordinators
 * forget them, so each leader aborts those that were open in its log. */
#ifndef BROKER_PARTITIONS_TXN_CUTS_H
#define BROKER_PARTITIONS_TXN_CUTS_H

#include "broker/partitions/partition.h"

typedef void cut_visit(void *arg, const struct partition *p, int64_t producer_id,
                       int64_t first_offset);
/* At a primary, those of the last failover; otherwise those that a failover would cut now. */
void cuts_each(const struct broker *b, const struct partition *p, cut_visit *visit, void *arg);

void cuts_lead(struct broker *b, const struct partition *p);
void cuts_abort_soon(struct broker *b); /* in all partitions that this node leads */

#endif

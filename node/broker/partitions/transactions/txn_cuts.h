/* The transactions that a failover leaves out (docs/internals/standby.md). Each leader
 * revokes the commits that have not survived, and aborts the transactions that were open. */
#ifndef BROKER_PARTITIONS_TXN_CUTS_H
#define BROKER_PARTITIONS_TXN_CUTS_H

#include "broker/partitions/partition.h"

/* All of the producer's transactions in the partition are left out from that offset on. */
typedef void cut_visit(void *arg, const struct partition *p, int64_t producer_id,
                       int64_t first_offset);
/* At a primary, those of the last failover. Otherwise those that a failover would at least leave
 * out now, for which it reads the log and reduces *budget_bytes. Returns false, and visits nothing,
 * if it must be called again. */
bool cuts_each(struct broker *b, struct partition *p, int64_t *budget_bytes, cut_visit *visit,
               void *arg);
/* The first offset that a recent failover has left out, or INT64_MAX. Compaction waits there, so
 * that an operator can save those records. */
int64_t cuts_kept_from(const struct broker *b, const struct partition *p);
/* At a primary that has applied its last failover: the lower of that failover's offset and the
 * first revoked record. Returns 0 if the log is compacted, may have forgotten a revocation, or has
 * one that standby_holds_tier does not wait for. */
int64_t cuts_unchanged_below(const struct partition *p);

void cuts_lead(struct broker *b, const struct partition *p);
void cuts_abort_soon(struct broker *b); /* in all partitions that this node leads */
/* A leader whose log was begun after the last batch of an open transaction does not know it, and so
 * does not abort it in a failover. The other replicas therefore forget it once they have deleted
 * its batches too. Call this periodically. */
void cuts_forget_deleted(struct broker *b);

#endif

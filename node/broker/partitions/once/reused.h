/* A record whose ID is stored with another key or value is never dropped silently. It is put into
 * the topic's quarantine, which is created when it is first needed. Only then does it count as a
 * repeat, or is it rejected if its sender can report that. If it cannot be kept, it is invalid. */
#ifndef BROKER_PARTITIONS_ONCE_REUSED_H
#define BROKER_PARTITIONS_ONCE_REUSED_H

#include "broker/partitions/once/once.h"

/* ---- reused.c: on the topic's leader ---- */

/* Handles these records of the job at the head of the queue. Their indexes ascend. ONCE_STORE means
 * that they are repeats now. With ONCE_REUSED, the part's job lists them as refusals. */
enum once_result reused_keep(struct broker *b, struct produce_part *part, const int32_t *index,
                             size_t n, const char **why);
/* Does the part wait for its quarantine to become available? */
bool reused_is_pausing(const struct produce_part *part);
void reused_cancel(struct broker *b, struct produce_part *part);

/* ---- reused_expiry.c: on the quarantine's leader. These may read the disk. ---- */

/* The first offset from `from` on at which a record may need attention. */
int64_t reused_skip(const struct broker *b, struct partition *p, int64_t from);
/* The offset below which there are only records with reused IDs that have been kept for their
 * topic's retention; 0 for any other partition. */
int64_t reused_expired_end(const struct broker *b, struct partition *p);

#endif

/* Tiered storage as the rest of the broker drives it (docs/internals/history.md). Readers use
 * read.h.
 */
#ifndef BROKER_PARTITIONS_TIER_TIERING_H
#define BROKER_PARTITIONS_TIER_TIERING_H

#include "broker/partitions/partition.h"

void tiering_init(struct broker *b);
void tiering_free(struct broker *b);                         /* before the partitions are freed */
void tiering_returned(struct broker *b, struct tier_op *op); /* EVENT_TIER_DONE */
void tiering_step(struct broker *b);
int64_t tiering_deadline_ms(const struct broker *b);

/* Call when the view or the role has changed. It creates or ends p->tier. */
void tiering_apply(struct broker *b, struct partition *p);
void tiering_resign(struct broker *b, struct partition *p);
void tiering_forget(struct partition *p); /* before it is freed */

/* For a partition that has p->tier: deletes the records below the offset. */
void tiering_delete_before(struct broker *b, struct partition *p, int64_t offset);
/* Likewise, at a standby: removes the records outside [start, end) from the tier, and commits
 * nothing else until the leadership ends. Returns true once that is done. */
bool tiering_cut(struct broker *b, struct partition *p, int64_t start, int64_t end);
/* No marker of the log from this offset on decides a transaction with tiered records. */
int64_t tiering_markers_end(const struct partition *p);
/* On a follower: how far it follows its leader's wish for a higher local start, which the leader's
 * own log has up to `held`. */
int64_t tiering_local_start_consent(const struct broker *b, const struct partition *p, int64_t wish,
                                    int64_t held);

#endif

/* Whether a replica that the catalogue has elected may lead yet (docs/internals/broker.md).
 * After its node has started, it first gives the other replicas a moment to compare their logs
 * with its own. It stops leading as soon as a comparison shows that another one must. */
#ifndef BROKER_PARTITIONS_STANDING_H
#define BROKER_PARTITIONS_STANDING_H

#include "broker/partitions/partition.h"

void standing_init(const struct broker *b, struct partition *p);
/* Updates p->standing from the view. Call it before the role is chosen. */
void standing_look(struct broker *b, struct partition *p);
bool standing_may_lead(const struct partition *p);
/* A leader was found to be outdated, and the log that continues the history is not chosen yet. */
bool standing_replaces_snapshot(const struct partition *p);

/* A replica has compared its log. `agrees`: it has nothing that this one needs. */
void standing_heard(struct broker *b, struct partition *p, int32_t node, bool agrees);
/* Ends the wait for other replicas if its time is over. Returns true if it has just ended, or if
 * the role waits for a copy (discard.h). */
bool standing_expire(struct broker *b, struct partition *p);

/* ---- what other files have found (struct partition_standing) ---- */

void standing_allow_truncation(struct partition *p); /* the leader has consented */
void standing_set_saving(struct partition *p, bool saves_log);
void standing_set_yield(struct partition *p, const struct standing_yield *yield);
void standing_mark_outdated(struct partition *p, int32_t leader_epoch);

/* ---- after a loss of power (deferral_awaits_comparison) ---- */

/* The node's log is no better than this one. */
void standing_outranks(struct partition *p, int32_t node, bool is_empty);
/* Has every replica that serves shown that its log is no better? */
bool standing_is_best(const struct broker *b, const struct partition *p);
/* Were the logs of all replicas among them, and therefore that of the last leader? */
bool standing_has_seen_all(const struct broker *b, const struct partition *p);

#endif

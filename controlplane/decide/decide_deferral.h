/* Decisions about topics with `flush: replicated` (catalogue/deferral.h). */
#ifndef DECIDE_DECIDE_DEFERRAL_H
#define DECIDE_DECIDE_DEFERRAL_H

#include "decide/placing.h"

/* Adds the impacts of a contract that changes `flush`. `old` may be NULL. */
void deferral_plan(struct plan *p, const struct contract *k, const struct view_topic *old);

/* One item of REQUEST_DEFERRAL. With version 0, it adds the sender's deferral. Otherwise it removes
 * the one with that version, so a delayed request cannot remove a later one. Returns false if
 * nothing changes. */
bool deferral_change(struct placing *g, const struct view_topic *t, uint64_t version);
/* Removes all deferrals of the topic. The caller writes the topic's row. */
void deferral_remove_all(struct plan *p, const struct view_topic *t);

/* Completes the effect of a node's event on one partition. A node that registers after it may have
 * lost unsynced records ceases to be eligible. If it was the last, the replicas compare their logs.
 */
void deferral_after_event(struct placing *g, const struct view_topic *t, int32_t number,
                          enum placing_event event, struct partition_state *s);
/* Elects a node to compare the logs, if the partition waits for that and all replicas serve. */
void deferral_elect(const struct placing *g, const struct view_topic *t, int32_t number,
                    struct partition_state *s);
/* Have replicas lost unsynced records, so that an unclean election should compare their logs? */
bool deferral_shows_loss(const struct placing *g, const struct view_topic *t, int32_t number,
                         const struct partition_state *s);

#endif

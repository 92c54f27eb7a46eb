/* Decisions about tiered storage. */
#ifndef DECIDE_TIER_TIER_H
#define DECIDE_TIER_TIER_H

#include "decide/plan.h"

/* ---- decide_tier.c: The rows of tiered storage: what brokers commit, and what the removal of a
 * topic leaves. */
/* The topic is permanently deleted: removes its rows and records that its objects must go. */
void tier_topic_removed(struct plan *p, const struct view_topic *t);
/* A standby adds a topic. If it is one that this site has removed, its purge ends. */
void tier_topic_imported(struct plan *p, struct slice id);

/* ---- plan_tiering.c: Decides whether a topic can be tiered, and reports what a change of its
 * tiering means. */
/* Adds violations and impacts. old is NULL for a new topic. */
void tiering_check_contract(struct plan *p, int index, const struct contract *k,
                            const struct view_topic *old);
/* The same for the parsed settings of a Kafka request. False: the plan is rejected. */
bool tiering_check_settings(struct plan *p, const struct view_topic *old,
                            const struct view_config *config);

#endif
